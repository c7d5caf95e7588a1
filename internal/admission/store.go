package admission

import (
	"context"
	"maps"
	"slices"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// historyMax is the number of a seat's latest scans that a decision considers.
const historyMax = 200

// Ticket is the ledger's record of a scanned ticket.
type Ticket = db.CheckinLockRow

// seats holds locked tickets and the histories of their seats during a transaction, and collects the rows to write.
type seats struct {
	Scope
	tickets   map[uuid.UUID]Ticket
	histories map[stock.SeatID]History
	added     []Scan // new scans and undos
	rejected  []Scan // online entries of seats that were inside
}

// update locks the tickets, calls decide and commits what it has added. It then exchanges the seats' scans with the
// other nodes. If one remembers more than the ledger had, update repeats the transaction with those scans restored.
// decide must therefore be idempotent.
func (d *Door) update(ctx context.Context, scope Scope, tickets []uuid.UUID, decide func(*seats)) error {
	s, err := d.commit(ctx, scope, tickets, decide)
	if err != nil || scope.Rehearsal || !d.Memory.exchange(ctx, s.histories) {
		return err
	}
	if s, err = d.commit(ctx, scope, tickets, decide); err == nil {
		d.Memory.exchange(ctx, s.histories)
	}
	return err
}

func (d *Door) commit(ctx context.Context, scope Scope, tickets []uuid.UUID, decide func(*seats)) (*seats, error) {
	s := &seats{Scope: scope, tickets: map[uuid.UUID]Ticket{}}
	return s, d.InTx(ctx, func(tx *db.Queries) error {
		locked, err := tx.CheckinLock(ctx, tickets, int32(scope.Event))
		if err != nil || len(locked) == 0 {
			return err
		}
		ids := map[stock.SeatID]bool{}
		for _, t := range locked {
			s.tickets[t.ID], ids[t.Seat] = t, true
		}
		if s.histories, err = readHistories(ctx, tx, scope, slices.Collect(maps.Keys(ids))); err != nil {
			return err
		}
		if !scope.Rehearsal {
			for seat := range ids {
				s.add(d.Memory.history(scope.Event, seat)...)
			}
		}
		decide(s)
		return s.write(ctx, tx)
	})
}

// Histories returns the ledger's scans of the given seats.
func (d *Door) Histories(ctx context.Context, scope Scope, ids []stock.SeatID) (map[stock.SeatID]History, error) {
	return readHistories(ctx, d.Queries, scope, ids)
}

func readHistories(ctx context.Context, q *db.Queries, scope Scope, ids []stock.SeatID) (map[stock.SeatID]History,
	error) {
	numbers := make([]int64, len(ids))
	for i, id := range ids {
		numbers[i] = int64(id)
	}
	rows, err := q.ScansOfSeats(ctx, scope.Rehearsal, numbers, int32(scope.Event), historyMax)
	histories := map[stock.SeatID]History{}
	for _, r := range rows {
		histories[r.Seat] = histories[r.Seat].merge(Scan{ID: r.ID, Event: scope.Event, Seat: r.Seat, Ticket: r.Ticket,
			Type: r.Type, Gate: r.Gate, At: r.At.UTC(), APIKey: r.ApiKey, Exit: r.Exit, Offline: r.Offline, Undone: r.Undone})
	}
	return histories, err
}

// add records the scans and undos that their seats' histories lack.
func (s *seats) add(scans ...Scan) {
	for _, scan := range scans {
		if h := s.histories[scan.Seat]; !h.has(&scan) {
			h = h.merge(scan)
			s.histories[scan.Seat], s.added = h, append(s.added, h[h.index(&scan)])
		}
	}
}

func (s *seats) write(ctx context.Context, tx *db.Queries) error {
	scans := db.ScansInsertParams{Event: int32(s.Event), Rehearsal: s.Rehearsal}
	var undone, undoneTickets []uuid.UUID
	for _, a := range s.added {
		scans.Ids, scans.Tickets = append(scans.Ids, a.ID), append(scans.Tickets, a.Ticket)
		scans.Seats, scans.Types = append(scans.Seats, int64(a.Seat)), append(scans.Types, a.Type)
		scans.Exits, scans.Offline = append(scans.Exits, a.Exit), append(scans.Offline, a.Offline)
		scans.Gates, scans.Ats = append(scans.Gates, a.Gate), append(scans.Ats, a.At)
		scans.Keys = append(scans.Keys, a.APIKey)
		if a.Undone {
			undone, undoneTickets = append(undone, a.ID), append(undoneTickets, a.Ticket)
		}
	}
	if len(s.added) > 0 {
		if err := tx.ScansInsert(ctx, scans); err != nil {
			return err
		}
	}
	if len(undone) > 0 {
		if err := tx.UndosInsert(ctx, s.Rehearsal, undone, undoneTickets); err != nil {
			return err
		}
	}
	if checkins := s.checkins(); len(checkins.Ids) > 0 && !s.Rehearsal {
		return tx.CheckinsInsert(ctx, checkins)
	}
	return nil
}

// checkins returns the rows for ledger.checkins.
func (s *seats) checkins() (p db.CheckinsInsertParams) {
	add := func(a *Scan, repeat bool) {
		p.Ids, p.Tickets, p.Gates = append(p.Ids, a.ID), append(p.Tickets, a.Ticket), append(p.Gates, a.Gate)
		p.Ats, p.Offline = append(p.Ats, a.At), append(p.Offline, a.Offline)
		p.Repeats, p.Keys = append(p.Repeats, repeat), append(p.Keys, a.APIKey)
	}
	for _, a := range s.added {
		if h := s.histories[a.Seat]; !a.Exit && !a.Undone {
			add(&a, a.Offline && h.repeated(s.Validity, h.index(&a)) != nil)
		}
	}
	for _, a := range s.rejected {
		add(&a, true)
	}
	return p
}
