#!/usr/bin/env bash
# Builds the given main packages into bin/ with one `go build`, and sets the versions that stockd and Caddy print.
set -euo pipefail
cd "$(dirname "$0")/.."

version=$(scripts/version.sh)
caddy=$(go list -m -f '{{.Version}}' github.com/caddyserver/caddy/v2)+ticketrush.${version/+/.}
ldflags="-w -X ticketrush/stockd/serve.built=$version -X github.com/caddyserver/caddy/v2.CustomVersion=$caddy"
# The compiler is faster with less garbage collection.
GOGC=${GOGC:-400} ${GO:-go} build -ldflags "$ldflags" -o bin/ "$@"
