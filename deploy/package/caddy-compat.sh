#!/bin/sh
# Before version 0.1.0, the edge's program, unit, user and directories were named caddy. This script keeps those names
# working while no other package uses them. The package's scripts and ticketrush-caddy.service run it as root.
set -eu
umask 022

edge=ticketrush-caddy
pending=/var/lib/ticketrush-upgrade # written by preinst
units=/etc/systemd/system
program_link=/usr/bin/caddy
unit_link=/usr/lib/systemd/system/caddy.service

exists() { [ -e "$1" ] || [ -L "$1" ]; }
has_files() { [ -n "$(ls "$1" 2>/dev/null)" ]; } # ignores hidden files
has_unit_link() { [ "$(readlink $unit_link)" = $edge.service ]; }
other_unit_exists() { ! has_unit_link && { exists $unit_link || exists "${unit_link#/usr}"; }; }

# dpkg does not own the links, so another package can replace them without a conflict.
link() {
	exists $program_link || ln -s $edge $program_link
	# The alias would apply the drop-ins that another Caddy has left behind to the edge.
	has_unit_link || other_unit_exists || has_files $units/caddy.service.d || ln -s $edge.service $unit_link
}

unlink() {
	[ "$(readlink $program_link)" != $edge ] || rm $program_link
	! has_unit_link || rm $unit_link
	[ "$(readlink /run/caddy/admin.sock)" != /run/$edge/admin.sock ] || rm /run/caddy/admin.sock
}

# Creates the edge's user with the IDs and groups of the user caddy. The Caddyfile can name keys, logs and sockets
# anywhere, and changing their owner would also lock out the edge that is still running.
share_user() {
	if getent passwd $edge >/dev/null || ! getent passwd caddy >/dev/null; then return; fi
	getent group $edge >/dev/null || groupadd --system --non-unique --gid "$(id -g caddy)" $edge
	useradd --system --non-unique --uid "$(id -u caddy)" --gid $edge --groups "$(id -Gn caddy | tr ' ' ,)" \
		--home-dir /var/lib/$edge --no-create-home --shell /usr/sbin/nologin $edge
}

# Replaces the edge's data with a copy of /var/lib/caddy. The hidden directories there belong to Debian's caddy.
# With the argument keep, existing data is renamed instead of deleted.
copy_data() (
	has_files /var/lib/caddy || exit 0
	# In a directory of the edge's user, that user could replace the copy with a link, and root would write through it.
	copy=$pending/copy
	rm -rf $copy
	mkdir -m 700 $copy
	cp -a /var/lib/caddy/* $copy || { rm -rf $copy && exit 1; }
	chown -hR $edge: $copy
	install -d -o $edge -g $edge /var/lib/$edge
	[ "${1:-}" = keep ] || rm -rf /var/lib/$edge/caddy
	mv -T --backup=numbered $copy /var/lib/$edge/caddy
	sync -f /var/lib/$edge
)

move_unit_settings() {
	if [ -e $pending/drop-ins ] && has_files $units/caddy.service.d; then
		mkdir -p $units/$edge.service.d
		mv -nv $units/caddy.service.d/* $units/$edge.service.d
		rmdir --ignore-fail-on-non-empty $units/caddy.service.d
	fi
	if [ -e $pending/enabled ]; then
		while read -r enabled; do
			ln -sf /usr/lib/systemd/system/$edge.service "${enabled%/*}/$edge.service"
			other_unit_exists || rm -f "$enabled"
		done <$pending/enabled
	fi
	rm -f $pending/drop-ins $pending/enabled
}

# Succeeds if the edge that ran during the upgrade has not stopped since.
old_edge_runs() {
	[ -s $pending/data ] && [ -d /run/systemd/system ] && systemctl --quiet is-active caddy.service &&
		[ "$(systemctl show --property=InvocationID --value caddy.service)" = "$(cat $pending/data)" ]
}

upgrade() {
	[ -e $pending/data ] || return 0
	share_user
	move_unit_settings
	# The first start copies the data again. This copy protects it until then from `apt-get purge caddy`.
	copy_data keep || echo "Could not copy /var/lib/caddy. $edge will try again when it starts." >&2
	old_edge_runs || return 0
	# Until the restart, the new unit's reload command has to reach the old process.
	install -d -o $edge -g $edge /run/$edge
	ln -sfT /run/caddy/admin.sock /run/$edge/admin.sock
	if other_unit_exists || exists $units/caddy.service; then
		echo "The edge still runs as caddy.service. To switch: systemctl stop caddy && systemctl start $edge"
	fi
}

start() {
	if [ -e $pending/data ]; then
		if old_edge_runs; then
			echo "The previous edge still runs and writes to /var/lib/caddy. Stop it first: systemctl stop caddy" >&2
			exit 1
		fi
		copy_data
		rm -r $pending
	fi
	[ ! -L /run/$edge/admin.sock ] || rm /run/$edge/admin.sock
	for dir in /run/caddy /var/lib/caddy /var/log/caddy; do
		if ! exists $dir && grep -qs "^[^#]*$dir" /etc/ticketrush/Caddyfile; then install -d -o $edge -g $edge $dir; fi
	done
	if has_unit_link && ! exists $units/caddy.service; then
		exists /run/caddy || install -d -o $edge -g $edge /run/caddy
		ln -sfT /run/$edge/admin.sock /run/caddy/admin.sock
	fi
}

case ${1:-} in
link | unlink | upgrade | start) "$1" ;;
*)
	echo "usage: $0 link|unlink|upgrade|start" >&2
	exit 2
	;;
esac
