#!/usr/bin/env bash
# Builds bin/stockd-before from a commit or tag, for the upgrade fault of make chaos: scripts/before.sh v0.1.0
set -euo pipefail
cd "$(dirname "$0")/.."
ref=${1:?usage: scripts/before.sh COMMIT}
stockd=$(scripts/released.sh stockd "$ref")
cp --force "$stockd" bin/stockd-before
echo "bin/stockd-before is $(git describe --always "$ref")"
