#!/usr/bin/env bash
# Releases today's schema: keeps a ledger of it with a real trade in it, which every later version must be able to bring forward, and the hashes of its
# migrations, which nobody may edit from then on. Run it once for each release, and commit what it wrote.
set -euo pipefail
cd "$(dirname "$0")/.."
export LC_ALL=C # the same sort order on every machine
hashes=ledger/migrations/released.sha256
if [ -f "$hashes" ]; then
	(cd ledger/migrations && sha256sum --check --quiet released.sha256)
fi
newest=$(basename "$(find ledger/migrations -name '[0-9]*.sql' | sort | tail -1)" | cut -d_ -f1)
FREEZE_SCHEMA="$newest" go test -count=1 -run 'TestReleasedSchemasMigrate' ./stockd/order
(cd ledger/migrations && sha256sum [0-9]*.sql) >"$hashes"
# A node of this release finds its functions in this list, and so does not replace those of a later release.
cat ledger/functions/*.sql | sha256sum | cut -d ' ' -f 1 >>ledger/functions/released.sha256
echo "the schema $newest is released: commit $hashes, ledger/functions/released.sha256 and ledger/testdata/released/$newest.sql.gz"
