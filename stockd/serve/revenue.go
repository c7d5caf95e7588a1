package serve

import (
	"context"
	"sync"
	"time"

	"ticketrush/stockd/stock"
)

const (
	takingsFor    = 10 * time.Second // the ledger adds up an event's sales at most this often
	takingsWithin = time.Second      // for all events of one status
)

// takings keeps what the sold tickets of events cost, so that open admin pages put little load on the ledger.
type takings struct {
	mu sync.Mutex
	of map[stock.EventID]taken // guarded by mu
}

type taken struct {
	at     time.Time
	amount int64
}

// gross is what an event's sold tickets cost, in minor units. While the ledger does not answer it is the last sum.
func (s *status) gross(ctx context.Context, event stock.EventID, now time.Time) int64 {
	s.takings.mu.Lock()
	defer s.takings.mu.Unlock()
	last := s.takings.of[event]
	if now.Sub(last.at) < takingsFor || ctx.Err() != nil {
		return last.amount
	}
	last.at = now
	if segments, err := s.node.Ledger().SegmentSales(ctx, event); err == nil {
		last.amount = 0
		for _, g := range segments {
			last.amount += g.Amount
		}
	}
	s.takings.of[event] = last
	return last.amount
}
