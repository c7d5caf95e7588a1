package batch_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"ticketrush/internal/batch"
	"ticketrush/internal/pgconn"
)

// Wait waits for a running call even after its caller has given up.
func TestWaitWaitsForAbandonedCall(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		b := batch.New(4, nil, func(_ context.Context, batch []int) ([]int, error) {
			<-release
			return batch, nil
		})
		b.Wait() // returns at once when idle
		ctx, leave := context.WithCancel(t.Context())
		leave()
		if _, err := b.Do(ctx, 1); err == nil {
			t.Error("Do succeeded with a cancelled context")
		}
		rested := make(chan struct{})
		go func() {
			b.Wait()
			close(rested)
		}()
		synctest.Wait()
		select {
		case <-rested:
			t.Error("Wait returned while a call was in flight")
		default:
		}
		close(release)
		<-rested
	})
}

// A rejected request does not fail the rest of its batch. If the ledger is unavailable, requests are not retried one by
// one.
func TestFailedBatchIsRetriedPerRequest(t *testing.T) {
	t.Parallel()
	bad := errors.New("refused")
	for name, c := range map[string]struct {
		failure error
		calls   int // one for the batch of five, plus retries
		failed  int
	}{
		"refused": {bad, 6, 1},
		"away":    {fmt.Errorf("%w: gone", pgconn.ErrUnavailable), 1, 5},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var mu sync.Mutex
			calls, begun, open := 0, make(chan struct{}), make(chan struct{})
			batcher := batch.New(5, nil, func(_ context.Context, numbers []int) ([]int, error) {
				if slices.Equal(numbers, []int{-1}) { // blocks the batcher, so that the other requests form one batch
					close(begun)
					<-open
					return numbers, nil
				}
				mu.Lock()
				calls++
				mu.Unlock()
				if slices.Contains(numbers, 3) {
					return nil, c.failure
				}
				return numbers, nil
			})
			var all sync.WaitGroup
			all.Go(func() { _, _ = batcher.Do(t.Context(), -1) })
			<-begun
			failed := 0
			for n := range 5 {
				all.Go(func() {
					got, err := batcher.Do(t.Context(), n)
					mu.Lock()
					defer mu.Unlock()
					if err != nil {
						failed++
					} else if got != n {
						t.Errorf("request %d got the result of %d", n, got)
					}
				})
			}
			batcher.Await(5)
			close(open)
			all.Wait()
			if calls != c.calls || failed != c.failed {
				t.Errorf("%d calls, %d failed; want %d and %d", calls, failed, c.calls, c.failed)
			}
		})
	}
}
