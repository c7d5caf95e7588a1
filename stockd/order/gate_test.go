package order_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
)

func (w *world) checkIn(s *order.Service, ticket uuid.UUID, gate string) ledger.CheckinVerdict {
	w.t.Helper()
	v, err := s.CheckIn(w.t.Context(), w.event.Number, ticket, gate, uuid.New(), uuid.New())
	if err != nil {
		w.t.Fatal(err)
	}
	return v
}

const loseScans = "DELETE FROM ledger.checkins; DELETE FROM ledger.door_scans; DELETE FROM ledger.door_undos; "

// previousCheckin stores a scan as nodes of the previous release do.
const previousCheckin = `INSERT INTO ledger.checkins(ticket, gate, at, offline, again, api_key)
	VALUES ($1, 'north', $2, $3, $4, gen_random_uuid())`

// tamper runs statements with the ledger's triggers and foreign keys switched off.
func (w *world) tamper(statements string) {
	w.t.Helper()
	if _, err := w.ledger.SQL().ExecContext(w.t.Context(),
		"SET LOCAL session_replication_role = replica; "+statements); err != nil {
		w.t.Fatal(err)
	}
}

func TestTicketIDsAreDeterministic(t *testing.T) {
	t.Parallel()
	// Nodes of different versions must derive the same ID.
	if id := steps.TicketID(uuid.UUID{1}, 2, 3).String(); id != "31e51025-489b-8eb2-be55-43da57019a5b" {
		t.Errorf("the derivation has changed: %s", id)
	}
	w := newWorld(t)
	id, tickets := w.orderWithTickets(2)
	for _, ticket := range tickets {
		if want := steps.TicketID(id, 1, ticket.Seat); ticket.ID != want || w.code(&ticket).Ticket != want {
			t.Errorf("seat %d has ticket %s, want %s", ticket.Seat, ticket.ID, want)
		}
	}
}

func TestCheckInAdmitsSeatOnce(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 3})
	_, tickets := w.orderWithTickets(2)
	entered := tickets[0].ID
	scan := ledger.Scan{Ticket: entered, Gate: "north", At: w.now().Add(-time.Minute)}
	current := entered
	for _, holder := range []string{"Ada", "Grace"} {
		replacement, _, err := w.service.NameTicket(t.Context(), nameRequest(current, holder))
		if err != nil {
			t.Fatal(err)
		}
		current = replacement.ID
	}
	if _, err := w.service.CheckInLate(t.Context(), w.event.Number, []ledger.Scan{scan}, uuid.New()); err != nil {
		t.Fatal(err)
	}
	if v := w.checkIn(w.service, current, "south"); !v.Again || v.First.Ticket != entered {
		t.Errorf("ticket replaced after entry: %+v", v)
	}
	late, err := w.service.CheckInLate(t.Context(), w.event.Number, []ledger.Scan{
		{Ticket: current, Gate: "west", At: w.now()}, {Ticket: tickets[1].ID, Gate: "west", At: w.now()}}, uuid.New())
	if err != nil || !late[0].Again || late[0].First.Ticket != entered || late[1].Again {
		t.Errorf("uploaded scans: %+v, %v", late, err)
	}
}

func TestSeatStaysAdmittedWhenItsTicketIsLost(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 3})
	_, tickets := w.orderWithTickets(1)
	renamed, _, err := w.service.NameTicket(t.Context(), nameRequest(tickets[0].ID, "Ada"))
	if err != nil {
		t.Fatal(err)
	}
	w.checkIn(w.service, renamed.ID, "north")
	w.tamper(loseScans + "DELETE FROM ledger.tickets WHERE voided_at IS NULL; " +
		"UPDATE ledger.tickets SET voided_at = NULL, void_reason = DEFAULT")
	if v := w.checkIn(w.service, tickets[0].ID, "south"); !v.Again || v.First.Ticket != renamed.ID {
		t.Errorf("the earlier ticket of a seat that has entered: %+v", v)
	}
}

func TestLostCheckInIsAmberAtAnotherNode(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, tickets := w.orderWithTickets(2)
	for _, ticket := range tickets {
		w.checkIn(w.service, ticket.ID, "north")
	}
	w.tamper(loseScans)
	newNode := w.newServiceWith(func(c *order.Config) {
		c.Admissions = &admission.Memory{Share: func(_ context.Context, entries []admission.Scan) [][]admission.Scan {
			return [][]admission.Scan{w.service.Admissions().Add(entries)}
		}}
	})
	if v := w.checkIn(newNode, tickets[0].ID, "south"); !v.Again || v.First.Gate != "north" {
		t.Errorf("online scan: %+v", v)
	}
	if v := w.checkIn(w.newService(), tickets[0].ID, "west"); !v.Again || v.First.Gate != "north" {
		t.Errorf("the first scan is not back in the ledger: %+v", v)
	}
	late, err := newNode.CheckInLate(t.Context(), w.event.Number,
		[]ledger.Scan{{Ticket: tickets[1].ID, Gate: "list", At: w.now()}}, uuid.New())
	if err != nil || !late[0].Again || late[0].First.Gate != "north" {
		t.Errorf("guest list: %+v, %v", late, err)
	}
}

func TestRetryOfLostCheckInStaysGreen(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, tickets := w.orderWithTickets(1)
	request := uuid.New()
	for attempt := range 3 {
		v, err := w.service.CheckIn(t.Context(), w.event.Number, tickets[0].ID, "north", uuid.New(), request)
		if err != nil || v.Again {
			t.Fatalf("attempt %d: %+v, %v", attempt, v, err)
		}
		if attempt == 0 {
			w.tamper(loseScans)
		}
	}
	if v := w.checkIn(w.service, tickets[0].ID, "north"); !v.Again {
		t.Errorf("another request: %+v", v)
	}
}

func TestLastLoss(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	lastLoss := func() time.Time {
		at, err := w.service.LastLoss(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return at
	}
	if at := lastLoss(); at.Year() > 1970 {
		t.Errorf("new ledger: %v", at)
	}
	before := time.Now().Truncate(time.Second)
	w.tamper("UPDATE ledger.identity SET generation = extract(epoch FROM now() - interval '1 hour') * 1e6")
	if at := lastLoss(); at.Before(before.Add(-time.Hour)) || at.After(time.Now().Add(-time.Hour)) {
		t.Errorf("restored an hour ago: %v", at)
	}
	w.tamper("UPDATE ledger.identity SET halted_at = now() - interval '1 minute'")
	if at := lastLoss(); at.Before(before) {
		t.Errorf("halted: %v", at)
	}
}

// The upload of a replaced ticket's scan locks only that void ticket. A change must still wait for it.
func TestChangesWaitForConcurrentCheckIn(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t), t.Context()
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 3, Transfers: 3})
	for _, action := range []string{"rename", "accept", "refund"} {
		id, tickets := w.orderWithTickets(1)
		current, _, err := w.service.NameTicket(ctx, nameRequest(tickets[0].ID, "Ada"))
		if err != nil {
			t.Fatal(err)
		}
		offer, _, err := w.service.OfferTicket(ctx, current.ID, uuid.New(), w.now().Add(time.Hour))
		if err != nil {
			t.Fatal(err)
		}
		tx, err := w.ledger.SQL().BeginTx(ctx, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer tx.Rollback()
		scanned := []uuid.UUID{tickets[0].ID}
		if _, err := db.New(tx).CheckinLock(ctx, scanned, int32(w.event.Number)); err != nil {
			t.Fatal(err)
		}
		done := make(chan error, 1)
		go func() {
			var err error
			switch action {
			case "rename":
				_, _, err = w.service.NameTicket(ctx, nameRequest(current.ID, "Grace"))
			case "accept":
				_, _, err = w.service.AcceptOffer(ctx, offer.Code, "", uuid.New())
			case "refund":
				_, err = w.service.Refund(ctx, &ledger.RefundRequest{ID: uuid.New(), Order: id, Own: true,
					Void: order.VoidRefunded, Actor: "buyer"})
			}
			done <- err
		}()
		for blocked := false; !blocked && len(done) == 0; {
			if err := tx.QueryRowContext(ctx, `SELECT EXISTS (SELECT FROM pg_locks
				WHERE NOT granted AND pg_backend_pid() = ANY (pg_blocking_pids(pid)))`).Scan(&blocked); err != nil {
				t.Fatal(err)
			}
		}
		_, err = tx.ExecContext(ctx, previousCheckin, tickets[0].ID, w.now(), true, false)
		if err := errors.Join(err, tx.Commit()); err != nil {
			t.Fatal(err)
		}
		if err := <-done; action != "refund" {
			wantRejection(t, err, ledger.ChangeCheckedIn)
		} else if entered := new(order.CheckedInError); !errors.As(err, &entered) {
			t.Errorf("refund: %v", err)
		}
	}
}
