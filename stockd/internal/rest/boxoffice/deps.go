package boxoffice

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
	Catalog() *node.Catalog
	SegmentSales(ctx context.Context, event stock.EventID) ([]ledger.SegmentSales, error)
	TariffSales(ctx context.Context, event stock.EventID) ([]ledger.TariffSales, error)
	SearchID(ctx context.Context, id uuid.UUID) ([]uuid.UUID, error)
	SearchNumber(ctx context.Context, number []byte) ([]uuid.UUID, error)
	SearchInvoice(ctx context.Context, series string, number int64) ([]uuid.UUID, error)
	SearchPayment(ctx context.Context, ref string, events []int32, most int32) ([]uuid.UUID, error)
	SearchSeats(ctx context.Context, events []int32, seats []int64, most int32) ([]uuid.UUID, error)
	OrdersFound(ctx context.Context, ids []uuid.UUID, events []int32, most int32) ([]ledger.FoundOrder, error)
	AllocationSales(ctx context.Context, event stock.EventID) ([]ledger.AllocationSales, error)
	QuarterSales(ctx context.Context, event stock.EventID) ([]ledger.QuarterSales, error)
	BusinessDayAt(ctx context.Context, now time.Time) (time.Time, error)
	BusinessDaySpan(ctx context.Context, day time.Time) (ledger.DaySpan, error)
	TillEntries(ctx context.Context, begins, ends time.Time) ([]ledger.TillEntry, error)
	Guests(ctx context.Context, event stock.EventID) ([]ledger.Guest, error)
	GuestListClaim(ctx context.Context, list uuid.UUID) (release func(), err error)
	FreePlaces(ctx context.Context, allocation int16, event stock.EventID) ([]ledger.FreePlaces, error)
}

// annotationSearcher has the optional methods of Node that find orders by a shop's own data.
type annotationSearcher interface {
	SearchReference(ctx context.Context, reference string, events []int32, most int32) ([]uuid.UUID, error)
	SearchMetadata(ctx context.Context, value string, events []int32, most int32) ([]uuid.UUID, error)
}

// Orders lists the methods of order.Service that this package calls.
type Orders interface {
	Invite(ctx context.Context, list *ledger.GuestList, open []order.OpenRequest, person string) error
	Withdraw(ctx context.Context, id uuid.UUID, request stock.Request) error
	IssueGuest(ctx context.Context, g *ledger.Guest, named bool) error
	TicketRules(ctx context.Context, event stock.EventID) (ledger.TicketRules, error)
}
