package tickets

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// Node lists the methods of the node and its ledger that this package calls.
type Node interface {
	CurrentEvent(ctx context.Context, id stock.EventID) (*node.Event, error)
	PictureGet(ctx context.Context, event stock.EventID, digest string) ([]byte, error)
}

// Orders lists the methods of order.Service that this package calls.
type Orders interface {
	Get(ctx context.Context, id uuid.UUID) (ledger.Order, error)
	Tickets(ctx context.Context, order uuid.UUID) ([]ledger.Ticket, error)
	Ticket(ctx context.Context, id uuid.UUID) (ledger.Ticket, error)
	TicketRules(ctx context.Context, event stock.EventID) (ledger.TicketRules, error)
	SetTicketRules(ctx context.Context, event stock.EventID, r ledger.TicketRules) error
	TicketChanges(ctx context.Context, order uuid.UUID) (map[stock.SeatID]ledger.LineChanges, error)
	NameTicket(ctx context.Context, w order.NameRequest) (t ledger.Ticket, again bool, err error)
	OfferTicket(ctx context.Context, ticket, request uuid.UUID, expires time.Time) (o order.Offer, again bool, err error)
	OfferCode(offer uuid.UUID, hash []byte) string
	CancelOffer(ctx context.Context, ticket, offer uuid.UUID) (again bool, err error)
	AcceptOffer(ctx context.Context, code, account string, request uuid.UUID) (t ledger.Ticket, again bool, err error)
	TicketKeys() order.TicketKeys
	TicketsForGate(ctx context.Context, event stock.EventID) ([]ledger.GateTicket, error)
	TicketsRevoked(ctx context.Context, event stock.EventID, after time.Time, afterID uuid.UUID,
		count int32) ([]ledger.RevokedTicket, error)
	CheckIn(ctx context.Context, event stock.EventID, ticket uuid.UUID, gate string, apiKey,
		request uuid.UUID) (ledger.CheckinVerdict, error)
	CheckInLate(ctx context.Context, event stock.EventID, scans []ledger.Scan,
		apiKey uuid.UUID) ([]ledger.CheckinVerdict, error)
}
