package serve

import (
	"context"
	"sync"
	"time"

	"ticketrush/stockd/stock"
)

const (
	revenueTTL     = 10 * time.Second // how long an event's revenue is cached
	revenueTimeout = time.Second      // for all revenue queries of one status request
)

// revenueCache caches each event's gross revenue, so that open admin pages put little load on the ledger.
type revenueCache struct {
	mu sync.Mutex
	of map[stock.EventID]cachedRevenue // guarded by mu
}

type cachedRevenue struct {
	at     time.Time
	amount int64
}

// gross returns the total price of an event's sold tickets, in minor units. If the query fails, it returns the cached
// value.
func (s *status) gross(ctx context.Context, event stock.EventID, now time.Time) int64 {
	s.revenue.mu.Lock()
	defer s.revenue.mu.Unlock()
	last := s.revenue.of[event]
	if now.Sub(last.at) < revenueTTL || ctx.Err() != nil {
		return last.amount
	}
	last.at = now
	if segments, err := s.node.Ledger().SegmentSales(ctx, event); err == nil {
		last.amount = 0
		for _, g := range segments {
			last.amount += g.Amount
		}
	}
	s.revenue.of[event] = last
	return last.amount
}
