# ticketrush. Two commands do all the set-up on a fresh machine with Go: `make demo` and `make test`.
SHELL := /bin/bash
GO ?= go
export GOWORK := off
# Property tests draw the same cases in every run. RAPID_SEED=0 selects a random seed.
export RAPID_SEED ?= 1

# The demo, the tests, the checks and the package all compile with these flags, so each dependency is compiled once.
# They are xcaddy's, without debug information. -trimpath also lets all clones share the build cache.
export BUILD_TAGS := nobadger,nomysql,nopgx
export CGO_ENABLED := 0
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -gcflags=all=-dwarf=false -tags=$(BUILD_TAGS)

TEST_FLAGS ?= -timeout 25m
PKG = ./...

.PHONY: help docs demo example test test-short test-containers browser browser-walk screenshot race race-core check bench load sim sim-room mutants chaos bots fuzz generate build package clean postgres nginx dokuwiki freeze-schema

help: ## Show the targets.
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | awk -F':.*## ' '{printf "  make %-13s %s\n", $$1, $$2}'

build: ## Build bin/stockd and bin/caddy.
	scripts/build.sh ./stockd ./caddymodule/internal/caddy

bin/stockd: FORCE
	scripts/build.sh ./stockd

bin/caddy: FORCE
	scripts/build.sh ./caddymodule/internal/caddy

package: ## Build a Debian package and an archive of both programs in dist/.
	scripts/package.sh

# The first prerequisite of targets that need root, so that they fail before they build or install anything.
.PHONY: need-root
need-root:
	@[ "$$(id -u)" = 0 ] || { echo 'These tests create namespaces, so they need root: sudo env "PATH=$$PATH" make $(MAKECMDGOALS)' >&2; exit 1; }

.PHONY: test-package
test-package: need-root ## Install, upgrade and remove the package in a separate Debian root; needs root.
	scripts/package.sh --test
	root=$$(scripts/need-debian-root.sh) && released=$$(scripts/released.sh deb) && \
		first=$$(scripts/released.sh deb-0.0.0) && DEBIAN_ROOT="$$root" RELEASED_DEB="$$released" FIRST_DEB="$$first" \
		$(GO) test -tags $(BUILD_TAGS),deploy -count=1 -parallel 3 $(TEST_FLAGS) ./test/packaging

postgres: ## Install a Postgres server if there is none.
	@scripts/need-postgres.sh

nginx: ## Install nginx if there is none, for the cache and proxy tests.
	@scripts/need-nginx.sh

dokuwiki: ## Install Debian's DokuWiki and PHP, the unmodified site of the browser tests.
	@scripts/need-dokuwiki.sh

demo: postgres build ## Run a complete local deployment; RUSH=1 adds simulated buyers and reconciles, BOTS=1 adds a bot farm.
	bin/stockd demo $(if $(RUSH),--rush) $(if $(BOTS),--bots) $(DEMO_FLAGS)

example: postgres build ## Run the example of a shop with its own checkout, behind a local deployment.
	$(GO) build -o bin/example-shop ./examples/shop
	bin/example-shop

test: postgres nginx ## Run the tests for an ordinary change against a private Postgres; PKG=./stockd/stock selects packages.
	PKG="$(PKG)" scripts/test.sh $(TEST_FLAGS)

# The tests would build these on demand, but would then compete with the compiler.
.PHONY: released
released:
	@for name in stockd caddy; do scripts/released.sh $$name >/dev/null || exit; done

.PHONY: test-compat test-fault test-all
test-compat: postgres nginx released ## Run the tests that need the programs of a release.
	PKG="$(PKG)" TIER=compat scripts/test.sh $(TEST_FLAGS)

test-fault: postgres nginx ## Run the tests that kill nodes, or crash, restore and fail over Postgres.
	PKG="$(PKG)" TIER=fault scripts/test.sh $(TEST_FLAGS)

test-all: postgres nginx released ## Run test, test-compat and test-fault together.
	PKG="$(PKG)" TAGS=compat,fault scripts/test.sh $(TEST_FLAGS)

.PHONY: test-install
test-install: postgres build ## Run the installation guide's commands, with a network namespace per machine. Needs root.
	STOCKD="$$PWD/bin/stockd" CADDY="$$PWD/bin/caddy" $(GO) test -tags $(BUILD_TAGS),deploy -count=1 \
		$(if $(filter 0,$(shell id -u)),,-exec "sudo -E") $(TEST_FLAGS) ./test/install

test-short: ## Run the fast tests, which need no Postgres, nginx or built programs; PKG selects packages.
	PKG="$(PKG)" scripts/test.sh -short $(TEST_FLAGS)

.PHONY: test-monitoring
test-monitoring: postgres build ## Test the alert rules and dashboards with a real Prometheus, during a rush and failures.
	scripts/need-prometheus.sh
	PKG=./test/monitoring TAGS=deploy scripts/test.sh -count=1 $(TEST_FLAGS)

browser: postgres nginx dokuwiki build ## Test the demo, a third-party site and the proxy recipes in Chromium; BROWSER_FLAGS="-run AnySite" selects tests.
	chromium=$$(scripts/need-chromium.sh) && axe=$$(scripts/need-axe.sh) && htmx=$$(scripts/need-htmx.sh) && \
		traefik=$$(scripts/need-traefik.sh) && CHROMIUM="$$chromium" AXE="$$axe" HTMX="$$htmx" TRAEFIK="$$traefik" \
		$(GO) test -tags $(BUILD_TAGS),browser -count=1 -timeout 60m $(BROWSER_FLAGS) ./test/browser

test-containers: need-root postgres build ## Validate the Compose file and the Helm chart, and run their containers as processes. Needs root.
	tools=$$(scripts/need-container-tools.sh) && PATH="$$tools:$$PATH" \
		$(GO) test -tags $(BUILD_TAGS),deploy -count=1 -parallel 4 $(TEST_FLAGS) ./test/containers

browser-walk: postgres build ## Run three browser tests: from the queue to the ticket, from a new event to the door, and the edge's live page.
	chromium=$$(scripts/need-chromium.sh) && axe=$$(scripts/need-axe.sh) && CHROMIUM="$$chromium" AXE="$$axe" \
		$(GO) test -tags $(BUILD_TAGS),browser -count=1 -run '^Test(QueueToTicket|SaleToDoor|LivePageOfEdge)$$' ./test/browser

screenshot: ## Run the same test and write the README's image, docs/images/demo.png.
	SCREENSHOT="$(CURDIR)/docs/images/demo.png" $(MAKE) browser-walk

race: postgres nginx ## Run all tests, and the nodes that they start, under the race detector.
	PKG="$(PKG)" TAGS=compat,fault scripts/test.sh -race $(TEST_FLAGS)

RACE_PACKAGES = ./stockd/node ./stockd/rooms ./stockd/cluster ./stockd/api/conns ./stockd/api/shed ./room/host \
	./caddymodule/line ./caddymodule/upstream ./client ./internal/batch ./internal/pgconn
RACE_CLUSTER_TESTS = EndToEnd|LimitsOverThreeNodes|EdgesShareOneQueue|LimitsHoldUnderConcurrentClaims|ReloadsUnderLoad
race-core: postgres ## Run the concurrent packages and a few cluster tests under the race detector.
	PKG="$(RACE_PACKAGES)" TAGS=fault scripts/test.sh -race $(TEST_FLAGS)
	PKG="./caddymodule ./stockd/api" TAGS=fault scripts/test.sh -race -run '^Test($(RACE_CLUSTER_TESTS))$$' $(TEST_FLAGS)

check: ## Check formatting, lint, API compatibility, generated code, the Caddyfile, OpenAPI and links.
	scripts/check.sh

bench: postgres nginx build ## Run all benchmarks, and list the missed bounds; BENCH="holds ledger" selects, BENCH_FLAGS="-rounds 1" is quicker.
	GO="$(GO)" BENCH_FLAGS="$(BENCH_FLAGS)" scripts/bench.sh $(BENCH)

freeze-schema: postgres ## Release the current schema: freeze its migrations, and save a sample ledger for migration tests.
	scripts/freeze-schema.sh

load: postgres ## Run the overload tests, print their measurements, and list the missed bounds.
	GO="$(GO)" scripts/bench.sh load

SEEDS ?= 10000
PEOPLE ?= 1000000
sim: ## Simulate SEEDS=10000 cluster runs with faults; SEED=7 prints the trace of one.
	$(GO) run ./test/sim/cmd $(if $(SEED),-seed $(SEED),-seeds $(SEEDS))

sim-room: ## Simulate a waiting room with PEOPLE=1000000 visitors and faults; SEED=7 selects another run.
	$(GO) run ./test/sim/crowd/cmd -people $(PEOPLE) $(if $(SEED),-seed $(SEED)) $(SIM_FLAGS)

FUZZTIME ?= 30s
fuzz: postgres ## Run every fuzz target for FUZZTIME=30s; FUZZ="FuzzSync" selects targets, GUIDED=no skips the instrumented build.
	GO="$(GO)" FUZZTIME=$(FUZZTIME) GUIDED=$(or $(GUIDED),yes) scripts/fuzz.sh $(FUZZ)

mutants: ## Inject bugs into the code and the simulated ledger, and check that the simulator detects each.
	$(GO) run ./test/sim/cmd -mutants -seeds 2000

chaos: postgres build ## Inject each fault five times into a real cluster; CHAOS_FLAGS="-faults kill,pause" selects, PATRONI=1 adds Patroni.
	$(if $(PATRONI),scripts/need-patroni.sh)
	$(GO) build -o bin/chaos ./test/chaos/cmd
	released=$$(scripts/released.sh stockd) && \
		bin/chaos -before "$$released" -seconds $(or $(SECONDS),60) $(if $(PATRONI),-patroni) $(CHAOS_FLAGS)

bots: postgres build ## Attack a local deployment with and without the bot filter; BOTS_FLAGS="-small -only ghosts" selects.
	$(GO) build -o bin/bots ./test/bots/cmd
	bin/bots $(BOTS_FLAGS)

generate: ## Write ledger/db from queries/, ledger/migrations/ and ledger/functions/; charts/arena.json; the waiting page's minified scripts.
	$(GO) run -modfile=scripts/tools/go.mod tool generate
	$(GO) run ./charts/arena > charts/arena.json
	$(GO) run ./caddymodule/page/internal/generate caddymodule/page

docs: ## Regenerate the manual's reference pages and its table of API operations.
	UPDATE=1 $(GO) test -count=1 -run 'TestReference|TestAPIDocNames' . ./stockd/api ./stockd/command ./stockd/config

clean: ## Remove the build output.
	rm -rf bin dist

FORCE:
