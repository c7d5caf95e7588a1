#!/usr/bin/env bash
# Runs the tests of the packages in $PKG (default ./...) and prints a summary. Arguments are passed to `go test`.
# $TAGS adds build tags. With TIER=compat or TIER=fault, only the tests in files with that build tag run.
# A skipped test fails the run, except with -short.
set -euo pipefail
cd "$(dirname "$0")/.."

read -ra packages <<<"${PKG:-./...}"
flags=(-json -vet=off) # `make check` runs go vet
[ -z "${CI:-}" ] || flags+=(-count=1) # all clones share the cache of test results
[ -z "${TAGS:-}${TIER:-}" ] || flags+=(-tags "${BUILD_TAGS:-},${TAGS:-},${TIER:-}")

if [ -n "${TIER:-}" ]; then
	mapfile -t files < <(git grep --untracked -l "^//go:build $TIER\$" -- '*_test.go')
	flags+=(-run "^($(sed -nE 's/^func (Test\w+)\(.*/\1/p' "${files[@]}" | paste -sd'|'))\$")
	[ "${packages[*]}" != ./... ] || mapfile -t packages < <(dirname "${files[@]/#/./}" | sort -u)
elif [ "${packages[*]}" = ./... ]; then
	# go test starts packages in the order given, and runs each once. Start the slowest first, so that none of them runs
	# alone at the end.
	packages=(./caddymodule ./stockd/api ./stockd/command ./stockd/order ./stockd/node ./test/chaos ./stockd/rooms
		./ledger ./...)
fi

# Cluster tests mostly wait for timers and other processes, so more of them run at a time than there are cores.
cores=$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)
flags+=(-p "$((cores < 3 ? 3 : cores))" -parallel "$((cores + 1))")

# Each test clones a database of about a thousand files, which is much faster in memory than on a disk.
if read -r free options < <(findmnt -nbo AVAIL,OPTIONS /dev/shm 2>/dev/null | tail -1) &&
	((free > 4 << 30)) && [[ $options != *noexec* && -z ${TMPDIR:-} ]]; then
	TMPDIR=$(mktemp -d /dev/shm/XXXX)
	export TMPDIR
	trap 'rm -rf "$TMPDIR"' EXIT
	chmod 1777 "$TMPDIR" # Postgres runs as another user
fi

allow_skips=false
for arg in "$@"; do
	case $arg in
	-short) allow_skips=true ;;
	-race) export CGO_ENABLED=1 ;;
	esac
done

go test "${flags[@]}" "${packages[@]}" "$@" | go run ./scripts/summary -allow-skips="$allow_skips"
