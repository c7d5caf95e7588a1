package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/admission"
	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Scan is one scan of a ticket at a gate. The three fields together identify it.
type Scan struct {
	Ticket uuid.UUID
	Gate   string
	At     time.Time // to the microsecond
}

// CheckinVerdict is the result of checking in a scan.
type CheckinVerdict struct {
	Known      bool // the event has such a ticket
	Seat       stock.SeatID
	VoidReason string // empty if the ticket is valid
	Again      bool   // this ticket, or another one for its seat, has entered and not left
	First      Scan   // if Again, the earliest such scan
}

func checkinVerdict(known bool, t admission.Ticket, first *admission.Scan) CheckinVerdict {
	v := CheckinVerdict{Known: known, Seat: t.Seat, VoidReason: t.VoidReason, Again: first != nil}
	if v.Again {
		v.First = Scan{first.Ticket, first.Gate, first.At}
	}
	return v
}

// Door returns the store of entries and exits, which restores lost scans from memory.
func (l *DB) Door(memory *admission.Memory) *admission.Door {
	return &admission.Door{Queries: l.Queries, InTx: l.inTx, Memory: memory}
}

// Checkins records the entries of gates whose scans have no IDs.
type Checkins struct {
	Door  *admission.Door
	Scope admission.Scope
}

func (l *DB) checkins(event stock.EventID) Checkins {
	return Checkins{l.Door(&admission.Memory{}), admission.Scope{Event: event}}
}

// CheckIn calls Checkins.CheckIn for an event, regardless of ticket days.
func (l *DB) CheckIn(ctx context.Context, event stock.EventID, s Scan, apiKey,
	request uuid.UUID) (v CheckinVerdict, err error) {
	return l.checkins(event).CheckIn(ctx, s, apiKey, request)
}

// CheckInLate calls Checkins.CheckInLate for an event, regardless of ticket days.
func (l *DB) CheckInLate(ctx context.Context, event stock.EventID, scans []Scan, apiKey uuid.UUID) ([]CheckinVerdict,
	error) {
	return l.checkins(event).CheckInLate(ctx, scans, apiKey)
}

// CheckIn stores an online ticket scan, and reports whether its seat is already inside. The scan of a void ticket is
// not stored. A retried request is not a second entry.
//
// The lock on the ticket serializes the check-ins of its seat: a seat has one valid ticket, and voiding that ticket
// needs the same lock. Transfers, name changes and buyers' refunds take the lock before they look for a check-in.
func (c Checkins) CheckIn(ctx context.Context, s Scan, apiKey, request uuid.UUID) (CheckinVerdict, error) {
	v, err := c.Door.Scan(ctx, c.Scope, admission.Scan{ID: request, Ticket: s.Ticket, Gate: s.Gate, At: s.At,
		APIKey: apiKey})
	return checkinVerdict(err == nil && v.Result != admission.Unlisted, v.Ticket, v.First), err
}

// CheckInLate stores scans that gates made offline. It stores scans of void tickets too, because their holders have
// entered. It is idempotent. The verdicts are in the order of the scans, and Again is set for the double entries.
func (c Checkins) CheckInLate(ctx context.Context, scans []Scan, apiKey uuid.UUID) ([]CheckinVerdict, error) {
	entries := make([]admission.Scan, len(scans))
	for i, s := range scans {
		entries[i] = admission.Scan{ID: uuid.New(), Ticket: s.Ticket, Gate: s.Gate, At: s.At, APIKey: apiKey}
	}
	uploaded, err := c.Door.Upload(ctx, c.Scope, entries)
	verdicts := make([]CheckinVerdict, len(scans))
	for i, u := range uploaded {
		verdicts[i] = checkinVerdict(u.Known, u.Ticket, u.First)
	}
	return verdicts, err
}

// GateTicket is a valid ticket in the list that gates download for offline use. Holder is empty if the ticket has no
// name or the name was erased.
type GateTicket = db.TicketsForGateRow

// RevokedTicket is a void ticket in the revocation list for gates.
type RevokedTicket = db.TicketsRevokedRow
