package order_test

import (
	"os"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/internal/ticketdays"
)

func (w *world) scan(scope admission.Scope, ticket uuid.UUID, exit bool, at time.Time,
	want admission.Result) uuid.UUID {
	w.t.Helper()
	scan := admission.Scan{ID: uuid.New(), Ticket: ticket, Gate: "north", At: at, Exit: exit}
	if v, err := w.service.Door().Scan(w.t.Context(), scope, scan); err != nil || v.Result != want {
		w.t.Errorf("got %+v, %v; want %s", v, err, want)
	}
	return scan.ID
}

func TestRestorationKeepsExitsAndUndos(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, tickets := w.orderWithTickets(3)
	scope := admission.Scope{Event: w.event.Number}
	w.scan(scope, tickets[0].ID, false, w.now(), admission.OK)
	w.scan(scope, tickets[1].ID, false, w.now(), admission.OK)
	w.scan(scope, tickets[1].ID, true, w.now(), admission.OK)
	if _, err := w.service.Door().Undo(t.Context(), scope,
		w.scan(scope, tickets[2].ID, false, w.now(), admission.OK)); err != nil {
		t.Fatal(err)
	}
	w.tamper(loseScans)
	if err := w.service.AdmissionsWorker()(t.Context()); err != nil {
		t.Fatal(err)
	}
	for i, inside := range []bool{true, false, false} {
		if v := w.checkIn(w.newService(), tickets[i].ID, "south"); v.Again != inside {
			t.Errorf("ticket %d: %+v", i, v)
		}
	}
}

func TestEntriesAreSharedWithPreviousRelease(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, tickets := w.orderWithTickets(2)
	scope := admission.Scope{Event: w.event.Number}
	for i, again := range []bool{false, true} {
		if _, err := w.ledger.SQL().ExecContext(t.Context(), previousCheckin, tickets[0].ID,
			w.now().Add(time.Duration(i-9)*time.Second), false, again); err != nil {
			t.Fatal(err)
		}
	}
	w.scan(scope, tickets[0].ID, false, w.now(), admission.Again)
	// An entry from before the functions were installed is copied with them.
	w.tamper("DELETE FROM ledger.door_scans; DROP TRIGGER copy ON ledger.checkins")
	functions, err := os.ReadFile("../../ledger/functions/checkin.sql")
	if err != nil {
		t.Fatal(err)
	}
	w.tamper(string(functions))
	w.scan(scope, tickets[0].ID, false, w.now(), admission.Again)
	w.scan(scope, tickets[1].ID, false, w.now(), admission.OK)
	if n := w.count(`SELECT count(*) FROM ledger.checkins WHERE ticket = $1`, tickets[1].ID); n != 1 {
		t.Errorf("the previous release sees %d check-ins, want 1", n)
	}
	s, err := w.service.Door().Status(t.Context(), scope, w.now())
	if err != nil || s.Inside != 2 || s.DoubleEntries != 0 {
		t.Errorf("%+v, %v", s, err)
	}
}

func TestEachDayStartsOutside(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, tickets := w.orderWithTickets(1)
	hour := func(n time.Duration) time.Time {
		return time.Date(2027, 7, 24, 6, 0, 0, 0, time.UTC).Add(n * time.Hour)
	}
	scope := admission.Scope{Event: w.event.Number, Validity: admission.Validity{
		Days: [][]ticketdays.Window{{{From: hour(0), Until: hour(24)}, {From: hour(24), Until: hour(48)}}}}}
	wantInside := func(at time.Time, want int32) {
		t.Helper()
		if s, err := w.service.Door().Status(t.Context(), scope, at); err != nil || s.Inside != want || s.DoubleEntries > 0 {
			t.Errorf("%+v, %v; want %d inside", s, err, want)
		}
	}
	w.scan(scope, tickets[0].ID, false, hour(1), admission.OK)
	w.scan(scope, tickets[0].ID, false, hour(23), admission.Again)
	wantInside(hour(23), 1)
	wantInside(hour(24), 0)
	w.scan(scope, tickets[0].ID, false, hour(24), admission.OK)
	wantInside(hour(25), 1)
	wantInside(hour(48), 0)
}

// A transaction that commits after a later one has been read must still reach the reader.
func TestChangesIncludeLateCommits(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t), t.Context()
	_, tickets := w.orderWithTickets(3)
	scope := admission.Scope{Event: w.event.Number}
	var cursor admission.Cursor
	want := func(reset bool, wantTickets, wantSeats int) {
		t.Helper()
		var all admission.Page
		for more := true; more; {
			page, err := w.service.Door().Changes(ctx, scope, cursor, 1)
			if err != nil {
				t.Fatal(err)
			}
			if cursor, err = admission.ParseCursor(page.Next.String()); err != nil {
				t.Fatal(err)
			}
			all.Tickets, all.Seats = append(all.Tickets, page.Tickets...), append(all.Seats, page.Seats...)
			all.Reset, more = all.Reset || page.Reset, page.More
		}
		if all.Reset != reset || len(all.Tickets) != wantTickets || len(all.Seats) != wantSeats {
			t.Errorf("reset %v, %d tickets, %d seats; want %v, %d, %d", all.Reset, len(all.Tickets), len(all.Seats), reset,
				wantTickets, wantSeats)
		}
	}
	want(true, 3, 0)
	slow, err := w.ledger.SQL().BeginTx(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Rollback()
	if _, err := slow.ExecContext(ctx, `UPDATE ledger.tickets SET code = code WHERE id = $1`, tickets[0].ID); err != nil {
		t.Fatal(err)
	}
	if _, err := slow.ExecContext(ctx, previousCheckin, tickets[0].ID, w.now(), true, false); err != nil {
		t.Fatal(err)
	}
	w.scan(scope, tickets[1].ID, false, w.now(), admission.OK)
	w.scan(scope, tickets[2].ID, false, w.now(), admission.OK)
	want(false, 0, 2)
	if err := slow.Commit(); err != nil {
		t.Fatal(err)
	}
	want(false, 1, 1)
	want(false, 0, 0)
	cursor.Postgres-- // as after a failover
	want(true, 3, 3)
}
