package main

import "sync"

// States of a purchase in the shop's records.
const (
	reserved = "reserved" // ticketrush holds the items
	expired  = "expired"  // the hold has expired; the customer may still pay
	charged  = "charged"  // the customer has paid, and the sale is not confirmed yet
	sold     = "sold"
	refunded = "refunded"
)

// purchase is the shop's own record of an order.
type purchase struct {
	Number          string // the shop's order number; it is random, and so also protects the order's page
	State           string
	Items           []string
	Total           int64
	Hold, HoldToken string
	Payment         string // the reference at the shop's payment provider
	Order           string // the ID in ticketrush
	Version         int    // of that order, when State was last derived from it
	Refunded        map[string]int64
}

// records is the shop's database. A real shop keeps these rows on disk.
type records struct {
	mu        sync.Mutex
	purchases map[string]*purchase
	events    map[string]bool // IDs of the feed events that were handled
}

func newRecords() *records {
	return &records{purchases: map[string]*purchase{}, events: map[string]bool{}}
}

func (r *records) add(p *purchase) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.purchases[p.Number] = p
}

// update changes a purchase, and returns a copy of the result. It returns false if there is no such purchase.
func (r *records) update(number string, change func(*purchase)) (purchase, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p, ok := r.purchases[number]
	if !ok {
		return purchase{}, false
	}
	change(p)
	return *p, true
}

func (r *records) get(number string) (purchase, bool) { return r.update(number, func(*purchase) {}) }

func (r *records) handled(event string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.events[event]
}

func (r *records) markHandled(event string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events[event] = true
}
