package stripe

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"ticketrush/stockd/order"
)

// Parameters of the limiter. Its concurrency limit starts at initialConcurrency and grows up to maxConcurrency.
const (
	initialConcurrency = 8
	maxConcurrency     = 64
	// maxBackoffDoublings is the maximum number of times that consecutive 429s double the pause.
	maxBackoffDoublings = 5
	// defaultAcquireTimeout bounds the wait in acquire if the context has no deadline. maxPause caps Retry-After, because
	// authorisations expire.
	defaultAcquireTimeout = 5 * time.Second
	maxPause              = 10 * time.Minute
)

// limiter adapts the concurrency of background calls (captures, voids, refunds and status queries) to Stripe's rate
// limits, by additive increase and multiplicative decrease (AIMD). Waiting calls start in FIFO order. While calls are
// waiting, a limit of n grows by one after n calls have completed. A 429 response, even to a buyer's request, halves
// the limit and pauses new calls.
type limiter struct {
	minBackoff time.Duration // the shortest pause after a 429

	mu          sync.Mutex // guards the fields below
	limit       int        // maximum number of concurrent calls
	inFlight    int
	completed   int       // calls completed since limit last changed
	backoffs    int       // consecutive pauses with no call completed between them
	pausedUntil time.Time // no call starts before this time
	timerSet    bool      // a timer will call resume
	waiters     []chan struct{}
}

// acquire blocks until a call may start. It waits for at most half of the time until ctx's deadline, leaving the other
// half for the call, and returns order.ErrLimited if that wait times out. After success the caller must call release.
func (p *limiter) acquire(ctx context.Context) error {
	timeout := defaultAcquireTimeout
	if end, ok := ctx.Deadline(); ok {
		timeout = time.Until(end) / 2
	}
	wait, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ready := make(chan struct{})
	p.mu.Lock()
	p.waiters = append(p.waiters, ready)
	p.admitWaiters()
	p.mu.Unlock()
	select {
	case <-ready:
		return nil
	case <-wait.Done():
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.Index(p.waiters, ready)
	if i < 0 {
		return nil // admitted just as the timeout expired
	}
	p.waiters = slices.Delete(p.waiters, i, i+1)
	return fmt.Errorf("%w: timed out behind other calls to Stripe", order.ErrLimited)
}

// admitWaiters starts waiting calls up to the limit, or sets a timer if the limiter is paused. p.mu must be held.
func (p *limiter) admitWaiters() {
	if left := time.Until(p.pausedUntil); left > 0 {
		if !p.timerSet {
			p.timerSet = true
			time.AfterFunc(left, p.resume)
		}
		return
	}
	for len(p.waiters) > 0 && p.inFlight < p.limit {
		close(p.waiters[0])
		p.waiters = p.waiters[1:]
		p.inFlight++
	}
}

func (p *limiter) resume() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timerSet = false
	p.admitWaiters()
}

// release records that a call has completed and admits waiting calls.
func (p *limiter) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.inFlight--
	if time.Now().After(p.pausedUntil) {
		p.backoffs = 0
		p.completed++
		if p.completed >= p.limit && len(p.waiters) > 0 {
			p.limit, p.completed = min(p.limit+1, maxConcurrency), 0
		}
	}
	p.admitWaiters()
}

// backOff handles a 429: it halves the limit and pauses new calls for at least retryAfter, up to maxPause. Further 429s
// during the pause can extend it but do not halve the limit again.
func (p *limiter) backOff(retryAfter time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if now.After(p.pausedUntil) {
		p.limit, p.completed = max(1, p.limit/2), 0
		pause := p.minBackoff << min(p.backoffs, maxBackoffDoublings)
		p.backoffs++
		p.pausedUntil = now.Add(pause + rand.N(pause))
	}
	if end := now.Add(min(retryAfter, maxPause)); end.After(p.pausedUntil) {
		p.pausedUntil = end
	}
}
