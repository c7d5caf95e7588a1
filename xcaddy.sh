#!/usr/bin/env bash
# Builds ./bin/caddy: Caddy with the ticketrush modules of this checkout, and proves that they are in.
# CADDY_VERSION and CADDY_OUTPUT change what is built and where to. It needs Go and the public module proxy, nothing else.
# Arguments are xcaddy's own, for more modules: ./xcaddy.sh --with github.com/caddy-dns/cloudflare
set -euo pipefail
from=$PWD
cd "$(dirname "$0")"

more=()
for arg in "$@"; do
	case $arg in
	-h | --help)
		sed -n '2,4s/^# //p' "$(basename "$0")"
		exit
		;;
	*=./* | *=../*) arg=${arg%%=*}=$from/${arg#*=} ;; # relative to the caller's directory
	esac
	more+=("$arg")
done

version=${CADDY_VERSION:-v2.11.9}
output=${CADDY_OUTPUT:-bin/caddy}
modules=(
	waiting_room
	http.handlers.waiting_room
	http.handlers.stockd_gate
	http.handlers.stockd_cors
	http.handlers.stock_counts
	http.matchers.admitted
	http.reverse_proxy.transport.stockd
	admin.api.waiting_room
)

# The module is private, so do not query a proxy or checksum database for it, and ignore any go.work file.
export GOPRIVATE=ticketrush GOWORK=off
mkdir -p "$(dirname "$output")"

# Makes `caddy version` print both versions. The other flags are xcaddy's defaults.
both=$version+ticketrush.$(scripts/version.sh | tr -d '()' | tr + .)
flags="-ldflags='-w -s -X github.com/caddyserver/caddy/v2.CustomVersion=$both' -trimpath -tags=nobadger,nomysql,nopgx"
export XCADDY_GO_BUILD_FLAGS=${XCADDY_GO_BUILD_FLAGS-$flags}
go run github.com/caddyserver/xcaddy/cmd/xcaddy build "$version" --output "$output" --with ticketrush/caddymodule --replace "ticketrush=$PWD" "${more[@]}" >&2

have=$("$output" list-modules --skip-standard)
for module in "${modules[@]}"; do
	grep -qx "$module" <<<"$have" || {
		echo "$output lacks the module $module; it has:" >&2
		echo "$have" >&2
		exit 1
	}
done
echo "$output: $("$output" version | cut -d' ' -f1) with ${#modules[@]} ticketrush modules"
