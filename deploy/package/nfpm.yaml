# The Debian package. scripts/package.sh builds it in a directory with the contents of the archive, and deploy/.
name: ticketrush
arch: ${ARCH}
version: ${DEB_VERSION}
version_schema: none
section: web
maintainer: The ticketrush project <root@localhost>
description: |
  Virtual waiting room and inventory service for ticket sales
  stockd sells tickets and other limited stock without overselling.
  ticketrush-caddy is Caddy with a waiting room that limits the traffic to any
  site.
recommends: [ca-certificates]
suggests: [postgresql]
depends: [passwd]
contents:
  - {src: stockd, dst: /usr/bin/stockd, file_info: {mode: 0755}}
  - {src: ticketrush-caddy, dst: /usr/bin/ticketrush-caddy, file_info: {mode: 0755}}
  - {src: deploy/package/caddy-compat.sh, dst: /usr/lib/ticketrush/caddy-compat, file_info: {mode: 0755}}
  - {src: systemd/stockd.service, dst: /usr/lib/systemd/system/stockd.service, file_info: {mode: 0644}}
  - src: systemd/ticketrush-caddy.service
    dst: /usr/lib/systemd/system/ticketrush-caddy.service
    file_info: {mode: 0644}
  - src: deploy/package/caddy-compat.conf
    dst: /usr/lib/systemd/system/ticketrush-caddy.service.d/00-caddy-compat.conf
    file_info: {mode: 0644}
  - {src: systemd/caddy.sysctl.conf, dst: /usr/lib/sysctl.d/50-ticketrush.conf, file_info: {mode: 0644}}
  # postinst copies the examples to /etc once. As conffiles, each change to them would stop an upgrade at a prompt.
  - {src: etc, dst: /usr/share/ticketrush/etc, type: tree}
  - {dst: /etc/ticketrush, type: dir, file_info: {mode: 0755}}
  - {src: README.md, dst: /usr/share/doc/ticketrush/README.md, file_info: {mode: 0644}}
  - {src: THIRD-PARTY-NOTICES, dst: /usr/share/doc/ticketrush/THIRD-PARTY-NOTICES, file_info: {mode: 0644}}
  - {src: docs, dst: /usr/share/doc/ticketrush/docs, type: tree}
  - {src: charts, dst: /usr/share/doc/ticketrush/charts, type: tree}
  - {src: monitoring, dst: /usr/share/doc/ticketrush/monitoring, type: tree}
  - {src: compose, dst: /usr/share/doc/ticketrush/compose, type: tree}
  - {src: helm, dst: /usr/share/doc/ticketrush/helm, type: tree}
scripts:
  preinstall: deploy/package/preinst.sh
  postinstall: deploy/package/postinst.sh
  preremove: deploy/package/prerm.sh
  postremove: deploy/package/postrm.sh
deb:
  compression: gzip
  # Restores the links named caddy after another package that owned them is removed.
  triggers:
    interest_noawait: [/usr/bin/caddy]
