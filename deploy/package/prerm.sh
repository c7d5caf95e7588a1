#!/bin/sh
# Stops the services when the package is removed, but not when it is upgraded.
set -e
[ "$1" = remove ] || exit 0
if command -v systemctl >/dev/null; then
	[ ! -d /run/systemd/system ] || systemctl stop stockd.service ticketrush-caddy.service
	systemctl --no-reload disable stockd.service ticketrush-caddy.service
fi
/usr/lib/ticketrush/caddy-compat unlink
