package rush

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// checkers is the number of orders that are checked concurrently.
const checkers = 32

// checkOrders is the final check of a load test. It fetches every acknowledged order with its tickets, then the event's
// availability, and stores the results in s.
func (s *Summary) checkOrders(ctx context.Context, w *world, ops *shop.Client, show func(Progress)) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	t := w.tally
	t.mu.Lock()
	orders := make([]*ackedOrder, 0, len(t.receipts.orders))
	for _, p := range t.receipts.orders {
		orders = append(orders, p)
	}
	t.mu.Unlock()

	audit := newAudit()
	next := make(chan *ackedOrder)
	var workers sync.WaitGroup
	until := time.Now().Add(3 * w.config.settle) // allows payments still in flight to complete
	for range checkers {
		v := w.observer()
		workers.Go(func() {
			for p := range next {
				audit.checkOrder(p, fetchFinalOrder(ctx, v, p, until))
			}
		})
	}
	for i, p := range orders {
		if show != nil && i%50 == 0 {
			progress := t.progress(time.Now())
			progress.Phase, progress.Checked, progress.ToCheck = "check", i, len(orders)
			show(progress)
		}
		next <- p
	}
	close(next)
	workers.Wait()
	s.SeatsPaid, s.TicketsIssued, s.Unsettled = audit.paid, len(audit.tickets), audit.unsettled
	s.Oversold, s.Lost = audit.duplicates, audit.lost
	s.After = s.awaitAvailability(ctx, w, ops)
	s.SeatsSold = s.After.Sold - s.Before.Sold
}

// awaitAvailability polls the availability until it shows no held seats and at least the paid ones as sold, for at most
// Config.settle. A node's counts can be seconds late without being marked stale, if it has missed an owner's report.
func (s *Summary) awaitAvailability(ctx context.Context, w *world, v *shop.Client) (a shop.Availability) {
	until := time.Now().Add(w.config.settle)
	for {
		got, err := w.readCurrentCounts(ctx, v)
		if err == nil {
			a = got
			if !a.Stale && a.Held == 0 && a.Sold-s.Before.Sold >= s.SeatsPaid {
				return a
			}
		}
		if time.Now().After(until) || ctx.Err() != nil {
			return a
		}
	}
}

// countsLag is how long a sale normally takes to appear in a node's counts. Nodes reuse a response for 200 ms.
const countsLag = 500 * time.Millisecond

// readCurrentCounts returns an availability that includes the sales made before the call. The verdict must not use the
// fans' URL: the edge's stock_counts caches it, so it could hide an oversell or miss the last purchases.
func (w *world) readCurrentCounts(ctx context.Context, v *shop.Client) (shop.Availability, error) {
	if err := shop.Sleep(ctx, countsLag); err != nil {
		return shop.Availability{}, err
	}
	var doc struct {
		Stale    bool
		Totals   shop.Availability
		Segments []struct {
			Section string
			Area    bool
			Free    int
		}
	}
	// seats=0 is the default, but the edge forwards a request that spells it out, and the response is marked no-cache.
	_, _, err := v.Do(ctx, shop.Call{Method: http.MethodGet, Path: w.eventPath("/availability?seats=0"), Into: &doc})
	a := doc.Totals
	a.Stale, a.AreaFree = doc.Stale, map[string]int{}
	for _, segment := range doc.Segments {
		if segment.Area {
			a.AreaFree[segment.Section] += segment.Free
		}
	}
	return a, err
}

// finalOrder is the state of an order after the load test.
type finalOrder struct {
	order   shop.Order
	tickets []shop.Ticket
	ready   bool
	err     error
}

// fetchFinalOrder fetches an order and its tickets. While payment or issuance is in progress, it polls until the
// deadline.
func fetchFinalOrder(ctx context.Context, v *shop.Client, p *ackedOrder, until time.Time) (f finalOrder) {
	for {
		f = finalOrder{}
		f.order, f.err = v.ReadOrder(ctx, p.id, p.token)
		if f.err == nil && f.order.State == "issued" {
			f.tickets, f.ready, f.err = v.Tickets(ctx, p.id, p.token)
		}
		moving := f.err == nil && (f.order.State == "paying" || f.order.State == "paid" ||
			f.order.State == "issued" && !f.ready)
		if !moving || time.Now().After(until) || shop.Sleep(ctx, 500*time.Millisecond) != nil {
			return f
		}
	}
}

// audit accumulates the results of the final check.
type audit struct {
	mu         sync.Mutex // guards the fields below
	paid       int
	tickets    map[string]string // ticket ID by seat or unit
	ids        map[string]bool
	duplicates []string
	lost       []string
	unsettled  []string
}

func newAudit() *audit { return &audit{tickets: map[string]string{}, ids: map[string]bool{}} }

// checkOrder compares an acknowledged order with its final state.
func (a *audit) checkOrder(p *ackedOrder, f finalOrder) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if f.err != nil {
		a.lost = append(a.lost, fmt.Sprintf("order %s was acknowledged and cannot be read: %v", p.id, f.err))
		return
	}
	lines, promised := slices.Sorted(slices.Values(shop.Labels(f.order.Lines))), slices.Sorted(slices.Values(p.lines))
	if !slices.Equal(lines, promised) {
		a.lost = append(a.lost, fmt.Sprintf("order %s was for %v and is for %v", p.id, promised, lines))
	}
	switch f.order.State {
	case "issued":
		a.paid += len(lines)
		a.checkTickets(p, f.tickets)
	case "paid":
		a.paid += len(lines)
		a.unsettled = append(a.unsettled, fmt.Sprintf("order %s is paid and has no tickets", p.id))
	case "expired", "cancelled", "refunded":
		if p.paid {
			a.lost = append(a.lost, fmt.Sprintf("order %s was answered as paid and is %s", p.id, f.order.State))
		}
	case "pending_payment":
		if p.paid {
			a.lost = append(a.lost, fmt.Sprintf("order %s was answered as paid and waits for a payment", p.id))
		}
	default:
		a.unsettled = append(a.unsettled, fmt.Sprintf("order %s is %s", p.id, f.order.State))
	}
}

func (a *audit) checkTickets(p *ackedOrder, tickets []shop.Ticket) {
	if len(tickets) != p.seats {
		a.lost = append(a.lost, fmt.Sprintf("order %s is for %d places and has %d tickets", p.id, p.seats, len(tickets)))
	}
	for _, ticket := range tickets {
		if other, taken := a.tickets[ticket.Seat]; taken {
			a.duplicates = append(a.duplicates, fmt.Sprintf("%s: tickets %s and %s", ticket.Seat, other, ticket.ID))
			continue
		}
		if a.ids[ticket.ID] {
			a.duplicates = append(a.duplicates, fmt.Sprintf("ticket %s is there twice", ticket.ID))
			continue
		}
		a.tickets[ticket.Seat], a.ids[ticket.ID] = ticket.ID, true
	}
}
