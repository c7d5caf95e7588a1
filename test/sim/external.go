package sim

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// externalCall is one request of the shop at one process. It implements steps.ExternalLedger.
type externalCall struct {
	*task
	wrote bool // one of its transactions has changed the ledger
}

func (c *externalCall) workflows() steps.External {
	return steps.External{Steps: c.Steps, ExternalLedger: c}
}

// seatPrice is the face value of each seat that the shop sells.
const seatPrice = 1200

// payHold follows the handler of POST /v1/holds/{id}/payments.
func (c *externalCall) payHold(ctx context.Context, hold uuid.UUID, req *steps.ExternalRequest) (steps.Order, error) {
	o, err := read(c.task, func() (steps.Order, error) { return c.w.ledger.orderFor(hold, req.Key) })
	if err == nil {
		_, err = c.workflows().PayHold(ctx, &o, req)
	}
	return o, err
}

// payOrder follows the handler of POST /v1/orders/{id}/payments.
func (c *externalCall) payOrder(ctx context.Context, id uuid.UUID, req *steps.ExternalRequest) (steps.Order, error) {
	o, err := c.Get(ctx, id)
	if err == nil {
		_, err = c.workflows().PayOrder(ctx, &o, req)
	}
	return o, err
}

// orderFor returns the order that a request with the given idempotency key would open on a hold. Its lines are the
// hold's present seats or, if it has none, those that it had when it ended.
func (l *Ledger) orderFor(hold, key uuid.UUID) (steps.Order, error) {
	h := l.holds[hold]
	if h == nil {
		return steps.Order{}, steps.ErrHoldEnded
	}
	var seats []stock.SeatID
	_, rows, _ := l.Hold(hold)
	for _, row := range rows {
		if h.state == holdHeld && (!h.wide() || row.Generation == h.try) || row.State == stock.Sold {
			seats = append(seats, row.Seat)
		}
	}
	if len(seats) == 0 {
		seats = slices.Sorted(slices.Values(h.endedSeats))
	}
	o := steps.Order{ID: stock.NewCoordinatedID(stock.CoordinatorOf(hold), hold, key, "order"), Event: h.segment.event,
		Segment: h.segment.no, Hold: hold, State: steps.PendingPayment, Ver: 1, HoldMaxUntil: time.UnixMilli(h.MaxExpires),
		Total: seatPrice * int64(len(seats))}
	for _, seat := range seats {
		o.Lines = append(o.Lines, steps.Line{OrderLine: stock.OrderLine{Seat: seat, Face: seatPrice}})
	}
	return o, nil
}

// writeExternal runs a transaction that locks an order, and records in c whether it has changed the ledger.
func writeExternal[T any](c *externalCall, id uuid.UUID, do func(l *Ledger) (T, error)) (T, error) {
	return transact(c.task, c.lockOrder(id), func() (result T, err error) {
		l := c.w.ledger
		if l.halted && l.mutant != OrdersIgnoreHalt {
			c.w.seen[SawOrderHalted]++
			return result, errHalted
		}
		before := l.orderWrites()
		result, err = do(l)
		c.wrote = c.wrote || l.orderWrites() != before
		c.w.check.checkReferences()
		return result, err
	})
}

func (c *externalCall) ExternalOpen(_ context.Context, o *steps.Order,
	req *steps.ExternalRequest) (steps.Opened, error) {
	return writeExternal(c, noID, func(l *Ledger) (steps.Opened, error) {
		if l.holds[o.Hold] == nil { // lost in a failover
			return steps.Opened{}, errUnavailable
		}
		opened, err := l.ExternalOpen(o, req, c.wall())
		c.w.tracef("ledger", "payment %s opens an order on hold %.8v: code %d", req.Ref, o.Hold, opened.Code)
		c.w.check.externalOpened(o, opened.Code)
		return opened, err
	})
}

func (c *externalCall) ExternalBegin(_ context.Context, p *steps.Payment, late bool, until, now time.Time) error {
	_, err := writeExternal(c, p.OrderID, func(l *Ledger) (any, error) {
		err := l.ExternalBegin(p, late, until.UnixMilli(), now.UnixMilli())
		c.w.tracef("ledger", "payment %s is attempt %d of order %.8v, late %v: error %v", p.ProviderRef, p.Attempt,
			p.OrderID, late, err)
		if err == nil {
			c.w.seen[SawExternalAdded]++
			c.w.check.paymentBegan(p.OrderID)
		}
		return nil, err
	})
	return err
}

func (c *externalCall) ExternalReport(ctx context.Context, r *steps.Report) (steps.Reported, error) {
	var id uuid.UUID
	if p := c.w.ledger.payments[c.w.ledger.byRef[r.Ref]]; p != nil {
		id = p.OrderID
	}
	result, err := writeExternal(c, id, func(l *Ledger) (steps.Reported, error) {
		truth := c.w.check.pins(r.Ref)
		result, err := l.ExternalReport(r, c.wall())
		c.w.tracef("ledger", "payment %s is reported as %s: code %d", r.Ref, r.Outcome, result.Code)
		if err == nil {
			c.w.check.externalReported(r, result, truth)
		}
		return result, err
	})
	if err == nil && result.Code == steps.ReportAccepted {
		c.AfterPaymentEvent(ctx, result.Fact, result.Order)
	}
	return result, err
}
