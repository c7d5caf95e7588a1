package ledger

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// Aliases for the order types of package steps, in which the ledger returns orders.
type (
	Order   = steps.Order
	Line    = steps.Line
	Payment = steps.Payment
	Late    = steps.LatePayment
)

// OrderMove changes an order's state and appends to its history. It returns false if the order is not in the expected
// state or has a later payment attempt, and an error if the transition is not allowed.
func (l *DB) OrderMove(ctx context.Context, id uuid.UUID, from, to steps.State, event string, attempt int32,
	reason string, now time.Time) (bool, error) {
	return l.Queries.OrderMove(ctx, db.OrderMoveParams{ID: id, FromState: int16(from), ToState: int16(to),
		Event: event, Attempt: attempt, Reason: reason, Now: now})
}

// OrderExpire expires an order that was not paid in time, and in the same transaction enqueues the calls that void the
// attempt's payments. It returns false if the order is not in the expected state or has a later payment attempt.
func (l *DB) OrderExpire(ctx context.Context, id uuid.UUID, from steps.State, attempt int32, reason string,
	now time.Time) (bool, error) {
	return l.Queries.OrderExpire(ctx, id, int16(from), attempt, reason, now)
}

// OrderStuck marks a paying order as stuck because its provider does not respond. The provider is polled until the
// given time.
func (l *DB) OrderStuck(ctx context.Context, id uuid.UUID, attempt int32, reason string, until,
	now time.Time) (bool, error) {
	return l.Queries.OrderMove(ctx, db.OrderMoveParams{
		ID: id, FromState: int16(steps.Paying), ToState: int16(steps.Stuck), Event: steps.EventDeadline,
		Attempt: attempt, Reason: reason, PayingUntil: nullTime(until), Now: now,
	})
}

// Results of Issue.
const (
	IssuedNow     int32 = iota
	IssuedAlready       // already issued
	IssuedNotSold       // a seat is not sold yet
	IssuedNotPaid       // the order is in another state
)

// NewTicket is a ticket to be issued.
type NewTicket struct {
	ID   uuid.UUID
	Seat stock.SeatID
	Code string
}

// NewIssue holds an order to be issued, with its payment and tickets.
type NewIssue struct {
	Order   uuid.UUID
	Payment uuid.UUID
	Tickets []NewTicket // one for each seat of the order
}

// Issue records the capture of payments, posts it to the accounts, and issues the tickets of the orders, all in one
// transaction. It returns one of the Issued constants for each order. On error no order was issued; retry the orders
// one by one to find the one that the ledger rejects.
func (l *DB) Issue(ctx context.Context, orders []NewIssue, now time.Time) ([]int32, error) {
	p := db.IssueParams{Now: now}
	for i, o := range orders {
		p.Orders = append(p.Orders, o.Order)
		p.Payments = append(p.Payments, o.Payment)
		for _, t := range o.Tickets {
			p.TicketOrders = append(p.TicketOrders, int32(i+1))
			p.Tickets = append(p.Tickets, t.ID)
			p.Seats = append(p.Seats, int64(t.Seat))
			p.Codes = append(p.Codes, t.Code)
		}
	}
	found, err := l.Queries.Issue(ctx, p)
	if err == nil && len(found) != len(orders) {
		err = errors.New("the number of results does not match the number of orders to issue")
	}
	return found, err
}

// LoosePins returns up to limit orders with stale pins (seat reservations for a payment attempt) that no node has
// released yet, perhaps because of a crash. The Attempt and Hold fields come from the pins. Lines, payments and prices
// are not set.
func (l *DB) LoosePins(ctx context.Context, limit int32) ([]Order, error) {
	rows, err := l.PinsToFree(ctx, limit)
	if err != nil {
		return nil, err
	}
	pins := make([]Order, 0, len(rows))
	for _, r := range rows {
		pins = append(pins, Order{ID: r.OrderID.UUID, Attempt: r.Attempt, Hold: r.Hold, Event: r.Event, Segment: r.Segment,
			State: steps.State(r.State)})
	}
	return pins, nil
}

// OrderStateName returns the display name of an order state.
func OrderStateName(s int16) string { return steps.State(s).String() }

// OrderSummary is an order in a listing. Quantity is its original number of tickets. Offered is true while an offer of
// replacement seats awaits the buyer's decision.
type OrderSummary = db.OrdersKnownRow

// FoundOrder is an order in a search result.
type FoundOrder = db.OrdersFoundRow
