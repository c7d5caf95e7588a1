#!/bin/sh
# Before version 0.1.0, the edge was caddy.service. This records what postinst has to take over from that unit. It must
# be decided now, because Debian's caddy may be unpacked and claim the name before postinst runs.
set -e
[ "$1" = upgrade ] || [ "$1" = install ] || exit 0
dpkg --compare-versions "${2:-}" lt-nl 0.1.0~ || exit 0

pending=/var/lib/ticketrush-upgrade
mkdir -p $pending
touch $pending/data

# The name may be masked or replaced in /etc. If the package had been removed, the unit's settings may be another Caddy's.
units=/etc/systemd/system
if [ "$1" = upgrade ] && [ ! -e $units/caddy.service ]; then
	touch $pending/drop-ins
	find $units -mindepth 2 -maxdepth 2 -type l -name caddy.service >$pending/enabled
fi

if [ "$1" = upgrade ] && [ -d /run/systemd/system ]; then
	systemctl show --property=InvocationID --value caddy.service >$pending/data
fi
