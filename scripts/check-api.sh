#!/usr/bin/env bash
# Fails if the exported Go API is incompatible with that of the last release (see scripts/released.sh).
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off

# The generated ledger/db, test/ and scripts/ are not public API, and apidiff itself skips internal/. It reports the
# methods that ledger.DB promotes from ledger/db under ledger/db.
exempt='^- (\./|package ticketrush/)(ledger/db[.:]|(test|scripts)/)|^Ignoring internal package '

# These types are declared in stockd/internal/catalog, and stockd/node has aliases of the same names. apidiff reports
# each alias as a change, so their fields and methods are compared in the new package instead.
moved='Catalog|ChartInfo|Event|FormerTerms|NewEvent|Segment|Tier'
aliases="^- \\./stockd/node\\.($moved): changed from \\1 to ticketrush/stockd/internal/catalog\\.\\1$"

# apidiff checks a renamed type in its own package, but does not follow its alias from other packages. This sed script
# replaces each old name with the new one, after which an unchanged signature reads the same on both sides.
renames=$(find . -name deprecated.go -exec grep -HE '^type \w+ = \w+$' {} + |
	sed -E 's|^\./(.*)/deprecated\.go:type (\w+) = (\w+)$|s,(ticketrush/\1\\.)\2\\b,\\1\3,g|')
unchanged='^- [^:]+: changed from (.*) to \1$'

apidiff=$(go tool -n -modfile=scripts/tools/apidiff/go.mod apidiff)
# apidiff exits with 0 whether or not it finds changes.
compare() { "$apidiff" -incompatible "$@" 2>&1; }
module=$(compare -m "$(scripts/released.sh api)" ticketrush) || { echo "$module" >&2; exit 1; }
catalog=$(compare -allow-internal "$(scripts/released.sh api-node)" ticketrush/stockd/internal/catalog) ||
	{ echo "$catalog" >&2; exit 1; }
report=$(
	sed -E "$renames" <<<"$module" | grep -Ev -e "$exempt" -e "$aliases" -e "$unchanged" || true
	grep -E "^- \(?\*?($moved)[.:)]" <<<"$catalog" || true
)
if [ -n "$report" ]; then
	echo "$report" >&2
	echo "These changes break programs that import the last release. Keep a renamed identifier as a deprecated" >&2
	echo "alias, put a new method into a new interface, and keep comparable structs comparable." >&2
	exit 1
fi
