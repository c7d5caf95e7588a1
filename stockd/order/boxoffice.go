package order

import (
	"context"
	"errors"
	"strings"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
)

// Desk is the provider of the box office. StartPayment does not know it: only PayAtDesk makes its payments.
const Desk = steps.Desk

// MethodFree is the method of the desk that sets an order's prices to 0.
const MethodFree = "free"

// desk has the money in hand when its payment is committed, and staff pay refunds out.
type desk struct{ free }

func (desk) Name() string                       { return Desk }
func (desk) Void(context.Context, string) error { return ErrDeclined }

func (desk) Status(context.Context, string) (Status, error) {
	return Status{State: PaymentCaptured}, nil
}

// DeskMethod returns how a payment was made at the desk; "" for other providers.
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

// deskPayment is the payment of an order's open or next attempt. Payments of 0 are those of the provider free.
func deskPayment(o *ledger.Order, key uuid.UUID, method string) ledger.Payment {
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

// PayAtDesk pays an order with money that a person has taken. The same key again returns the same payment (again). A
// dry run changes nothing. Errors: ErrKeyReused and those of StartPayment.
func (s *Service) PayAtDesk(ctx context.Context, o *ledger.Order, key uuid.UUID, how ledger.Taking,
	dry bool) (p ledger.Payment, again bool, err error) {
	if o.Total == 0 {
		how.Method = MethodFree
	}
	for _, p := range o.Payments {
		if p.Key == key && DeskMethod(&p) != how.Method {
			return p, false, ErrKeyReused
		} else if p.Key == key {
			return p, true, nil
		}
	}
	p = deskPayment(o, key, how.Method)
	if dry {
		return p, false, s.steps.MayReserve(ctx, o)
	}
	if err := s.steps.Reserve(ctx, o); err != nil {
		return p, false, err
	}
	err = s.ledger.DeskSell(ctx, &ledger.DeskSale{Taking: how, Payments: []ledger.Payment{p},
		Waived: []int64{o.Total - p.Amount}}, s.config.Now())
	if errors.Is(err, ledger.ErrNotPaid) { // the retry finds out what has happened to the order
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
