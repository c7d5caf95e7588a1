#!/usr/bin/env bash
# Runs every fuzz target of the module for FUZZTIME, one after another. It continues after a failure, lists all failures
# at the end, and then exits with 1. Arguments select targets by name.
#
# Go saves a failing input in the package's testdata/fuzz. Commit it with the fix, and `go test` will replay it.
# GUIDED=no reuses the build of `go test` instead of an instrumented one, so coverage does not guide the mutations.
set -euo pipefail
cd "$(dirname "$0")/.."

: "${GO:=go}" "${FUZZTIME:=30s}" "${GUIDED:=yes}" "${LEAST:=200x}"
guide=(-fuzz=.)
[ "$GUIDED" = yes ] || guide=()
[[ $FUZZTIME =~ ^[0-9]+(ms|s|m|h|x)$ ]] || { echo "FUZZTIME is $FUZZTIME: give a duration such as 30s, or a number of inputs such as 1000x" >&2; exit 2; }

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
corpus=$("$GO" env GOCACHE)/fuzz module=$("$GO" list -m)
inputs=0 ran=0 execs= failed=()
declare -A wanted
# all_targets has a line "PACKAGE TARGET" for each fuzz target.
all_targets=$(grep -rHoE --include='*_test.go' --exclude-dir='.*' --exclude-dir=bin '^func Fuzz\w*' -- * |
	sed -E 's|/[^/]*:func | |' | LC_ALL=C sort)
for name in "$@"; do
	grep -q " $name\$" <<<"$all_targets" || { echo "there is no fuzz target $name" >&2; exit 2; }
	wanted[$name]=1
done

# fuzz runs one target of the prebuilt test binary in its package's directory, for the given duration.
fuzz() {
	local package=$1 target=$2 time=$3 out="$folder/out" status=0
	(cd "$package" && "$folder/test" -test.run='^$' -test.fuzz="^$target\$" -test.fuzztime="$time" -test.fuzzminimizetime=1s \
		-test.fuzzcachedir="$corpus/$module/$package") >"$out" 2>&1 || status=$?
	execs=$(sed -nE 's/^fuzz: elapsed.* execs: ([0-9]+) .*/\1/p' "$out" | tail -1)
	# Go also fails if the time runs out while it minimizes an input. Only a failure that saved an input is a finding.
	if [ "$status" != 0 ] && grep -q '^    context deadline exceeded$' "$out" && ! grep -qE 'Failing input|terminated unexpectedly|panic:' "$out"; then
		status=0
	fi
	return "$status"
}

# run fuzzes one target and prints the result. If FUZZTIME expires before the seed corpus has run, because set-up may
# start servers, it runs LEAST inputs instead.
run() {
	local package=$1 target=$2 status=0
	fuzz "$package" "$target" "$FUZZTIME" || status=$?
	if [ "$status" = 0 ] && [ -z "$execs" ]; then
		fuzz "$package" "$target" "$LEAST" || status=$?
	fi
	ran=$((ran + 1)) inputs=$((inputs + ${execs:-0}))
	if [ "$status" = 0 ] && [ -n "$execs" ]; then
		printf 'ok      %-18s %-28s %10s inputs\n' "$package" "$target" "$execs"
		return
	fi
	failed+=("$package $target")
	printf 'FAILED  %-18s %s\n' "$package" "$target"
	cat "$folder/out"
}

compiled=
while read -r -u 3 package target; do
	[ $# = 0 ] || [ -n "${wanted[$target]:-}" ] || continue
	if [ "$package" != "$compiled" ]; then
		compiled=$package
		rm -f "$folder/test"
		"$GO" test -c -vet=off "${guide[@]}" -o "$folder/test" "./$package" || failed+=("$package does not compile")
	fi
	[ ! -e "$folder/test" ] || run "$package" "$target"
done 3<<<"$all_targets"

echo "$ran fuzz targets, $FUZZTIME each, $inputs inputs, ${#failed[@]} failed"
for f in "${failed[@]}"; do echo "  failed: $f"; done
[ "$ran" -gt 0 ] || { echo "no fuzz target ran" >&2; exit 1; }
[ ${#failed[@]} = 0 ]
