package steps

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Free is the provider name for orders with a total of zero. Its payments succeed immediately.
const Free = "free"

// freePayTimeout is the deadline for paying a free order. After it, a worker completes an interrupted payment.
const freePayTimeout = 15 * time.Second

// AskedMax is how long after its arrival a payment request may still begin a payment attempt. It is shorter than any
// client's timeout, so that a delayed request cannot begin an attempt after its client has given up.
const AskedMax = 2 * time.Second

// errProcessing means that the provider is still processing a payment. As for any other unknown outcome, the order
// keeps its seats and the provider is polled.
var errProcessing = errors.New("the provider is still processing the payment")

// PayRequest is a request to pay an order.
type PayRequest struct {
	Provider  string
	Key       uuid.UUID // the idempotency key; zero if there is none
	ReturnURL string    // where the buyer is redirected after paying
	At        time.Time // when the request arrived
}

// Pay starts a payment attempt: it moves the order to Paying, pins its seats to the attempt, and only then creates a
// payment at the provider. If an attempt is already open, Pay returns that attempt's payment, creating it if necessary,
// and the "again" result is true. A repeated idempotency key returns the original payment, even if that payment has
// failed.
//
// Errors: ErrBusy, ErrNoPayments, ErrAttempts, ErrEventCancelled, ErrDeclined, Refused, IllegalTransition.
func (s Steps) Pay(ctx context.Context, o *Order, req *PayRequest) (p Payment, again bool, err error) {
	for _, p := range o.Payments {
		if p.Key == req.Key && req.Key != uuid.Nil {
			err = s.settleFree(ctx, &p)
			return p, true, err
		}
	}
	switch o.State {
	case PendingPayment:
		if err := s.beginAttempt(ctx, o, req); err != nil {
			return p, false, err
		}
	case Paying:
		if p, ok := o.currentPayment(req.Provider); ok {
			err = s.settleFree(ctx, &p)
			return p, true, err
		}
		if err := s.rejectPaidLate(ctx, o); err != nil {
			return p, false, err
		}
		again = true
	default:
		return p, false, Illegal(o.State, EventPayStart)
	}
	if p, err = s.pinAndCreatePayment(ctx, o, req); err == nil {
		err = s.settleFree(ctx, &p)
	}
	return p, again, err
}

// rejectPaidLate returns IllegalTransition if the order is in the state Paying only because a late payment is waiting
// for seats. A database error is returned unchanged, so that the caller retries.
func (s Steps) rejectPaidLate(ctx context.Context, o *Order) error {
	late, err := s.LatePayment(ctx, o.ID)
	if err == nil && late != nil {
		return Illegal(Paying, EventPayStart)
	}
	return err
}

// beginAttempt begins payment attempt number o.Attempt+1 and updates o. It returns ErrBusy if a concurrent request has
// already begun that attempt, even if the attempt has since failed. Otherwise a delayed request, whose client has timed
// out and retried, could begin a further attempt that the client does not know about.
func (s Steps) beginAttempt(ctx context.Context, o *Order, req *PayRequest) (err error) {
	now := s.Now()
	if now.Sub(req.At) > AskedMax {
		return ErrBusy
	}
	next, payFor := o.Attempt+1, s.PayFor
	if req.Provider == Free {
		payFor = min(payFor, freePayTimeout)
	}
	o.PayingUntil = s.payDeadline(o, now.Add(payFor))
	o.Attempt, err = s.PaymentBegin(ctx, o.ID, min(s.Attempts, next), o.PayingUntil, now)
	if errors.Is(err, ErrAttempts) && next <= s.Attempts {
		return ErrBusy // a concurrent request began the attempt; a retry finds its payment
	}
	return err
}

// BeginError returns the error for the ledger's result of beginning a payment attempt, or nil if that is the attempt's
// number.
func BeginError(result int32) error {
	switch result {
	case -1:
		return ErrNotFound
	case -2:
		return ErrBusy
	case -3:
		return ErrAttempts
	case -4:
		return Illegal(Expired, EventPayStart) // the hold's owner is about to expire the order
	case -5:
		return ErrEventCancelled
	}
	return nil
}

// pinAndCreatePayment pins the seats and creates the payment at its provider. A permanent rejection fails the attempt.
// After any other error, the attempt stays open until a retry or its deadline.
func (s Steps) pinAndCreatePayment(ctx context.Context, o *Order, req *PayRequest) (p Payment, err error) {
	if err := s.Pin(ctx, o); err != nil {
		return p, err
	}
	p = Payment{
		ID:      PaymentID(o.ID, o.Attempt, req.Provider),
		OrderID: o.ID, Attempt: o.Attempt, Provider: req.Provider, Key: req.Key, Amount: o.Total, Currency: o.Currency,
		State: PaymentCreated,
	}
	if err = s.CreatePayment(ctx, o, &p, req.ReturnURL); err == nil {
		return p, s.PaymentInsert(ctx, p)
	}
	err = fmt.Errorf("create the payment at %s: %w", req.Provider, err)
	if !errors.Is(err, ErrDeclined) {
		s.Warn("failed to create a payment; the seats stay pinned for a retry", o.ID, err)
		return Payment{}, errors.Join(ErrNoPayments, err)
	}
	if _, other := o.currentPayment(""); !other {
		err = errors.Join(err, s.failAttempt(ctx, o, "refused by "+req.Provider))
	}
	return Payment{}, err
}

// Pin pins the order's seats to its current attempt. If the owner rejects that, Pin fails the attempt.
func (s Steps) Pin(ctx context.Context, o *Order) error {
	answer, err := s.doPerSegment(ctx, stock.KindPin, o, true)
	switch {
	case err != nil:
		return err
	case answer.Code == stock.CodeBusy:
		return ErrBusy
	case !succeeded(answer):
		return errors.Join(&Refused{Answer: answer},
			s.failAttempt(ctx, o, fmt.Sprintf("the seats could not be pinned (code %d)", answer.Code)))
	}
	return nil
}

// PaymentID derives the ID of the payment for an order, attempt and provider.
func PaymentID(order uuid.UUID, attempt int32, provider string) uuid.UUID {
	return stock.NewCoordinatedID(stock.CoordinatorOf(order), order, attemptKey(attempt), "payment/"+provider)
}

// attemptKey converts an attempt number to a UUID for use in derived IDs.
func attemptKey(attempt int32) uuid.UUID {
	return uuid.NewSHA1(uuid.NameSpaceOID, fmt.Appendf(nil, "attempt %d", attempt))
}

// failAttempt ends an attempt that has no payment. The order returns to PendingPayment and its seats are unpinned, so
// the hold's own deadline applies again.
func (s Steps) failAttempt(ctx context.Context, o *Order, reason string) error {
	moved, err := s.OrderMove(ctx, o.ID, Paying, PendingPayment, EventPayFail, o.Attempt, reason, s.Now())
	if err != nil || !moved {
		return err
	}
	o.State = PendingPayment
	return s.Unpin(ctx, o)
}

// settleFree marks the payment of a free order as successful if it is still in the state PaymentCreated. It ignores the
// payments of other providers, which wait for a webhook.
func (s Steps) settleFree(ctx context.Context, p *Payment) error {
	if p.Provider != Free || p.State != PaymentCreated {
		return nil
	}
	paid, err := s.pollPayment(ctx, p)
	if paid && err == nil {
		p.State = PaymentAuthorized
	}
	return err
}

// finishFree completes the payment of a free order that a crash interrupted.
func (s Steps) finishFree(ctx context.Context, o *Order) error {
	p, known := o.currentPayment(Free)
	if !known {
		var err error
		if p, err = s.pinAndCreatePayment(ctx, o, &PayRequest{Provider: Free}); err != nil {
			return err
		}
	}
	if err := s.settleFree(ctx, &p); err != nil || p.State == PaymentAuthorized {
		return err
	}
	return s.expire(ctx, o) // the event was cancelled
}

// pollPayment queries the provider for a payment's state and commits that state if the payment succeeded. It reports
// whether the payment has paid its order. If the commit fails, the order may have been paid, so it returns true with
// the error. An external payment is unpaid until the shop reports otherwise.
func (s Steps) pollPayment(ctx context.Context, p *Payment) (paid bool, err error) {
	if p.External {
		return false, nil
	}
	from, err := s.Provider(p.Provider)
	if err != nil {
		return false, err
	}
	status, err := from.Status(ctx, p.ProviderRef)
	if err == nil && status.Processing {
		return false, errProcessing
	}
	if err != nil || status.State != PaymentAuthorized && status.State != PaymentCaptured {
		return false, err
	}
	fact, err := s.Tell(ctx, p, "asked", status)
	return err != nil || fact == FactPaid || fact == FactAlready, err
}

// AfterPaymentEvent starts the work that a committed payment event requires. If the process crashes first, the
// background workers do the same work.
func (s Steps) AfterPaymentEvent(ctx context.Context, fact int16, order uuid.UUID) {
	switch fact {
	case FactPaid, FactAlready:
		s.FollowSoon(order)
	case FactFailed:
		if err := s.UnpinOrder(ctx, order); err != nil {
			s.Warn("failed to unpin the seats of a failed payment; will retry", order, err)
		}
	case FactLate:
		if err := s.Late(ctx, order); err != nil {
			s.Warn("failed to find seats for a late payment; will retry", order, err)
		}
	}
}

// Finish fulfils a paid order: it sells the pinned seats, captures the payment and calls the issue function to commit
// the tickets. The payment is captured only after all seats are sold.
func (s Steps) Finish(ctx context.Context, o *Order, p *Payment, issue func() error) error {
	answer, err := s.doPerSegment(ctx, stock.KindSell, o, false)
	if err != nil {
		return fmt.Errorf("sell the seats of order %s: %w", o.ID, err)
	}
	if answer.Code != stock.CodeOK { // an earlier call may have sold them
		if hold, err := s.Hold(ctx, o.Hold); err != nil || hold.Sold < len(o.Lines) {
			return errors.Join(err, fmt.Errorf("only %d of the %d seats of order %s are sold (code %d)", hold.Sold,
				len(o.Lines), o.ID, answer.Code))
		}
	}
	if p.External {
		return issue()
	}
	err = s.Capture(ctx, p)
	if errors.Is(err, ErrDeclined) {
		_, err = s.CaptureFail(ctx, o.ID, p.ID, err.Error(), s.Now())
		s.Did(OrderUnsold)
		return err
	}
	if err != nil {
		return fmt.Errorf("capture payment %s at %s: %w", p.ID, p.Provider, err)
	}
	return issue()
}
