package rest

import (
	"context"
	"encoding/json"
	"net/netip"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// Node lists the methods of the node and its ledger that this package calls.
type Node interface {
	ID() string
	Do(ctx context.Context, cmd stock.Command) (stock.Answer, error)
	EndWide(ctx context.Context, view stock.HoldView, req stock.Request) (stock.Answer, error)
	Owner(part stock.PartitionID) (owner node.Owner, known bool)
	Find(ctx context.Context, hold uuid.UUID) (stock.HoldView, bool, error)
	Catalog() *node.Catalog
	APIKeyFind(ctx context.Context, key string) (ledger.APIKey, error)
	Audit(ctx context.Context, actor, action, subject string, detail json.RawMessage, from netip.Addr) error
	HoldTerms(ctx context.Context, hold uuid.UUID) (stock.Terms, error)
	CodeFind(ctx context.Context, event stock.EventID, plain string) (*ledger.Code, error)
}

// Orders lists the methods of order.Service that this package calls.
type Orders interface {
	Known(ctx context.Context, orders, tickets []uuid.UUID) ([]ledger.OrderSummary, []ledger.TicketSummary, error)
	ShowOffer(ctx context.Context, code string) (ledger.TicketOffer, error)
}

// Checkout lists the methods of order.Service that serve a purchase with few database calls.
type Checkout interface {
	Read(ctx context.Context, id uuid.UUID, withTickets bool) (ledger.OrderRecord, error)
	Await(ctx context.Context, id uuid.UUID)
	AwaitFulfilment(ctx context.Context, id uuid.UUID)
	Pay(ctx context.Context, o ledger.Order, req order.PayRequest) (p ledger.Payment, again bool, err error)
}

// OwnShop lists the methods of order.Service that serve shops with their own checkout.
type OwnShop interface {
	IsExternal(provider string) bool
	PayHoldExternally(ctx context.Context, r *order.ExternalOrder,
		req *order.ExternalRequest) (o ledger.Order, again bool, err error)
	PayExternally(ctx context.Context, o *ledger.Order, req *order.ExternalRequest) (again bool, err error)
	ReportOutcome(ctx context.Context, r *order.Report) (order.Reported, error)
	EndedHold(ctx context.Context, id uuid.UUID) (stock.HoldView, error)
	AnnotateHold(ctx context.Context, hold uuid.UUID, a order.Annotations) error
	HoldAnnotations(ctx context.Context, hold uuid.UUID) (order.Annotations, error)
}

// AccessLedger lists the ledger queries about room owners and API keys that this package calls.
type AccessLedger interface {
	RoomAccess(ctx context.Context, room string) (ledger.RoomAccess, error)
	APIKeyByID(ctx context.Context, id uuid.UUID) (ledger.APIKey, error)
	KeyOrigin(ctx context.Context, id uuid.UUID) (uuid.UUID, error)
	KeyOriginInsert(ctx context.Context, id, apiKey uuid.UUID) error
}
