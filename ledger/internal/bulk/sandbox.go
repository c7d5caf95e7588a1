package bulk

import (
	"context"
	"slices"
	"time"

	"ticketrush/internal/batch"
	"ticketrush/ledger/db"
)

// Transition changes the state of a sandbox payment. ResendAt is when to resend its webhook, or zero.
type Transition struct {
	Ref, From, To string
	ResendAt      time.Time
}

type sandboxQueries struct {
	Sandbox       Call[string, db.SandboxGetRow]
	InsertSandbox func(context.Context, db.SandboxGetRow) error
	Transition    Call[Transition, db.SandboxGetRow]
}

func newSandboxQueries(q *db.Queries, turns *batch.Turns) sandboxQueries {
	return sandboxQueries{
		Sandbox: lookUp(turns, q.SandboxGet, func(r *db.SandboxGetRow) string { return r.Ref }),
		InsertSandbox: write(turns, func(ctx context.Context, all []db.SandboxGetRow) error {
			var a db.SandboxInsertParams
			for _, p := range all {
				a.Refs, a.Payments, a.Orders = append(a.Refs, p.Ref), append(a.Payments, p.Payment), append(a.Orders, p.OrderID)
				a.Amounts, a.Currencies = append(a.Amounts, p.Amount), append(a.Currencies, p.Currency)
				a.ReturnUrls, a.WebhookUrls = append(a.ReturnUrls, p.ReturnUrl), append(a.WebhookUrls, p.WebhookUrl)
				a.Deadlines, a.States = append(a.Deadlines, p.PayBy), append(a.States, p.State)
			}
			return q.SandboxInsert(ctx, a)
		}),
		Transition: found(turns, func(ctx context.Context, all []Transition) ([]*db.SandboxGetRow, error) {
			rows, err := q.SandboxTransitions(ctx, column(all, func(t Transition) string { return t.Ref }),
				column(all, func(t Transition) string { return t.From }), column(all, func(t Transition) string { return t.To }),
				column(all, func(t Transition) bool { return !t.ResendAt.IsZero() }),
				slices.MaxFunc(all, func(a, b Transition) int { return a.ResendAt.Compare(b.ResendAt) }).ResendAt)
			moved := make([]*db.SandboxGetRow, len(all))
			for _, r := range rows {
				moved[r.N-1] = &db.SandboxGetRow{Ref: r.Ref, Payment: r.Payment, OrderID: r.OrderID, Amount: r.Amount,
					Currency: r.Currency, ReturnUrl: r.ReturnUrl, State: r.State}
			}
			return moved, err
		}),
	}
}
