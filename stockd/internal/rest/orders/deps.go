package orders

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// Orders lists the methods of order.Service that this package calls.
type Orders interface {
	PayAtDesk(ctx context.Context, o *ledger.Order, key uuid.UUID, how ledger.Taking,
		dry bool) (p ledger.Payment, again bool, err error)
	Open(ctx context.Context, r order.OpenRequest) (ledger.Order, stock.Answer, error)
	Get(ctx context.Context, id uuid.UUID) (ledger.Order, error)
	Known(ctx context.Context, orders, tickets []uuid.UUID) ([]ledger.OrderSummary, []ledger.TicketSummary, error)
	Cancel(ctx context.Context, id uuid.UUID, request stock.Request) (ledger.Order, error)
	Leave(ctx context.Context, id uuid.UUID, request stock.Request) (ledger.Order, error)
	Offer(ctx context.Context, o *ledger.Order) (*ledger.Late, error)
	AnswerOffer(ctx context.Context, id uuid.UUID, yes bool) (again bool, err error)
	Refund(ctx context.Context, wish *ledger.RefundRequest) (again bool, err error)
	Refunds(ctx context.Context, order uuid.UUID) ([]ledger.Refund, error)
	Invoices(ctx context.Context, order uuid.UUID) ([]ledger.Invoice, error)
	AttemptsLeft(o *ledger.Order) int32
	Webhook(ctx context.Context, provider string, body []byte, header map[string][]string) error
	Tickets(ctx context.Context, order uuid.UUID) ([]ledger.Ticket, error)
}

// invoicing lists the optional methods of Orders, which add recipients and tax rates to invoices.
type invoicing interface {
	Billing(ctx context.Context, id uuid.UUID) (*contact.Billing, error)
	SetBilling(ctx context.Context, id uuid.UUID, details contact.Billing) error
	LineTaxes(ctx context.Context, id uuid.UUID) ([]order.LineTax, error)
}

var _ invoicing = (*order.Service)(nil)
