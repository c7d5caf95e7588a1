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
	o, p := w.sold(2)
	if v := w.applyDispute(p, order.DisputeOpened, 1); v.Code != steps.FactDisputed || v.Order != o.ID {
		t.Errorf("a dispute gives %+v", v)
	}
	if v := w.applyDispute(p, order.DisputeOpened, 2); v.Code != steps.FactNothing {
		t.Errorf("the same dispute in another message gives %+v", v)
	}
	if w.state(o.ID) != order.Disputed || w.valid(o) != 2 {
		t.Errorf("the order is %s with %d valid tickets", w.state(o.ID), w.valid(o))
	}
	var illegal *order.IllegalTransition
	if _, err := w.service.Refund(t.Context(), refundRequest(o)); !errors.As(err, &illegal) ||
		illegal.From != order.Disputed {
		t.Errorf("a refund of what is disputed gives %v", err)
	}
	w.reconciles()
	if v := w.applyDispute(p, order.DisputeWon, 3); v.Code != steps.FactDisputeWon {
		t.Errorf("the end of the dispute gives %+v", v)
	}
	if w.state(o.ID) != order.Issued || w.valid(o) != 2 {
		t.Errorf("the order is %s with %d valid tickets", w.state(o.ID), w.valid(o))
	}
	w.reconciles()
	w.refund(refundRequest(o))
	w.settled(o, order.Refunded)
	if got := w.balances(); got != "" {
		t.Errorf("remaining balances: %s", got)
	}
	w.reconciles()
}

// A lost dispute voids the tickets and releases the seats.
func TestDisputeLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sold(2)
	w.applyDispute(p, order.DisputeOpened, 1)
	if v := w.applyDispute(p, order.DisputeLost, 2); v.Code != steps.FactDisputeLost {
		t.Errorf("the end of the dispute gives %+v", v)
	}
	if w.state(o.ID) != order.Refunded || w.valid(o) != 0 {
		t.Errorf("the order is %s with %d valid tickets", w.state(o.ID), w.valid(o))
	}
	w.reconciles()
	w.tidy(w.service)
	w.until("the seats are free", func() bool { return w.seats(stock.Sold) == 0 })
	if got := w.balances(); got != "" {
		t.Errorf("the balances are %s, want none", got)
	}
	w.reconciles()
}

// The event that closes a dispute may arrive before the one that opens it, or without it.
func TestDisputesOutOfOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.sold(1)
	if v := w.applyDispute(p, order.DisputeWon, 5); v.Code != steps.FactDisputeWon {
		t.Errorf("an end without a beginning gives %+v", v)
	}
	if v := w.applyDispute(p, order.DisputeOpened, 4); v.Code != steps.FactNothing {
		t.Errorf("a beginning after its end gives %+v", v)
	}
	if w.state(o.ID) != order.Issued {
		t.Errorf("the order is %s", w.state(o.ID))
	}
	w.reconciles()
	if v := w.applyDispute(p, order.DisputeLost, 9); v.Code != steps.FactDisputeLost { // a second dispute
		t.Errorf("a lost dispute gives %+v", v)
	}
	w.tidy(w.service)
	w.until("the seats are free", func() bool { return w.seats(stock.Sold) == 0 })
	w.reconciles()
}

// A dispute may be opened before the seats are sold, or while a partial refund is in flight.
func TestDisputeDuringSaleOrRefund(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	early, p := w.cardOrder(2)
	w.pay(p)
	w.applyDispute(p, order.DisputeOpened, 1)
	w.tidy(w.service) // sells the pins
	if w.state(early.ID) != order.Disputed || w.seats(stock.Sold) != 2 {
		t.Errorf("the order is %s with %d seats sold", w.state(early.ID), w.seats(stock.Sold))
	}
	w.reconciles()
	w.applyDispute(p, order.DisputeWon, 2)
	w.follow(early)
	w.reconciles()
	part, q := w.sold(2)
	w.card.set(true, false)
	w.refund(refundRequest(part, part.Lines[0].Seat))
	w.applyDispute(q, order.DisputeOpened, 3)
	if w.state(part.ID) != order.Refunding {
		t.Errorf("the order is %s", w.state(part.ID))
	}
	w.applyDispute(q, order.DisputeLost, 4)
	w.reconciles()
	w.card.set(false, false)
	w.set(time.Minute, false)
	w.settled(part, order.Refunded)
	w.until("the seats are free", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.seats(stock.Sold) == 2
	})
	w.reconciles()
}

// A dispute that is lost before the seats are sold releases the pinned seats.
func TestDisputeLostEarly(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 2)
	o, p := w.paying(2)
	w.pay(p)
	w.applyDispute(p, order.DisputeLost, 1)
	w.until("the seats are free", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.seats(stock.Available) == 2*testSeats
	})
	if w.state(o.ID) != order.Refunded {
		t.Errorf("the order is %s", w.state(o.ID))
	}
	w.reconciles()
}

// A lost dispute voids the current holder's ticket, and only the seat's next sale counts as revenue.
func TestSeatIsEarnedOnceAfterLostDispute(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ctx := t.Context()
	o, p := w.sold(2)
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
		return w.seats(stock.Sold) == 0
	})
	documents, err := w.service.Invoices(ctx, o.ID)
	if err != nil || len(documents) != 2 || documents[1].Net != 10600 || documents[1].Tax != 40 ||
		len(documents[1].Seats) != 2 || w.valid(o) != 0 {
		t.Errorf("%d valid tickets, documents %+v, %v", w.valid(o), documents, err)
	}
	w.sold(2)
	if got, want := w.balances(), "1100:card EUR 10640, 2300 EUR -40, 2400:1 EUR -10000, 2410:1 EUR -600"; got != want {
		t.Errorf("the balances are %s, want %s", got, want)
	}
	w.reconciles()
}
