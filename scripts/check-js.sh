#!/usr/bin/env bash
# Runs ESLint and the TypeScript compiler on every JavaScript file that is not part of the exempt release. Tests are
# only linted. The tools' versions are pinned in scripts/tools/js.
set -euo pipefail
cd "$(dirname "$0")/.."

exempt_release=548a8fb
tools=scripts/tools/js
scripts='\.[cm]?js$'
tests='(^|/)(test|testdata)/|[._]test\.[cm]?js$'

scripts/need-node.sh
if ! cmp -s $tools/package-lock.json $tools/node_modules/.installed; then
	(cd $tools && npm ci --silent --ignore-scripts --no-audit --no-fund && cp package-lock.json node_modules/.installed)
fi

exempt=$(git ls-tree -r --name-only $exempt_release | grep -E "$scripts")
files=() sources=()
while IFS= read -r file; do
	[ -f "$file" ] || continue
	files+=("$file")
	[[ $file =~ $tests ]] || sources+=("$file")
done < <(git -c core.quotePath=false ls-files --cached --others --exclude-standard | grep -E "$scripts" | grep -vxF "$exempt")

$tools/node_modules/.bin/eslint --config $tools/eslint.config.mjs --max-warnings 0 "${files[@]}"

# tsc also checks the exempt files that the others import, so their errors are removed from its output. It exits with 2
# if it found errors.
mapfile -t declarations < <(git ls-files --cached --others --exclude-standard '*.d.ts')
output=$($tools/node_modules/.bin/tsc --checkJs --allowJs --noEmit --strict --pretty false \
	--target es2023 --module preserve --moduleDetection force --typeRoots $tools/node_modules/@types --types node \
	"${sources[@]}" "${declarations[@]}") || [ $? -eq 2 ] || { echo "$output"; exit 1; }
errors=$(awk -F'(' 'NR == FNR { exempt[$0]; next } /^[^ ]/ { skip = $1 in exempt } !skip' <(echo "$exempt") - <<<"$output")
[ -z "$errors" ] || { echo "$errors"; exit 1; }
