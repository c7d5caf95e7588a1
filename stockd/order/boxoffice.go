package order

import (
	"context"
	"errors"
	"strings"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
)

// Desk is the provider name of the box office. Only PayAtDesk creates its payments; StartPayment rejects it.
const Desk = steps.Desk

// MethodFree is the box office payment method that waives an order's price.
const MethodFree = "free"

// boxOfficeProvider is the Provider for box office payments. They count as captured immediately, and staff pay out
// refunds by hand.
type boxOfficeProvider struct{ freeProvider }

func (boxOfficeProvider) Name() string                       { return Desk }
func (boxOfficeProvider) Void(context.Context, string) error { return ErrDeclined }

func (boxOfficeProvider) Status(context.Context, string) (Status, error) {
	return Status{State: PaymentCaptured}, nil
}

// DeskMethod returns the method of a box office or free payment, or "" for other providers.
func DeskMethod(p *ledger.Payment) string {
	switch p.Provider {
	case Desk:
		method, _, _ := strings.Cut(p.ProviderRef, "-")
		return method
	case steps.Free:
		return MethodFree
	}
	return ""
}

// boxOfficePayment builds the record of a box office payment for o. It uses the order's payment attempt in progress, or
// the next one if the order still awaits payment. MethodFree yields a zero payment with the provider steps.Free.
func boxOfficePayment(o *ledger.Order, key uuid.UUID, method string) ledger.Payment {
	attempt := o.Attempt
	if o.State == PendingPayment {
		attempt++
	}
	provider, prefix, amount := Desk, method, o.Total
	if method == MethodFree {
		provider, prefix, amount = steps.Free, o.Currency, 0
	}
	id := steps.PaymentID(o.ID, attempt, provider)
	return ledger.Payment{ID: id, OrderID: o.ID, Attempt: attempt, Provider: provider, Key: key, Amount: amount,
		ProviderRef: prefix + "-" + id.String(), Currency: o.Currency, State: PaymentAuthorized}
}

// PayAtDesk pays an order with money that box office staff have collected. If the idempotency key was used before, it
// returns the original payment and the "again" result is true. In a dry run it only validates the request. Errors:
// ErrKeyReused and those of StartPayment.
func (s *Service) PayAtDesk(ctx context.Context, o *ledger.Order, key uuid.UUID, taking ledger.Taking,
	dry bool) (p ledger.Payment, again bool, err error) {
	if o.Total == 0 {
		taking.Method = MethodFree
	}
	for _, p := range o.Payments {
		if p.Key == key && DeskMethod(&p) != taking.Method {
			return p, false, ErrKeyReused
		} else if p.Key == key {
			return p, true, nil
		}
	}
	p = boxOfficePayment(o, key, taking.Method)
	if dry {
		return p, false, s.steps.MayReserve(ctx, o)
	}
	if err := s.steps.Reserve(ctx, o); err != nil {
		return p, false, err
	}
	err = s.ledger.DeskSell(ctx, &ledger.DeskSale{Taking: taking, Payments: []ledger.Payment{p},
		Waived: []int64{o.Total - p.Amount}}, s.config.Now())
	if errors.Is(err, ledger.ErrNotPaid) { // the caller's retry sees the order's new state
		err = errors.Join(ErrBusy, s.steps.Unreserve(ctx, o))
	}
	if err != nil {
		return p, false, err
	}
	if s.Follow(ctx, o.ID) != nil {
		s.followSoon(o.ID)
	}
	return p, false, nil
}
