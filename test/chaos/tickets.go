package chaos

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// receipt is a ticket that a buyer received.
type receipt struct {
	shop.Ticket
	order    string
	received time.Time
	returned time.Time // when the buyer requested a refund or chargeback; zero if never
}

func (r receipt) kept() bool { return r.returned.IsZero() }

// receipts records every ticket that a buyer received, independently of the ledger.
type receipts struct {
	mu  sync.Mutex
	all []receipt // in the order of arrival
}

func (r *receipts) add(order string, tickets []shop.Ticket, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range tickets {
		r.all = append(r.all, receipt{Ticket: t, order: order, received: now})
	}
}

// markReturned records that the tickets for some seats of an order may be void from now on.
func (r *receipts) markReturned(order string, seats []string, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.all {
		if t := &r.all[i]; t.order == order && slices.Contains(seats, t.Seat) {
			t.returned = now
		}
	}
}

func (r *receipts) list() []receipt {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.all)
}

// doubleSales describes each pair of different tickets for one seat that were valid at the same time.
func doubleSales(tickets []receipt) (found []string) {
	bySeat := map[string][]receipt{}
	for _, t := range tickets {
		for _, other := range bySeat[t.Seat] {
			if other.ID != t.ID && (other.kept() || t.received.Before(other.returned)) &&
				(t.kept() || other.received.Before(t.returned)) {
				found = append(found, fmt.Sprintf("%s (%s and %s)", t.Seat, other.ID, t.ID))
			}
		}
		bySeat[t.Seat] = append(bySeat[t.Seat], t)
	}
	return found
}

// judgeScans evaluates the results of scanning the tickets at one entrance; green[i] reports whether tickets[i] was
// accepted. It returns the number of accepted tickets, the seats accepted more than once, and the seats whose ticket
// was rejected although the buyer had not returned it.
func judgeScans(tickets []receipt, green []bool) (admitted int, twice, rejected []string) {
	bySeat, byID := map[string]int{}, map[string]bool{}
	for i, t := range tickets {
		if !green[i] {
			continue
		}
		admitted++
		byID[t.ID] = true
		if bySeat[t.Seat]++; bySeat[t.Seat] == 2 {
			twice = append(twice, t.Seat)
		}
	}
	for _, t := range tickets {
		if t.kept() && !byID[t.ID] {
			rejected = append(rejected, t.Seat)
		}
	}
	return admitted, twice, rejected
}
