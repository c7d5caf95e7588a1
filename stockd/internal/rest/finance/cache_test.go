package finance

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"ticketrush/ledger/finance"
)

// Loading the overview of a large ledger outlasts a request's timeout. Requests that time out must not restart the
// load, and the next request must get its result.
func TestConcurrentRequestsShareOneLoad(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		loads := 0
		b := &Reports{ReadOverview: func(ctx context.Context, at time.Time) (*finance.Overview, error) {
			loads++
			select {
			case <-time.After(time.Minute):
				return &finance.Overview{At: at}, nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}}
		results := make(chan error)
		for range 5 {
			go func() {
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				defer cancel()
				_, err := b.overview(ctx)
				results <- err
			}()
		}
		for range 5 {
			if err := <-results; !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("request with a 30s timeout: got %v, want DeadlineExceeded", err)
			}
		}
		if _, err := b.overview(t.Context()); err != nil || loads != 1 {
			t.Errorf("got error %v after %d loads, want 1 load", err, loads)
		}
		<-time.After(overviewTTL)
		if _, err := b.overview(t.Context()); err != nil || loads != 2 {
			t.Errorf("got error %v after %d loads, want a second load after the TTL", err, loads)
		}
	})
}
