#!/usr/bin/env bash
# Builds the Debian package and ticketrush-VERSION-linux-ARCH.tar.gz in dist/, from xcaddy's edge and a static stockd.
# The same commit in the same directory gives the same bytes.
# With --test, it builds them without compression in bin/package/, for the tests.
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off CGO_ENABLED=0

case ${1:-} in
"") dist=dist compression=gzip level=-6 ;;
--test) dist=bin/package compression=none level=-1 ;;
*)
	echo "usage: $0 [--test]" >&2
	exit 2
	;;
esac

version=$(scripts/version.sh)
ARCH=$(go env GOARCH)
DEB_VERSION=$(scripts/version.sh --debian)
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct 2>/dev/null || date +%s)
export ARCH DEB_VERSION SOURCE_DATE_EPOCH

name=ticketrush-${version#v}-linux-$ARCH
dir=$dist/$name
rm -rf "$dist"
mkdir -p "$dir"/{systemd,charts,compose,data} # data is the empty volume of the container
go build -trimpath -ldflags "-s -w -X 'ticketrush/stockd/serve.built=$version'" -o "$dir/stockd" ./stockd
CADDY_OUTPUT=$dir/ticketrush-caddy ./xcaddy.sh
ln "$dir/ticketrush-caddy" "$dir/caddy"
go run -trimpath ./scripts/notices "$dir/stockd" "$dir/ticketrush-caddy" >"$dir/THIRD-PARTY-NOTICES"
cp -r docs deploy/{etc,monitoring,helm,README.md,Containerfile} "$dir"
cp deploy/compose/{compose.yaml,Caddyfile,stockd.toml,.gitignore} "$dir/compose" # the directory may also hold secrets
cp charts/arena.json "$dir/charts"
cp deploy/caddy.sysctl.conf "$dir/systemd"
for unit in stockd ticketrush-caddy caddy; do
	sed 's,/usr/local/bin/,/usr/bin/,' "deploy/$unit.service" >"$dir/systemd/$unit.service"
done
chmod -R u=rwX,go=rX "$dir"
find "$dir" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} +

tar --sort=name --owner=0 --group=0 --numeric-owner --format=gnu -C "$dist" -c "$name" | gzip -n $level >"$dir.tar.gz"

# The configuration's paths are relative to the archive's directory, where deploy/ is linked for this step.
nfpm=$(go tool -modfile=scripts/tools/nfpm/go.mod -n nfpm)
ln -s "$PWD/deploy" "$dir/deploy"
sed "s/compression: gzip/compression: $compression/" deploy/package/nfpm.yaml |
	(cd "$dir" && "$nfpm" package --config - --packager deb --target ..)
rm "$dir/deploy"
ls -sh "$dist"/*.deb "$dist"/*.tar.gz
