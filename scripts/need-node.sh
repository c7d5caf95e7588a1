#!/usr/bin/env bash
# Installs Debian's Node.js and npm if npm is missing. Only checks and tests use them.
set -euo pipefail

command -v npm >/dev/null 2>&1 && exit
if ! command -v apt-get >/dev/null 2>&1; then
	echo "npm is not in PATH: install Node.js 18.18 or later, then run the command again." >&2
	exit 1
fi
as_root=()
[ "$(id -u)" -eq 0 ] || as_root=(sudo)
echo "Installing Debian's npm." >&2
"${as_root[@]}" apt-get update -qq >&2
DEBIAN_FRONTEND=noninteractive "${as_root[@]}" apt-get install -y -qq --no-install-recommends npm >/dev/null
