//go:build compat

package command

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"ticketrush/client/shop"
	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
)

// A node of the last release halts, reports and obeys the quarantine with this version's SQL functions and commands.
func TestReleasedNodeObeysHaltAndQuarantine(t *testing.T) {
	t.Parallel()
	ctx, n := t.Context(), newMigratedNode(t, ledger.FormatLevel)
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
	wantProblem := func(err error, kind string) {
		t.Helper()
		if !shop.Is(err, kind) {
			t.Errorf("got %v, want %s", err, kind)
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

	n.startReleased(t)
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
	wait(t, "the node reports the halt", func() bool {
		_, err := hold(once, 5)
		if err == nil {
			t.Fatal("a hold was granted during the halt")
		}
		return shop.Is(err, "ledger-halted")
	})
	_, err = once.Order(ctx, held, shop.Buyer{Email: "ada@example.org"})
	wantProblem(err, "ledger-halted")
	_, err = once.Pay(ctx, ordered, "sandbox", "/")
	wantProblem(err, "ledger-halted")
	wantSold(1)

	// Another node recorded seats 3 and 7 as sold.
	_, err = db.SQL().ExecContext(ctx, `INSERT INTO ledger.loss_evidence(event_uid, seat, order_id, attempt, state, type,
		hold, generation, node) SELECT e.uid, s.seat, gen_random_uuid(), 1, 3, 0, gen_random_uuid(), 1, 'n2'
		FROM ledger.seats s JOIN ledger.events e ON e.id = s.event WHERE s.label IN ('N-1-3', 'N-1-7')`)
	check(t, err)
	if out := operate(failure.Done, "restored", "--lost", "--why", "a test", "--wait", "1m"); !regexp.MustCompile(
		`nodes that reported: +n1`).MatchString(out) {
		t.Errorf("the released node has not reported:\n%s", out)
	}
	wait(t, "the event is open again", func() bool {
		stockd(t, "event", "open", runbookEvent, "--url", "http://"+n.addr[0], "--api-key-file", n.file("api"))
		held, err = hold(once, 5)
		return err == nil
	})
	awaitTicket(paying) // its payment event was deferred during the halt
	wantSold(2)
	_, err = hold(api, 7)
	wantProblem(err, "seat-taken")
	_, err = api.Pay(ctx, ordered, "sandbox", "/") // its hold has survived, but its seat is in quarantine
	wantProblem(err, "illegal-transition")

	operate(failure.Done, "recovery", "release", "--sold", "N-1-7")
	wait(t, "the seat is free", func() bool {
		held, err = hold(once, 7)
		return err == nil
	})
	freed, err := api.Order(ctx, held, shop.Buyer{Email: "ada@example.org"})
	check(t, err)
	buy(freed)
	wantSold(3)
	operate(failure.Done, "reconcile")
}
