package order_test

import (
	"crypto/ed25519"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// Parameters of TestFlakyProvider. Each round advances the service's clock by roundTime.
const (
	flakyOrders      = 60
	flakyRounds      = 24
	roundTime        = 20 * time.Second
	flakyPayFor      = time.Minute
	flakyStuckFor    = 2 * time.Minute
	settleRoundTime  = 2 * time.Minute
	flakyFailureRate = 0.5
)

// With a flaky provider, no seat stays pinned for longer than one attempt plus the stuck timeout. In the end, exactly
// the issued orders have one captured payment, all other payments are reversed, and the ledger reconciles.
func TestFlakyProvider(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	provider := newFlakyProvider(7)
	var err error
	w.service.Stop()
	w.service, err = order.New(order.Config{TicketKeys: []ed25519.PrivateKey{w.key}, Pseudonyms: pseudonyms,
		PayFor: flakyPayFor, StuckFor: flakyStuckFor, Now: w.now, Every: time.Hour}, w.ledger, w.node,
		map[string]order.Provider{flakyName: provider}, slog.New(slog.DiscardHandler), nil)
	if err != nil {
		t.Fatal(err)
	}
	w.service.Start()
	var orders []ledger.Order
	for range flakyOrders {
		orders = append(orders, w.openOrder(1, 10*time.Minute))
	}
	provider.setFaults(flakyFailureRate, false)
	var webhooks []delivery
	for round := range flakyRounds {
		provider.setFaults(flakyFailureRate, round%8 >= 6) // unresponsive for two of every eight rounds
		for _, o := range orders {
			w.tryPayment(provider, o.ID, round)
		}
		webhooks = append(webhooks, provider.advanceBuyers(round)...)
		webhooks = w.deliverDue(webhooks, round)
		w.runRound(roundTime)
	}
	provider.setFaults(0, false)
	webhooks = w.deliverDue(webhooks, flakyRounds+100)
	w.until("all orders and payments are settled", func() bool {
		w.runRound(settleRoundTime)
		webhooks = w.deliverDue(webhooks, flakyRounds+100)
		return len(webhooks) == 0 && w.isIdle(provider, orders)
	})
	w.checkOutcome(provider, orders)
	w.mustReconcile()
}

// tryPayment starts the payment of a pending order. Every third buyer waits a few rounds first. A failed call is
// retried in the next round.
func (w *world) tryPayment(provider *flakyProvider, id uuid.UUID, round int) {
	if s := w.state(id); (s == order.PendingPayment || s == order.Paying) && (id[15]%3 != 0 || round > 4) {
		if p, _, err := w.service.StartPayment(w.t.Context(), id, uuid.New(), flakyName, "/"); err == nil {
			provider.markVisited(p.ProviderRef)
		}
	}
}

// deliverDue delivers the webhooks that are due and returns the rest, including those that must be retried.
func (w *world) deliverDue(webhooks []delivery, round int) (left []delivery) {
	for _, p := range webhooks {
		var later []int
		for _, r := range p.rounds {
			if r > round || w.service.Webhook(w.t.Context(), flakyName, p.body, nil) != nil {
				later = append(later, r)
			}
		}
		if p.rounds = later; len(later) > 0 {
			left = append(left, p)
		}
	}
	return left
}

// runRound advances the clock, runs the workers and checks that no seat has been pinned for too long.
func (w *world) runRound(d time.Duration) {
	w.t.Helper()
	w.mu.Lock()
	w.clock += d
	w.mu.Unlock()
	_ = w.service.Tidy(w.t.Context()) // failures are retried in the next round
	_ = w.service.Tidy(w.t.Context())
	var kept int
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(),
		`SELECT count(*) FROM ledger.orders o JOIN ledger.seats s ON s.event = o.event AND s.order_id = o.id
		 WHERE s.state = 2 AND o.state IN (2, 10) AND o.updated_at < $1`,
		w.now().Add(-flakyPayFor-flakyStuckFor-2*d)).Scan(&kept); err != nil {
		w.t.Fatal(err)
	}
	if kept > 0 {
		w.t.Errorf("%d seats have been pinned for longer than PayFor plus StuckFor", kept)
	}
}

// isIdle reports whether no order or payment is in flight.
func (w *world) isIdle(provider *flakyProvider, orders []ledger.Order) bool {
	for _, o := range orders {
		captured, authorized := provider.countPayments(o.ID)
		if s := w.state(o.ID); authorized > 0 || (captured > 0) != (s == order.Issued) || s == order.Paying ||
			s == order.Paid ||
			s == order.Stuck || s == order.Refunding {
			return false
		}
	}
	return w.countSeats(stock.Paying) == 0
}

// checkOutcome checks that exactly the issued orders were charged, and logs statistics.
func (w *world) checkOutcome(provider *flakyProvider, orders []ledger.Order) {
	w.t.Helper()
	ends := map[string]int{}
	for _, o := range orders {
		s := w.state(o.ID)
		ends["orders that ended "+s.String()]++
		captured, authorized := provider.countPayments(o.ID)
		want := 0
		if s == order.Issued {
			want = 1
		}
		if captured != want || authorized > 0 {
			w.t.Errorf("order %s is %s, with %d captured and %d authorised payments at the provider", o.ID, s, captured,
				authorized)
		}
	}
	if sold, issued := w.countSeats(stock.Sold), ends["orders that ended issued"]; sold != issued || issued == 0 {
		w.t.Errorf("%d seats are sold and %d orders issued", sold, issued)
	}
	if n := w.countSeats(stock.Paying); n != 0 {
		w.t.Errorf("%d seats are still pinned", n)
	}
	var lines []string
	for _, counts := range []map[string]int{ends, provider.count} {
		for what, n := range counts {
			lines = append(lines, fmt.Sprintf("%4d %s", n, what))
		}
	}
	states := map[string]int{}
	for _, p := range provider.payments {
		states[p.State]++
	}
	for state, n := range states {
		lines = append(lines, fmt.Sprintf("%4d payments that are %s at the provider", n, state))
	}
	slices.SortFunc(lines, func(a, b string) int { return strings.Compare(a[5:], b[5:]) })
	w.t.Logf("%d orders with a flaky provider:\n%s", len(orders), strings.Join(lines, "\n"))
}
