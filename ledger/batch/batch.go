// Package batch coalesces concurrent requests into one database call.
package batch

import (
	"context"

	"ticketrush/internal/batch"
)

// Batcher coalesces concurrent requests: those that arrive during one call form the next batch. It uses no timer, so a
// lone request runs immediately. It runs at most one goroutine, which exits when no request is pending.
type Batcher[A, R any] struct{ inner *batch.Batcher[A, R] }

// New returns a Batcher that calls the run function with at most limit requests at a time. The function must return one
// result per request, in order, or an error for the whole batch.
func New[A, R any](limit int, run func(ctx context.Context, batch []A) ([]R, error)) *Batcher[A, R] {
	return &Batcher[A, R]{batch.New(limit, nil, run)}
}

// Do submits a request and waits for its result. If ctx is done first, Do returns, but the request still runs.
func (b *Batcher[A, R]) Do(ctx context.Context, arg A) (result R, err error) {
	return b.inner.Do(ctx, arg)
}

// Rest blocks until all pending requests have completed. Call it at shutdown, so that no database call outlives its
// service.
func (b *Batcher[A, R]) Rest() { b.inner.Wait() }
