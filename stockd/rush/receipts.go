package rush

import (
	"fmt"
	"time"

	"ticketrush/client/shop"
)

// ackedOrder is an order that the API acknowledged to a fan.
type ackedOrder struct {
	id, token string
	seats     int
	paid      bool // the fan saw the state "paid" or "issued"
	lines     []string
}

// receipts records the orders and tickets that fans received, for the final check.
type receipts struct {
	orders  map[string]*ackedOrder
	tickets map[string]string // ticket ID by seat or unit
	doubled []string          // seats with two tickets
	lost    []string          // holds that disappeared before their deadline
}

func newReceipts() receipts {
	return receipts{orders: map[string]*ackedOrder{}, tickets: map[string]string{}}
}

// recordOrder records an acknowledged order.
func (t *tally) recordOrder(now time.Time, o shop.Order) {
	t.update(now, func(c *Counts, _ *Row) {
		c.Orders++
		t.receipts.orders[o.ID] = &ackedOrder{id: o.ID, token: o.Token, seats: len(o.Lines), lines: shop.Labels(o.Lines)}
	})
}

// recordPayment records that a fan saw an order as paid. The took parameter is the time since the fan confirmed the
// payment.
func (t *tally) recordPayment(now time.Time, order string, took time.Duration) {
	t.update(now, func(c *Counts, r *Row) {
		p := t.receipts.orders[order]
		if p == nil || p.paid {
			return
		}
		p.paid = true
		c.Paid++
		c.PaidSeats += p.seats
		r.Sold += p.seats
		t.pay.add(took)
	})
}

// recordTickets records an order's tickets and detects a second ticket for the same seat.
func (t *tally) recordTickets(now time.Time, took time.Duration, tickets []shop.Ticket) {
	t.update(now, func(c *Counts, _ *Row) {
		c.Issued++
		t.issue.add(took)
		for _, ticket := range tickets {
			if other, ok := t.receipts.tickets[ticket.Seat]; ok && other != ticket.ID {
				t.receipts.doubled = append(t.receipts.doubled, fmt.Sprintf("%s: tickets %s and %s", ticket.Seat, other, ticket.ID))
				continue
			} else if ok {
				continue
			}
			t.receipts.tickets[ticket.Seat] = ticket.ID
			c.IssuedSeats++
		}
	})
}

// recordLostHold records a hold that disappeared before its deadline.
func (t *tally) recordLostHold(now time.Time, hold, why string) {
	t.update(now, func(*Counts, *Row) { t.receipts.lost = append(t.receipts.lost, hold+": "+why) })
}
