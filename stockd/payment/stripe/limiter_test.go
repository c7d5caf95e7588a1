package stripe

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"ticketrush/stockd/order"
)

// runConcurrentCalls starts all calls at once and returns the peak concurrency. Each call takes 100 ms of synctest
// time.
func runConcurrentCalls(t *testing.T, p *limiter, calls int) (peak int) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	now, done := make(chan int, calls*2), make(chan error, calls)
	for range calls {
		go func() {
			err := p.acquire(ctx)
			if err == nil {
				now <- 1
				<-time.After(100 * time.Millisecond)
				now <- -1
				p.release()
			}
			done <- err
		}()
	}
	for range calls {
		if err := <-done; err != nil {
			t.Error(err)
		}
	}
	close(now)
	at := 0
	for n := range now {
		at += n
		peak = max(peak, at)
	}
	return peak
}

// Concurrency starts low and grows while no call is rate limited.
func TestLimiterRaisesLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &limiter{minBackoff: 200 * time.Millisecond, limit: initialConcurrency}
		if n := runConcurrentCalls(t, p, initialConcurrency*3); n < initialConcurrency || n > initialConcurrency+2 {
			t.Errorf("peak concurrency is %d", n)
		}
		if runConcurrentCalls(t, p, 10_000); p.limit != maxConcurrency {
			t.Errorf("the final limit is %d", p.limit)
		}
	})
}

// A 429 halves the limit and pauses new calls. Consecutive 429s lengthen the pause.
func TestLimiterBacksOffAfter429(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &limiter{minBackoff: time.Second, limit: 8}
		for i, limit := range []int{4, 2, 1, 1} {
			p.backOff(0)
			p.backOff(0) // within the same pause, so it counts once
			least := time.Second << i
			if pause := time.Until(p.pausedUntil); p.limit != limit || pause < least || pause >= 2*least {
				t.Errorf("pause %d lasts %v; the limit is %d, want %d", i+1, pause, p.limit, limit)
			}
			<-time.After(2 * least)
		}
		p.backOff(time.Minute)
		begun := time.Now()
		if runConcurrentCalls(t, p, 3); time.Since(begun) < time.Minute {
			t.Errorf("the pause lasted only %v", time.Since(begun))
		}
	})
}

// acquire returns order.ErrLimited after half of the context's time and removes the caller from the queue.
func TestLimiterAcquireTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &limiter{minBackoff: time.Second, limit: 1}
		if err := p.acquire(t.Context()); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		begun := time.Now()
		if err := p.acquire(ctx); !errors.Is(err, order.ErrLimited) || time.Since(begun) != 5*time.Second {
			t.Errorf("after %v: %v", time.Since(begun), err)
		}
		if err := p.acquire(t.Context()); !errors.Is(err, order.ErrLimited) {
			t.Errorf("without a deadline: %v", err)
		}
		p.release()
		if err := p.acquire(t.Context()); err != nil || len(p.waiters) != 0 {
			t.Errorf("%v, with %d waiters", err, len(p.waiters))
		}
	})
}
