package command

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	"ticketrush/client/shop"
	"ticketrush/internal/testkit"
	"ticketrush/ledger/pgdev"
	"ticketrush/stockd/command/failure"
)

// newMigratedNode is newTestNode on a ledger that the last release created and the current code migrated.
func newMigratedNode(t *testing.T) *testNode {
	t.Helper()
	dsn := testkit.StartPostgres(t, pgdev.Options{Durable: true}).DSN("postgres")
	create := exec.CommandContext(t.Context(), releasedStockd(t), "migrate")
	create.Env = []string{"STOCKD_POSTGRES=" + dsn}
	if out, err := create.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if code, _, errs := stockd(t, "migrate", "--config", write(t, "migrate.toml", `postgres = "`+dsn+`"`)); code != 0 {
		t.Fatal(errs)
	}
	return newTestNodeOn(t, dsn)
}

func TestUpgradeRollBackAndFinalize(t *testing.T) {
	ctx, n := t.Context(), newMigratedNode(t)
	n.addSettings("sandbox = true\n")
	expect := func(wantCode int, wantText string, args ...string) string {
		t.Helper()
		code, out, errs := stockd(t, args...)
		if code != wantCode || !strings.Contains(out+errs, wantText) {
			t.Fatalf("%v: exit code %d, want %d and %q\n%s%s", args, code, wantCode, wantText, out, errs)
		}
		return out
	}
	finalize := []string{"migrate", "--finalize", "--config", n.config}
	status := []string{"status", "--url", "http://" + n.addr[0], "--api-key-file", n.file("api")}
	key, err := os.ReadFile(n.file("api"))
	check(t, err)
	api := shop.New(shop.Options{URL: "http://" + n.addr[0], Key: strings.TrimSpace(string(key))})
	hold := func() shop.Hold {
		t.Helper()
		h, err := api.Hold(ctx, "gig", shop.HoldRequest{Items: []shop.HoldItem{{Area: "floor", Quantity: 2}}})
		check(t, err)
		return h
	}
	buy := func(h shop.Hold) {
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

	n.start()
	expect(failure.Done, "stockd migrate --finalize", status...)
	chart, err := api.ImportChart(ctx, []byte("section,row,seat,category,capacity\nfloor,,,A,20\n"), nil)
	check(t, err)
	_, err = api.CreateEvent(ctx, json.RawMessage(`{"slug": "gig", "name": "Gig", "chart": "`+chart.ID+`",
		"currency": "EUR", "open": true, "starts_at": "2090-01-01T20:00:00Z", "types": ["adult"],
		"prices": [{"category": "A", "type": "adult", "face": 5000}]}`))
	check(t, err)
	byCurrent := hold()
	n.shutdown()

	stop := n.startReleased(t)
	buy(byCurrent)
	byReleased := hold()
	expect(failure.Failed, "older version are running: n1", finalize...)
	stop()

	n.start()
	expect(failure.Done, "raised the format level to 2", finalize...)
	expect(failure.Done, "the format level is up to date", finalize...)
	if out := expect(failure.Done, "n1", status...); strings.Contains(out, "finalize") {
		t.Errorf("the status still asks to finalize:\n%s", out)
	}
	finalized := hold()
	n.shutdown()

	log := n.file("released.log")
	released := exec.CommandContext(ctx, releasedStockd(t), "serve", "--config", n.config)
	file, err := os.Create(log)
	check(t, err)
	defer file.Close()
	released.Stderr = file
	check(t, released.Start())
	wait(t, "the released node logs the remedy", func() bool {
		text, _ := os.ReadFile(log) // empty until then
		return strings.Contains(string(text), "upgrade stockd on that node")
	})
	_ = released.Process.Kill() // it may have exited
	_ = released.Wait()

	n.start()
	defer n.shutdown()
	buy(byReleased)
	buy(finalized)
	expect(failure.Done, "", "reconcile", "--config", n.config)
}
