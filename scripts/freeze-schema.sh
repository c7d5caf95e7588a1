#!/usr/bin/env bash
# Freezes what later versions must stay compatible with: the migrations, the SQL functions, the messages between nodes
# and, if the schema is new, sample ledgers and deployments. Run it once for each release, and commit what it wrote.
set -euo pipefail
cd "$(dirname "$0")/.."
export LC_ALL=C # the same sort order on every machine

(cd ledger/migrations && sha256sum --check --quiet released.sha256)
schema=$(basename "$(find ledger/migrations -name '[0-9]*.sql' | sort | tail -1)" | cut -d_ -f1)
if ! grep -q "  ${schema}_" ledger/migrations/released.sha256; then
	FREEZE_SCHEMA=$schema go test -count=1 -run '^TestReleasedSchemasMigrate$' ./stockd/order
	FREEZE_SCHEMA=$schema go test -count=1 -tags "${BUILD_TAGS:-},compat" -run '^TestReleasedScriptsRunASale$' ./caddymodule
	(cd ledger/migrations && sha256sum [0-9]*.sql >released.sha256)
fi

# The second test compares its samples with those that the first has written.
go test -count=1 -run '^TestWireFormat' ./stockd/node -update-wire
go test -count=1 -run '^TestGobAndJSONCarrySameFields$' ./stockd/node -update-wire

# A node of this release finds its functions in this list, and so does not replace those of a later release.
functions=$(cat ledger/functions/*.sql | sha256sum | cut -d ' ' -f 1)
grep -qx "$functions" ledger/functions/released.sha256 || echo "$functions" >>ledger/functions/released.sha256
echo "schema $schema is frozen: commit the files that git status lists"
