package api

import (
	"bytes"
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// stubTickets returns the ticket results that a test has set. The real behaviour is tested against Postgres, in
// stockd/order and in TestEndToEnd.
type stubTickets struct {
	Orders // nil: no test calls its other methods

	rules       ledger.TicketRules
	changes     map[stock.SeatID]ledger.LineChanges
	lastName    order.NameRequest
	account     string
	accepted    uuid.UUID // request ID of the last AcceptOffer
	code        string    // argument of the last ShowOffer
	ticket      ledger.Ticket
	offer       order.Offer
	err         error
	replayed    bool
	transferred *ledger.Ticket // a transferred ticket
	keys        order.TicketKeys
	gate        []ledger.GateTicket
	revoked     []ledger.RevokedTicket
	verdict     ledger.CheckinVerdict
	scans       []ledger.Scan // argument of the last CheckInLate
	invoices    []ledger.Invoice
}

func (o *stubTickets) TicketRules(context.Context, stock.EventID) (ledger.TicketRules, error) {
	return o.rules, nil
}

func (o *stubTickets) SetTicketRules(_ context.Context, _ stock.EventID, r ledger.TicketRules) error {
	o.rules = r
	return nil
}

func (o *stubTickets) TicketChanges(context.Context, uuid.UUID) (map[stock.SeatID]ledger.LineChanges, error) {
	return o.changes, nil
}

func (o *stubTickets) NameTicket(_ context.Context, w order.NameRequest) (ledger.Ticket, bool, error) {
	o.lastName = w
	return o.ticket, o.replayed, o.err
}

func (o *stubTickets) OfferTicket(_ context.Context, _, _ uuid.UUID, expires time.Time) (order.Offer, bool, error) {
	o.offer.ExpiresAt = expires
	return o.offer, o.replayed, o.err
}

func (o *stubTickets) OfferCode(uuid.UUID, []byte) string { return o.offer.Code }

func (o *stubTickets) ShowOffer(_ context.Context, code string) (ledger.TicketOffer, error) {
	o.code = code
	return o.offer.TicketOffer, o.err
}

func (o *stubTickets) CancelOffer(context.Context, uuid.UUID, uuid.UUID) (bool, error) {
	return o.replayed, o.err
}

func (o *stubTickets) AcceptOffer(_ context.Context, _, account string,
	request uuid.UUID) (ledger.Ticket, bool, error) {
	o.account, o.accepted = account, request
	return o.ticket, o.replayed, o.err
}

func (o *stubTickets) TicketKeys() order.TicketKeys { return o.keys }

func (o *stubTickets) TicketsForGate(context.Context, stock.EventID) ([]ledger.GateTicket, error) {
	return o.gate, nil
}

func (o *stubTickets) TicketsRevoked(_ context.Context, _ stock.EventID, after time.Time, afterID uuid.UUID,
	count int32) (out []ledger.RevokedTicket, _ error) {
	for _, t := range o.revoked {
		c := t.VoidedAt.Compare(after)
		if len(out) < int(count) && (c > 0 || c == 0 && bytes.Compare(t.ID[:], afterID[:]) > 0) {
			out = append(out, t)
		}
	}
	return out, nil
}

func (o *stubTickets) CheckIn(context.Context, stock.EventID, uuid.UUID, string, uuid.UUID,
	uuid.UUID) (ledger.CheckinVerdict, error) {
	return o.verdict, o.err
}

func (o *stubTickets) CheckInLate(_ context.Context, _ stock.EventID, scans []ledger.Scan,
	_ uuid.UUID) ([]ledger.CheckinVerdict, error) {
	o.scans = scans
	return make([]ledger.CheckinVerdict, len(scans)), o.err
}

func (o *stubTickets) Invoices(context.Context, uuid.UUID) ([]ledger.Invoice, error) {
	return o.invoices, nil
}
