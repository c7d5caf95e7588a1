package order_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// invite invites Noether, whose seat has a price, and Meitner, whose seat is free. A non-nil commitErr makes the commit
// fail.
func (w *world) invite(commitErr error) (open []order.OpenRequest, err error) {
	list := &ledger.GuestList{ID: uuid.New(), Event: w.event.Number, Names: []string{"Noether", "Meitner"},
		Notes: []string{"Noether's", "Meitner's"},
		Check: func([]ledger.Guest) error { return commitErr }}
	for i, face := range []int64{5000, 0} {
		hold, r := w.newHold(1, 1, time.Minute), request()
		open = append(open, order.OpenRequest{ID: stock.NewCoordinatedID(stock.CoordinatorOf(hold.ID), r.Scope, r.Key,
			"order"),
			Request: r, Hold: hold, Lines: []stock.OrderLine{{Seat: hold.Seats[0].Seat, Face: face}}, Currency: "EUR",
			Email: list.Names[i] + "@example.org"})
	}
	return open, w.service.Invite(w.t.Context(), list, open, "Grace")
}

// The caller neither withdraws nor issues the orders, which simulates a crash just before or after the commit.
func TestGuestsAfterACrash(t *testing.T) {
	t.Parallel()
	for want, crash := range map[order.State]error{order.Expired: errors.New("crash"), order.Issued: nil} {
		w := newWorld(t)
		open, err := w.invite(crash)
		if !errors.Is(err, crash) {
			t.Fatal(err)
		}
		w.advanceClock(order.GuestHold + time.Second)
		w.tidy(w.service)
		for _, o := range open {
			w.awaitState(o.ID, want)
		}
		w.until("no seat is pinned", func() bool { return w.countSeats(stock.Paying) == 0 })
		w.mustReconcile()
	}
}

func TestEraseGuests(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	checkBoxOffice(t, w)
	before := fmt.Sprint(w.appendOnlySums())
	orders, err := w.ledger.OrdersOfBuyer(t.Context(), pseudonyms.Buyer("noether@example.org", ""))
	if err != nil || len(orders) != 1 {
		t.Fatal(orders, err)
	}
	_, err = w.ledger.Erase(t.Context(), orders[0], "ops", true, w.now())
	err = errors.Join(err, w.service.Retain(t.Context()))
	if dump := w.dump(); err != nil || strings.Contains(dump, "Noether") || !strings.Contains(dump, "Meitner") {
		t.Errorf("want exactly one guest erased; error %v", err)
	}
	w.advanceClock(100 * 24 * time.Hour)
	if err := w.service.Retain(t.Context()); err != nil || strings.Contains(w.dump(), "Meitner") {
		t.Errorf("a guest remains after the retention period; error %v", err)
	}
	if after := fmt.Sprint(w.appendOnlySums()); after != before {
		t.Errorf("append-only tables changed from\n%v\nto\n%v", before, after)
	}
}

// checkBoxOffice invites guests, makes a cash sale and checks that the till has all three entries.
func checkBoxOffice(t *testing.T, w *world) {
	t.Helper()
	open, err := w.invite(nil)
	for _, o := range open {
		err = errors.Join(err, w.service.Follow(t.Context(), o.ID))
	}
	o := w.openOrder(1, time.Minute)
	_, _, paid := w.service.PayAtDesk(t.Context(), &o, uuid.New(), ledger.Taking{Person: "Grace", Method: "cash"}, false)
	entries, read := w.ledger.TillEntries(t.Context(), w.now().Add(-time.Hour), w.now().Add(time.Hour))
	if err = errors.Join(err, paid, read); err != nil || len(entries) != 3 {
		t.Fatalf("till entries = %v, %v, want 3 entries", entries, err)
	}
}
