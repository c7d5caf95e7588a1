#!/usr/bin/env bash
# Fails if the exported Go API is incompatible with that of the last release (the commit in RELEASED).
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off

# The generated ledger/db, test/ and scripts/ are not public API. apidiff reports the methods that ledger.DB promotes
# from ledger/db under ledger/db.
exempt='^- (\./|package ticketrush/)(ledger/db[.:]|(test|scripts)/|([a-z/]+/)?internal[/.:])'

# These types of an internal package are public, because stockd/node has aliases of them.
aliased='^- \./stockd/internal/catalog\.\(?\*?(Catalog|ChartInfo|Event|FormerTerms|NewEvent|Segment|Tier)[.:)]'

# apidiff checks a renamed type in its own package, but does not follow its alias from other packages. This sed script
# replaces each old name with the new one, after which an unchanged signature reads the same on both sides.
renames=$(find . -name deprecated.go -exec grep -HE '^type \w+ = \w+$' {} + |
	sed -E 's|^\./(.*)/deprecated\.go:type (\w+) = (\w+)$|s,(ticketrush/\1\\.)\2\\b,\\1\3,g|')
unchanged='^- [^:]+: changed from (.*) to \1$'

released=$(scripts/released.sh api)
# apidiff exits with 0 whether or not it finds changes.
changes=$(go run -modfile=scripts/tools/apidiff/go.mod tool -incompatible -allow-internal -m "$released" ticketrush)
report=$(
	sed -E "$renames" <<<"$changes" | grep -Ev -e "$exempt" -e "$unchanged" || true
	grep -E "$aliased" <<<"$changes" || true
)
if [ -n "$report" ]; then
	echo "$report" >&2
	echo "These changes break programs that import the last release. Keep a renamed identifier as a deprecated" >&2
	echo "alias, put a new method into a new interface, and keep comparable structs comparable." >&2
	exit 1
fi
