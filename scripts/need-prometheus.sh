#!/usr/bin/env bash
# Makes sure that bin/prometheus and bin/promtool exist for the monitoring tests. It links those in PATH, or else unpacks
# Debian's package: nothing is installed, and no service is started.
set -euo pipefail
cd "$(dirname "$0")/.."

have_prometheus() { bin/prometheus --version >/dev/null 2>&1 && bin/promtool --version >/dev/null 2>&1; }

fail() {
	echo "the monitoring tests need prometheus and promtool, and found them neither in PATH nor in bin/." >&2
	echo "$1" >&2
	exit 1
}

have_prometheus && exit 0
mkdir -p bin
rm -f bin/prometheus bin/promtool
if server=$(command -v prometheus) && tool=$(command -v promtool); then
	ln -s "$server" "$tool" bin/
	exit
fi

command -v apt-get >/dev/null 2>&1 || fail "Install Prometheus with your package manager, then run the command again."
echo "Unpacking Debian's Prometheus to bin/." >&2
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work" # apt downloads as its own user
# Some releases have promtool in a separate package.
download() {
	local packages=(prometheus)
	if apt-cache show promtool 2>/dev/null | grep '^Package:' >/dev/null; then packages+=(promtool); fi
	(cd "$work" && apt-get download -qq "${packages[@]}" >/dev/null 2>&1)
}
if ! download; then
	as_root=()
	if [ "$(id -u)" -ne 0 ]; then
		command -v sudo >/dev/null 2>&1 || fail "Run apt-get update as root, then run the command again."
		as_root=(sudo)
	fi
	"${as_root[@]}" apt-get update -qq
	download || fail "apt-get download prometheus failed."
fi
for package in "$work"/*.deb; do
	dpkg -x "$package" "$work/root"
done
cp "$work/root/usr/bin/prometheus" "$work/root/usr/bin/promtool" bin/
have_prometheus || fail "Debian's Prometheus does not run here; install it with your package manager."
