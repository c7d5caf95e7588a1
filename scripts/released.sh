#!/usr/bin/env bash
# Builds a file of the last release from the git history, caches it under bin/ and prints its absolute path.
#
#	scripts/released.sh stockd   the stockd program
#	scripts/released.sh caddy    Caddy with the waiting room
#	scripts/released.sh deb      the Debian package with these two programs, uncompressed
#	scripts/released.sh source   the source tree, as a zip archive
#	scripts/released.sh api      the exported Go API, in apidiff's format
#	scripts/released.sh api-node the same for package stockd/node alone
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off

commit=548a8fb931eaf691086111a37cb3cc59c54d078f
root=$PWD
cache=$root/bin/released/${commit:0:7}

case ${1:-} in
stockd)
	file=$cache/stockd
	build() { go build -buildvcs=false -o "$1" ./stockd; }
	;;
caddy)
	file=$cache/caddy
	# Unlike xcaddy, this reuses the compiled dependencies of the tests.
	build() {
		echo 'package main; import "ticketrush/caddymodule/program"; func main() { program.Main() }' >main.go
		go build -buildvcs=false -o "$1" main.go
	}
	;;
deb)
	file=$cache/ticketrush.deb
	# Lays out the files as the release's scripts/package.sh does, without compiling the programs again.
	build() {
		mkdir -p dist/files/{systemd,charts}
		cp -r docs deploy/etc deploy/README.md dist/files
		cp "$("$root/scripts/released.sh" stockd)" "$("$root/scripts/released.sh" caddy)" dist/files
		cp charts/arena.json dist/files/charts
		cp deploy/*.service deploy/caddy.sysctl.conf dist/files/systemd
		sed -i 's,/usr/local/bin/,/usr/bin/,' dist/files/systemd/*.service
		echo 'deb: {compression: none}' >>deploy/package/nfpm.yaml
		nfpm=$(go tool -modfile=scripts/tools/nfpm/go.mod -n nfpm)
		cd dist/files
		ARCH=$(go env GOARCH) DEB_VERSION=0.0.0~20261226010446.${commit:0:12} \
			"$nfpm" package --config ../../deploy/package/nfpm.yaml --packager deb --target "$1"
	}
	;;
source)
	file=$cache/source.zip
	build() { git -C "$root" archive --format=zip -o "$1" "$commit"; }
	;;
api | api-node)
	scope=(-m ticketrush)
	[ "$1" = api ] || scope=(-m=false ticketrush/stockd/node)
	# The format depends on the versions of Go and apidiff.
	file=$cache/$1-$({ go version && cat scripts/tools/apidiff/go.mod; } | cksum | cut -d' ' -f1)
	build() { "$(go -C "$root" tool -n -modfile=scripts/tools/apidiff/go.mod apidiff)" -w "$1" "${scope[@]}"; }
	;;
*)
	echo "usage: $0 stockd|caddy|deb|source|api|api-node" >&2
	exit 2
	;;
esac

if [ ! -f "$file" ]; then
	have_commit() { git cat-file -e "$commit^{commit}" 2>/dev/null; }
	if ! have_commit && [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = true ]; then
		git fetch --quiet --unshallow || true # reported below
	fi
	if ! have_commit; then
		echo "The compatibility checks need the released commit ${commit:0:7}, which this checkout does not have." >&2
		echo "Run them in a clone with the full history." >&2
		exit 1
	fi
	source=$(mktemp -d)
	trap 'rm -rf "$source" "$file.$$"' EXIT
	mkdir -p "$cache"
	git archive "$commit" | tar -x -C "$source"
	(cd "$source" && build "$file.$$") >&2
	mv "$file.$$" "$file" # atomic, so that concurrent callers never see a partial file
fi
echo "$file"
