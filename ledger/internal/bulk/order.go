package bulk

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/batch"
	"ticketrush/ledger/db"
	"ticketrush/stockd/order/steps"
)

// OrderRead selects an order, and whether its tickets are read too.
type OrderRead struct {
	ID          uuid.UUID
	WithTickets bool
}

// Attempt is a request to begin a payment attempt.
type Attempt struct {
	Order       uuid.UUID
	MaxAttempts int32
	Until, Now  time.Time
}

// PaymentNames holds the ID and the provider's references by which a payment may be known.
type PaymentNames struct {
	Provider, Name, Alias string
	Payment               uuid.UUID
}

type orderQueries struct {
	Order Call[OrderRead, db.OrdersReadRow]
	Mail  Call[uuid.UUID, db.MailsOfOrdersRow]
	// BeginAttempt returns the attempt's number, or 0 if the request needs the unbatched query.
	BeginAttempt  Call[Attempt, int32]
	InsertPayment func(context.Context, steps.Payment) error
	// NamePayment returns the reference that the payment is stored under, or "" if it is unknown.
	NamePayment Call[PaymentNames, string]
}

func newOrderQueries(q *db.Queries, turns *batch.Turns) orderQueries {
	return orderQueries{
		Order: found(turns, func(ctx context.Context, all []OrderRead) ([]*db.OrdersReadRow, error) {
			rows, err := q.OrdersRead(ctx, column(all, func(r OrderRead) uuid.UUID { return r.ID }),
				column(all, func(r OrderRead) bool { return r.WithTickets }))
			results := make([]*db.OrdersReadRow, len(all))
			for i := range rows {
				results[rows[i].N-1] = &rows[i]
			}
			return results, err
		}),
		Mail: lookUp(turns, q.MailsOfOrders, func(r *db.MailsOfOrdersRow) uuid.UUID { return r.ID }),
		BeginAttempt: batched(turns, func(ctx context.Context, all []Attempt) ([]int32, error) {
			return q.PaymentsBeginTogether(ctx, column(all, func(a Attempt) uuid.UUID { return a.Order }),
				column(all, func(a Attempt) int32 { return a.MaxAttempts }),
				column(all, func(a Attempt) time.Time { return a.Until }),
				column(all, func(a Attempt) time.Time { return a.Now }))
		}),
		InsertPayment: write(turns, func(ctx context.Context, all []steps.Payment) error {
			var a db.PaymentsCreateParams
			for _, p := range all {
				a.Ids, a.Orders, a.Attempts = append(a.Ids, p.ID), append(a.Orders, p.OrderID), append(a.Attempts, p.Attempt)
				a.Providers, a.Refs = append(a.Providers, p.Provider), append(a.Refs, p.ProviderRef)
				a.Urls, a.Keys = append(a.Urls, p.PayUrl), append(a.Keys, p.Key)
				a.Amounts, a.Currencies = append(a.Amounts, p.Amount), append(a.Currencies, p.Currency)
			}
			return q.PaymentsCreate(ctx, a)
		}),
		NamePayment: batched(turns, func(ctx context.Context, all []PaymentNames) ([]string, error) {
			rows, err := q.PaymentsNamed(ctx, column(all, func(p PaymentNames) string { return p.Provider }),
				column(all, func(p PaymentNames) string { return p.Name }),
				column(all, func(p PaymentNames) string { return p.Alias }),
				column(all, func(p PaymentNames) uuid.UUID { return p.Payment }))
			refs := make([]string, len(all))
			for _, r := range rows {
				refs[r.N-1] = r.Ref
			}
			return refs, err
		}),
	}
}
