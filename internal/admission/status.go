package admission

import (
	"context"
	"encoding/json"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// conflictEntriesMax is the number of the newest entries whose conflicts a Status lists.
const conflictEntriesMax = 100

// DoubleEntry is the kind of a Conflict in which a seat entered twice.
const DoubleEntry = "double-entry"

// Conflict is an entry that an online scanner would have rejected.
type Conflict struct {
	Kind     string // DoubleEntry, Revoked, Unlisted or a Timing
	Scan     Scan
	Previous *Scan // for DoubleEntry, the earlier entry
}

// conflicts returns what is wrong with a scan, given the entry that it repeats and whether its ticket is void.
func conflicts(v Validity, s Scan, previous *Scan, void bool) (list []Conflict) {
	if s.Exit || s.Undone {
		return nil
	}
	if previous != nil {
		list = append(list, Conflict{DoubleEntry, s, previous})
	}
	if s.Offline && void {
		list = append(list, Conflict{Kind: string(Revoked), Scan: s})
	}
	if timing, _ := v.Check(s.Type, s.At); s.Offline && timing != OnTime {
		list = append(list, Conflict{Kind: string(timing), Scan: s})
	}
	return list
}

// Conflicts returns the conflicts in which uploaded scans take part, each once.
func Conflicts(v Validity, uploaded []Uploaded) (list []Conflict) {
	type key struct {
		kind       string
		id, ticket uuid.UUID
	}
	seen := map[key]bool{}
	for _, u := range uploaded {
		found := []Conflict{{Kind: string(Unlisted), Scan: u.Scan}}
		if u.Known {
			found = conflicts(v, u.Scan, u.Previous, u.Ticket.VoidReason != "")
		}
		if u.Repeat != nil {
			found = append(found, Conflict{DoubleEntry, *u.Repeat, &u.Scan})
		}
		for _, c := range found {
			if k := (key{c.Kind, c.Scan.ID, c.Scan.Ticket}); !seen[k] {
				seen[k], list = true, append(list, c)
			}
		}
	}
	return list
}

// Status summarises the scans of an event.
type Status struct {
	Tickets       int32 // valid tickets
	Admitted      int32 // seats with an entry
	Inside        int32 // seats that are inside; those with days only until their day ends
	DoubleEntries int32
	Conflicts     []Conflict // the newest first
}

// Status reads all scans of an event, so callers should cache the result for a large one.
func (d *Door) Status(ctx context.Context, scope Scope, now time.Time) (Status, error) {
	v := scope.Validity
	p := db.DoorStatusParams{Event: int32(scope.Event), Rehearsal: scope.Rehearsal, Now: now, Most: conflictEntriesMax,
		ValidFrom: v.From, ValidUntil: v.Until, Types: []int16{}}
	if v.Until.IsZero() {
		p.ValidUntil = now.AddDate(1000, 0, 0)
	}
	for typ, days := range v.Days {
		for _, day := range days {
			p.Types, p.Froms, p.Untils = append(p.Types, int16(typ)), append(p.Froms, day.From), append(p.Untils, day.Until)
		}
	}
	row, err := d.Queries.DoorStatus(ctx, p)
	if err != nil {
		return Status{}, err
	}
	var entries []struct {
		ID, Ticket uuid.UUID
		Seat       stock.SeatID
		Void       bool
	}
	if err := json.Unmarshal(row.Conflicts, &entries); err != nil {
		return Status{}, err
	}
	seats := make([]stock.SeatID, len(entries))
	for i, e := range entries {
		seats[i] = e.Seat
	}
	histories, err := d.Histories(ctx, scope, seats)
	status := Status{Tickets: row.Tickets, Admitted: row.Admitted, Inside: row.Inside, DoubleEntries: row.DoubleEntries}
	for _, e := range entries {
		h := histories[e.Seat]
		if i := h.index(&Scan{ID: e.ID, Ticket: e.Ticket}); i >= 0 {
			status.Conflicts = append(status.Conflicts, conflicts(v, h[i], h.repeated(v, i), e.Void)...)
		}
	}
	return status, err
}
