#!/bin/sh
# Even a purge keeps the keys in /etc/ticketrush, the data in /var/lib and the users that own them.
set -e
case $1 in
purge)
	rm -rf /var/lib/ticketrush-upgrade /etc/ticketrush/Caddyfile /etc/ticketrush/stockd.toml
	rmdir /etc/ticketrush 2>/dev/null || true # it may hold keys, or be a mount point
	;;
abort-install | abort-upgrade) dpkg --compare-versions "${2:-}" ge-nl 0.1.0~ || rm -rf /var/lib/ticketrush-upgrade ;;
esac
[ ! -d /run/systemd/system ] || systemctl daemon-reload
