package admission

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Door records scans in the ledger. It is safe for concurrent use. All fields are required.
type Door struct {
	Queries *db.Queries
	InTx    func(context.Context, func(*db.Queries) error) error
	Memory  *Memory
}

// Scope selects the real scans of an event or those of its rehearsal.
type Scope struct {
	Event     stock.EventID
	Rehearsal bool
	Validity  Validity
}

// Result is the outcome of an online scan. Its values are part of the API.
type Result string

// The results of an online scan. Only OK and NotInside are recorded in the history.
const (
	OK        Result = "ok"
	Again     Result = "again"      // an entry, but the seat is inside
	NotInside Result = "not-inside" // an exit, but the seat is not inside
	Revoked   Result = "revoked"    // the ticket is void
	Unlisted  Result = "unlisted"   // the event has no such ticket
)

// Verdict describes the outcome of an online scan.
type Verdict struct {
	Result  Result
	Ticket  Ticket
	At      time.Time
	Reentry bool  // an entry that follows an exit
	Other   *Scan // for Again, the latest other entry
	First   *Scan // for Again, the earliest entry since the seat was last outside
}

// Scan decides and records an online scan. The caller sets the scan's ID, Ticket, Gate, At, APIKey and Exit, and has
// checked that the ticket may enter at that time. A retry with the same ID is not recorded again.
func (d *Door) Scan(ctx context.Context, scope Scope, scan Scan) (v Verdict, err error) {
	v.Result = Unlisted
	err = d.update(ctx, scope, []uuid.UUID{scan.Ticket}, func(s *seats) { v = s.decide(s.complete(scan)) })
	return v, err
}

// complete fills in the fields that come from the scan's ticket.
func (s *seats) complete(scan Scan) Scan {
	t := s.tickets[scan.Ticket]
	scan.Event, scan.Seat, scan.Type, scan.At = s.Event, t.Seat, t.Type, scan.At.UTC().Truncate(time.Microsecond)
	return scan
}

func (s *seats) decide(scan Scan) Verdict {
	h := s.histories[scan.Seat]
	v := Verdict{Ticket: s.tickets[scan.Ticket], At: scan.At}
	if h.index(&scan) < 0 {
		inside := h.Inside(s.Validity, scan.Type, scan.At)
		// The holder of a ticket that was voided after its entry may still leave.
		if v.Ticket.VoidReason != "" && (!scan.Exit || inside == nil || inside.Ticket != scan.Ticket) {
			v.Result = Revoked
			return v
		}
		if inside != nil && !scan.Exit {
			s.rejected = append(s.rejected, scan)
			v.Result, v.Other, v.First = Again, inside, h.firstOfRun(s.Validity, inside)
			return v
		}
		if len(h) > 0 && !scan.At.After(h[len(h)-1].At) { // preserves commit order despite clock skew between nodes
			scan.At = h[len(h)-1].At.Add(time.Microsecond)
		}
		s.add(scan)
		h = s.histories[scan.Seat]
	}
	return h.verdict(s.Validity, h.index(&scan), v.Ticket)
}

// verdict returns the verdict of the recorded scan h[i]. An entry has a neighbouring entry only if that one was
// uploaded or restored after the decision.
func (h History) verdict(validity Validity, i int, t Ticket) Verdict {
	v := Verdict{Result: OK, Ticket: t, At: h[i].At}
	switch previous, next := h.repeated(validity, i), h.repeatOf(validity, i); {
	case h[i].Exit:
		if h[:i].Inside(validity, h[i].Type, h[i].At) == nil {
			v.Result = NotInside
		}
	case t.VoidReason != "":
		v.Result = Revoked
	case previous != nil:
		v.Result, v.Other, v.First = Again, previous, h.firstOfRun(validity, previous)
	case next >= 0:
		other := h[next]
		v.Result, v.Other, v.First = Again, &other, &other
	default:
		last := h[:i].Last()
		v.Reentry = last != nil && last.Exit && !last.At.Before(validity.DayStart(h[i].Type, h[i].At))
	}
	return v
}

// Uploaded describes an offline scan in its seat's history.
type Uploaded struct {
	Known  bool // the event has the ticket; otherwise the scan was not recorded
	Ticket Ticket
	Scan   Scan  // as it was first recorded
	Repeat *Scan // the later entry that repeats this one
	// If the scan is a double entry, Previous is the entry that it repeats, and First the earliest since the seat was
	// last outside.
	Previous, First *Scan
}

// Upload records scans that were decided offline, including those of void tickets. The caller sets the same fields as
// for Scan. The results are in the order of the scans.
func (d *Door) Upload(ctx context.Context, scope Scope, scans []Scan) ([]Uploaded, error) {
	scans = slices.Clone(scans)
	results, tickets := make([]Uploaded, len(scans)), make([]uuid.UUID, len(scans))
	for i := range scans {
		scans[i].Offline = true
		tickets[i], results[i].Scan = scans[i].Ticket, scans[i]
	}
	err := d.update(ctx, scope, tickets, func(s *seats) {
		for i, scan := range scans {
			if results[i].Ticket, results[i].Known = s.tickets[scan.Ticket]; results[i].Known {
				s.add(s.complete(scan))
			}
		}
		for i := range results {
			if r := &results[i]; r.Known {
				h, scan := s.histories[r.Ticket.Seat], s.complete(scans[i])
				at := h.index(&scan)
				r.Scan, r.Previous, r.Repeat = h[at], h.repeated(s.Validity, at), nil
				r.First = h.firstOfRun(s.Validity, r.Previous)
				if next := h.repeatOf(s.Validity, at); next >= 0 {
					r.Repeat = &h[next]
				}
			}
		}
	})
	return results, err
}

// Undone is the outcome of an undo.
type Undone struct {
	Scan    *Scan // nil if the scan is not among the latest of its seat
	Changed bool  // false if the scan was already undone
	History History
}

// Undo cancels a scan. It returns the ledger's not-found error if the scope has no scan with that ID.
func (d *Door) Undo(ctx context.Context, scope Scope, id uuid.UUID) (u Undone, err error) {
	ticket, err := d.Queries.ScanTicket(ctx, id, int32(scope.Event), scope.Rehearsal)
	if err != nil {
		return u, err
	}
	err = d.update(ctx, scope, []uuid.UUID{ticket}, func(s *seats) {
		seat := s.tickets[ticket].Seat
		if i := s.histories[seat].index(&Scan{ID: id, Ticket: ticket}); i >= 0 {
			scan := s.histories[seat][i]
			u.Changed, scan.Undone = u.Changed || !scan.Undone, true
			s.add(scan)
			u.Scan, u.History = &scan, s.histories[seat]
		}
	})
	return u, err
}
