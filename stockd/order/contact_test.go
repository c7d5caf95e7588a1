package order_test

import (
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/contact"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

var emmy = contact.Contact{Email: "emmy@example.org", Name: "Emmy Noether", Language: "de"}

// emmysOrder returns an order ID and a function that sends the same Open request on every call.
func (w *world) emmysOrder() (id uuid.UUID, open func() error) {
	r := openFor(w.newHold(1, 1, time.Minute), emmy)
	return r.ID, func() error {
		_, _, err := w.service.Open(w.t.Context(), r)
		return err
	}
}

func openFor(hold stock.HoldView, c contact.Contact) order.OpenRequest {
	r := request()
	return order.OpenRequest{ID: stock.NewCoordinatedID(stock.CoordinatorOf(hold.ID), r.Scope, r.Key, "order"), Request: r,
		Hold: hold, Currency: "EUR", Lines: []stock.OrderLine{{Seat: hold.Seats[0].Seat}}, Email: c.Email, Name: c.Name,
		Language: c.Language}
}

func (w *world) mustSucceed(errs ...error) {
	w.t.Helper()
	if err := errors.Join(errs...); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) mustExec(statement string, args ...any) {
	w.t.Helper()
	_, err := w.ledger.SQL().ExecContext(w.t.Context(), statement, args...)
	w.mustSucceed(err)
}

func (w *world) wantContact(id uuid.UUID, want contact.Contact) {
	w.t.Helper()
	if got, err := w.service.Contacts().Get(w.t.Context(), id); got != want || err != nil {
		w.t.Errorf("the contact is %+v, want %+v: %v", got, want, err)
	}
}

func (w *world) wantNotInDump(texts ...string) {
	w.t.Helper()
	dump := w.dump()
	for _, text := range texts {
		if strings.Contains(dump, text) || strings.Contains(dump, hex.EncodeToString([]byte(text))) {
			w.t.Errorf("a dump of the ledger shows %q", text)
		}
	}
}

// A retry of Open stores a contact that the first call failed to store, but does not undo a correction or an erasure.
func TestContactAndRetries(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, open := w.emmysOrder()
	w.mustExec("ALTER TABLE ledger.contacts ADD CONSTRAINT broken CHECK (false)")
	if open() == nil {
		t.Error("Open succeeded without storing the contact")
	}
	w.mustExec("ALTER TABLE ledger.contacts DROP CONSTRAINT broken")
	w.mustSucceed(open())
	w.wantContact(id, emmy)
	w.wantNotInDump("example.org", "oether")

	w.mustSucceed(w.service.Contacts().Correct(t.Context(), id, "noether@example.org"), open())
	w.wantContact(id, contact.Contact{Email: "noether@example.org", Name: emmy.Name, Language: "de"})

	_, err := w.ledger.Erase(t.Context(), id, "ops", true, w.now())
	w.mustSucceed(err, open())
	w.wantContact(id, contact.Contact{})
	w.mustReconcile()
}

func TestContactKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id, open := w.emmysOrder()
	w.mustSucceed(open())
	rotated := contact.NewBook(w.ledger, contact.Key("next"), pseudonyms)
	got, err := rotated.Get(t.Context(), id)
	named, errName := rotated.ByName(t.Context(), "noether", []int32{int32(w.event.Number)}, 9)
	addressed, errAddress := rotated.OrdersOf(t.Context(), "Emmy@Example.org", w.event.Number, 9)
	if w.mustSucceed(err, errName, errAddress); got != emmy || len(named) != 1 || len(addressed) != 1 {
		t.Errorf("after a rotation: %v, by name %v, by address %v", got, named, addressed)
	}
	if _, err := contact.NewBook(w.ledger, contact.Key("next")).Get(t.Context(), id); !errors.Is(err, contact.ErrNoKey) {
		t.Errorf("without the key: %v", err)
	}
	other := w.openOrder(1, time.Minute)
	w.mustExec("UPDATE ledger.contacts SET sealed = (SELECT sealed FROM ledger.contacts WHERE order_id = $1)", id)
	if got, err := rotated.Get(t.Context(), other.ID); err == nil {
		t.Errorf("a contact can be decrypted for another order: %v", got)
	}
}

func TestContactRetention(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	paid := w.namedOrder()
	unpaid, open := w.emmysOrder()
	w.mustSucceed(open())
	ada, erased := contact.Contact{Email: "ada@example.org"}, contact.Contact{}
	after := func(days time.Duration, ofPaid, ofUnpaid contact.Contact) {
		t.Helper()
		w.setClockAndDrop(days*24*time.Hour+time.Hour, false)
		w.mustSucceed(w.service.Retain(t.Context()))
		w.wantContact(paid, ofPaid)
		w.wantContact(unpaid, ofUnpaid)
	}
	after(6, ada, emmy)
	after(7, ada, erased)
	w.mustExec("UPDATE ledger.events SET starts_at = now() + '2400 hours', ends_at = now() + '2640 hours'")
	after(199, ada, erased)
	after(200, erased, erased)
}

func TestContactsOfGuests(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, err := w.invite(nil)
	w.mustSucceed(err)
	readable := func() {
		t.Helper()
		guests, err := w.ledger.Guests(t.Context(), w.event.Number)
		if w.mustSucceed(err); w.service.Contacts().OpenGuests(guests)[1].Email != "Meitner@example.org" {
			t.Errorf("the guests are %+v", guests)
		}
	}
	readable()
	w.wantNotInDump("example.org")

	// the old plaintext format
	w.mustExec("DELETE FROM ledger.contacts; UPDATE ledger.guests SET email = name || '@example.org'")
	readable()
	w.mustSucceed(w.service.Contacts().SealGuests(t.Context()))
	readable()
	w.wantNotInDump("example.org")
}
