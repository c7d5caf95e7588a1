package chaos

import (
	"context"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// rateLimiter spaces operations evenly at a configurable rate.
type rateLimiter struct {
	mu    sync.Mutex // guards the fields below
	every time.Duration
	next  time.Time
}

// burstWindow limits the burst after an idle period: at most this much unused time is credited.
const burstWindow = 50 * time.Millisecond

func (p *rateLimiter) set(perSecond int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.every = time.Second / time.Duration(perSecond)
}

// wait blocks until the next operation may start or ctx is done.
func (p *rateLimiter) wait(ctx context.Context) {
	p.mu.Lock()
	now := time.Now()
	if earliest := now.Add(-burstWindow); p.next.Before(earliest) {
		p.next = earliest
	}
	at := p.next
	p.next = at.Add(p.every)
	p.mu.Unlock()
	if d := at.Sub(now); d > 0 {
		_ = shop.Sleep(ctx, d) // the caller's next call reports a cancellation
	}
}
