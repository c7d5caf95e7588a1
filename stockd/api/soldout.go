package api

import (
	"sync"
	"time"

	"ticketrush/stockd/stock"
)

// soldOutFor is how long a confirmed sold-out is believed. A refund can end it, or a new capacity.
const soldOutFor = time.Second

// soldOut remembers which segments have said, after a commit, that all is sold, so that the crowd that comes too late
// costs the ledger one question per segment and second and not one for each person. Its size is bounded by the number
// of segments.
type soldOut struct {
	mu sync.Mutex
	at map[soldKey]soldSince // guarded by mu
}

type soldSince struct {
	time.Time
	version int32 // of the event
}

type soldKey struct {
	event   stock.EventID
	segment stock.SegmentNo
}

func (s *soldOut) confirm(ev *event, segment stock.SegmentNo, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.at == nil {
		s.at = map[soldKey]soldSince{}
	}
	s.at[soldKey{ev.Number, segment}] = soldSince{now, ev.Version}
}

func (s *soldOut) confirmed(ev *event, segment stock.SegmentNo, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, ok := s.at[soldKey{ev.Number, segment}]
	return ok && at.version == ev.Version && now.Sub(at.Time) < soldOutFor
}
