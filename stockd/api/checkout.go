package api

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order"
)

var _ rest.Checkout = (*order.Service)(nil)

// checkoutOf returns the optional methods of order.Service, or equivalents for another implementation of Orders.
func checkoutOf(orders Orders) rest.Checkout {
	if c, ok := orders.(rest.Checkout); ok {
		return c
	}
	return basicCheckout{orders}
}

// basicCheckout implements rest.Checkout with separate calls, and without long polls.
type basicCheckout struct{ orders Orders }

func (c basicCheckout) Read(ctx context.Context, id uuid.UUID, withTickets bool) (r ledger.OrderRecord, err error) {
	r.Order, err = c.orders.Get(ctx, id)
	r.Late = r.State == order.Paying // it may be, so the caller has to look for an offer
	if err != nil || !withTickets {
		return r, err
	}
	if r.Tickets, err = c.orders.Tickets(ctx, id); err != nil {
		return r, err
	}
	if r.Rules, err = c.orders.TicketRules(ctx, r.Event); err != nil {
		return r, err
	}
	r.Changes, err = c.orders.TicketChanges(ctx, id)
	return r, err
}

func (basicCheckout) Await(context.Context, uuid.UUID)           {}
func (basicCheckout) AwaitFulfilment(context.Context, uuid.UUID) {}

func (c basicCheckout) Pay(ctx context.Context, o ledger.Order, req order.PayRequest) (ledger.Payment, bool, error) {
	return c.orders.StartPayment(ctx, o.ID, req.Key, req.Provider, req.ReturnURL)
}
