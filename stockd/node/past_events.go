package node

import (
	"context"
	"sync"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// pastCache caches the counts of past events. They are read from the ledger, because no owner reports them.
type pastCache struct {
	mu  sync.Mutex
	all map[stock.EventID]*pastCounts // at most one entry per event
}

type pastCounts struct {
	mu     sync.Mutex // held during the read, so that concurrent requests share it
	counts ledger.Stock
	at     time.Time
}

const (
	pastTTL     = 2 * time.Second // how long the counts of a past event are cached
	pastTimeout = time.Second     // timeout for reading them
)

// pastStock returns the counts of a past event from the cache or the ledger.
func (n *Node) pastStock(e *Event) (counts ledger.Stock, asOf time.Time, stale bool) {
	n.past.mu.Lock()
	if n.past.all == nil {
		n.past.all = map[stock.EventID]*pastCounts{}
	}
	p := n.past.all[e.Number]
	if p == nil {
		p = &pastCounts{}
		n.past.all[e.Number] = p
	}
	n.past.mu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.at) < pastTTL {
		return p.counts, p.at, false
	}
	ctx, cancel := context.WithTimeout(n.ctx, pastTimeout)
	defer cancel()
	read, err := n.store.stock.StockOf(ctx, e.Number, e.SegmentNumbers(), len(e.Allocations) > 0)
	if err != nil {
		n.log.Warn("cannot read the counts of a past event", "event", e.Slug, "error", err)
		return p.counts, p.at, true
	}
	p.at, p.counts = time.Now(), read
	return p.counts, p.at, false
}

// pastSeats reads the states of a segment's seats from the ledger.
func (n *Node) pastSeats(ctx context.Context, event stock.EventID, s *Segment,
	allocations uint64) ([]stock.State, error) {
	read, err := n.store.stock.StockOf(ctx, event, []stock.SegmentNo{s.No}, true)
	if err != nil {
		return nil, err
	}
	states := make([]stock.State, s.Capacity)
	for i := range states {
		states[i] = read[s.No].SeatIn(i, allocations)
	}
	return states, nil
}

// loadPastAvailability fills the availability of a past event from the ledger.
func (n *Node) loadPastAvailability(e *Event) {
	counts, _, stale := n.pastStock(e)
	if stale {
		return
	}
	states := make([]owner.SegmentState, 0, len(counts))
	for _, s := range counts {
		states = append(states, *s)
	}
	n.availability.get(e.Number).merge(states, time.Now())
}
