#!/bin/sh
# Creates the units' users, the first configuration and the links named caddy. It starts and restarts nothing, so that
# the operator chooses when an upgrade takes effect.
set -e
compat=/usr/lib/ticketrush/caddy-compat

case $1 in
configure)
	$compat upgrade
	for user in ticketrush ticketrush-caddy; do
		! getent passwd $user >/dev/null || continue
		getent group $user >/dev/null || groupadd --system $user
		useradd --system --gid $user --home-dir /var/lib/$user --no-create-home --shell /usr/sbin/nologin $user
	done
	for file in Caddyfile stockd.toml; do
		[ -n "$2" ] || [ -e /etc/ticketrush/$file ] || install -m 644 /usr/share/ticketrush/etc/$file /etc/ticketrush
	done
	;;
triggered | abort-remove) ;;
*) exit 0 ;;
esac
$compat link

[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
[ "$1" = configure ] || exit 0
sysctl --quiet --load=/usr/lib/sysctl.d/50-ticketrush.conf || true # Linux before 5.14 does not have the setting
for unit in stockd ticketrush-caddy; do
	if [ -n "$2" ] && systemctl --quiet is-active $unit; then
		echo "$unit still runs the previous version: systemctl restart $unit"
	fi
done
