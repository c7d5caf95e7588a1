#!/usr/bin/env bash
# Makes dist/ticketrush-VERSION-linux-ARCH.tar.gz and the Debian package from bin/caddy and a stockd without C libraries.
# The same commit in the same folder gives the same bytes.
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off CGO_ENABLED=0

version=$(scripts/version.sh)
ARCH=$(go env GOARCH)
# With ~, Debian sorts a pre-release before its release.
DEB_VERSION=$(tr -d 'v()' <<<"$version" | sed 's/-/~/; s/-/./g; s/^devel/0.0.0~devel/')
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || date +%s)
export ARCH DEB_VERSION SOURCE_DATE_EPOCH

name=ticketrush-$(tr -d '()' <<<"${version#v}")-linux-$ARCH
folder=dist/$name
rm -rf dist
mkdir -p "$folder/systemd"
go build -trimpath -ldflags "-s -w -X 'ticketrush/stockd/serve.built=$version'" -o "$folder/stockd" ./stockd
cp -r bin/caddy docs deploy/etc deploy/README.md deploy/Containerfile "$folder"
mkdir "$folder/charts" "$folder/data" # data is the empty volume of the container
cp charts/arena.json "$folder/charts"
cp deploy/caddy.sysctl.conf "$folder/systemd"
for unit in stockd caddy; do
	sed 's,/usr/local/bin/,/usr/bin/,' "deploy/$unit.service" >"$folder/systemd/$unit.service"
done
chmod -R u=rwX,go=rX "$folder"
find "$folder" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +

tar --sort=name --owner=0 --group=0 --numeric-owner --format=gnu -C dist -c "$name" | gzip -n >"$folder.tar.gz"
tool=$(go tool -modfile=scripts/tools/nfpm/go.mod -n nfpm)
(cd "$folder" && "$tool" package --config ../../deploy/package/nfpm.yaml --packager deb --target ..)
ls -sh dist/*.deb dist/*.tar.gz
