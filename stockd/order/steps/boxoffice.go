package steps

import (
	"context"
	"time"
)

// Desk is the provider of the box office. Its payments are made and decided in one commit, after Reserve.
const Desk = "desk"

// DeskFor is how long seats stay pinned for that commit. After a crash they are free again when it is over.
const DeskFor = 2 * time.Minute

// MayReserve returns why an order cannot be paid at the desk, as far as its row shows.
func (s Steps) MayReserve(ctx context.Context, o *Order) error {
	switch {
	case o.State == PendingPayment && o.Attempt >= s.Attempts:
		return ErrAttempts
	case o.State == PendingPayment:
		return nil
	case o.State != Paying || len(o.open()) > 0:
		return Illegal(o.State, EventPayStart)
	}
	return s.rejectPaidLate(ctx, o)
}

// Reserve begins an attempt, or goes on with one that has no payment, and pins the order's seats to it. Its errors are
// those of Pay.
func (s Steps) Reserve(ctx context.Context, o *Order) error {
	if err := s.MayReserve(ctx, o); err != nil {
		return err
	}
	if o.State == PendingPayment {
		s.PayFor = min(s.PayFor, DeskFor)
		if err := s.begin(ctx, o, &Wish{Provider: Desk, At: s.Now()}); err != nil {
			return err
		}
	}
	return s.Pin(ctx, o)
}

// Unreserve ends the attempt of Reserve, unless it has paid the order.
func (s Steps) Unreserve(ctx context.Context, o *Order) error {
	return s.failAttempt(ctx, o, "not paid at the desk")
}
