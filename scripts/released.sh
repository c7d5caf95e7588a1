#!/usr/bin/env bash
# Builds a file of a release from the git history, caches it under bin/ and prints its absolute path. The release is the
# commit in the file RELEASED, unless a second argument names another commit or tag.
#
#	scripts/released.sh stockd     the stockd program
#	scripts/released.sh caddy      Caddy with the waiting room
#	scripts/released.sh source     the source tree, as a zip archive
#	scripts/released.sh api        the exported Go API, in apidiff's format
#	scripts/released.sh deb        the Debian package, uncompressed
#	scripts/released.sh deb-0.0.0  the last package that ran the edge as caddy.service
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off

root=$PWD
go=${GO:-go}
name=${1:-}
ref=${2:-$(<RELEASED)}
[ "$name" != deb-0.0.0 ] || ref=548a8fb931eaf691086111a37cb3cc59c54d078f

resolve() { git rev-parse --quiet --verify "$ref^{commit}"; }
if ! resolve >/dev/null && [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = true ]; then
	git fetch --quiet --unshallow || true # reported below
fi
if ! commit=$(resolve); then
	echo "The compatibility checks need the commit $ref, which this checkout does not have." >&2
	echo "Run them in a clone with the full history." >&2
	exit 1
fi
cache=$root/bin/released/${commit:0:7}

# package builds the Debian package of version $2 from dist/files, as the file $1.
package() {
	local nfpm
	nfpm=$("$go" -C "$root" tool -modfile=scripts/tools/nfpm/go.mod -n nfpm)
	sed -i 's,/usr/local/bin/,/usr/bin/,' dist/files/systemd/*.service
	cd dist/files
	ARCH=$("$go" env GOARCH) DEB_VERSION=$2 "$nfpm" package --config ../../deploy/package/nfpm.yaml --packager deb \
		--target "$1"
}

# The programs are compiled with the caller's GOFLAGS. Under make, those include -trimpath, so the build cache supplies
# the dependencies and every package that has not changed since the release. The Debian packages have the layout of the
# release's scripts/package.sh, which would compile the programs again.
case $name in
stockd)
	file=$cache/stockd
	build() {
		"$go" build -buildvcs=false -ldflags "-s -w -X ticketrush/stockd/serve.built=${commit:0:7}" -o "$1" ./stockd
	}
	;;
caddy)
	file=$cache/caddy
	build() {
		echo 'package main; import "ticketrush/caddymodule/program"; func main() { program.Main() }' >main.go
		"$go" build -buildvcs=false -ldflags '-s -w' -o "$1" main.go
	}
	;;
source)
	file=$cache/source.zip
	build() { git -C "$root" archive --format=zip -o "$1" "$commit"; }
	;;
api)
	# The format depends on the versions of Go and apidiff.
	file=$cache/api-$({ "$go" version && cat scripts/tools/apidiff/go.mod; } | cksum | cut -d' ' -f1)
	build() { "$go" run -modfile="$root/scripts/tools/apidiff/go.mod" tool -w "$1" -m ticketrush; }
	;;
deb)
	file=$cache/ticketrush.deb
	stockd=$(scripts/released.sh stockd "$commit")
	caddy=$(scripts/released.sh caddy "$commit")
	build() {
		mkdir -p dist/files/{systemd,charts,compose}
		cp -r "$stockd" docs deploy deploy/{etc,monitoring,helm,README.md} dist/files
		cp "$caddy" dist/files/ticketrush-caddy
		cp deploy/*.service deploy/caddy.sysctl.conf dist/files/systemd
		touch dist/files/THIRD-PARTY-NOTICES
		sed -i 's/compression: gzip/compression: none/' deploy/package/nfpm.yaml
		package "$1" "$(tr - '~' <VERSION)"
	}
	;;
deb-0.0.0)
	file=$cache/ticketrush.deb
	stockd=$(scripts/released.sh stockd) # the tests only generate a key file with it, so the last release's will do
	caddy=$(scripts/released.sh caddy "$commit")
	build() {
		mkdir -p dist/files/{systemd,charts}
		cp -r "$stockd" "$caddy" docs deploy/{etc,README.md} dist/files
		cp charts/arena.json dist/files/charts
		cp deploy/*.service deploy/caddy.sysctl.conf dist/files/systemd
		echo 'deb: {compression: none}' >>deploy/package/nfpm.yaml
		package "$1" "0.0.0~20261226010446.${commit:0:12}"
	}
	;;
*)
	echo "usage: $0 stockd|caddy|source|api|deb|deb-0.0.0 [COMMIT]" >&2
	exit 2
	;;
esac

if [ ! -f "$file" ]; then
	mkdir -p "$cache"
	exec 9>"$cache/lock" # concurrent callers would compile the same packages
	flock 9
	if [ ! -f "$file" ]; then
		source=$(mktemp -d)
		trap 'rm -rf "$source" "$file.$$"' EXIT
		git archive "$commit" | tar -x -C "$source"
		(cd "$source" && build "$file.$$") >&2
		mv "$file.$$" "$file" # atomic, so that concurrent callers never see a partial file
	fi
fi
echo "$file"
