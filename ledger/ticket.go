package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Ticket is an issued ticket with its seat, holder and open transfer offer.
type Ticket struct {
	ID          uuid.UUID
	OrderID     uuid.UUID
	Event       stock.EventID
	Seat        stock.SeatID
	Type        int16
	Code        string
	IssuedAt    time.Time
	VoidedAt    time.Time // zero while it is valid
	VoidReason  string    // refunded, reissued, transferred, charged_back, cancelled; empty while it is valid
	Transferred bool      // it belongs to the recipient of a transfer, not to the buyer
	Owner       string    // pseudonym of the recipient's account, if any
	Label       string
	Category    int16
	Section     string
	SectionName string
	Named       bool      // a holder's name was set
	Holder      string    // empty after erasure
	Document    []byte    // keyed hash of the holder's identity document, or nil
	Salt        []byte    // salt of the holder hash in Code; nil after erasure
	Offer       uuid.UUID // ID of the open transfer offer; if none, all Offer fields are zero
	OfferEnds   time.Time
	OfferHash   []byte // SHA-256 of the offer's code
	CheckedIn   bool   // this ticket, or another one of its order for the same seat, was scanned
}

// TicketGet returns a ticket, or ErrNotFound.
func (l *DB) TicketGet(ctx context.Context, id uuid.UUID) (Ticket, error) {
	r, err := l.Queries.TicketGet(ctx, id)
	return ticketFromRow(r), err
}

func ticketFromRow(r db.TicketGetRow) Ticket {
	return Ticket{ID: r.ID, OrderID: r.OrderID, Event: r.Event, Seat: r.Seat, Type: r.Type, Code: r.Code,
		IssuedAt: r.IssuedAt, VoidedAt: r.VoidedAt.Time,
		VoidReason: r.VoidReason, Transferred: r.Transferred, Owner: r.OwnerRef, Label: r.Label,
		Category: r.Category, Section: r.Section,
		SectionName: r.SectionName, Named: r.Named, Holder: r.Holder, Document: r.Document, Salt: r.Salt, Offer: r.Offer.UUID,
		OfferEnds: r.OfferExpiresAt.Time, OfferHash: r.OfferHash, CheckedIn: r.CheckedIn}
}

// TicketSummary is a ticket in a listing.
type TicketSummary = db.TicketsKnownRow
