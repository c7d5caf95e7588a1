# The Debian package. scripts/package.sh builds it in a directory with the contents of the archive.
name: ticketrush
arch: ${ARCH}
version: ${DEB_VERSION}
version_schema: none
section: web
maintainer: The ticketrush project <root@localhost>
description: |
  Virtual waiting room and inventory service for ticket sales
  stockd sells tickets and other limited stock without overselling. caddy is
  Caddy with a waiting room that limits the traffic to any site.
recommends: [ca-certificates]
suggests: [postgresql]
depends: [passwd]
# Debian's caddy also installs /usr/bin/caddy and caddy.service. Its configuration in /etc/caddy is kept.
conflicts: [caddy]
replaces: [caddy]
contents:
  - {src: stockd, dst: /usr/bin/stockd, file_info: {mode: 0755}}
  - {src: caddy, dst: /usr/bin/caddy, file_info: {mode: 0755}}
  - {src: systemd/stockd.service, dst: /usr/lib/systemd/system/stockd.service, file_info: {mode: 0644}}
  - {src: systemd/caddy.service, dst: /usr/lib/systemd/system/caddy.service, file_info: {mode: 0644}}
  - {src: systemd/caddy.sysctl.conf, dst: /usr/lib/sysctl.d/50-ticketrush.conf, file_info: {mode: 0644}}
  - {src: etc/stockd.toml, dst: /etc/ticketrush/stockd.toml, type: config, file_info: {mode: 0644}}
  - {src: etc/Caddyfile, dst: /etc/ticketrush/Caddyfile, type: config, file_info: {mode: 0644}}
  - {src: README.md, dst: /usr/share/doc/ticketrush/README.md, file_info: {mode: 0644}}
  - {src: docs/, dst: /usr/share/doc/ticketrush/docs/, file_info: {mode: 0644}}
  - {src: charts/, dst: /usr/share/doc/ticketrush/charts/, file_info: {mode: 0644}}
scripts:
  postinstall: ../../deploy/package/postinst.sh
  preremove: ../../deploy/package/prerm.sh
  postremove: ../../deploy/package/postrm.sh
