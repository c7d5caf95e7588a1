package node

import (
	"context"
	"sync"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// pastCache has the counts of events that are over, as they were last read from the ledger: no owner reports them.
type pastCache struct {
	mu  sync.Mutex
	all map[stock.EventID]*pastCounts // no more than there are events
}

type pastCounts struct {
	mu     sync.Mutex // held while the ledger is read, so that one request reads for all
	counts ledger.Stock
	at     time.Time
}

const (
	pastTTL     = 2 * time.Second // counts of a past event are read again after that
	pastTimeout = time.Second     // and for so long the ledger may take
)

// pastStock reads what Counts returns for an event that is over.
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
		n.log.Warn("the counts of an event that is over could not be read", "event", e.Slug, "error", err)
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

// loadPastAvailability gives the board of an event that is over what no owner has reported to it.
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
