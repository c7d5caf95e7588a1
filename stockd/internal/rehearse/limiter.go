package rehearse

import (
	"context"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// burst is the unused time that the limiter may make up for, since timers are less precise than its interval.
const burst = 20 * time.Millisecond

// limiter spaces requests evenly. It is safe for concurrent use.
type limiter struct {
	interval time.Duration

	mu   sync.Mutex
	next time.Time // when the next request may start
}

// delay returns the time until a request may start. It is not positive if one may start now.
func (l *limiter) delay(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.next.Sub(now)
}

// reserve books a request, and returns the time until it may start.
func (l *limiter) reserve(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	delay := max(l.next.Sub(now), -burst)
	l.next = now.Add(delay + l.interval)
	return delay
}

// wait blocks until a request may start.
func (l *limiter) wait(ctx context.Context) error {
	if delay := l.reserve(time.Now()); delay > 0 {
		return shop.Sleep(ctx, delay)
	}
	return nil
}
