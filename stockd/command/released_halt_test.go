package command

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"

	"ticketrush/client/shop"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
)

// releasedStockd returns the path of the last release's program. The first call in a checkout builds it.
func releasedStockd(t *testing.T) string {
	t.Helper()
	testkit.SkipIfShort(t, "builds the last release")
	cmd := exec.CommandContext(t.Context(), "../../scripts/released.sh", "stockd")
	cmd.Stderr = t.Output()
	path, err := cmd.Output()
	check(t, err)
	return strings.TrimSpace(string(path))
}

// startReleased runs the node as a process of the last release. stop fails the test if the process has crashed.
func (n *testNode) startReleased(t *testing.T) (stop func()) {
	t.Helper()
	var log bytes.Buffer
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), releasedStockd(t), "serve", "--config", n.config)
	cmd.Stderr = &log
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
	wait(t, "the released node is ready", func() bool {
		_, _, err := probe.Do(t.Context(), shop.Call{Method: http.MethodGet, Path: "/readyz"})
		return err == nil
	})
	return stop
}

// The last release has no code for the halt or the quarantine, so only the SQL functions enforce them.
func TestReleasedNodeObeysHaltAndQuarantine(t *testing.T) {
	ctx, n := t.Context(), newMigratedNode(t)
	n.addSettings("sandbox = true\n")
	db, err := ledger.Open(ctx, n.dsn, ledger.Options{})
	check(t, err)
	defer db.Close()
	count := func(from string) (rows int) {
		t.Helper()
		check(t, db.SQL().QueryRowContext(ctx, "SELECT count(*) FROM "+from).Scan(&rows))
		return rows
	}
	wantSold := func(want int) {
		t.Helper()
		if seats, tickets := count("ledger.seats WHERE state = 3"), count("ledger.tickets"); seats != want ||
			tickets != want {
			t.Fatalf("%d seats are sold and %d tickets issued, want %d", seats, tickets, want)
		}
	}
	operate := func(want int, args ...string) string {
		t.Helper()
		code, out, errs := stockd(t, append(args, "--config", n.config)...)
		if code != want {
			t.Fatalf("%v: exit code %d, want %d\n%s%s", args, code, want, out, errs)
		}
		return out + errs
	}
	key, err := os.ReadFile(n.file("api"))
	check(t, err)
	options := shop.Options{URL: "http://" + n.addr[0], Key: strings.TrimSpace(string(key))}
	api := shop.New(options)
	options.Retry = shop.Once
	once := shop.New(options)
	wantRetryable := func(err error, kind string) {
		t.Helper()
		if _, retry := shop.Retry(shop.Answer{Err: err}); !retry || !shop.Is(err, kind) {
			t.Errorf("got %v, want the retryable error %s", err, kind)
		}
	}
	hold := func(c *shop.Client, number int) (shop.Hold, error) {
		return c.Hold(ctx, runbookEvent, shop.HoldRequest{Items: []shop.HoldItem{seat(number)}})
	}
	order := func(number int) shop.Order {
		t.Helper()
		h, err := hold(api, number)
		check(t, err)
		o, err := api.Order(ctx, h, shop.Buyer{Email: "ada@example.org"})
		check(t, err)
		return o
	}
	startPayment := func(o shop.Order) shop.Payment {
		t.Helper()
		p, err := api.Pay(ctx, o, "sandbox", "/")
		check(t, err)
		return p
	}
	awaitTicket := func(o shop.Order) {
		t.Helper()
		wait(t, "the ticket is issued", func() bool {
			_, ready, _ := api.Tickets(ctx, o.ID, o.Token)
			return ready
		})
	}
	buy := func(o shop.Order) {
		t.Helper()
		_, err := api.Press(ctx, startPayment(o), "success")
		check(t, err)
		awaitTicket(o)
	}

	stop := n.startReleased(t)
	chart, err := api.ImportChart(ctx, []byte(runbookChart), nil)
	check(t, err)
	_, err = api.CreateEvent(ctx, json.RawMessage(`{"slug": "spring-tour", "name": "Tour", "chart": "`+chart.ID+`",
		"currency": "EUR", "open": true, "starts_at": "2090-01-01T20:00:00Z", "types": ["adult"],
		"prices": [{"category": "A", "type": "adult", "face": 5000}]}`))
	check(t, err)
	buy(order(1))
	wantSold(1)

	// Sales halt with a buyer at each step of the checkout.
	held, err := hold(api, 2)
	check(t, err)
	ordered, paying := order(3), order(4)
	payment := startPayment(paying)
	_, err = db.SQL().ExecContext(ctx, `UPDATE ledger.identity SET halted_at = now(), halt_reason = 'a test'`)
	check(t, err)
	_, err = api.Press(ctx, payment, "success")
	check(t, err)
	wait(t, "the payment event is deferred", func() bool { return count("ledger.deferred_payment_events") > 0 })
	_, err = hold(once, 5)
	wantRetryable(err, "limit-busy")
	_, err = once.Order(ctx, held, shop.Buyer{Email: "ada@example.org"})
	wantRetryable(err, "key-in-flight")
	_, err = once.Pay(ctx, ordered, "sandbox", "/")
	wantRetryable(err, "ledger-unavailable")
	wantSold(1)

	// Another node recorded seats 3 and 7 as sold. The released node cannot send a loss report, so it must be stopped.
	_, err = db.SQL().ExecContext(ctx, `INSERT INTO ledger.loss_evidence(event_uid, seat, order_id, attempt, state, type,
		hold, generation, node) SELECT e.uid, s.seat, gen_random_uuid(), 1, 3, 0, gen_random_uuid(), 1, 'n2'
		FROM ledger.seats s JOIN ledger.events e ON e.id = s.event WHERE s.label IN ('N-1-3', 'N-1-7')`)
	check(t, err)
	if out := operate(failure.Missing, "restored", "--lost", "--why", "a test", "--wait", "0s"); !strings.Contains(out,
		ledger.ErrUnreported.Error()+": n1") {
		t.Errorf("the recovery does not name the released node:\n%s", out)
	}
	stop()
	wantSold(1)
	operate(failure.Done, "restored", "--lost", "--why", "a test", "--wait", "0s")
	stop = n.startReleased(t)
	if code, _, errs := stockd(t, "event", "open", runbookEvent, "--url", "http://"+n.addr[0], "--api-key-file",
		n.file("api")); code != 0 {
		t.Fatal(errs)
	}
	buy(order(5))
	_, err = hold(once, 7)
	wantRetryable(err, "limit-busy")
	_, err = once.Hold(ctx, runbookEvent,
		shop.HoldRequest{Best: &shop.BestAvailable{Quantity: 2}}) // only 6 and 7 are adjacent
	wantRetryable(err, "limit-busy")
	if _, err = api.Pay(ctx, ordered, "sandbox", "/"); !shop.Is(err, "illegal-transition") {
		t.Errorf("payment for a quarantined seat whose hold survived: got %v, want illegal-transition", err)
	}
	wantSold(2)

	operate(failure.Done, "recovery", "release", "--sold", "N-1-7")
	buy(order(7))
	wantSold(3)

	// Only a current node applies the payment event that was deferred during the halt.
	stop()
	n.start()
	defer n.shutdown()
	awaitTicket(paying)
	wantSold(4)
	operate(failure.Done, "reconcile")
}
