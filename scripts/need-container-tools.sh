#!/usr/bin/env bash
# Prints the directory with docker-compose, helm, kube-apiserver and etcd for `make test-containers`. The first run
# installs conda-forge's builds in bin/container-tools (a download of about 150 MB). No server is started.
set -euo pipefail
cd "$(dirname "$0")/.."

prefix=$PWD/bin/container-tools

installed() {
	for tool in docker-compose helm kube-apiserver etcd; do
		[ -x "$prefix/bin/$tool" ] || return 1
	done
}

for program in ip:iproute2 unshare:util-linux; do
	command -v "${program%:*}" >/dev/null 2>&1 && continue
	echo "Installing Debian's ${program#*:}." >&2
	apt-get update -qq >&2
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${program#*:}" >&2
done

for installer in micromamba mamba conda; do
	installed && break
	command -v "$installer" >/dev/null 2>&1 || continue
	echo "Installing conda-forge's Compose, Helm, Kubernetes and etcd in bin/container-tools." >&2
	mkdir -p bin
	"$installer" create -y -q -p "$prefix" -c conda-forge docker-compose kubernetes-helm 'kubernetes-server>=1.30' etcd >&2
done

if ! installed; then
	echo "the container tests need docker-compose, helm, kube-apiserver and etcd in $prefix/bin." >&2
	echo "Install one of micromamba, mamba and conda, then run the command again." >&2
	exit 1
fi
echo "$prefix/bin"
