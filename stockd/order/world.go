package order

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// stepsWorld implements steps.World for a Service. Most steps.Ledger methods are promoted from the ledger.
type stepsWorld struct {
	workflowStore
	*Service
}

func (w stepsWorld) Now() time.Time { return w.config.Now() }

func (w stepsWorld) Wait(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (w stepsWorld) Did(what steps.Deed) {
	switch what {
	case steps.OrderStuck:
		w.metrics.stuck.Inc()
	case steps.PaymentVoid:
		w.metrics.voided.Inc()
	case steps.PaymentSentBack:
		w.metrics.refunded.Inc()
	case steps.LatePlaced:
		w.metrics.late.WithLabelValues("placed").Inc()
	case steps.LateOffered:
		w.metrics.late.WithLabelValues("offered").Inc()
	case steps.LateReturned:
		w.metrics.late.WithLabelValues("returned").Inc()
		w.wakeOutbox()
	case steps.OrderExpired, steps.OrderUnsold:
		w.wakeOutbox()
	}
}

func (w stepsWorld) Warn(what string, order uuid.UUID, err error) {
	w.log.Warn(what, "order", order, "error", err)
}

func (w stepsWorld) Do(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	return w.stock.Do(ctx, cmd)
}

// seatFinder is an optional interface of a Stock that finds and holds seats across segments. Without it, an order that
// is paid after it has ended cannot be offered other seats, or regain seats in more than one segment.
type seatFinder interface {
	BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo
	HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command, ttl,
		maxTTL time.Duration) (stock.Answer, error)
}

func (w stepsWorld) HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command,
	ttl time.Duration) (stock.Answer, error) {
	if h, ok := w.stock.(seatFinder); ok {
		return h.HoldWide(ctx, hold, legs, ttl, ttl)
	}
	return stock.Answer{Code: stock.CodeAllHeld}, nil
}

func (w stepsWorld) BestSegments(event stock.EventID, ask stock.Ask) []stock.SegmentNo {
	if h, ok := w.stock.(seatFinder); ok {
		return h.BestSegments(event, ask)
	}
	return nil
}

func (w stepsWorld) AreaOf(event stock.EventID, no stock.SegmentNo) (stock.SegmentNo, bool) {
	if areas, ok := w.stock.(steps.Areas); ok {
		return areas.AreaOf(event, no)
	}
	return 0, false
}

func (w stepsWorld) Provider(name string) (steps.Provider, error) { return w.provider(name) }

func (w stepsWorld) CreatePayment(ctx context.Context, o *steps.Order, p *steps.Payment, returnURL string) error {
	from, err := w.provider(p.Provider)
	if err != nil {
		return err
	}
	in := Intent{ID: p.ID, Order: o.ID, Attempt: o.Attempt, Amount: o.Total, Currency: o.Currency, ReturnURL: returnURL,
		PayBy: o.PayingUntil, Last: o.Attempt >= w.config.Attempts}
	if _, ok := from.(SaleRecorder); ok {
		if err := w.describeSale(ctx, &in, o); err != nil {
			return err
		}
	}
	created, err := from.Create(ctx, in)
	p.ProviderRef, p.PayUrl = created.Ref, created.PayURL
	return err
}

// Capture captures a payment, with at most Config.CapturesAtOnce calls in flight.
func (w stepsWorld) Capture(ctx context.Context, p *steps.Payment) error {
	from, err := w.provider(p.Provider)
	if err != nil {
		return err
	}
	select {
	case w.captures <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-w.captures }()
	err = from.Capture(ctx, p.ProviderRef, p.Amount)
	if errors.Is(err, ErrDeclined) {
		w.log.Error("the provider declined to capture an authorised payment; cancelling the order", "order",
			p.OrderID, "payment", p.ID, "error", err)
	}
	return err
}

func (w stepsWorld) FollowSoon(order uuid.UUID) { w.followSoon(order) }

func (w stepsWorld) Hold(ctx context.Context, id uuid.UUID) (steps.Hold, error) {
	row, seats, err := w.HoldByID(ctx, id)
	hold := steps.Hold{Held: row.State == stock.HoldHeld, Quantity: int(row.Quantity), Quotas: row.Quotas}
	for _, seat := range seats { // a seat of this hold can be sold only to its order
		hold.Seats = append(hold.Seats, seat.HeldSeat)
		if seat.State == stock.Sold {
			hold.Sold++
		}
	}
	return hold, err
}

func (w stepsWorld) PaymentOf(ctx context.Context, provider, ref string) (*steps.Payment, error) {
	p, err := w.PaymentByRef(ctx, provider, ref)
	return nilIfNotFound(&p, err)
}

// nilIfNotFound converts ledger.ErrNotFound to a nil result.
func nilIfNotFound[T any](row *T, err error) (*T, error) {
	if errors.Is(err, ledger.ErrNotFound) {
		return nil, nil
	}
	return row, err
}

// AskAgain schedules the next status query with jitter, so that orders that got stuck together are not polled together.
func (w stepsWorld) AskAgain(ctx context.Context, id uuid.UUID, after time.Duration) error {
	return w.OrderAskAt(ctx, w.Now().Add(after/2+rand.N(after/2)), id)
}

func (w stepsWorld) RefundOf(ctx context.Context, id uuid.UUID) (sent, captured bool, err error) {
	r, err := w.RefundGet(ctx, id)
	return r.State == "sent", r.Captured > 0, err
}

func (w stepsWorld) LatePayment(ctx context.Context, order uuid.UUID) (*steps.LatePayment, error) {
	l, err := w.LateGet(ctx, order)
	return nilIfNotFound(&l, err)
}
