#!/usr/bin/env bash
# All checks that need no running server. Each prints its name; the first that fails stops the run.
set -euo pipefail
cd "$(dirname "$0")/.."
export GOWORK=off GOGC=${GOGC:-400}

step() { printf -- '-- %s\n' "$1"; }

step "gofmt"
unformatted=$(git ls-files '*.go' | xargs gofmt -l)
[ -z "$unformatted" ] || { echo "not gofmt-ed:"; echo "$unformatted"; exit 1; }

# Unlike `go tool`, `go run tool` compiles with the Makefile's flags, and so reuses the packages of the other builds.
step "golangci-lint, which includes go vet"
go run -modfile=scripts/tools/lint/go.mod tool run --allow-parallel-runners ./...

step "ESLint and tsc --checkJs"
scripts/check-js.sh

step "go mod tidy"
go mod tidy -diff

step "apidiff: the exported Go API is compatible with the last release"
scripts/check-api.sh

step "sqlc diff: ledger/db is what queries/, the migrations and the functions say"
CGO_ENABLED=0 go run -modfile=scripts/tools/go.mod tool diff

step "house rules, the OpenAPI contracts, and the manual's links and reference pages"
go test -count=1 -run '^Test(House|Contract|Links|Reference)' . ./stockd/api
go test -count=1 -run '^TestContract' ./caddymodule

step "Caddyfile: formatted, adapts and validates"
scripts/build.sh ./stockd ./caddymodule/internal/caddy
scripts/check-caddyfile.sh

step "shell scripts parse"
git ls-files '*.sh' .ci/run | xargs -n1 bash -n
echo "all checks passed"
