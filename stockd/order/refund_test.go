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
func refundRequest(o ledger.Order, seats ...stock.SeatID) *ledger.RefundWish {
	return &ledger.RefundWish{ID: uuid.New(), Order: o.ID, Seats: seats, Reason: "rain",
		Void: order.VoidRefunded, Actor: "ops"}
}

// refund commits a refund and fails the test on error.
func (w *world) refund(r *ledger.RefundWish) {
	w.t.Helper()
	if again, err := w.service.Refund(w.t.Context(), r); err != nil || again {
		w.t.Fatalf("refund: again %v, %v", again, err)
	}
}

// sold returns an issued order that was paid at the card provider.
func (w *world) sold(quantity int32) (ledger.Order, ledger.Payment) {
	w.t.Helper()
	o, p := w.cardOrder(quantity)
	w.pay(p)
	w.follow(o)
	return o, p
}

// pay authorises a payment at the card provider and applies its event.
func (w *world) pay(p ledger.Payment) {
	w.t.Helper()
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	if v := w.applyEvent(paymentEvent("ok "+p.ProviderRef, order.PaymentAuthorized, p)); v.Code != steps.FactPaid {
		w.t.Fatalf("the payment gives %+v", v)
	}
}

func (w *world) follow(o ledger.Order) {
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

// valid returns the number of an order's valid tickets.
func (w *world) valid(o ledger.Order) (n int) {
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

// settled runs the workers and advances the clock until the order reaches want.
func (w *world) settled(o ledger.Order, want order.State) {
	w.t.Helper()
	w.until("the order is "+want.String(), func() bool {
		_ = w.service.Tidy(w.t.Context())
		return w.state(o.ID) == want
	})
}

func TestRefundOfAnOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sold(3)
	w.refund(refundRequest(o))
	if s := w.state(o.ID); s != order.Refunding || w.valid(o) != 0 {
		t.Errorf("the order is %s with %d valid tickets", s, w.valid(o))
	}
	w.reconciles() // a refund in flight is not a discrepancy
	w.settled(o, order.Refunded)
	w.until("the seats are free", func() bool { return w.seats(stock.Sold) == 0 })
	if w.card.refunded() != p.Amount {
		t.Errorf("%d of %d was sent back", w.card.refunded(), p.Amount)
	}
	if got := w.balances(); got != "" {
		t.Errorf("remaining balances: %s", got)
	}
	w.tidy(w.service)
	w.reconciles()
	w.opened(10, time.Minute) // the seats and the buyer's purchase limit were released
	var illegal *order.IllegalTransition
	if _, err := w.service.Refund(t.Context(), refundRequest(o)); !errors.As(err, &illegal) ||
		illegal.From != order.Refunded {
		t.Errorf("another refund gives %v", err)
	}
}

func TestPartialRefund(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sold(3)
	first := refundRequest(o, o.Lines[1].Seat)
	w.refund(first)
	if again, err := w.service.Refund(t.Context(), first); err != nil || !again {
		t.Errorf("the same request gives again %v, %v", again, err)
	}
	other := *first
	other.Fingerprint = uuid.New()
	if _, err := w.service.Refund(t.Context(), &other); !errors.Is(err, order.ErrKeyReused) {
		t.Errorf("a different request with the same ID gives %v", err)
	}
	for name, bad := range map[string]*ledger.RefundWish{"the same seat": refundRequest(o, o.Lines[1].Seat),
		"a foreign seat": refundRequest(o, o.Lines[0].Seat, 5)} {
		if _, err := w.service.Refund(t.Context(), bad); !errors.Is(err, order.ErrNoLine) {
			t.Errorf("%s: %v", name, err)
		}
	}
	w.reconciles()
	w.settled(o, order.Issued)
	w.until("one seat is free", func() bool { return w.seats(stock.Sold) == 2 })
	if w.valid(o) != 2 || w.card.refunded() != p.Amount/3 {
		t.Errorf("%d valid tickets, %d sent back", w.valid(o), w.card.refunded())
	}
	w.tidy(w.service)
	w.reconciles()
	w.refund(refundRequest(o, o.Lines[0].Seat))
	w.refund(refundRequest(o)) // the remainder, while a partial refund is in flight
	w.reconciles()
	w.settled(o, order.Refunded)
	w.until("all is free", func() bool { return w.seats(stock.Sold) == 0 })
	w.tidy(w.service)
	if w.card.refunded() != p.Amount || w.balances() != "" {
		t.Errorf("%d was refunded; remaining balances: %s", w.card.refunded(), w.balances())
	}
	w.reconciles()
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
		"the other has freed a seat": func(w *world, _ ledger.Order, cmd stock.Command) error {
			cmd.Ask.Seats = cmd.Ask.Seats[:1]
			_, err := retryingStock{w.node}.Do(w.t.Context(), cmd)
			return err
		},
		"the other is decided": func(w *world, o ledger.Order, _ stock.Command) error {
			_, err := w.service.Refund(w.t.Context(), refundRequest(o, o.Lines[2].Seat))
			return err
		},
	} {
		w := newWorld(t)
		o, _ := w.sold(3)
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
		if sold, valid := w.seats(stock.Sold), w.valid(o); sold != valid {
			t.Errorf("%s: %d seats are sold for %d tickets", name, sold, valid)
		}
		w.reconciles()
	}
}

// A partial refund of a paid order issues the tickets first, so that it can void the right ones.
func TestRefundBeforeTheTickets(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(2)
	w.pay(p)
	w.refund(refundRequest(o, o.Lines[0].Seat))
	w.settled(o, order.Issued)
	w.until("one seat is free", func() bool { return w.seats(stock.Sold) == 1 })
	if w.valid(o) != 1 {
		t.Errorf("%d valid tickets", w.valid(o))
	}
	w.tidy(w.service)
	w.reconciles()
}

// A full refund before the sale and capture releases the pins, voids the authorisation and leaves all balances at zero.
func TestRefundBeforeTheSale(t *testing.T) {
	t.Parallel()
	for _, segments := range []int{1, 2} {
		w := newWorldOf(t, segments)
		o, p := w.paying(segments)
		w.pay(p)
		w.refund(refundRequest(o))
		w.reconciles()
		w.settled(o, order.Refunded)
		w.until("all is free", func() bool { return w.seats(stock.Available) == testSeats*segments })
		if s := w.card.stateOf(p.ProviderRef); s != order.PaymentVoided || w.balances() != "" {
			t.Errorf("the payment is %s; remaining balances: %s", s, w.balances())
		}
		w.tidy(w.service)
		w.reconciles()
	}
}

// If only one of two segments was sold before the refund, each releases exactly its share of the purchase limits.
func TestRefundInTheMiddleOfTheSale(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 2)
	o, p := w.paying(2)
	w.pay(p)
	w.do(stock.Command{Kind: stock.KindSell, Event: w.event.Number, Segment: 1, Hold: o.Hold,
		Order: o.ID, Attempt: o.Attempt})
	w.refund(refundRequest(o))
	w.reconciles()
	w.settled(o, order.Refunded)
	w.until("all is free", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.seats(stock.Available) == 2*testSeats
	})
	if n := w.count(`SELECT coalesce(sum(n), 0) FROM ledger.quota`); n != 0 {
		t.Errorf("the limits still count %d", n)
	}
	w.reconciles()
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
	w.settled(o, order.Refunded)
	if w.card.refunded() != p.Amount || w.balances() != "" {
		t.Errorf("%d was refunded; remaining balances: %s", w.card.refunded(), w.balances())
	}
	w.until("all is free", func() bool { return w.seats(stock.Available) == testSeats })
	w.tidy(w.service)
	w.reconciles()
}

// Of 64 concurrent refunds of one order, one succeeds and the money is refunded once.
func TestManyRefundsOfOneOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sold(2)
	var decided atomic.Int32
	parallel(64, 64, func(int) {
		var illegal *order.IllegalTransition
		again, err := w.service.Refund(t.Context(), refundRequest(o))
		switch {
		case err == nil && !again:
			decided.Add(1)
		case !errors.As(err, &illegal):
			t.Errorf("a second refund gives again %v, %v", again, err)
		}
	})
	if decided.Load() != 1 {
		t.Errorf("%d refunds were decided", decided.Load())
	}
	w.settled(o, order.Refunded)
	w.tidy(w.service)
	if w.card.refunded() != p.Amount {
		t.Errorf("%d of %d was sent back", w.card.refunded(), p.Amount)
	}
	w.reconciles()
}

// The provider reports a refund as failed before the worker has marked its job as done. Completing that job must not
// cancel the retry.
func TestRefundFailsWhileJobIsInFlight(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sold(1)
	r := refundRequest(o)
	if code, err := w.ledger.RefundDecide(t.Context(), r, w.now()); err != nil || code != ledger.RefundDecided {
		t.Fatalf("a refund gives %d, %v", code, err)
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
		t.Errorf("a failure gives %+v", v)
	}
	for _, job := range jobs {
		if job.Topic == "refund" {
			if err := w.ledger.OutboxDone(t.Context(), w.now(), job.ID, job.Payload); err != nil {
				t.Error(err)
			}
		}
	}
	w.reconciles()
	w.set(time.Minute, false)
	w.tidy(w.service)
	w.until("it was sent", func() bool { return w.card.refunded() == p.Amount })
	w.until("nothing is left", func() bool { return w.balances() == "" })
}

// A failed refund raises an alarm and is retried with a new idempotency key, whether or not it was reported as sent.
func TestRefundFails(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sold(1)
	r := refundRequest(o)
	w.refund(r)
	told := func(id, kind string) ledger.FactVerdict {
		f := paymentEvent(id, kind, p)
		f.Refund = r.ID
		return w.applyEvent(f)
	}
	w.settled(o, order.Refunded)
	calls := func() (waiting []ledger.OutboxCall) {
		list, err := w.ledger.OutboxList(t.Context(), false, 10)
		if err != nil {
			t.Fatal(err)
		}
		return list
	}
	w.until("all calls are made", func() bool { return len(calls()) == 0 })
	if v := told("sent", order.RefundSent); v.Code != steps.FactNothing {
		t.Errorf("what is known gives %+v", v)
	}
	if v := told("failed", order.RefundFailed); v.Code != steps.FactRefundFailed {
		t.Errorf("a failure gives %+v", v)
	}
	if v := told("failed again", order.RefundFailed); v.Code != steps.FactNothing {
		t.Errorf("a second failure gives %+v", v)
	}
	if got := w.balances(); got != fmt.Sprintf("1100:card EUR %d, 2500 EUR -%d", p.Amount, p.Amount) {
		t.Errorf("what is owed again is %s", got)
	}
	w.reconciles()
	again := func(pause time.Duration, sent int64) {
		t.Helper()
		list := calls()
		if len(list) != 1 || list[0].Topic != "refund" {
			t.Fatalf("the calls are %+v, want one refund", list)
		}
		if in := list[0].Due.Sub(w.now()); in > pause || in < pause-20*time.Second {
			t.Errorf("it is sent again in %v, want %v", in, pause)
		}
		_ = w.service.Tidy(t.Context())
		if w.card.refunded() != sent-p.Amount {
			t.Errorf("it was sent at once")
		}
		w.mu.Lock()
		w.clock += pause + time.Second
		w.mu.Unlock()
		w.until("it was sent again", func() bool {
			_ = w.service.Tidy(t.Context())
			return w.card.refunded() == sent && len(calls()) == 0 // each retry uses a new key
		})
	}
	again(30*time.Second, 2*p.Amount)
	if v := told("failed once more", order.RefundFailed); v.Code != steps.FactRefundFailed {
		t.Errorf("a failure of the second try gives %+v", v)
	}
	again(time.Minute, 3*p.Amount)
	w.until("nothing is left", func() bool { return w.balances() == "" })
	if s := w.state(o.ID); s != order.Refunded {
		t.Errorf("the order is %s", s)
	}
	w.reconciles()
}

// Refunds made directly at the provider are posted. A full one refunds the order, and a partial one must be assigned by
// an operator.
func TestExternalRefundsArePosted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sold(2)
	w.card.setState(p.ProviderRef, order.PaymentRefunded, p.Amount)
	if v := w.applyEvent(paymentEvent("desk", order.PaymentRefunded, p)); v.Code != steps.FactRefundSent {
		t.Errorf("all of it gives %+v", v)
	}
	w.settled(o, order.Refunded)
	w.tidy(w.service)
	w.until("the seats are free", func() bool { return w.seats(stock.Sold) == 0 })
	if w.card.refunded() != 0 || w.balances() != "" {
		t.Errorf("%d was sent once more; what is left is %s", w.card.refunded(), w.balances())
	}
	w.reconciles()
	o, p = w.sold(1)
	f := paymentEvent("a part", order.RefundSent, p)
	f.Amount, f.Refund = 100, uuid.New()
	if v := w.applyEvent(f); v.Code != steps.FactRefundUnknown {
		t.Errorf("a part gives %+v", v)
	}
	r, err := reconcile.Run(t.Context(), w.ledger, reconcile.Options{})
	if err != nil || r.OK {
		t.Errorf("an unassigned refund is not reported as a discrepancy: %v", err)
	}
	if w.state(o.ID) != order.Issued {
		t.Errorf("the order is %s", w.state(o.ID))
	}
}

func (w *world) count(sql string, args ...any) (n int) {
	w.t.Helper()
	if err := w.ledger.SQL().QueryRowContext(w.t.Context(), sql, args...).Scan(&n); err != nil {
		w.t.Fatal(err)
	}
	return n
}

// wide returns a multi-segment hold with the same number of seats in each of the first segments.
func (w *world) wide(segments int, each int32, ttl time.Duration) stock.HoldView {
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

// paying returns an order with two seats per segment and an open payment at the card provider.
func (w *world) paying(segments int) (ledger.Order, ledger.Payment) {
	w.t.Helper()
	if segments == 1 {
		return w.cardOrder(2)
	}
	o := w.orderOf(w.wide(segments, 2, time.Minute))
	p, _, err := w.service.StartPayment(w.t.Context(), o.ID, uuid.New(), cardName, "/tickets")
	if err != nil {
		w.t.Fatal(err)
	}
	if o, err = w.service.Get(w.t.Context(), o.ID); err != nil {
		w.t.Fatal(err)
	}
	return o, p
}
