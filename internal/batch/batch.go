// Package batch coalesces concurrent requests into one database call.
package batch

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"ticketrush/internal/pgconn"
)

// Batcher coalesces concurrent requests: those that arrive during one call form the next batch. A request never joins a
// call that has begun, so a read sees every commit that preceded it. A Batcher runs at most one goroutine, which exits
// when no request is pending.
type Batcher[A, R any] struct {
	run   func(ctx context.Context, batch []A) ([]R, error)
	limit int
	turns *Turns

	mu      sync.Mutex // guards the fields below
	pending []*request[A, R]
	busy    bool
	idle    chan struct{} // closed when the current goroutine exits
}

type request[A, R any] struct {
	arg    A
	result R
	err    error
	done   chan struct{} // closed when result and err are set
}

// New returns a Batcher that calls the run function with at most limit requests at a time. The function must return one
// result per request, in order, or an error for the whole batch. If turns is nil, each call starts immediately.
func New[A, R any](limit int, turns *Turns, run func(ctx context.Context, batch []A) ([]R, error)) *Batcher[A, R] {
	return &Batcher[A, R]{run: run, limit: limit, turns: turns}
}

// timeout limits the duration of one batch call. The call ignores the callers' contexts, because several callers share
// it.
const timeout = 10 * time.Second

// Do submits a request and waits for its result. If ctx is done first, Do returns, but the request still runs.
func (b *Batcher[A, R]) Do(ctx context.Context, arg A) (result R, err error) {
	q := &request[A, R]{arg: arg, done: make(chan struct{})}
	b.mu.Lock()
	b.pending = append(b.pending, q)
	if !b.busy {
		b.busy, b.idle = true, make(chan struct{})
		go b.loop()
	}
	b.mu.Unlock()
	select {
	case <-q.done:
		return q.result, q.err
	case <-ctx.Done():
		return result, ctx.Err()
	}
}

func (b *Batcher[A, R]) loop() {
	for {
		b.mu.Lock()
		waiting := len(b.pending)
		if waiting == 0 {
			b.busy, b.pending = false, nil
			close(b.idle)
			b.mu.Unlock()
			return
		}
		b.mu.Unlock()
		release := b.turns.Take(waiting)
		b.mu.Lock()
		n := min(len(b.pending), b.limit)
		batch := slices.Clip(b.pending[:n])
		b.pending = b.pending[n:]
		b.mu.Unlock()
		b.runBatch(batch)
		release()
	}
}

// Wait blocks until all pending requests have completed. Call it at shutdown, so that no database call outlives its
// service.
func (b *Batcher[A, R]) Wait() {
	b.mu.Lock()
	busy, idle := b.busy, b.idle
	b.mu.Unlock()
	if busy {
		<-idle
	}
}

// runBatch runs a batch and delivers the results. If the batch fails, it retries each request alone, so that one bad
// request does not fail the others. It skips the retries after a timeout or if the database is unavailable.
func (b *Batcher[A, R]) runBatch(batch []*request[A, R]) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	args := make([]A, len(batch))
	for i, q := range batch {
		args[i] = q.arg
	}
	results, err := b.run(ctx, args)
	if err != nil && len(batch) > 1 && !errors.Is(err, pgconn.ErrUnavailable) && ctx.Err() == nil {
		for i := range batch {
			b.runBatch(batch[i : i+1])
		}
		return
	}
	for i, q := range batch {
		if q.err = err; err == nil {
			q.result = results[i]
		}
		close(q.done)
	}
}
