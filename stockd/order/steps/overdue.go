package steps

import (
	"context"
	"time"

	"github.com/google/uuid"
)

// Overdue resolves a payment attempt whose deadline has passed. It queries the provider for each open payment. If one
// has succeeded, the order is paid; otherwise the order expires. If a provider does not respond, the order moves to the
// state Stuck and the provider is polled. A stuck order expires at most Rules.PayGrace after its hold's maximum
// deadline.
func (s Steps) Overdue(ctx context.Context, id uuid.UUID) error {
	o, err := s.Get(ctx, id)
	if err != nil {
		return err
	}
	now := s.Now()
	over := !o.PayingUntil.After(now)
	if o.State != Stuck && (o.State != Paying || !over) {
		return nil
	}
	if waiting, err := s.awaitsSeats(ctx, id); waiting || err != nil {
		if err == nil {
			err = s.Late(ctx, id) // Late enforces its own deadline
		}
		return err
	}
	if p, _ := o.currentPayment(""); o.Total == 0 && !p.External {
		return s.finishFree(ctx, &o)
	}
	unresponsive := false
	for _, p := range o.openPayments() {
		paid, err := s.pollPayment(ctx, p)
		if paid {
			return err
		}
		if err != nil {
			unresponsive = true
			s.Warn("failed to get the status of a payment from its provider; will retry", id, err)
		}
	}
	switch {
	case unresponsive && o.State == Paying && s.payDeadline(&o, now.Add(s.StuckFor)).After(now):
		return s.markStuck(ctx, &o, "the provider does not answer")
	case unresponsive && !over:
		return s.AskAgain(ctx, id, pollDelay(now.Sub(o.UpdatedAt)))
	}
	return s.expire(ctx, &o)
}

// awaitsSeats reports whether the order has a late payment for which it has not obtained seats.
func (s Steps) awaitsSeats(ctx context.Context, id uuid.UUID) (bool, error) {
	late, err := s.LatePayment(ctx, id)
	return late != nil && late.State != LateIsPlaced, err
}

// markStuck marks a paying order as stuck, so that the workers keep polling its unresponsive provider.
func (s Steps) markStuck(ctx context.Context, o *Order, reason string) error {
	if o.State == Stuck {
		return nil
	}
	now := s.Now()
	moved, err := s.OrderStuck(ctx, o.ID, o.Attempt, reason, s.payDeadline(o, now.Add(s.StuckFor)), now)
	if moved {
		s.Did(OrderStuck)
	}
	return err
}

// Bounds of the delay between status queries to an unresponsive provider.
const (
	pollDelayMin = 5 * time.Second
	pollDelayMax = 2 * time.Minute
)

// pollDelay returns the delay before the next status query to an unresponsive provider. The delay is the time for which
// the provider has been unresponsive, clamped to the bounds above. This results in exponential backoff.
func pollDelay(unresponsive time.Duration) time.Duration {
	return min(max(unresponsive, pollDelayMin), pollDelayMax)
}

// expire expires an order that was not paid in time, enqueues voids for its payments and releases its seats.
func (s Steps) expire(ctx context.Context, o *Order) error {
	moved, err := s.OrderExpire(ctx, o.ID, o.State, o.Attempt, "not paid in time", s.Now())
	if err != nil || !moved {
		return err
	}
	s.Did(OrderExpired)
	o.State = Expired
	return s.Unpin(ctx, o)
}

// StopPayments voids the payments of the current attempt because the buyer has abandoned it. If a payment has already
// succeeded, the order is paid instead. If a provider does not respond, the order moves to the state Stuck.
// StopPayments returns ErrBusy while a payment is being created. It returns IllegalTransition if the order was paid
// late, because the buyer must then accept or decline the replacement seats.
func (s Steps) StopPayments(ctx context.Context, o *Order) error {
	if waiting, err := s.awaitsSeats(ctx, o.ID); err != nil {
		return err
	} else if waiting {
		return Illegal(Paying, EventCancel)
	}
	if _, made := o.currentPayment(""); !made {
		return ErrBusy // the provider's reference is not known yet
	}
	for _, p := range o.openPayments() {
		paid, err := s.stopPayment(ctx, p)
		if paid {
			return err
		}
		if err != nil {
			s.Warn("failed to confirm with the provider that a payment was voided; will retry", o.ID, err)
			return s.markStuck(ctx, o, "the buyer has left, and the provider does not answer")
		}
	}
	return nil
}

// stopPayment voids a payment at its provider and records it as failed. It reports whether the payment had already paid
// its order. The shop stops an external payment; if the buyer completes it anyway, it is a late payment.
func (s Steps) stopPayment(ctx context.Context, p *Payment) (paid bool, err error) {
	if !p.External {
		if paid, err = s.voidUnpaid(ctx, p); paid || err != nil {
			return paid, err
		}
	}
	_, err = s.Tell(ctx, p, "left", Status{State: PaymentFailed, Amount: p.Amount, Currency: p.Currency})
	return false, err
}

// voidUnpaid voids a payment at its provider, unless it has paid its order.
func (s Steps) voidUnpaid(ctx context.Context, p *Payment) (paid bool, err error) {
	if paid, err = s.pollPayment(ctx, p); paid || err != nil {
		return paid, err
	}
	from, err := s.Provider(p.Provider)
	if err != nil {
		return false, err
	}
	if err := from.Void(ctx, p.ProviderRef); err != nil {
		if paid, unknown := s.pollPayment(ctx, p); paid { // the buyer paid before the void
			return true, unknown
		}
		return false, err
	}
	return false, nil
}
