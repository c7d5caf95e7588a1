# ticketrush. Two commands do all the set-up on a fresh machine with Go: `make demo` and `make test`.
SHELL := /bin/bash
GO ?= go
export GOWORK := off

SQLC := CGO_ENABLED=0 $(GO) tool -modfile=scripts/tools/go.mod sqlc

TEST_FLAGS ?= -timeout 25m
PKG = ./...

.PHONY: help demo test test-short browser browser-walk screenshot race race-core check bench load sim sim-room mutants chaos bots fuzz generate build package clean postgres nginx dokuwiki freeze-schema

help: ## Show the targets.
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  make %-13s %s\n", $$1, $$2}'

build: bin/stockd bin/caddy ## Build bin/stockd and bin/caddy.

bin/stockd: FORCE
	$(GO) build -ldflags "-X 'ticketrush/stockd/serve.built=$$(scripts/version.sh)'" -o bin/stockd ./stockd

bin/caddy: FORCE
	./xcaddy.sh

package: build ## Make a Debian package and an archive of both programs, in dist/.
	scripts/package.sh

postgres: ## Get a Postgres server where the machine has none.
	@scripts/need-postgres.sh

nginx: ## Get an nginx where the machine has none, to put a cache in front of an edge.
	@scripts/need-nginx.sh

dokuwiki: ## Install Debian's DokuWiki and PHP, the unmodified site of the browser tests.
	@scripts/need-dokuwiki.sh

demo: postgres build ## Run the whole thing here; RUSH=1 sends a crowd and reconciles, BOTS=1 a farm with it.
	bin/stockd demo $(if $(RUSH),--rush) $(if $(BOTS),--bots) $(DEMO_FLAGS)

test: postgres nginx ## Run all tests against a private Postgres; PKG=./stockd/stock selects packages.
	PKG="$(PKG)" scripts/test.sh $(TEST_FLAGS)

test-short: ## Run the fast tests, which need no Postgres, nginx or built programs; PKG selects packages.
	PKG="$(PKG)" scripts/test.sh -short $(TEST_FLAGS)

# The first time, building Caddy for it takes up to ten minutes on two busy cores; its tests then take about twenty.
browser: postgres nginx dokuwiki build ## Test the demo, a third-party site and the proxy recipes in Chromium; BROWSER_FLAGS="-run AnySite" selects tests.
	chromium=$$(scripts/need-chromium.sh) && axe=$$(scripts/need-axe.sh) && htmx=$$(scripts/need-htmx.sh) && \
		traefik=$$(scripts/need-traefik.sh) && CHROMIUM="$$chromium" AXE="$$axe" HTMX="$$htmx" TRAEFIK="$$traefik" \
		$(GO) test -tags browser -count=1 -timeout 60m $(BROWSER_FLAGS) ./test/browser

browser-walk: postgres build ## Run one browser test, from the queue to the ticket. Needs only Postgres and Chromium.
	chromium=$$(scripts/need-chromium.sh) && CHROMIUM="$$chromium" \
		$(GO) test -tags browser -count=1 -run '^TestQueueToTicket$$' ./test/browser

screenshot: ## Run the same test and write the README's image, docs/images/demo.png.
	SCREENSHOT="$(CURDIR)/docs/images/demo.png" $(MAKE) browser-walk

race: postgres nginx ## All tests under the race detector, the nodes of the cluster tests too.
	$(GO) test -race $(TEST_FLAGS) $(PKG)

RACE_PACKAGES = ./stockd/node ./stockd/rooms ./stockd/cluster ./stockd/api/conns ./stockd/api/shed ./room/host \
	./caddymodule/line ./caddymodule/upstream ./client ./ledger/batch ./internal/pgconn
RACE_CLUSTER_TESTS = EndToEnd|LimitsOverThreeNodes|EdgesShareOneQueue|LimitsHoldUnderConcurrentClaims|ReloadsUnderLoad
race-core: postgres ## Run the concurrent packages and a few cluster tests under the race detector.
	PKG="$(RACE_PACKAGES)" scripts/test.sh -race $(TEST_FLAGS)
	PKG="./caddymodule ./stockd/api" scripts/test.sh -race -run '^Test($(RACE_CLUSTER_TESTS))$$' $(TEST_FLAGS)

check: ## Format, vet, static analysis, generated code, Caddyfile, OpenAPI, links.
	scripts/check.sh

bench: postgres build ## Holds beside what teams build with Redis or Postgres alone, ten times the usual size, then benchmarks with limits; BENCH_FLAGS="-rounds 1" is quicker.
	$(GO) build -o bin/bench ./test/bench/cmd
	redis=$$(scripts/need-redis.sh) && bin/bench -redis-server "$$redis" $(BENCH_FLAGS)
	bin/bench -growth
	scripts/bench.sh

freeze-schema: postgres ## Release today's schema: from then on its migrations are not edited, and its data must run forward.
	scripts/freeze-schema.sh

load: postgres ## A flood, 50,000 idle connections, a stop with 50,000 holds, a crash beside years of events; prints what was measured.
	$(GO) test -tags load -run TestLoad -v -count=1 -timeout 30m ./stockd/api

SEEDS ?= 10000
PEOPLE ?= 1000000
sim: ## Simulate SEEDS=10000 runs of a cluster under faults; SEED=7 prints the trace of one.
	$(GO) run ./test/sim/cmd $(if $(SEED),-seed $(SEED),-seeds $(SEEDS))

sim-room: ## Simulate a sale of PEOPLE=1000000 at a waiting room under faults; SEED=7 takes another course.
	$(GO) run ./test/sim/crowd/cmd -people $(PEOPLE) $(if $(SEED),-seed $(SEED)) $(SIM_FLAGS)

FUZZTIME ?= 30s
fuzz: postgres ## Every fuzz target for FUZZTIME=30s; FUZZ="FuzzSync FuzzTook" takes these only, GUIDED=no spares the second build.
	GO="$(GO)" FUZZTIME=$(FUZZTIME) GUIDED=$(or $(GUIDED),yes) scripts/fuzz.sh $(FUZZ)

mutants: ## Break the code and the simulated ledger on purpose; each mutant has to be caught.
	$(GO) run ./test/sim/cmd -mutants -seeds 2000

chaos: postgres build ## Break a real cluster under load and check every promise; SECONDS=60 is the least, CHAOS_FLAGS="-faults kill,pause" chooses, PATRONI=1 adds Patroni.
	$(if $(PATRONI),scripts/need-patroni.sh)
	$(GO) build -o bin/chaos ./test/chaos/cmd
	bin/chaos -seconds $(or $(SECONDS),60) $(if $(PATRONI),-patroni) $(CHAOS_FLAGS)

bots: postgres build ## Attack a real deployment as bots do, with the filter and without it; BOTS_FLAGS="-small -only ghosts" chooses.
	$(GO) build -o bin/bots ./test/bots/cmd
	bin/bots $(BOTS_FLAGS)

generate: ## Write ledger/db from queries/, ledger/migrations/ and ledger/functions/, and charts/arena.json.
	$(SQLC) generate
	$(GO) run ./charts/arena > charts/arena.json

clean: ## Remove what was built.
	rm -rf bin dist

FORCE:
