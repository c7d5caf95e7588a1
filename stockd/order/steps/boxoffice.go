package steps

import (
	"context"
	"time"
)

// Desk is the provider name of the box office. Its payments are created and applied in one commit, after Reserve.
const Desk = "desk"

// DeskFor is how long seats stay pinned for a box office payment. After a crash they are released when it elapses.
const DeskFor = 2 * time.Minute

// MayReserve returns an error if the order's state does not allow payment at the box office.
func (s Steps) MayReserve(ctx context.Context, o *Order) error {
	switch {
	case o.State == PendingPayment && o.Attempt >= s.Attempts:
		return ErrAttempts
	case o.State == PendingPayment:
		return nil
	case o.State != Paying || len(o.openPayments()) > 0:
		return Illegal(o.State, EventPayStart)
	}
	return s.rejectPaidLate(ctx, o)
}

// Reserve prepares an order for payment at the box office. It begins a payment attempt, or continues an attempt that
// has no payment yet, and pins the order's seats to that attempt. It returns the same errors as Pay.
func (s Steps) Reserve(ctx context.Context, o *Order) error {
	if err := s.MayReserve(ctx, o); err != nil {
		return err
	}
	if o.State == PendingPayment {
		s.PayFor = min(s.PayFor, DeskFor)
		if err := s.beginAttempt(ctx, o, &PayRequest{Provider: Desk, At: s.Now()}); err != nil {
			return err
		}
	}
	return s.Pin(ctx, o)
}

// Unreserve marks the payment attempt that Reserve began as failed, unless the order has been paid.
func (s Steps) Unreserve(ctx context.Context, o *Order) error {
	return s.failAttempt(ctx, o, "not paid at the desk")
}
