#!/usr/bin/env bash
# Runs benchmarks, each in its own process. It continues after a failure, lists all failures and missed bounds at the
# end, and then exits with 1. docs/internals/measured.md has the bounds and the current figures.
#
#	scripts/bench.sh                 all comparisons, and every Benchmark function of the module
#	scripts/bench.sh holds feed      comparisons of test/bench: purchases, holds, feed, mails or growth
#	scripts/bench.sh ledger pass     the Benchmark functions of these packages
#	scripts/bench.sh BenchmarkEdge   one of them
#	scripts/bench.sh load            the overload tests of `make load`
#
# BENCH_FLAGS is passed to the comparisons purchases, holds and feed.
set -uo pipefail
cd "$(dirname "$0")/.." || exit

: "${GO:=go}"
read -ra flags <<<"${BENCH_FLAGS:-}"
work=$(mktemp -d) || exit
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
steps=0 failures=0 compiled=

# benchmarks has a line "PACKAGE FUNCTION" for each Benchmark function.
benchmarks=$(grep -rHoE --include='*_test.go' --exclude-dir='.*' --exclude-dir=bin '^func Benchmark\w+' -- * |
	sed -E 's|/[^/]*:func | |' | LC_ALL=C sort)

# step runs a command, and records its missed bounds under the given name if it fails.
step() {
	local name=$1 begin=$SECONDS
	shift
	steps=$((steps + 1))
	printf '\n== %s\n' "$name"
	if "$@" 2>&1 | tee "$work/output"; then
		echo "== ok after $((SECONDS - begin)) s"
		return
	fi
	echo "== FAILED after $((SECONDS - begin)) s"
	failures=$((failures + 1))
	{
		echo "FAILED $name"
		grep -oE -- '(bound MISSED: |--- FAIL: |^panic: ).*' "$work/output" || tail -n 3 "$work/output"
	} | sed '2,$s/^/    /' >>"$work/failures"
}

# need_programs provides Postgres, bin/stockd and bin/caddy, unless make or an earlier step has done so.
need_programs() {
	[ -n "${MAKELEVEL:-}" ] || [ -e "$work/programs" ] || { make --silent postgres build && touch "$work/programs"; }
}

compare() {
	need_programs && "$GO" build -buildvcs=false -o bin/bench ./test/bench/cmd || return
	local redis
	case $1 in
	purchases) bin/bench -purchases 2500 -rounds 5 -connections 64,256 "${flags[@]}" ;;
	holds) redis=$(scripts/need-redis.sh) && bin/bench -redis-server "$redis" "${flags[@]}" ;;
	feed) bin/bench -feed -connections 64 "${flags[@]}" ;;
	mails) bin/bench -mails 5000 ;;
	growth) bin/bench -growth ;;
	esac
}

# benchmark runs one function of a package. Without -test.v, Go would cut the list of its bounds after ten lines.
benchmark() {
	local package=$1 function=$2 tags=
	if [ "$package" = test/browser ]; then # these drive the built demo in Chromium
		need_programs && CHROMIUM=$(scripts/need-chromium.sh) || return
		export CHROMIUM
		tags=browser
	fi
	[ -e "$work/test" ] || "$GO" test -c -vet=off -tags "${BUILD_TAGS:-},$tags" -o "$work/test" "./$package" || return
	cd "$package" || return
	timeout --foreground --signal QUIT 30m "$work/test" -test.v -test.run '^$' -test.bench "^$function\$" -test.benchmem |
		grep --line-buffered -vE '^(goos:|goarch:|pkg:|cpu:|PASS$)'
}

# select_benchmarks prints the lines of $benchmarks that have the given package or function.
select_benchmarks() { awk -v name="$1" '$1 == name || $2 == name' <<<"$benchmarks"; }

# shellcheck disable=SC2046 # package names have no spaces
[ $# -gt 0 ] || set -- purchases holds feed mails growth $(cut -d' ' -f1 <<<"$benchmarks" | uniq)
for name in "${@#./}"; do
	[[ $name =~ ^(purchases|holds|feed|mails|growth|load)$ || -n $(select_benchmarks "$name") ]] && continue
	echo "$name is not a comparison, a package with benchmarks or a Benchmark function" >&2
	exit 2
done

printf '%s, %s cores, %s; %s; commit %s\n' "$(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -1)" "$(nproc)" \
	"$(uname -sr)" "$("$GO" env GOVERSION)" "$(git rev-parse --short HEAD)"

for name in "${@#./}"; do
	case $name in
	purchases | holds | feed | mails | growth) step "$name" compare "$name" ;;
	load) step load "$GO" test -tags "${BUILD_TAGS:-},load" -run '^TestLoad' -v -count=1 -timeout 30m ./stockd/api ;;
	*)
		while read -r -u 3 package function; do
			[ "$package" = "$compiled" ] || rm -f "$work/test"
			compiled=$package
			step "$package $function" benchmark "$package" "$function"
		done 3< <(select_benchmarks "$name")
		;;
	esac
done

printf '\n%d of %d steps failed, in %d s\n' "$failures" "$steps" "$SECONDS"
[ "$failures" = 0 ] || { cat "$work/failures" && exit 1; }
