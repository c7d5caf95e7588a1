package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// TicketRules holds an event's rules for naming and transferring tickets.
type TicketRules struct {
	Names       string        // none, optional, required
	NameChanges int32         // allowed per order line, after the first name
	Transfers   int32         // allowed per order line
	ChangesEnd  time.Duration // both close this long before the event starts
}

// defaultTicketRules apply to an event until its organiser sets others.
var defaultTicketRules = TicketRules{Names: "none", NameChanges: 3, Transfers: 3}

// TicketRules returns an event's ticket rules, or the defaults if none are set. It returns ErrNotFound if the event
// does not exist.
func (l *DB) TicketRules(ctx context.Context, event stock.EventID) (TicketRules, error) {
	r, err := l.TicketRulesGet(ctx, event)
	return TicketRules{Names: r.Names, NameChanges: r.NameChanges, Transfers: r.Transfers,
		ChangesEnd: time.Duration(r.ChangesEndS) * time.Second}, err
}

// TicketRulesSet stores an event's ticket rules. They apply immediately, including to issued tickets.
func (l *DB) TicketRulesSet(ctx context.Context, event stock.EventID, r TicketRules, now time.Time) error {
	return l.Queries.TicketRulesSet(ctx, db.TicketRulesSetParams{
		Event: event, Names: r.Names, NameChanges: r.NameChanges, Transfers: r.Transfers,
		ChangesEndS: int32(r.ChangesEnd / time.Second), Now: now,
	})
}

// TicketChange is the result of naming, offering or transferring a ticket.
type TicketChange int32

// Values of TicketChange. ChangeDone, ChangeAgain and ChangeSame mean success. With any other value nothing was
// changed.
const (
	ChangeNone          TicketChange = -1 // no such ticket or offer
	ChangeDone          TicketChange = 0
	ChangeAgain         TicketChange = 1 // this request was already applied
	ChangeVoid          TicketChange = 2
	ChangeOrder         TicketChange = 3 // the order is disputed or has ended
	ChangeNoNames       TicketChange = 4 // the event's tickets have no names
	ChangeTooLate       TicketChange = 5
	ChangeTooOften      TicketChange = 6
	ChangeIDReused      TicketChange = 7  // the ID was used for a different request
	ChangeSame          TicketChange = 8  // the ticket already has this holder
	ChangeDocument      TicketChange = 9  // the document has reached its ticket limit for the event
	ChangeOfferOpen     TicketChange = 10 // another offer is open
	ChangeOfferAccepted TicketChange = 11 // by another request
	ChangeOfferOver     TicketChange = 12 // the offer was cancelled or has expired
	ChangeCheckedIn     TicketChange = 13 // the seat is checked in; the SQL functions return ChangeTooLate for it
)

// TicketName holds the arguments for setting a ticket's holder. The ticket is voided and replaced by one with the ID
// and code in the NewID and Code fields. Document is a 16-byte keyed hash of the holder's identity document, or nil.
// Salt is the 16-byte random salt of the holder hash in the code. DocumentMax limits the event's tickets per document;
// 0 means unlimited. Force bypasses the deadline and the limit on name changes.
type TicketName = db.TicketNameParams

// TicketAccept holds the arguments for accepting a transfer offer, which voids and replaces the ticket.
type TicketAccept = db.TicketAcceptParams

// TicketOffer is an offer to transfer a ticket, which any holder of the offer's code can accept. It is open, accepted
// or cancelled. The Void field is true if the ticket is void. The Changeable field is true if the ticket's order is
// neither disputed nor ended.
type TicketOffer = db.TicketOfferByCodeRow

// LineChanges counts the name changes and transfers of an order line's ticket.
type LineChanges struct{ Renamed, Transferred int32 }

// TicketChanges returns the change counts of an order's lines, by seat.
func (l *DB) TicketChanges(ctx context.Context, order uuid.UUID) (map[stock.SeatID]LineChanges, error) {
	rows, err := l.TicketChangesOfOrder(ctx, order)
	out := make(map[stock.SeatID]LineChanges, len(rows))
	for _, r := range rows {
		out[r.Seat] = LineChanges{r.Renamed, r.Transferred}
	}
	return out, err
}
