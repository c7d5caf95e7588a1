package order_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// expiredOrder returns an expired order with two seats in each of the given number of segments. Its seats are free
// again.
func (w *world) expiredOrder(segments int) (ledger.Order, ledger.Payment) {
	w.t.Helper()
	w.setClockAndDrop(0, false)
	o, p := w.payingOrder(segments)
	w.expire(o, p)
	return o, p
}

// expire lets a paying order expire, and then authorises its payment at the provider.
func (w *world) expire(o ledger.Order, p ledger.Payment) {
	w.t.Helper()
	w.advanceClock(2 * time.Minute)
	w.until("the order has expired", func() bool {
		_ = w.service.Tidy(w.t.Context())
		return w.state(o.ID) == order.Expired
	})
	w.until("its seats are free", func() bool {
		_ = w.service.Tidy(w.t.Context())
		return w.count(`SELECT count(*) FROM ledger.seats WHERE order_id = $1`, o.ID) == 0
	})
	// A commit is visible in the ledger before the owner applies it. Until then, the owner would offer other seats.
	w.until("the owner has released the seats", func() bool {
		_, found, err := w.node.Find(w.t.Context(), o.Hold)
		return err == nil && !found
	})
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
}

// advanceClock moves the service's clock forward by d.
func (w *world) advanceClock(d time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clock += d
}

// payLate applies a success event for an ended order, and then a duplicate that must have no effect.
func (w *world) payLate(o ledger.Order, p ledger.Payment, kind string) {
	w.t.Helper()
	w.card.setState(p.ProviderRef, kind, p.Amount)
	if v := w.applyEvent(paymentEvent("late "+p.ProviderRef, kind, p)); v.Code != steps.FactLate || v.Order != o.ID {
		w.t.Fatalf("late success: got %+v, want FactLate", v)
	}
	if v := w.applyEvent(paymentEvent("late again "+p.ProviderRef, kind, p)); v.Code != steps.FactNothing {
		w.t.Errorf("duplicate late success: got %+v, want FactNothing", v)
	}
	w.mustReconcile()
}

// If the original seats are still free, a late payment gets them back. This holds for one or several segments, and for
// authorised or captured payments.
func TestPaidLate(t *testing.T) {
	t.Parallel()
	for segments, kind := range map[int]string{1: order.PaymentAuthorized, 2: order.PaymentCaptured} {
		w := newWorldOf(t, segments)
		o, p := w.expiredOrder(segments)
		w.payLate(o, p, kind)
		w.runUntilState(o, order.Issued)
		after, err := w.service.Get(t.Context(), o.ID)
		if err != nil || after.Hold == o.Hold || after.Attempt != 2 ||
			!slices.EqualFunc(after.Lines, o.Lines, func(a, b steps.Line) bool { return a.Seat == b.Seat }) {
			t.Errorf("the order is %+v, %v", after, err)
		}
		if w.countValid(o) != len(o.Lines) || w.card.stateOf(p.ProviderRef) != order.PaymentCaptured {
			t.Errorf("%d valid tickets; the payment is %s", w.countValid(o), w.card.stateOf(p.ProviderRef))
		}
		if n := w.count(`SELECT coalesce(sum(n), 0) FROM ledger.quota`); n != len(o.Lines) {
			t.Errorf("purchase limit usage = %d, want %d", n, len(o.Lines))
		}
		w.mustReconcile()
		w.refund(refundRequest(after)) // the new hold carries the purchase limits
		w.runUntilState(o, order.Refunded)
		w.until("all seats are free", func() bool {
			_ = w.service.Tidy(t.Context())
			return w.countSeats(stock.Available) == segments*testSeats
		})
		if n := w.count(`SELECT coalesce(sum(n), 0) FROM ledger.quota`); n != 0 {
			t.Errorf("purchase limit usage = %d, want 0", n)
		}
		w.mustReconcile()
	}
}

// If the payment arrives after the order has expired but before its seats are unpinned, the pins carry over to the new
// attempt.
func TestPaidLateWhileStillPinned(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(2)
	if moved, err := w.ledger.OrderExpire(t.Context(), o.ID, steps.Paying, 1, "not paid in time",
		w.now()); err != nil || !moved {
		t.Fatal(moved, err)
	}
	w.payLate(o, p, order.PaymentAuthorized)
	w.runUntilState(o, order.Issued)
	if after, err := w.service.Get(t.Context(), o.ID); err != nil || after.Hold != o.Hold {
		t.Errorf("the hold is %s, %v", after.Hold, err)
	}
	w.mustReconcile()
}

// The payment arrives after the multi-segment hold has ended but before its sub-holds are released. Their pins must not
// be reused, because the owners would later release the seats of a paid order.
func TestPaidLateWhileSubHoldsAreReleased(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 2)
	o, p := w.payingOrder(2)
	if moved, err := w.ledger.OrderExpire(t.Context(), o.ID, steps.Paying, 1, "not paid in time",
		w.now()); err != nil || !moved {
		t.Fatal(moved, err)
	}
	if code, err := w.ledger.WideEnd(t.Context(), o.Hold, o.ID, false, stock.Request{}, w.now()); err != nil ||
		code != stock.OutcomeApplied {
		t.Fatal(code, err)
	}
	w.payLate(o, p, order.PaymentAuthorized)
	w.until("the order has the same seats, or others", func() bool {
		_ = w.service.Tidy(t.Context())
		_, _ = w.service.AnswerOffer(t.Context(), o.ID, true)
		return w.state(o.ID) == order.Issued
	})
	if after, err := w.service.Get(t.Context(), o.ID); err != nil || after.Hold == o.Hold {
		t.Errorf("the order reuses the ended hold %s; error %v", after.Hold, err)
	}
	w.mustReconcile()
}

// The provider declines the capture and then repeats its success event while the seats are being released. The order
// must not look for new seats, and all its seats must be released.
func TestRepeatedSuccessAfterDeclinedCapture(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(2)
	w.pay(p)
	w.card.setFaults(false, true)
	if err := w.newService().Follow(t.Context(), o.ID); err != nil ||
		w.state(o.ID) != order.Cancelled || w.countSeats(stock.Sold) != 2 {
		t.Fatalf("the order is %s with %d seats sold, %v", w.state(o.ID), w.countSeats(stock.Sold), err)
	}
	if v := w.applyEvent(paymentEvent("again", order.PaymentAuthorized, p)); v.Code != steps.FactNotPaying {
		t.Errorf("success after a declined capture: got %+v, want FactNotPaying", v)
	}
	w.tidy(w.service)
	w.until("the seats are free and the payment is voided", func() bool {
		return w.countSeats(stock.Sold) == 0 &&
			w.card.stateOf(p.ProviderRef) == order.PaymentVoided
	})
	if w.state(o.ID) != order.Cancelled {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
	w.mustReconcile()
}

// takeSeats holds an order's seats for another buyer.
func (w *world) takeSeats(o ledger.Order) {
	w.t.Helper()
	for _, l := range o.Lines {
		id := l.Seat
		req := request()
		w.do(stock.Command{
			Kind: stock.KindHold, Event: w.event.Number, Segment: id.Segment(),
			Hold:    stock.NewCoordinatedID(stock.PartitionOf(w.event.Number, id.Segment()), req.Scope, req.Key, "hold"),
			Request: req,
			Ask:     stock.Ask{Seats: []stock.SeatAsk{{Seat: id}}}, TTL: 3_600_000,
		})
	}
}

// orderWithOffer returns an order that was paid late, lost its seats and has an open offer of other seats.
func (w *world) orderWithOffer() (ledger.Order, ledger.Payment, *ledger.Late) {
	w.t.Helper()
	o, p := w.expiredOrder(1)
	w.takeSeats(o)
	w.payLate(o, p, order.PaymentAuthorized)
	w.tidy(w.service)
	o, err := w.service.Get(w.t.Context(), o.ID)
	if err != nil {
		w.t.Fatal(err)
	}
	offer, err := w.service.Offer(w.t.Context(), &o)
	if err != nil || offer == nil || len(offer.Seats) != len(o.Lines) {
		w.t.Fatalf("the offer is %+v, %v; the order is %s", offer, err, o.State)
	}
	w.mustReconcile()
	return o, p, offer
}

func TestLateOfferAccepted(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p, offer := w.orderWithOffer()
	var illegal *order.IllegalTransition
	if _, _, err := w.service.StartPayment(t.Context(), o.ID, uuid.New(), sandbox.Name, "/"); !errors.As(err, &illegal) {
		t.Errorf("StartPayment during an offer: got %v, want IllegalTransition", err)
	}
	for i := range 2 {
		if again, err := w.service.AnswerOffer(t.Context(), o.ID, true); err != nil || again != (i == 1) {
			t.Errorf("accepting the offer: replay %v, error %v", again, err)
		}
	}
	if _, err := w.service.AnswerOffer(t.Context(), o.ID, false); !errors.Is(err, order.ErrNoOffer) {
		t.Errorf("declining an accepted offer: got %v, want ErrNoOffer", err)
	}
	w.runUntilState(o, order.Issued)
	after, err := w.service.Get(t.Context(), o.ID)
	if err != nil || after.Total != o.Total || !slices.EqualFunc(after.Lines, offer.Seats,
		func(l steps.Line, seat stock.SeatID) bool { return l.Seat == seat }) {
		t.Errorf("the order is %+v, %v", after, err)
	}
	if w.countValid(o) != 2 || w.card.stateOf(p.ProviderRef) != order.PaymentCaptured {
		t.Errorf("%d valid tickets; the payment is %s", w.countValid(o), w.card.stateOf(p.ProviderRef))
	}
	w.mustReconcile()
}

// If the offer is declined or expires, the payment is reversed and the offered seats are released.
func TestLateOfferDeclinedOrExpired(t *testing.T) {
	t.Parallel()
	for _, declines := range []bool{true, false} {
		w := newWorld(t)
		o, p, _ := w.orderWithOffer()
		if declines {
			if _, err := w.service.AnswerOffer(t.Context(), o.ID, false); err != nil {
				t.Fatal(err)
			}
		} else {
			w.advanceClock(20 * time.Minute)
			if _, err := w.service.AnswerOffer(t.Context(), o.ID, true); !errors.Is(err, order.ErrNoOffer) {
				t.Errorf("accepting an expired offer before the sweep: got %v, want ErrNoOffer", err)
			}
		}
		w.runUntilState(o, order.Refunded)
		if _, err := w.service.AnswerOffer(t.Context(), o.ID, true); !errors.Is(err, order.ErrNoOffer) {
			t.Errorf("accepting after the refund: got %v, want ErrNoOffer", err)
		}
		if w.card.stateOf(p.ProviderRef) != order.PaymentVoided || w.balances() != "" {
			t.Errorf("the payment is %s; remaining balances: %s", w.card.stateOf(p.ProviderRef), w.balances())
		}
		w.tidy(w.service)
		w.mustReconcile()
	}
}

// If no equivalent seats remain, a late payment is reversed at once, even if it was captured.
func TestPaidLateWithoutSeats(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{order.PaymentAuthorized, order.PaymentCaptured} {
		w := newWorld(t)
		o, p := w.expiredOrder(1)
		w.takeSeats(o)
		w.exec(`UPDATE ledger.price_tiers SET face = face - 1`) // the remaining seats are cheaper than the original ones
		w.payLate(o, p, kind)
		w.runUntilState(o, order.Refunded)
		want := map[string]string{order.PaymentAuthorized: order.PaymentVoided,
			order.PaymentCaptured: order.PaymentRefunded}[kind]
		if w.card.stateOf(p.ProviderRef) != want || w.balances() != "" {
			t.Errorf("the payment is %s; remaining balances: %s", w.card.stateOf(p.ProviderRef), w.balances())
		}
		w.tidy(w.service)
		w.mustReconcile()
	}
}

// A captured late payment is posted as payable once its refund is decided. A payment that was only authorised is never
// posted.
func TestLateCaptureIsPostedAsPayable(t *testing.T) {
	t.Parallel()
	for kind, owed := range map[string]bool{order.PaymentAuthorized: false, order.PaymentCaptured: true} {
		w := newWorld(t)
		o, p := w.expiredOrder(1)
		w.payLate(o, p, kind)
		if returned, err := w.ledger.LateReturn(t.Context(), o.ID, 2, "a test", w.now()); err != nil || !returned {
			t.Fatalf("%v, %v", returned, err)
		}
		want := ""
		if owed {
			want = fmt.Sprintf("1100:card EUR %d, 2500 EUR -%d", p.Amount, p.Amount)
		}
		if got := w.balances(); got != want {
			t.Errorf("%s: balances = %q, want %q", kind, got, want)
		}
		w.mustReconcile()
		w.runUntilState(o, order.Refunded)
		if w.balances() != "" {
			t.Errorf("remaining balances: %s", w.balances())
		}
		w.mustReconcile()
	}
}

// The event is cancelled while the late payment is waiting for seats.
func TestPaidLateForACancelledEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.expiredOrder(1)
	w.payLate(o, p, order.PaymentAuthorized)
	w.exec(`UPDATE ledger.events SET cancelled_at = now(), state = 'closed'`)
	w.runUntilState(o, order.Refunded)
	w.until("the seats are free", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.countSeats(stock.Paying) == 0
	})
	if w.card.stateOf(p.ProviderRef) != order.PaymentVoided || w.balances() != "" {
		t.Errorf("the payment is %s; remaining balances: %s", w.card.stateOf(p.ProviderRef), w.balances())
	}
	w.mustReconcile()
}

// A late payment that has since been voided does not pay the order. One that is late for a second time, or arrives
// after the event has started, is reversed.
func TestUnusableLatePaymentIsReversed(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.expiredOrder(1)
	w.payLate(o, p, order.PaymentAuthorized)
	w.card.setState(p.ProviderRef, order.PaymentVoided, p.Amount)
	w.runUntilState(o, order.Expired)
	w.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
	if v := w.applyEvent(paymentEvent("once more", order.PaymentAuthorized, p)); v.Code != steps.FactNotPaying {
		t.Errorf("second late success: got %+v, want FactNotPaying", v)
	}
	w.until("the payment is voided", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.card.stateOf(p.ProviderRef) == order.PaymentVoided
	})
	w.mustReconcile()
	o, p = w.expiredOrder(1)
	w.exec(`UPDATE ledger.events SET starts_at = now() - interval '1 hour'`)
	if v := w.applyEvent(paymentEvent("begun", order.PaymentAuthorized, p)); v.Code != steps.FactNotPaying {
		t.Errorf("payment after the event started: got %+v, want FactNotPaying", v)
	}
	w.until("the payment is voided", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.card.stateOf(p.ProviderRef) == order.PaymentVoided
	})
	if w.state(o.ID) != order.Expired {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
	w.mustReconcile()
}

// After a crash at any step, another service resumes the late payment without holding seats twice.
func TestLateAfterACrash(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for step := range 4 {
		o, p := w.expiredOrder(1)
		w.payLate(o, p, order.PaymentAuthorized)
		ctx := t.Context()
		hold, seats := w.holdReplacement(o, step)
		if step > 1 {
			if adopted, err := w.ledger.LateAdopt(ctx, o.ID, 2, hold, seats, w.now()); err != nil || !adopted {
				t.Fatalf("step %d: adopted %v, %v", step, adopted, err)
			}
		}
		if step > 2 {
			w.do(stock.Command{Kind: stock.KindPin, Event: w.event.Number, Segment: 1, Hold: hold, Order: o.ID, Attempt: 2})
		}
		w.mustReconcile()
		w.runUntilState(o, order.Issued)
		w.mustReconcile()
	}
}

// holdReplacement holds an order's seats as the first step of Late does. It does nothing for step 0.
func (w *world) holdReplacement(o ledger.Order, step int) (hold uuid.UUID, seats []stock.SeatID) {
	w.t.Helper()
	var ask stock.Ask
	for _, l := range o.Lines {
		ask.Seats, seats = append(ask.Seats, stock.SeatAsk{Seat: l.Seat, Type: l.Type}), append(seats, l.Seat)
	}
	hold = stock.NewCoordinatedID(stock.PartitionOf(w.event.Number, 1), o.ID,
		uuid.NewSHA1(uuid.NameSpaceOID, fmt.Appendf(nil, "attempt %d", 2)), "late/same/1")
	if step == 0 {
		return hold, seats
	}
	w.do(stock.Command{
		Kind: stock.KindHold, Event: w.event.Number, Segment: 1, Hold: hold,
		Request: stock.Request{Scope: o.ID, Key: hold, Fingerprint: hold}, Ask: ask, TTL: 600_000, MaxTTL: 600_000,
	})
	return hold, seats
}
