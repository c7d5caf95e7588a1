package order

import (
	"context"
	"errors"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
)

// StartPayment starts a payment attempt; see steps.Steps.Pay. If an attempt is already open, even one that a crash
// interrupted, it returns that attempt's payment and true.
//
// key is the idempotency key. A delayed duplicate of a request returns the original payment, even if that attempt has
// since failed.
//
// StartPayment returns ErrNoPayments if the provider is rate limiting or unavailable. The attempt then stays open, and
// a retry continues it. It returns TooLittle if the total is below the provider's minimum. A free order ignores
// provider and is paid immediately.
func (s *Service) StartPayment(ctx context.Context, id, key uuid.UUID, provider,
	returnURL string) (ledger.Payment, bool, error) {
	req := steps.PayRequest{Provider: provider, Key: key, ReturnURL: returnURL, At: s.config.Now()}
	o, err := s.Get(ctx, id)
	if err != nil {
		return ledger.Payment{}, false, err
	}
	return s.Pay(ctx, o, req)
}

// PayRequest is a request to pay an order.
type PayRequest = steps.PayRequest

// Pay is like StartPayment, for an order that the caller has just read. A zero req.At means now.
func (s *Service) Pay(ctx context.Context, o ledger.Order, req PayRequest) (ledger.Payment, bool, error) {
	if req.At.IsZero() {
		req.At = s.config.Now()
	}
	if o.State == Paying { // an open attempt continues without a write to the ledger
		if err := s.checkHalt(ctx); err != nil {
			return ledger.Payment{}, false, err
		}
	}
	if o.Total == 0 {
		req.Provider = steps.Free
	} else if err := s.checkProvider(req.Provider, &o); err != nil {
		return ledger.Payment{}, false, err
	}
	return s.steps.Pay(ctx, &o, &req)
}

// checkProvider returns an error if the provider is unknown or the order's total is below its minimum.
func (s *Service) checkProvider(provider string, o *ledger.Order) error {
	from, ok := s.providers[provider]
	if !ok {
		return ErrNoProvider
	}
	if b, ok := from.(Bounded); ok {
		if least := b.Least(o.Currency); o.Total < least {
			return &TooLittle{Provider: provider, Least: least, Total: o.Total, Currency: o.Currency}
		}
	}
	return nil
}

// AttemptsLeft returns the number of payment attempts that an order has left after the current one.
func (s *Service) AttemptsLeft(o *ledger.Order) int32 { return max(0, s.config.Attempts-o.Attempt) }

// AskedMax is how long after its arrival a payment request may still begin a payment attempt. An older request gets
// ErrBusy, because its client may have timed out and retried.
const AskedMax = steps.AskedMax

// Offer returns the open offer of replacement seats for an order that was paid late, or nil if there is none.
func (s *Service) Offer(ctx context.Context, o *ledger.Order) (*ledger.Late, error) {
	if o.State != Paying {
		return nil, nil
	}
	l, err := s.ledger.LateGet(ctx, o.ID)
	if errors.Is(err, ledger.ErrNotFound) || err == nil && l.State != steps.LateIsOffered {
		return nil, nil
	}
	return &l, err
}

// AnswerOffer accepts or declines the replacement seats offered to a buyer who paid late; see steps.Steps.AnswerOffer.
// It is idempotent. Errors: ErrNotFound, ErrNoOffer.
func (s *Service) AnswerOffer(ctx context.Context, id uuid.UUID, yes bool) (again bool, err error) {
	if _, err := s.Get(ctx, id); err != nil {
		return false, err
	}
	return s.steps.AnswerOffer(ctx, id, yes)
}
