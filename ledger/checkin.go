package ledger

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Scan is one scan of a ticket at a gate. The three fields together identify it.
type Scan struct {
	Ticket uuid.UUID
	Gate   string
	At     time.Time // to the microsecond
}

func (s Scan) compare(o Scan) int {
	return cmp.Or(s.At.Compare(o.At), strings.Compare(s.Gate, o.Gate), bytes.Compare(s.Ticket[:], o.Ticket[:]))
}

// CheckinVerdict is the result of checking in a scan.
type CheckinVerdict struct {
	Known      bool // the event has such a ticket
	Seat       stock.SeatID
	VoidReason string // empty if the ticket is valid
	Again      bool   // this ticket, or another one for its seat, was scanned before
	First      Scan   // if Again, the earliest such scan
}

// CheckIn stores an online ticket scan, and reports whether any ticket for the same seat was scanned before, at any
// gate. The scan of a void ticket is not stored. A retried request gets the same verdict.
//
// The lock on the ticket serializes the check-ins of its seat: a seat has one valid ticket, and voiding that ticket
// needs the same lock. Transfers, name changes and buyers' refunds take the lock before they look for a check-in.
func (l *DB) CheckIn(ctx context.Context, event stock.EventID, s Scan, apiKey,
	request uuid.UUID) (v CheckinVerdict, err error) {
	err = l.inTx(ctx, func(tx *db.Queries) error {
		locked, err := tx.CheckinLock(ctx, []uuid.UUID{s.Ticket}, event)
		if err != nil || len(locked) == 0 {
			return err
		}
		v.Known, v.Seat, v.VoidReason = true, locked[0].Seat, locked[0].VoidReason
		before, err := tx.CheckinsOfSeats(ctx, []int64{int64(locked[0].Seat)}, event)
		if err != nil {
			return err
		}
		at := s.At.UTC().Truncate(time.Microsecond)
		replayed := false
		for _, b := range before {
			scan := Scan{b.Ticket, b.Gate, b.At}
			if b.Ticket == s.Ticket && b.Request.Valid && b.Request.UUID == request {
				v.Again, replayed = b.Again, true
				continue
			}
			if v.First.Gate == "" {
				v.First = scan
			}
			if !b.Offline && !at.After(b.At) {
				at = b.At.Add(time.Microsecond) // preserve commit order despite clock skew between nodes
			}
		}
		if !replayed {
			v.Again = len(before) > 0
		}
		if !v.Again {
			v.First = Scan{}
		}
		if replayed || v.VoidReason != "" {
			return nil
		}
		return tx.CheckinInsert(ctx, db.CheckinInsertParams{ApiKey: apiKey,
			Request: uuid.NullUUID{UUID: request, Valid: true}, Tickets: []uuid.UUID{s.Ticket},
			Gates: []string{s.Gate}, Ats: []time.Time{at}, Doubles: []bool{v.Again}})
	})
	return v, err
}

// CheckInLate stores scans that gates made offline. It stores scans of void tickets too, because their holders have
// entered. It is idempotent. The verdicts are in the order of the scans, and their Again field is set for all but the
// earliest scan of a seat.
func (l *DB) CheckInLate(ctx context.Context, event stock.EventID, scans []Scan, apiKey uuid.UUID) ([]CheckinVerdict,
	error) {
	out := make([]CheckinVerdict, len(scans))
	tickets := make([]uuid.UUID, 0, len(scans))
	for _, s := range scans {
		tickets = append(tickets, s.Ticket)
	}
	slices.SortFunc(tickets, func(a, b uuid.UUID) int { return bytes.Compare(a[:], b[:]) })
	tickets = slices.Compact(tickets)
	err := l.inTx(ctx, func(tx *db.Queries) error {
		locked, err := tx.CheckinLock(ctx, tickets, event)
		if err != nil {
			return err
		}
		known := map[uuid.UUID]db.CheckinLockRow{}
		var seats []int64
		for _, t := range locked {
			known[t.ID], seats = t, append(seats, int64(t.Seat))
		}
		before, err := tx.CheckinsOfSeats(ctx, seats, event)
		if err != nil {
			return err
		}
		first := map[stock.SeatID]Scan{}
		note := func(seat stock.SeatID, s Scan) {
			if f, ok := first[seat]; !ok || s.compare(f) < 0 {
				first[seat] = s
			}
		}
		for _, b := range before {
			note(stock.SeatID(b.Seat), Scan{b.Ticket, b.Gate, b.At.UTC()})
		}
		for _, s := range scans {
			if t, ok := known[s.Ticket]; ok {
				note(t.Seat, Scan{s.Ticket, s.Gate, s.At.UTC().Truncate(time.Microsecond)})
			}
		}
		p := db.CheckinInsertParams{Offline: true, ApiKey: apiKey}
		for i, s := range scans {
			t, ok := known[s.Ticket]
			if !ok {
				continue
			}
			s.At = s.At.UTC().Truncate(time.Microsecond)
			f := first[t.Seat]
			out[i] = CheckinVerdict{Known: true, Seat: t.Seat, VoidReason: t.VoidReason, Again: f.compare(s) != 0}
			if out[i].Again {
				out[i].First = f
			}
			p.Tickets, p.Gates = append(p.Tickets, s.Ticket), append(p.Gates, s.Gate)
			p.Ats, p.Doubles = append(p.Ats, s.At), append(p.Doubles, out[i].Again)
		}
		return tx.CheckinInsert(ctx, p)
	})
	return out, err
}

// GateTicket is a valid ticket in the list that gates download for offline use. Holder is empty if the ticket has no
// name or the name was erased.
type GateTicket = db.TicketsForGateRow

// RevokedTicket is a void ticket in the revocation list for gates.
type RevokedTicket = db.TicketsRevokedRow
