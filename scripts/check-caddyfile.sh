#!/usr/bin/env bash
# The demo's Caddyfile and the package's are formatted, adapt without a warning and validate, with keys made here.
set -euo pipefail
cd "$(dirname "$0")/.."

dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

bin/stockd keys new --out "$dir/room.keys" >/dev/null
head -c 32 /dev/urandom | base64 >"$dir/internal.key"
export XDG_DATA_HOME="$dir/data" XDG_CONFIG_HOME="$dir/config" HOME="$dir"
export ROOM_KEYS_FILE="$dir/room.keys" INTERNAL_KEY_FILE="$dir/internal.key" CADDY_ADMIN="unix/$dir/admin.sock"
for file in Caddyfile deploy/etc/Caddyfile; do
	bin/caddy fmt --diff "$file" >"$dir/diff" || { cat "$dir/diff"; echo "run: bin/caddy fmt --overwrite $file"; exit 1; }
	bin/caddy adapt --config "$file" >/dev/null 2>"$dir/warnings"
	if grep -i '"level":"warn"' "$dir/warnings"; then echo "caddy adapt warns about $file, see above"; exit 1; fi
	bin/caddy validate --config "$file" 2>"$dir/validate" || { cat "$dir/validate"; exit 1; }
done
