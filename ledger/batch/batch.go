// Package batch coalesces concurrent requests into one database call.
package batch

import (
	"context"
	"errors"
	"sync"
	"time"

	"ticketrush/ledger"
)

// Batcher coalesces concurrent requests: those that arrive during one call form the next batch. It uses no timer, so a
// lone request runs immediately. It runs at most one goroutine, which exits when no request is pending.
type Batcher[A, R any] struct {
	run   func(ctx context.Context, batch []A) ([]R, error)
	limit int

	mu      sync.Mutex // guards the fields below
	pending []request[A, R]
	busy    bool
	idle    chan struct{} // closed when the current goroutine exits
}

type request[A, R any] struct {
	arg  A
	done chan<- response[R] // buffered
}

type response[R any] struct {
	result R
	err    error
}

// New returns a Batcher that calls the run function with at most limit requests at a time. The function must return one
// result per request, in order, or an error for the whole batch.
func New[A, R any](limit int, run func(ctx context.Context, batch []A) ([]R, error)) *Batcher[A, R] {
	return &Batcher[A, R]{run: run, limit: limit}
}

// timeout limits the duration of one batch call. The call ignores the callers' contexts, because several callers share
// it.
const timeout = 10 * time.Second

// Do submits a request and waits for its result. If ctx is done first, Do returns, but the request still runs.
func (b *Batcher[A, R]) Do(ctx context.Context, arg A) (result R, err error) {
	done := make(chan response[R], 1)
	b.mu.Lock()
	b.pending = append(b.pending, request[A, R]{arg: arg, done: done})
	if !b.busy {
		b.busy, b.idle = true, make(chan struct{})
		go b.loop()
	}
	b.mu.Unlock()
	select {
	case a := <-done:
		return a.result, a.err
	case <-ctx.Done():
		return result, ctx.Err()
	}
}

func (b *Batcher[A, R]) loop() {
	for {
		b.mu.Lock()
		n := min(len(b.pending), b.limit)
		batch := b.pending[:n:n]
		b.pending = b.pending[n:]
		if n == 0 {
			b.busy = false
			close(b.idle)
			b.mu.Unlock()
			return
		}
		b.mu.Unlock()
		b.runBatch(batch)
	}
}

// Rest blocks until all pending requests have completed. Call it at shutdown, so that no database call outlives its
// service.
func (b *Batcher[A, R]) Rest() {
	b.mu.Lock()
	busy, idle := b.busy, b.idle
	b.mu.Unlock()
	if busy {
		<-idle
	}
}

// runBatch runs a batch and delivers the results. If the batch fails, it retries each request alone, so that one bad
// request does not fail the others. It skips the retries after a timeout or if the ledger is unavailable.
func (b *Batcher[A, R]) runBatch(batch []request[A, R]) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	args := make([]A, len(batch))
	for i, q := range batch {
		args[i] = q.arg
	}
	results, err := b.run(ctx, args)
	if err != nil && len(batch) > 1 && !errors.Is(err, ledger.ErrUnavailable) && ctx.Err() == nil {
		for i := range batch {
			b.runBatch(batch[i : i+1])
		}
		return
	}
	for i, q := range batch {
		a := response[R]{err: err}
		if err == nil {
			a.result = results[i]
		}
		q.done <- a
	}
}
