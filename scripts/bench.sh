#!/usr/bin/env bash
# Runs the benchmarks three times each and prints the machine, the versions and the figures. Each benchmark carries its own
# limit or its peer, measured in the same run. Current figures stand in docs/internals/measured.md.
set -euo pipefail
cd "$(dirname "$0")/.."

printf '%s, %s cores, %s; %s; commit %s\n' "$(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -1)" "$(nproc)" \
	"$(uname -sr)" "$(go version | cut -d' ' -f3)" "$(git rev-parse --short HEAD)"

for package in ${*:-pass room room/draw stockd/stock ledger ledger/finance stockd/node stockd/api stockd/command stockd/order stockd/rooms stockd/ticket/paper caddymodule test/browser}; do
	if [ "$package" = test/browser ]; then # these drive the built demo in Chromium
		make --silent postgres build
		CHROMIUM=$(scripts/need-chromium.sh)
		export CHROMIUM
	fi
	go test -tags browser -run '^$' -bench . -benchmem -count 3 -timeout 30m "./$package" | grep -v '^\(goos\|goarch\|PASS\)'
done
