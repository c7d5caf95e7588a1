#!/usr/bin/env bash
# Prints the path of a minimal Debian root with systemd, for the package's tests. It unpacks packages from the
# machine's apt sources into bin/debian-root, and puts Debian's caddy package there as /caddy.deb. Nothing is installed
# on the machine.
set -euo pipefail
cd "$(dirname "$0")/.."

root=$PWD/bin/debian-root
if [ -d "$root" ]; then
	echo "$root"
	exit
fi
if ! command -v apt-get >/dev/null 2>&1; then
	echo "The package's tests need Debian 12 or later, and found no apt-get." >&2
	exit 1
fi

echo "Unpacking a minimal Debian into bin/debian-root." >&2
mkdir -p bin
work=$(mktemp -d "$PWD/bin/debian-root.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{archives,lists}/partial "$work"/root/usr/{bin,sbin,lib,lib64}
ln -s usr/{bin,sbin,lib,lib64} "$work/root"

# With an empty status file, apt downloads every dependency.
apt=(apt-get -qq -o Dir::State::status=/dev/null -o Dir::Cache="$work" -o Dir::Cache::archives="$work/archives"
	-o Debug::NoLocking=1 -o APT::Sandbox::User="$(id -un)")
install=(install --yes --download-only --no-install-recommends base-files base-passwd caddy coreutils curl dash diffutils
	dpkg findutils grep init-system-helpers libc-bin login passwd perl-base sed systemd util-linux)
if ! "${apt[@]}" "${install[@]}" >/dev/null 2>&1; then # the machine's package lists are missing or outdated
	apt+=(-o Dir::State::lists="$work/lists")
	"${apt[@]}" update >&2
	"${apt[@]}" "${install[@]}" >&2
fi

cd "$work/root"
mv ../archives/caddy_*.deb caddy.deb
mkdir -p var/lib/dpkg/info
for package in ../archives/*.deb; do
	# Unpack and register the package without running its scripts, which would take most of the tests' time.
	name=$(dpkg-deb --field "$package" Package)
	dpkg-deb --fsys-tarfile "$package" | tar -xv --keep-directory-symlink --exclude=./usr/share/{doc,locale,man} |
		sed 's,^\./$,./.,; s,^\.,,; s,/$,,' >"var/lib/dpkg/info/$name.list"
	dpkg-deb --field "$package" Package Version Architecture Maintainer Description Provides >>var/lib/dpkg/status
	printf 'Status: install ok installed\n\n' >>var/lib/dpkg/status
done
cp usr/share/base-passwd/passwd.master etc/passwd
cp usr/share/base-passwd/group.master etc/group
mv "$work/root" "$root"
echo "$root"
