package order_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// applyDispute applies a dispute event whose timestamp is offset by the given number of seconds.
func (w *world) applyDispute(p ledger.Payment, kind string, seconds int) ledger.FactVerdict {
	w.t.Helper()
	f := paymentEvent(fmt.Sprint(p.ProviderRef, kind, seconds), kind, p)
	f.At = time.Unix(1_800_000_000+int64(seconds), 0)
	return w.applyEvent(f)
}

func TestDisputeWon(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(2)
	if v := w.applyDispute(p, order.DisputeOpened, 1); v.Code != steps.FactDisputed || v.Order != o.ID {
		t.Errorf("dispute opened: got %+v, want FactDisputed", v)
	}
	if v := w.applyDispute(p, order.DisputeOpened, 2); v.Code != steps.FactNothing {
		t.Errorf("duplicate dispute event: got %+v, want FactNothing", v)
	}
	if w.state(o.ID) != order.Disputed || w.countValid(o) != 2 {
		t.Errorf("the order is %s with %d valid tickets", w.state(o.ID), w.countValid(o))
	}
	var illegal *order.IllegalTransition
	if _, err := w.service.Refund(t.Context(), refundRequest(o)); !errors.As(err, &illegal) ||
		illegal.From != order.Disputed {
		t.Errorf("refund of a disputed order: got %v, want IllegalTransition", err)
	}
	w.mustReconcile()
	if v := w.applyDispute(p, order.DisputeWon, 3); v.Code != steps.FactDisputeWon {
		t.Errorf("dispute closed: unexpected verdict %+v", v)
	}
	if w.state(o.ID) != order.Issued || w.countValid(o) != 2 {
		t.Errorf("the order is %s with %d valid tickets", w.state(o.ID), w.countValid(o))
	}
	w.mustReconcile()
	w.refund(refundRequest(o))
	w.runUntilState(o, order.Refunded)
	if got := w.balances(); got != "" {
		t.Errorf("remaining balances: %s", got)
	}
	w.mustReconcile()
}

// A lost dispute voids the tickets and releases the seats.
func TestDisputeLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(2)
	w.applyDispute(p, order.DisputeOpened, 1)
	if v := w.applyDispute(p, order.DisputeLost, 2); v.Code != steps.FactDisputeLost {
		t.Errorf("dispute closed: unexpected verdict %+v", v)
	}
	if w.state(o.ID) != order.Refunded || w.countValid(o) != 0 {
		t.Errorf("the order is %s with %d valid tickets", w.state(o.ID), w.countValid(o))
	}
	w.mustReconcile()
	w.tidy(w.service)
	w.until("the seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
	if got := w.balances(); got != "" {
		t.Errorf("the balances are %s, want none", got)
	}
	w.mustReconcile()
}

// The event that closes a dispute may arrive before the one that opens it, or without it.
func TestDisputesOutOfOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.issuedOrder(1)
	if v := w.applyDispute(p, order.DisputeWon, 5); v.Code != steps.FactDisputeWon {
		t.Errorf("dispute won before it was opened: got %+v, want FactDisputeWon", v)
	}
	if v := w.applyDispute(p, order.DisputeOpened, 4); v.Code != steps.FactNothing {
		t.Errorf("dispute opened after it was won: got %+v, want FactNothing", v)
	}
	if w.state(o.ID) != order.Issued {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
	w.mustReconcile()
	if v := w.applyDispute(p, order.DisputeLost, 9); v.Code != steps.FactDisputeLost { // a second dispute
		t.Errorf("dispute lost: got %+v, want FactDisputeLost", v)
	}
	w.tidy(w.service)
	w.until("the seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
	w.mustReconcile()
}

// A dispute may be opened before the seats are sold, or while a partial refund is in flight.
func TestDisputeDuringSaleOrRefund(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	early, p := w.cardOrder(2)
	w.pay(p)
	w.applyDispute(p, order.DisputeOpened, 1)
	w.tidy(w.service) // sells the pins
	if w.state(early.ID) != order.Disputed || w.countSeats(stock.Sold) != 2 {
		t.Errorf("the order is %s with %d seats sold", w.state(early.ID), w.countSeats(stock.Sold))
	}
	w.mustReconcile()
	w.applyDispute(p, order.DisputeWon, 2)
	w.mustIssue(early)
	w.mustReconcile()
	part, q := w.issuedOrder(2)
	w.card.setFaults(true, false)
	w.refund(refundRequest(part, part.Lines[0].Seat))
	w.applyDispute(q, order.DisputeOpened, 3)
	if w.state(part.ID) != order.Refunding {
		t.Errorf("unexpected order state %s", w.state(part.ID))
	}
	w.applyDispute(q, order.DisputeLost, 4)
	w.mustReconcile()
	w.card.setFaults(false, false)
	w.setClockAndDrop(time.Minute, false)
	w.runUntilState(part, order.Refunded)
	w.until("the seats are free", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.countSeats(stock.Sold) == 2
	})
	w.mustReconcile()
}

// A dispute that is lost before the seats are sold releases the pinned seats.
func TestDisputeLostEarly(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 2)
	o, p := w.payingOrder(2)
	w.pay(p)
	w.applyDispute(p, order.DisputeLost, 1)
	w.until("the seats are free", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.countSeats(stock.Available) == 2*testSeats
	})
	if w.state(o.ID) != order.Refunded {
		t.Errorf("unexpected order state %s", w.state(o.ID))
	}
	w.mustReconcile()
}

// A lost dispute voids the current holder's ticket, and only the seat's next sale counts as revenue.
func TestSeatIsEarnedOnceAfterLostDispute(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx := t.Context()
	o, p := w.issuedOrder(2)
	tickets, err := w.service.Tickets(ctx, o.ID)
	if err != nil {
		t.Fatal(err)
	}
	offer, _, err := w.service.OfferTicket(ctx, tickets[0].ID, uuid.New(), w.now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := w.service.AcceptOffer(ctx, offer.Code, "friend", uuid.New()); err != nil {
		t.Fatal(err)
	}
	w.count(`INSERT INTO ledger.checkins(ticket, gate, at, offline, again, api_key, request)
		VALUES ($1, 'north', now(), false, false, $1, $1) RETURNING 1`, tickets[1].ID)
	w.applyDispute(p, order.DisputeLost, 1)
	w.until("the seats are free", func() bool {
		_ = w.service.Tidy(ctx)
		return w.countSeats(stock.Sold) == 0
	})
	documents, err := w.service.Invoices(ctx, o.ID)
	if err != nil || len(documents) != 2 || documents[1].Net != 10600 || documents[1].Tax != 40 ||
		len(documents[1].Seats) != 2 || w.countValid(o) != 0 {
		t.Errorf("%d valid tickets, documents %+v, %v", w.countValid(o), documents, err)
	}
	w.issuedOrder(2)
	if got, want := w.balances(), "1100:card EUR 10640, 2300 EUR -40, 2400:1 EUR -10000, 2410:1 EUR -600"; got != want {
		t.Errorf("the balances are %s, want %s", got, want)
	}
	w.mustReconcile()
}
