package order_test

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// orderWithTickets returns the ID and tickets of a new issued order.
func (w *world) orderWithTickets(quantity int32) (uuid.UUID, []ledger.Ticket) {
	w.t.Helper()
	o, p := w.sandboxOrder(quantity, time.Minute)
	w.submitPayPage(p, "success")
	w.awaitState(o.ID, order.Issued)
	tickets, err := w.service.Tickets(w.t.Context(), o.ID)
	if err != nil || len(tickets) != int(quantity) {
		w.t.Fatalf("%d tickets, %v", len(tickets), err)
	}
	return o.ID, tickets
}

func (w *world) setRules(r ledger.TicketRules) {
	w.t.Helper()
	if err := w.service.SetTicketRules(w.t.Context(), w.event.Number, r); err != nil {
		w.t.Fatal(err)
	}
}

// code verifies and parses a ticket's code.
func (w *world) code(t *ledger.Ticket) order.TicketCode {
	w.t.Helper()
	c, err := w.service.TicketKeys().Parse(t.Code)
	if err != nil {
		w.t.Fatal(err)
	}
	return c
}

// wantRejection checks that err is a TicketRefused with the given reason.
func wantRejection(t testing.TB, err error, want ledger.TicketChange) {
	t.Helper()
	var r *order.TicketRefused
	if !errors.As(err, &r) || r.Why != want {
		t.Errorf("got %v, want rejection %d", err, want)
	}
}

// validTickets returns the valid tickets of an order's seat.
func (w *world) validTickets(id uuid.UUID, seat stock.SeatID) (found []ledger.Ticket) {
	w.t.Helper()
	all, err := w.service.Tickets(w.t.Context(), id)
	if err != nil {
		w.t.Fatal(err)
	}
	for _, t := range all {
		if t.Seat == seat && t.VoidedAt.IsZero() {
			found = append(found, t)
		}
	}
	return found
}

func nameRequest(ticket uuid.UUID, holder string) order.NameRequest {
	return order.NameRequest{Ticket: ticket, Request: uuid.New(), Fingerprint: uuid.New(), Name: holder}
}

func TestTicketsChange(t *testing.T) {
	w := newWorld(t)
	t.Run("names", func(t *testing.T) { checkTicketNames(t, w) })
	t.Run("deadline and force", func(t *testing.T) { checkTicketDeadline(t, w) })
	t.Run("documents", func(t *testing.T) { checkTicketDocuments(t, w) })
	t.Run("transfer", func(t *testing.T) { checkTicketTransfer(t, w) })
	t.Run("offers", func(t *testing.T) { checkTicketOffers(t, w) })
	t.Run("another key", func(t *testing.T) { checkTicketKeyChanges(t, w) })
	t.Run("offers of disputed or refunded tickets", func(t *testing.T) { checkTicketOfferEnds(t, w) })
	t.Run("race", func(t *testing.T) { checkTicketRace(t, w) })
	t.Run("erasure", func(t *testing.T) { checkTicketErasure(t, w) })
	w.mustReconcile()
}

func checkTicketNames(t *testing.T, w *world) {
	id, tickets := w.orderWithTickets(2)
	first := tickets[0]
	if w.code(&first).Holder != [8]byte{} {
		t.Error("a ticket without a name has a holder in its code")
	}
	_, _, err := w.service.NameTicket(t.Context(), nameRequest(first.ID, "Ada"))
	wantRejection(t, err, ledger.ChangeNoNames)
	w.setRules(ledger.TicketRules{Names: "required", NameChanges: 1, Transfers: 1})
	req := nameRequest(first.ID, "Ada Lovelace")
	named, again, err := w.service.NameTicket(t.Context(), req)
	if err != nil || again || named.ID == first.ID || named.Holder != "Ada Lovelace" || named.Seat != first.Seat {
		t.Fatalf("%+v %v %v", named, again, err)
	}
	if c := w.code(&named); c.Holder != order.HolderHash(named.Salt, "Ada Lovelace", nil) ||
		c.Holder == order.HolderHash(named.Salt, "Eve", nil) || c.Ticket != named.ID {
		t.Error("the code does not bind the name")
	}
	if replay, again, err := w.service.NameTicket(t.Context(), req); err != nil || !again || replay.ID != named.ID ||
		replay.Code != named.Code {
		t.Errorf("retry: replay %v, error %v", again, err)
	}
	req.Fingerprint = uuid.New()
	_, _, err = w.service.NameTicket(t.Context(), req)
	wantRejection(t, err, ledger.ChangeIDReused)
	if same, again, err := w.service.NameTicket(t.Context(), nameRequest(named.ID, "Ada Lovelace")); err != nil ||
		!again || same.ID != named.ID {
		t.Errorf("unchanged name: replay %v, error %v", again, err)
	}
	_, _, err = w.service.NameTicket(t.Context(), nameRequest(first.ID, "Eve"))
	wantRejection(t, err, ledger.ChangeVoid)
	old, err := w.service.Ticket(t.Context(), first.ID)
	if err != nil || old.VoidReason != "reissued" || old.VoidedAt.IsZero() {
		t.Errorf("the old ticket: %+v %v", old, err)
	}
	second, _, err := w.service.NameTicket(t.Context(), nameRequest(named.ID, "Grace Hopper"))
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = w.service.NameTicket(t.Context(), nameRequest(second.ID, "Eve"))
	wantRejection(t, err, ledger.ChangeTooOften)
	if live := w.validTickets(id, first.Seat); len(live) != 1 || live[0].ID != second.ID {
		t.Errorf("live: %+v", live)
	}
	if _, _, err := w.service.NameTicket(t.Context(), nameRequest(uuid.New(), "Nobody")); !errors.Is(err,
		order.ErrNotFound) {
		t.Errorf("no such ticket: %v", err)
	}
}

func checkTicketDeadline(t *testing.T, w *world) {
	_, tickets := w.orderWithTickets(1)
	// the event starts in 24 hours
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 1, Transfers: 1, ChangesEnd: 25 * time.Hour})
	_, _, err := w.service.NameTicket(t.Context(), nameRequest(tickets[0].ID, "Ada"))
	wantRejection(t, err, ledger.ChangeTooLate)
	_, _, err = w.service.OfferTicket(t.Context(), tickets[0].ID, uuid.New(), time.Now().Add(time.Hour))
	wantRejection(t, err, ledger.ChangeTooLate)
	req := nameRequest(tickets[0].ID, "Ada")
	req.Force = true
	if _, _, err := w.service.NameTicket(t.Context(), req); err != nil {
		t.Errorf("a forced change: %v", err)
	}
}

func checkTicketDocuments(t *testing.T, w *world) {
	_, tickets := w.orderWithTickets(2)
	w.setRules(ledger.TicketRules{Names: "required", NameChanges: 5, Transfers: 1})
	document := uuid.New()
	req := nameRequest(tickets[0].ID, "Ada")
	req.Document, req.DocumentMax = document[:], 1
	first, _, err := w.service.NameTicket(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	req.Ticket, req.Request = tickets[1].ID, uuid.New()
	_, _, err = w.service.NameTicket(t.Context(), req)
	wantRejection(t, err, ledger.ChangeDocument)
	// Respelling the name is allowed, because the replaced ticket does not count towards the limit.
	req.Ticket, req.Request, req.Name = first.ID, uuid.New(), "Ada King"
	if _, _, err := w.service.NameTicket(t.Context(), req); err != nil {
		t.Error(err)
	}
	// Concurrent requests are serialised, so only one fits within the limit.
	_, tickets = w.orderWithTickets(2)
	other := uuid.New()
	errs := make([]error, 2)
	var both sync.WaitGroup
	for i := range 2 {
		both.Go(func() {
			req := nameRequest(tickets[i].ID, "Eve")
			req.Document, req.DocumentMax = other[:], 1
			_, _, errs[i] = w.service.NameTicket(t.Context(), req)
		})
	}
	both.Wait()
	if (errs[0] == nil) == (errs[1] == nil) {
		t.Errorf("got %v, want exactly one success", errs)
	}
}

func checkTicketTransfer(t *testing.T, w *world) {
	id, tickets := w.orderWithTickets(1)
	w.setRules(ledger.TicketRules{Names: "required", NameChanges: 1, Transfers: 1})
	mine, _, err := w.service.NameTicket(t.Context(), nameRequest(tickets[0].ID, "Ada"))
	if err != nil {
		t.Fatal(err)
	}
	request := uuid.New()
	offer, again, err := w.service.OfferTicket(t.Context(), mine.ID, request, time.Now().Add(time.Hour))
	if err != nil || again || len(offer.Code) != 20 || offer.State != "open" {
		t.Fatalf("%+v %v %v", offer, again, err)
	}
	if same, again, err := w.service.OfferTicket(t.Context(), mine.ID, request, time.Now().Add(2*time.Hour)); err != nil ||
		!again || same.Code != offer.Code || same.ID != offer.ID {
		t.Errorf("%+v %v %v", same, again, err)
	}
	if seen, err := w.service.Ticket(t.Context(), mine.ID); err != nil || seen.Offer != offer.ID {
		t.Errorf("the ticket does not show its offer: %v", err)
	}
	_, _, err = w.service.OfferTicket(t.Context(), mine.ID, uuid.New(), time.Now().Add(time.Hour))
	wantRejection(t, err, ledger.ChangeOfferOpen)
	if _, _, err := w.service.AcceptOffer(t.Context(), "AAAAAAAAAAAAAAAAAAAA", "a_2", uuid.New()); !errors.Is(err,
		order.ErrNotFound) {
		t.Errorf("an unknown code: %v", err)
	}
	if _, err := w.service.ShowOffer(t.Context(), "AAAAAAAAAAAAAAAAAAAA"); !errors.Is(err, order.ErrNotFound) {
		t.Errorf("an unknown code: %v", err)
	}
	if seen, err := w.service.ShowOffer(t.Context(), offer.Code); err != nil || seen.ID != offer.ID ||
		seen.Seat != mine.Seat || seen.Event != mine.Event {
		t.Errorf("%+v %v", seen, err)
	}
	typed := " " + offer.Code[:5] + "-" + string(bytes.ToLower([]byte(offer.Code[5:10]))) + " " + offer.Code[10:]
	accept := uuid.New()
	theirs, again, err := w.service.AcceptOffer(t.Context(), typed, "a_2", accept)
	if err != nil || again || !theirs.Transferred || theirs.Owner != pseudonyms.Owner("a_2") || theirs.Named ||
		theirs.OrderID != id {
		t.Fatalf("%+v %v %v", theirs, again, err)
	}
	if c := w.code(&theirs); c.Holder != [8]byte{} || c.Ticket != theirs.ID {
		t.Error("the recipient's code has the previous holder's name")
	}
	if replay, again, err := w.service.AcceptOffer(t.Context(), offer.Code, "a_2", accept); err != nil ||
		!again || replay.ID != theirs.ID {
		t.Errorf("retry: replay %v, error %v", again, err)
	}
	_, _, err = w.service.AcceptOffer(t.Context(), offer.Code, "a_3", uuid.New())
	wantRejection(t, err, ledger.ChangeOfferAccepted)
	_, err = w.service.ShowOffer(t.Context(), offer.Code)
	wantRejection(t, err, ledger.ChangeOfferAccepted)
	_, err = w.service.CancelOffer(t.Context(), mine.ID, offer.ID)
	wantRejection(t, err, ledger.ChangeOfferAccepted)
	if old, err := w.service.Ticket(t.Context(), mine.ID); err != nil || old.VoidReason != "transferred" {
		t.Errorf("%+v %v", old, err)
	}
	// The new owner's first name does not count as a change, but another transfer exceeds the limit.
	named, _, err := w.service.NameTicket(t.Context(), nameRequest(theirs.ID, "Grace"))
	if err != nil || !named.Transferred || named.Owner != pseudonyms.Owner("a_2") {
		t.Fatalf("%+v %v", named, err)
	}
	_, _, err = w.service.OfferTicket(t.Context(), named.ID, uuid.New(), time.Now().Add(time.Hour))
	wantRejection(t, err, ledger.ChangeTooOften)
	if changes, err := w.service.TicketChanges(t.Context(), id); err != nil ||
		changes[mine.Seat] != (ledger.LineChanges{Transferred: 1}) {
		t.Errorf("%v %v", changes, err)
	}
}

// checkTicketKeyChanges checks that tickets and transfer codes keep working after the key is rotated or withdrawn.
func checkTicketKeyChanges(t *testing.T, w *world) {
	_, tickets := w.orderWithTickets(1)
	w.setRules(ledger.TicketRules{Names: "none", Transfers: 2})
	old, request := tickets[0], uuid.New()
	offer, _, err := w.service.OfferTicket(t.Context(), old.ID, request, time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	fresh := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{7}, ed25519.SeedSize))
	changed := w.newServiceWith(func(c *order.Config) { c.TicketKeys = []ed25519.PrivateKey{fresh, w.key} })
	leaked := w.newServiceWith(func(c *order.Config) {
		c.TicketKeys, c.WithdrawnKeys = []ed25519.PrivateKey{fresh}, []ed25519.PrivateKey{w.key}
	})
	for name, s := range map[string]*order.Service{"changed": changed, "leaked": leaked} {
		if code, err := s.TicketKeys().Parse(old.Code); err != nil || code.Ticket != old.ID ||
			code.Withdrawn != (s == leaked) {
			t.Errorf("%s: the ticket is %+v, %v", name, code, err)
		}
		if shown, err := s.Ticket(t.Context(), old.ID); err != nil ||
			s.OfferCode(shown.Offer, shown.OfferHash) != offer.Code {
			t.Errorf("%s: the offer's code has changed; error %v", name, err)
		}
		again, repeated, err := s.OfferTicket(t.Context(), old.ID, request, time.Now().Add(time.Hour))
		if err != nil || !repeated || again.Code != offer.Code {
			t.Errorf("%s: retry: got %+v, %v, %v, want a replay", name, again, repeated, err)
		}
	}
	theirs, _, err := changed.AcceptOffer(t.Context(), offer.Code, "a_2", uuid.New())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.service.TicketKeys().Parse(theirs.Code); !errors.Is(err, order.ErrTicketSignature) {
		t.Errorf("the new ticket is signed with the old key: %v", err)
	}
}

func checkTicketOffers(t *testing.T, w *world) {
	_, tickets := w.orderWithTickets(1)
	w.setRules(ledger.TicketRules{Names: "none", Transfers: 2})
	ticket := tickets[0].ID
	offer, _, err := w.service.OfferTicket(t.Context(), ticket, uuid.New(), time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	if again, err := w.service.CancelOffer(t.Context(), ticket, offer.ID); err != nil || again {
		t.Fatal(again, err)
	}
	if again, err := w.service.CancelOffer(t.Context(), ticket, offer.ID); err != nil || !again {
		t.Errorf("%v %v", again, err)
	}
	if _, err := w.service.CancelOffer(t.Context(), ticket, uuid.New()); !errors.Is(err, order.ErrNotFound) {
		t.Errorf("%v", err)
	}
	_, _, err = w.service.AcceptOffer(t.Context(), offer.Code, "", uuid.New())
	wantRejection(t, err, ledger.ChangeOfferOver)
	// An expired offer does not block a new one. An offer never outlasts the event's transfer deadline.
	short, _, err := w.service.OfferTicket(t.Context(), ticket, uuid.New(), time.Now().Add(-time.Second))
	if err != nil {
		t.Fatal(err)
	}
	_, _, err = w.service.AcceptOffer(t.Context(), short.Code, "", uuid.New())
	wantRejection(t, err, ledger.ChangeOfferOver)
	_, err = w.service.ShowOffer(t.Context(), short.Code)
	wantRejection(t, err, ledger.ChangeOfferOver)
	long, _, err := w.service.OfferTicket(t.Context(), ticket, uuid.New(), time.Now().Add(1000*time.Hour))
	if err != nil || long.ExpiresAt.After(time.Now().Add(25*time.Hour)) {
		t.Fatalf("%+v %v", long, err)
	}
	if _, _, err := w.service.AcceptOffer(t.Context(), long.Code, "", uuid.New()); err != nil {
		t.Error(err)
	}
}

// checkTicketOfferEnds checks that the offer of a disputed or refunded ticket cannot be accepted, and that ShowOffer
// reports this.
func checkTicketOfferEnds(t *testing.T, w *world) {
	w.setRules(ledger.TicketRules{Names: "none", Transfers: 2})
	o, p := w.issuedOrder(1)
	tickets, err := w.service.Tickets(t.Context(), o.ID)
	if err != nil {
		t.Fatal(err)
	}
	offer, _, err := w.service.OfferTicket(t.Context(), tickets[0].ID, uuid.New(), time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	both := func(want ledger.TicketChange) {
		t.Helper()
		_, err := w.service.ShowOffer(t.Context(), offer.Code)
		wantRejection(t, err, want)
		_, _, err = w.service.AcceptOffer(t.Context(), offer.Code, "", uuid.New())
		wantRejection(t, err, want)
	}
	w.applyDispute(p, order.DisputeOpened, 1)
	both(ledger.ChangeOrder)
	w.applyDispute(p, order.DisputeWon, 2)
	if _, err := w.service.ShowOffer(t.Context(), offer.Code); err != nil {
		t.Errorf("the dispute was won: %v", err)
	}
	w.refund(refundRequest(o))
	both(ledger.ChangeVoid)
	w.runUntilState(o, order.Refunded)
}

// checkTicketRace runs four accepts and a rename concurrently. Exactly one must succeed, leaving one valid ticket.
func checkTicketRace(t *testing.T, w *world) {
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 9, Transfers: 9})
	for range 5 {
		id, tickets := w.orderWithTickets(1)
		ticket := tickets[0]
		offer, _, err := w.service.OfferTicket(t.Context(), ticket.ID, uuid.New(), time.Now().Add(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		var mu sync.Mutex
		won := 0
		count := func(again bool, err error) {
			mu.Lock()
			defer mu.Unlock()
			var r *order.TicketRefused
			switch {
			case err == nil && !again:
				won++
			case err != nil && !errors.As(err, &r):
				t.Error(err)
			}
		}
		var all sync.WaitGroup
		for range 4 {
			all.Go(func() {
				_, again, err := w.service.AcceptOffer(t.Context(), offer.Code, "a", uuid.New())
				count(again, err)
			})
		}
		all.Go(func() {
			_, again, err := w.service.NameTicket(t.Context(), nameRequest(ticket.ID, "Ada"))
			count(again, err)
		})
		all.Wait()
		if live := w.validTickets(id, ticket.Seat); won != 1 || len(live) != 1 {
			t.Errorf("got %d successful changes and %d valid tickets, want 1 and 1", won, len(live))
		}
	}
}

func checkTicketErasure(t *testing.T, w *world) {
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 9, Transfers: 9})
	id, tickets := w.orderWithTickets(2)
	document := uuid.New()
	req := nameRequest(tickets[0].ID, "Ada")
	req.Document = document[:]
	mine, _, err := w.service.NameTicket(t.Context(), req)
	if err != nil {
		t.Fatal(err)
	}
	kept, _, err := w.service.NameTicket(t.Context(), nameRequest(mine.ID, "Ada L"))
	if err != nil {
		t.Fatal(err)
	}
	offer, _, err := w.service.OfferTicket(t.Context(), tickets[1].ID, uuid.New(), time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	given, _, err := w.service.AcceptOffer(t.Context(), offer.Code, "a_2", uuid.New())
	if err != nil {
		t.Fatal(err)
	}
	theirs, _, err := w.service.NameTicket(t.Context(), nameRequest(given.ID, "Grace"))
	if err != nil {
		t.Fatal(err)
	}
	if erased, err := w.ledger.Erase(t.Context(), id, "ops", true, w.now()); err != nil ||
		erased["ticket_holders"] != 2 || erased["tickets"] != 0 {
		t.Fatalf("erased %v, %v", erased, err)
	}
	for _, one := range []uuid.UUID{mine.ID, kept.ID} {
		if got, err := w.service.Ticket(t.Context(), one); err != nil || !got.Named || got.Holder != "" ||
			got.Document != nil || got.Salt != nil {
			t.Errorf("%+v %v", got, err)
		}
	}
	if got, err := w.service.Ticket(t.Context(), theirs.ID); err != nil || got.Holder != "Grace" {
		t.Errorf("the new owner's name is gone: %+v %v", got, err)
	}
}
