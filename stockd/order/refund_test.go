package order_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// refundRequest returns a request to refund the given seats, or all remaining seats if none are given.
func refundRequest(o ledger.Order, seats ...stock.SeatID) *ledger.RefundRequest {
	return &ledger.RefundRequest{ID: uuid.New(), Order: o.ID, Seats: seats, Reason: "rain",
		Void: order.VoidRefunded, Actor: "ops"}
}

// refund commits a refund and fails the test on error.
func (w *world) refund(r *ledger.RefundRequest) {
	w.t.Helper()
	if again, err := w.service.Refund(w.t.Context(), r); err != nil || again {
		w.t.Fatalf("Refund: replay %v, error %v", again, err)
	}
}

// issuedOrder returns an issued order that was paid at the card provider.
func (w *world) issuedOrder(quantity int32) (ledger.Order, ledger.Payment) {
	w.t.Helper()
	o, p := w.cardOrder(quantity)
	w.pay(p)
	w.mustIssue(o)
	return o, p
}

// pay authorises a payment at the card provider and applies its event.
func (w *world) pay(p ledger.Payment) {
	w.t.Helper()
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	if v := w.applyEvent(paymentEvent("ok "+p.ProviderRef, order.PaymentAuthorized, p)); v.Code != steps.FactPaid {
		w.t.Fatalf("payment event: got %+v, want FactPaid", v)
	}
}

func (w *world) mustIssue(o ledger.Order) {
	w.t.Helper()
	if err := w.service.Follow(w.t.Context(), o.ID); err != nil || w.state(o.ID) != order.Issued {
		w.t.Fatalf("the order is %s, %v", w.state(o.ID), err)
	}
}

// balances formats the non-zero balances as "account currency balance", with debits positive.
func (w *world) balances() string {
	w.t.Helper()
	rows, err := w.ledger.SQL().QueryContext(w.t.Context(), `SELECT a, c, sum(n)
		FROM (SELECT debit a, currency c, amount n FROM ledger.transfers UNION ALL SELECT credit, currency, -amount
		FROM ledger.transfers) x
		GROUP BY 1, 2 HAVING sum(n) <> 0 ORDER BY 1, 2`)
	if err != nil {
		w.t.Fatal(err)
	}
	defer rows.Close()
	var all []string
	for rows.Next() {
		var account, currency string
		var n int64
		if err := rows.Scan(&account, &currency, &n); err != nil {
			w.t.Fatal(err)
		}
		all = append(all, fmt.Sprintf("%s %s %d", account, currency, n))
	}
	if err := rows.Err(); err != nil {
		w.t.Fatal(err)
	}
	return strings.Join(all, ", ")
}

// countValid returns the number of an order's valid tickets.
func (w *world) countValid(o ledger.Order) (n int) {
	w.t.Helper()
	tickets, err := w.service.Tickets(w.t.Context(), o.ID)
	if err != nil {
		w.t.Fatal(err)
	}
	for _, x := range tickets {
		if x.VoidedAt.IsZero() {
			n++
		}
	}
	return n
}

// runUntilState runs the workers, ignoring their errors, until the order reaches want.
func (w *world) runUntilState(o ledger.Order, want order.State) {
	w.t.Helper()
	w.until("the order is "+want.String(), func() bool {
		_ = w.service.Tidy(w.t.Context())
		return w.state(o.ID) == want
	})
}

func TestRefundOfAnOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(3)
	w.card.mu.Lock() // the provider does not respond yet, so that no worker completes the refund
	resume := sync.OnceFunc(w.card.mu.Unlock)
	defer resume()
	w.refund(refundRequest(o))
	if s := w.state(o.ID); s != order.Refunding || w.countValid(o) != 0 {
		t.Errorf("the order is %s with %d valid tickets", s, w.countValid(o))
	}
	w.mustReconcile() // a refund in flight is not a discrepancy
	resume()
	w.runUntilState(o, order.Refunded)
	w.until("the seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
	if w.card.refunded() != p.Amount {
		t.Errorf("refunded %d, want %d", w.card.refunded(), p.Amount)
	}
	if got := w.balances(); got != "" {
		t.Errorf("remaining balances: %s", got)
	}
	w.tidy(w.service)
	w.mustReconcile()
	w.openOrder(10, time.Minute) // the seats and the buyer's purchase limit were released
	var illegal *order.IllegalTransition
	if _, err := w.service.Refund(t.Context(), refundRequest(o)); !errors.As(err, &illegal) ||
		illegal.From != order.Refunded {
		t.Errorf("second refund: got %v, want IllegalTransition", err)
	}
}

func TestPartialRefund(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(3)
	first := refundRequest(o, o.Lines[1].Seat)
	w.refund(first)
	if again, err := w.service.Refund(t.Context(), first); err != nil || !again {
		t.Errorf("retry: replay %v, error %v", again, err)
	}
	other := *first
	other.Fingerprint = uuid.New()
	if _, err := w.service.Refund(t.Context(), &other); !errors.Is(err, order.ErrKeyReused) {
		t.Errorf("different request with the same ID: got %v, want ErrKeyReused", err)
	}
	for name, bad := range map[string]*ledger.RefundRequest{"the same seat": refundRequest(o, o.Lines[1].Seat),
		"a foreign seat": refundRequest(o, o.Lines[0].Seat, 5)} {
		if _, err := w.service.Refund(t.Context(), bad); !errors.Is(err, order.ErrNoLine) {
			t.Errorf("%s: %v", name, err)
		}
	}
	w.mustReconcile()
	w.runUntilState(o, order.Issued)
	w.until("one seat is free", func() bool { return w.countSeats(stock.Sold) == 2 })
	if w.countValid(o) != 2 || w.card.refunded() != p.Amount/3 {
		t.Errorf("got %d valid tickets and %d refunded, want 2 and a third of the total", w.countValid(o), w.card.refunded())
	}
	w.tidy(w.service)
	w.mustReconcile()
	w.refund(refundRequest(o, o.Lines[0].Seat))
	w.refund(refundRequest(o)) // the remainder, while a partial refund is in flight
	w.mustReconcile()
	w.runUntilState(o, order.Refunded)
	w.until("all seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
	w.tidy(w.service)
	if w.card.refunded() != p.Amount || w.balances() != "" {
		t.Errorf("%d was refunded; remaining balances: %s", w.card.refunded(), w.balances())
	}
	w.mustReconcile()
}

// racingStock is a Stock that runs a callback just before the first seats are released.
type racingStock struct {
	retryingStock
	once   sync.Once
	before func(stock.Command)
}

// Do implements order.Stock.
func (o *racingStock) Do(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	if cmd.Kind == stock.KindRefund {
		o.once.Do(func() { o.before(cmd) })
	}
	return o.retryingStock.Do(ctx, cmd)
}

// Each refund job releases all refunded seats of its order, so two jobs can race. Both must succeed.
func TestOverlappingRefundsReleaseAllSeats(t *testing.T) {
	t.Parallel()
	for name, meanwhile := range map[string]func(*world, ledger.Order, stock.Command) error{
		"the other job releases a seat first": func(w *world, _ ledger.Order, cmd stock.Command) error {
			cmd.Ask.Seats = cmd.Ask.Seats[:1]
			_, err := retryingStock{w.node}.Do(w.t.Context(), cmd)
			return err
		},
		"another refund is committed first": func(w *world, o ledger.Order, _ stock.Command) error {
			_, err := w.service.Refund(w.t.Context(), refundRequest(o, o.Lines[2].Seat))
			return err
		},
	} {
		w := newWorld(t)
		o, _ := w.issuedOrder(3)
		w.service.Stop()
		w.refund(refundRequest(o, o.Lines[0].Seat, o.Lines[1].Seat))
		st := &racingStock{retryingStock: retryingStock{w.node}, before: func(cmd stock.Command) {
			if err := meanwhile(w, o, cmd); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}}
		if err := w.newServiceOn(st, func(*order.Config) {}).Tidy(t.Context()); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if sold, valid := w.countSeats(stock.Sold), w.countValid(o); sold != valid {
			t.Errorf("%s: %d seats are sold for %d tickets", name, sold, valid)
		}
		w.mustReconcile()
	}
}

// A partial refund of a paid order issues the tickets first, so that it can void the right ones.
func TestRefundBeforeTheTickets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(2)
	w.pay(p)
	w.refund(refundRequest(o, o.Lines[0].Seat))
	w.runUntilState(o, order.Issued)
	w.until("one seat is free", func() bool { return w.countSeats(stock.Sold) == 1 })
	if w.countValid(o) != 1 {
		t.Errorf("%d valid tickets", w.countValid(o))
	}
	w.tidy(w.service)
	w.mustReconcile()
}

// A full refund before the sale and capture releases the pins, voids the authorisation and leaves all balances at zero.
func TestRefundBeforeTheSale(t *testing.T) {
	t.Parallel()
	for _, segments := range []int{1, 2} {
		w := newWorldOf(t, segments)
		o, p := w.payingOrder(segments)
		w.pay(p)
		w.refund(refundRequest(o))
		w.mustReconcile()
		w.runUntilState(o, order.Refunded)
		w.until("all seats are free", func() bool { return w.countSeats(stock.Available) == testSeats*segments })
		if s := w.card.stateOf(p.ProviderRef); s != order.PaymentVoided || w.balances() != "" {
			t.Errorf("the payment is %s; remaining balances: %s", s, w.balances())
		}
		w.tidy(w.service)
		w.mustReconcile()
	}
}

// If only one of two segments was sold before the refund, each releases exactly its share of the purchase limits.
func TestRefundInTheMiddleOfTheSale(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 2)
	o, p := w.payingOrder(2)
	w.pay(p)
	w.do(stock.Command{Kind: stock.KindSell, Event: w.event.Number, Segment: 1, Hold: o.Hold,
		Order: o.ID, Attempt: o.Attempt})
	w.refund(refundRequest(o))
	w.mustReconcile()
	w.runUntilState(o, order.Refunded)
	w.until("all seats are free", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.countSeats(stock.Available) == 2*testSeats
	})
	if n := w.count(`SELECT coalesce(sum(n), 0) FROM ledger.quota`); n != 0 {
		t.Errorf("purchase limit usage = %d, want 0", n)
	}
	w.mustReconcile()
}

// If the provider has captured a payment that the ledger records as authorised, it is refunded and both the capture and
// the refund are posted.
func TestRefundOfUnrecordedCapture(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	w.pay(p)
	w.card.setState(p.ProviderRef, order.PaymentCaptured, p.Amount)
	w.refund(refundRequest(o))
	w.runUntilState(o, order.Refunded)
	if w.card.refunded() != p.Amount || w.balances() != "" {
		t.Errorf("%d was refunded; remaining balances: %s", w.card.refunded(), w.balances())
	}
	w.until("all seats are free", func() bool { return w.countSeats(stock.Available) == testSeats })
	w.tidy(w.service)
	w.mustReconcile()
}

// Of 64 concurrent refunds of one order, one succeeds and the money is refunded once.
func TestManyRefundsOfOneOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(2)
	var decided atomic.Int32
	parallel(64, 64, func(int) {
		var illegal *order.IllegalTransition
		again, err := w.service.Refund(t.Context(), refundRequest(o))
		switch {
		case err == nil && !again:
			decided.Add(1)
		case !errors.As(err, &illegal):
			t.Errorf("concurrent refund: replay %v, error %v, want IllegalTransition", again, err)
		}
	})
	if decided.Load() != 1 {
		t.Errorf("%d refunds succeeded, want 1", decided.Load())
	}
	w.runUntilState(o, order.Refunded)
	w.tidy(w.service)
	if w.card.refunded() != p.Amount {
		t.Errorf("refunded %d, want %d", w.card.refunded(), p.Amount)
	}
	w.mustReconcile()
}

// The provider reports a refund as failed before the worker has marked its job as done. Completing that job must not
// cancel the retry.
func TestRefundFailsWhileJobIsInFlight(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(1)
	r := refundRequest(o)
	if code, err := w.ledger.RefundDecide(t.Context(), r, w.now()); err != nil || code != ledger.RefundDecided {
		t.Fatalf("RefundDecide = %d, %v, want RefundDecided", code, err)
	}
	jobs, err := w.ledger.OutboxTake(t.Context(), w.now().Add(30*time.Second), w.now(), 10)
	if err != nil || len(jobs) == 0 {
		t.Fatalf("%v, %v", jobs, err)
	}
	if _, err := w.ledger.RefundSent(t.Context(), r.ID, w.now()); err != nil {
		t.Fatal(err)
	}
	f := paymentEvent("failed", order.RefundFailed, p)
	f.Refund = r.ID
	if v := w.applyEvent(f); v.Code != steps.FactRefundFailed {
		t.Errorf("failure event: unexpected verdict %+v", v)
	}
	for _, job := range jobs {
		if job.Topic == "refund" {
			if err := w.ledger.OutboxDone(t.Context(), w.now(), job.ID, job.Payload); err != nil {
				t.Error(err)
			}
		}
	}
	w.mustReconcile()
	w.setClockAndDrop(time.Minute, false)
	w.tidy(w.service)
	w.until("the refund is sent", func() bool { return w.card.refunded() == p.Amount })
	w.until("all balances are zero", func() bool { return w.balances() == "" })
}

// A refund that fails after it was sent becomes payable again, and is retried with backoff and a new idempotency key.
func TestRefundFails(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(1)
	r := refundRequest(o)
	w.refund(r)
	applyRefundEvent := func(id, kind string) ledger.FactVerdict {
		f := paymentEvent(id, kind, p)
		f.Refund = r.ID
		return w.applyEvent(f)
	}
	w.runUntilState(o, order.Refunded)
	calls := func() (waiting []ledger.OutboxCall) {
		list, err := w.ledger.OutboxList(t.Context(), false, 10)
		if err != nil {
			t.Fatal(err)
		}
		return list
	}
	w.until("the outbox is empty", func() bool { return len(calls()) == 0 })
	if v := applyRefundEvent("sent", order.RefundSent); v.Code != steps.FactNothing {
		t.Errorf("event for a refund already sent: got %+v, want FactNothing", v)
	}
	if v := applyRefundEvent("failed", order.RefundFailed); v.Code != steps.FactRefundFailed {
		t.Errorf("failure event: unexpected verdict %+v", v)
	}
	if v := applyRefundEvent("failed again", order.RefundFailed); v.Code != steps.FactNothing {
		t.Errorf("duplicate failure event: got %+v, want FactNothing", v)
	}
	if got := w.balances(); got != fmt.Sprintf("1100:card EUR %d, 2500 EUR -%d", p.Amount, p.Amount) {
		t.Errorf("balances = %s, want the refund payable again", got)
	}
	w.mustReconcile()
	again := func(pause time.Duration, sent int64) {
		t.Helper()
		list := calls()
		if len(list) != 1 || list[0].Topic != "refund" {
			t.Fatalf("outbox jobs = %+v, want one refund", list)
		}
		if in := list[0].Due.Sub(w.now()); in > pause || in < pause-20*time.Second {
			t.Errorf("the retry is due in %v, want %v", in, pause)
		}
		_ = w.service.Tidy(t.Context())
		if w.card.refunded() != sent-p.Amount {
			t.Errorf("the refund was retried before its delay")
		}
		w.mu.Lock()
		w.clock += pause + time.Second
		w.mu.Unlock()
		w.until("the refund is resent", func() bool {
			_ = w.service.Tidy(t.Context())
			return w.card.refunded() == sent && len(calls()) == 0 // each retry uses a new key
		})
	}
	again(30*time.Second, 2*p.Amount)
	if v := applyRefundEvent("failed once more", order.RefundFailed); v.Code != steps.FactRefundFailed {
		t.Errorf("failure of the retry: got %+v, want FactRefundFailed", v)
	}
	again(time.Minute, 3*p.Amount)
	w.until("all balances are zero", func() bool { return w.balances() == "" })
	if s := w.state(o.ID); s != order.Refunded {
		t.Errorf("unexpected order state %s", s)
	}
	w.mustReconcile()
}

// Refunds made directly at the provider are posted. A full one refunds the order, and a partial one must be assigned by
// an operator.
func TestExternalRefundsArePosted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(2)
	w.card.setState(p.ProviderRef, order.PaymentRefunded, p.Amount)
	if v := w.applyEvent(paymentEvent("desk", order.PaymentRefunded, p)); v.Code != steps.FactRefundSent {
		t.Errorf("full external refund: got %+v, want FactRefundSent", v)
	}
	w.runUntilState(o, order.Refunded)
	w.tidy(w.service)
	w.until("the seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
	if w.card.refunded() != 0 || w.balances() != "" {
		t.Errorf("refunded %d a second time; remaining balances: %s", w.card.refunded(), w.balances())
	}
	w.mustReconcile()
	o, p = w.issuedOrder(1)
	f := paymentEvent("a part", order.RefundSent, p)
	f.Amount, f.Refund = 100, uuid.New()
	if v := w.applyEvent(f); v.Code != steps.FactRefundUnknown {
		t.Errorf("partial external refund: got %+v, want FactRefundUnknown", v)
	}
	r, err := reconcile.Run(t.Context(), w.ledger, reconcile.Options{})
	if err != nil || r.OK {
		t.Errorf("an unassigned refund is not reported as a discrepancy: %v", err)
	}
	if w.state(o.ID) != order.Issued {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
}

func (w *world) count(sql string, args ...any) (n int) {
	w.t.Helper()
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(), sql, args...).Scan(&n); err != nil {
		w.t.Fatal(err)
	}
	return n
}

// multiSegmentHold returns a multi-segment hold with the same number of seats in each of the first segments.
func (w *world) multiSegmentHold(segments int, each int32, ttl time.Duration) stock.HoldView {
	w.t.Helper()
	req := request()
	hold := stock.WideHold{
		ID: stock.NewCoordinatedID(stock.PartitionOf(w.event.Number, 1), req.Scope, req.Key, "legs"), Event: w.event.Number,
		Quantity: each * int32(segments), Request: req,
		Quotas: []stock.Quota{{Dimension: stock.DimensionTid, Key: uuid.New(), Limit: 10}},
	}
	var legs []stock.Command
	for no := range stock.SegmentNo(segments) {
		hold.Segments = append(hold.Segments, no+1)
		legs = append(legs, stock.Command{Kind: stock.KindLeg, Event: w.event.Number, Segment: no + 1, Hold: hold.ID,
			Ask: stock.Ask{Quantity: each}, Quotas: hold.Quotas})
	}
	a, err := w.node.HoldWide(w.t.Context(), hold, legs, ttl, 2*ttl)
	if err != nil || a.Code != stock.CodeOK {
		w.t.Fatalf("hold over %d segments: %+v %v", segments, a, err)
	}
	return *a.Hold
}

// payingOrder returns an order with two seats per segment and an open payment at the card provider.
func (w *world) payingOrder(segments int) (ledger.Order, ledger.Payment) {
	w.t.Helper()
	if segments == 1 {
		return w.cardOrder(2)
	}
	o := w.orderOf(w.multiSegmentHold(segments, 2, time.Minute))
	p, _, err := w.service.StartPayment(w.t.Context(), o.ID, uuid.New(), cardName, "/tickets")
	if err != nil {
		w.t.Fatal(err)
	}
	if o, err = w.service.Get(w.t.Context(), o.ID); err != nil {
		w.t.Fatal(err)
	}
	return o, p
}
