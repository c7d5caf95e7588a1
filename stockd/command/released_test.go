//go:build compat

package command

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
	"ticketrush/test/freeport"
)

// releasedCommand prepares a command of the last release's stockd, which outlives the test's context.
func releasedCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	program := testkit.Released(t, testkit.LastRelease, "stockd")
	return exec.CommandContext(context.WithoutCancel(t.Context()), program, args...)
}

// newMigratedNode is newTestNode with the sandbox provider, on a ledger that the last release created and the current
// code migrated.
func newMigratedNode(t *testing.T, level int) *testNode {
	t.Helper()
	dsn := ledgertest.Released(t).DSN
	db, err := sql.Open("postgres", dsn)
	check(t, err)
	defer db.Close()
	_, err = db.ExecContext(t.Context(), "UPDATE ledger.identity SET format_level = $1", level)
	check(t, err)
	_, err = ledger.Migrate(t.Context(), dsn)
	check(t, err)
	n := newTestNodeOn(t, dsn)
	n.addSettings("sandbox = true\n")
	return n
}

// startReleased runs the node as a process of the last release. It does not wait for readiness, which needs a
// rebalancing. stop fails the test if the process has crashed.
func (n *testNode) startReleased(t *testing.T, env ...string) (stop func()) {
	t.Helper()
	var log bytes.Buffer
	cmd := releasedCommand(t, "serve", "--config", n.config)
	cmd.Stderr = &log
	cmd.Env = append(env, "STOCKD_API_ADDR="+n.addr[0], "STOCKD_INTERNAL_ADDR="+n.addr[1],
		"STOCKD_GOSSIP_ADDR="+n.addr[2])
	check(t, cmd.Start())
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // Wait reports a process that has already failed
		if err := cmd.Wait(); err != nil {
			t.Errorf("the released node exited with %v", err)
		}
		if t.Failed() {
			t.Logf("log of the released node:\n%s", &log)
		}
	})
	t.Cleanup(stop)
	probe := shop.New(shop.Options{URL: "http://" + n.addr[0], Retry: shop.Once})
	wait(t, "the released node listens", func() bool {
		_, _, err := probe.Do(t.Context(), shop.Call{Method: http.MethodGet, Path: "/healthz"})
		return err == nil
	})
	return stop
}

// A node of each version sells what the other has held: side by side, after the upgrade, and after a rollback. The
// released node keeps running when the ledger is finalized, because it supports level 2.
func TestUpgradeAndRollBack(t *testing.T) {
	t.Parallel()
	for level := 1; level <= 2; level++ {
		t.Run(fmt.Sprint("level ", level), func(t *testing.T) {
			t.Parallel()
			checkUpgrade(t, newMigratedNode(t, level))
		})
	}
}

func checkUpgrade(t *testing.T, n *testNode) {
	ctx := t.Context()
	key, err := os.ReadFile(n.file("api"))
	check(t, err)
	client := func(n *testNode) *shop.Client {
		return shop.New(shop.Options{URL: "http://" + n.addr[0], Key: strings.TrimSpace(string(key))})
	}
	hold := func(api *shop.Client) shop.Hold {
		t.Helper()
		h, err := api.Hold(ctx, "gig", shop.HoldRequest{Items: []shop.HoldItem{{Area: "floor", Quantity: 2}}})
		check(t, err)
		return h
	}
	buy := func(api *shop.Client, h shop.Hold) {
		t.Helper()
		o, err := api.Order(ctx, h, shop.Buyer{Email: "ada@example.org"})
		check(t, err)
		p, err := api.Pay(ctx, o, "sandbox", "/")
		check(t, err)
		_, err = api.Press(ctx, p, "success")
		check(t, err)
		wait(t, "the tickets are issued", func() bool {
			_, ready, _ := api.Tickets(ctx, o.ID, o.Token)
			return ready
		})
	}
	old := &testNode{config: n.config, addr: [3]string(freeport.Addrs(3))}
	n.addSettings(fmt.Sprintf("join = [%q, %q]\n", n.addr[2], old.addr[2]))
	current, released := client(n), client(old)

	stop := old.startReleased(t, "STOCKD_NODE=n2")
	chart, err := released.ImportChart(ctx, []byte("section,row,seat,category,capacity\nfloor,,,A,40\n"), nil)
	check(t, err)
	_, err = released.CreateEvent(ctx, json.RawMessage(`{"slug": "gig", "name": "Gig", "chart": "`+chart.ID+`",
		"currency": "EUR", "open": true, "starts_at": "2090-01-01T20:00:00Z", "types": ["adult"],
		"prices": [{"category": "A", "type": "adult", "face": 5000}]}`))
	check(t, err)
	byReleased := hold(released)

	// The released node owns the area, so the current one forwards its commands.
	n.start()
	buy(released, hold(current))
	buy(current, hold(released))
	stop()
	buy(current, byReleased)
	byCurrent := hold(current)

	// Now the released node forwards.
	old.startReleased(t, "STOCKD_NODE=n2")
	buy(current, hold(released))
	buy(released, hold(current))
	n.shutdown()
	buy(released, byCurrent)

	byReleased = hold(released)
	if code, out, errs := stockd(t, "migrate", "--finalize", "--config", n.config); code != failure.Done {
		t.Fatalf("finalize: exit code %d\n%s%s", code, out, errs)
	}
	buy(released, hold(released))
	buy(released, byReleased)
	if code, out, errs := stockd(t, "reconcile", "--config", n.config); code != failure.Done {
		t.Errorf("reconcile: exit code %d\n%s%s", code, out, errs)
	}
	if out, err := releasedCommand(t, "reconcile", "--config", n.config).CombinedOutput(); err != nil {
		t.Errorf("the released reconcile: %v\n%s", err, out)
	}
}

// The released gate continues with the bundle and the log of the current one, and the other way round.
func TestReleasedGateSharesBundleAndLog(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	defer n.shutdown()
	n.putOnSaleAt("0", time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	first, second := n.freeTicket(t, "N-1-1"), n.freeTicket(t, "N-1-2")
	if exit, _, errs := stockd(t, "gate", "fetch", "fest", "--url", "http://"+n.addr[0], "--api-key-file", n.file("api"),
		"--out", n.file("bundle")); exit != 0 {
		t.Fatal(errs)
	}
	_, out, _ := stockd(t, n.gateCheck(first)...)
	wantGateResults(t, "current gate", out, "ok")
	text, _ := releasedCommand(t, n.gateCheck(first, second)...).CombinedOutput() // exits with 1 after an amber result
	wantGateResults(t, "released gate", string(text), "again ok")
	_, out, _ = stockd(t, n.gateCheck(second)...)
	wantGateResults(t, "after the released gate", out, "again")
}
