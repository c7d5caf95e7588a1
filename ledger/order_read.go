package ledger

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/internal/bulk"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// OrderRecord is an order with related rows from the same snapshot.
type OrderRecord struct {
	Order
	Late bool // the order is paying only because a late payment is waiting for seats
	OrderTickets
}

// OrderTickets holds the tickets of an order, and what determines the changes that they allow.
type OrderTickets struct {
	Tickets []Ticket // including void ones, sorted by seat and issue time
	Changes map[stock.SeatID]LineChanges
	Rules   TicketRules
}

// OrderRead returns an order with its lines and payments, and optionally its tickets, or ErrNotFound. Concurrent calls
// share one statement.
func (l *DB) OrderRead(ctx context.Context, id uuid.UUID, withTickets bool) (OrderRecord, error) {
	r, err := l.bulk.Order(ctx, bulk.OrderRead{ID: id, WithTickets: withTickets})
	if err != nil {
		return OrderRecord{}, err
	}
	o := OrderRecord{Late: r.Late, Order: Order{
		ID: id, Event: r.Event, Segment: r.Segment, Part: r.Part, Hold: r.Hold, State: steps.State(r.State), Ver: r.Ver,
		Attempt: r.Attempt, Buyer: r.BuyerRef, Total: r.Total, Currency: r.Currency, HoldUntil: r.Deadline,
		PayingUntil: r.PayingUntil.Time, CreatedAt: r.CreatedAt, HoldMaxUntil: r.MaxExpiresAt, UpdatedAt: r.UpdatedAt,
		Reference: r.Reference, Metadata: r.Metadata.RawMessage,
		Consent: steps.Consent{Version: r.ConsentVersion.Int32, At: r.ConsentAt.Time},
	}}
	err = json.Unmarshal(r.Lines, &o.Lines)
	if string(r.Payments) != "[]" {
		err = errors.Join(err, json.Unmarshal(r.Payments, &o.Payments))
	}
	if withTickets {
		o.Rules = defaultTicketRules
		err = errors.Join(err, json.Unmarshal(r.Tickets, &o.OrderTickets))
	}
	return o, err
}

// OrderGet returns an order with its lines and payments, or ErrNotFound.
func (l *DB) OrderGet(ctx context.Context, id uuid.UUID) (Order, error) {
	r, err := l.OrderRead(ctx, id, false)
	return r.Order, err
}

// TicketsOfOrder returns the tickets of an order, including void ones, sorted by seat and issue time.
func (l *DB) TicketsOfOrder(ctx context.Context, order uuid.UUID) ([]Ticket, error) {
	r, err := l.OrderRead(ctx, order, true)
	if errors.Is(err, ErrNotFound) {
		return []Ticket{}, nil
	}
	return r.Tickets, err
}

// PaidOrder is a paid order whose tickets are not issued yet. Its Payments field holds only the successful payment.
type PaidOrder struct {
	Order
	EventUID   uuid.UUID
	ValidUntil time.Time // expiry of its tickets
	Goods      bool      // it gets no tickets
}

// OrdersPaid returns the orders among ids that are paid but not issued. Their lines have only Seat and Type set.
func (l *DB) OrdersPaid(ctx context.Context, ids []uuid.UUID) (map[uuid.UUID]PaidOrder, error) {
	text, err := l.Queries.OrdersPaid(ctx, ids)
	if err != nil {
		return nil, err
	}
	return decodePaid(text)
}

// decodePaid decodes the result of ledger.orders_paid.
func decodePaid(text []byte) (map[uuid.UUID]PaidOrder, error) {
	var list []PaidOrder
	err := json.Unmarshal(text, &list)
	orders := make(map[uuid.UUID]PaidOrder, len(list))
	for _, o := range list {
		if len(o.Payments) == 0 { // callers index the list, and report the zero payment as a violated invariant
			o.Payments = []Payment{{OrderID: o.ID}}
		}
		orders[o.ID] = o
	}
	return orders, err
}
