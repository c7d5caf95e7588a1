#!/usr/bin/env bash
# Runs the tests of the packages in $PKG (default ./...) and prints a summary. Arguments are passed to `go test`.
# A skipped test fails the run, except with -short.
set -euo pipefail
cd "$(dirname "$0")/.."

read -ra packages <<<"${PKG:-./...}"
if [ "${packages[*]}" = ./... ]; then
	# go test starts packages in the order given, and runs each once. Start the slowest first, so that none of them runs
	# alone at the end.
	packages=(./caddymodule ./stockd/api ./stockd/command ./stockd/order ./stockd/node ./test/chaos ./stockd/rooms
		./ledger ./...)
fi

# Cluster tests mostly wait for timers and other processes, so two cores can run three packages at a time.
cores=$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN)
jobs=$((cores < 3 ? 3 : cores))

allow_skips=false
for arg in "$@"; do
	if [ "$arg" = -short ]; then allow_skips=true; fi
done

log=$(mktemp)
trap 'rm -f "$log"' EXIT

# `make check` runs go vet.
status=0
go test -json -vet=off -p "$jobs" "${packages[@]}" "$@" >"$log" || status=$?

go run ./scripts/summary -allow-skips="$allow_skips" <"$log" || status=1
exit "$status"
