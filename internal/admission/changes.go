package admission

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"math"
	"slices"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// cursorMax is the length limit of an encoded cursor. It has room for about 2,000 running transactions.
const cursorMax = 64 << 10

// ErrCursor means that a cursor is malformed.
var ErrCursor = errors.New("invalid cursor")

// snapshot identifies the transactions that had not committed at some moment: those from Next on, and those in Running.
// In the zero value, none had.
type snapshot struct {
	Next    int64   `json:"n,omitempty"`
	Running []int64 `json:"r,omitempty"`
}

func (s snapshot) lowest() int64 { return slices.Min(append([]int64{s.Next}, s.Running...)) }

// Cursor is a position in an event's changes. The zero value is the start.
//
// Changes are read in rounds of one or more pages. A round takes the snapshot To, and then reads the current state of
// all rows whose transaction had not committed in From. What commits during the round is read by the next one.
type Cursor struct {
	// Postgres is the start time of the server, in Unix µs. After a restart or failover, commits may be lost and
	// transaction IDs used again, so the reader has to start over.
	Postgres int64    `json:"p"`
	From     snapshot `json:"f,omitzero"`
	To       snapshot `json:"t,omitzero"` // zero between rounds
	// The last ticket and seat that the round has returned.
	Xact   int64     `json:"x,omitempty"`
	Ticket uuid.UUID `json:"i,omitzero"`
	Seat   int64     `json:"s,omitempty"`
}

// String encodes the cursor for clients.
func (c Cursor) String() string {
	text, _ := json.Marshal(c) // cannot fail for these types
	return base64.RawURLEncoding.EncodeToString(text)
}

// ParseCursor decodes the result of Cursor.String. The empty string is the start.
func ParseCursor(text string) (c Cursor, err error) {
	if text == "" {
		return c, nil
	}
	if len(text) > cursorMax {
		return c, ErrCursor
	}
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || json.Unmarshal(raw, &c) != nil || c.Postgres == 0 {
		return c, ErrCursor
	}
	return c, nil
}

// ChangedTicket is the current state of a ticket that was issued or voided.
type ChangedTicket = db.DoorTicketsChangedRow

// ChangedSeat is the latest scan of a seat. Scanned is false if all its scans were undone.
type ChangedSeat = db.DoorSeatsChangedRow

// Page is one page of changes. Rows replace earlier ones for the same ticket or seat, and may repeat.
type Page struct {
	Reset   bool // the reader must first discard all earlier rows
	Tickets []ChangedTicket
	Seats   []ChangedSeat
	Next    Cursor
	More    bool
}

// Changes returns up to limit tickets and limit seats that have changed since the cursor.
func (d *Door) Changes(ctx context.Context, scope Scope, c Cursor, limit int32) (p Page, err error) {
	now, err := d.Queries.DoorSnapshot(ctx)
	if err != nil {
		return p, err
	}
	if started := now.Started.UnixMicro(); started != c.Postgres || now.Next < max(c.From.Next, c.To.Next) {
		p.Reset, c = true, Cursor{Postgres: started}
	}
	if c.To.Next == 0 {
		c.To, c.Xact = snapshot{now.Next, now.Running}, c.From.lowest()
	}
	p.Tickets, err = d.Queries.DoorTicketsChanged(ctx, db.DoorTicketsChangedParams{Event: int32(scope.Event),
		Lowest: c.Xact, After: c.Ticket, Below: c.below(), Next: c.From.Next, Running: c.From.Running, Most: limit})
	if err != nil {
		return p, err
	}
	p.Seats, err = d.Queries.DoorSeatsChanged(ctx, db.DoorSeatsChangedParams{Event: int32(scope.Event),
		Rehearsal: scope.Rehearsal, Lowest: c.From.lowest(), After: c.Seat, Below: c.below(), Next: c.From.Next,
		Running: c.From.Running, Most: limit})
	if err != nil {
		return p, err
	}
	if p.More = max(len(p.Tickets), len(p.Seats)) == int(limit); !p.More {
		p.Next = Cursor{Postgres: c.Postgres, From: c.To}
		return p, nil
	}
	if n := len(p.Tickets); n > 0 {
		c.Xact, c.Ticket = p.Tickets[n-1].Xact, p.Tickets[n-1].ID
	}
	if n := len(p.Seats); n > 0 {
		c.Seat = p.Seats[n-1].Seat
	}
	p.Next = c
	return p, nil
}

// below returns the round's upper bound for transaction IDs. The first round has none, because rows that were restored
// from a dump carry the IDs of another server.
func (c Cursor) below() int64 {
	if c.From.Next == 0 {
		return math.MaxInt64
	}
	return c.To.Next
}

// LastScans returns the latest real scan of each seat of an event.
func (d *Door) LastScans(ctx context.Context, event stock.EventID) ([]ChangedSeat, error) {
	return d.Queries.DoorSeatsChanged(ctx, db.DoorSeatsChangedParams{Event: int32(event), Below: math.MaxInt64,
		Most: math.MaxInt32})
}
