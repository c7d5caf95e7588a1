package finance

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"ticketrush/ledger/finance"
)

// TestReadersShareOneLook: reading a large ledger takes longer than a request may wait. Requests that give up do not
// begin it anew, and the next one finds its result.
func TestReadersShareOneLook(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		looks := 0
		b := &Reports{ReadOverview: func(ctx context.Context, at time.Time) (*finance.Overview, error) {
			looks++
			select {
			case <-time.After(time.Minute):
				return &finance.Overview{At: at}, nil
			case <-ctx.Done():
				return nil, ctx.Err()
			}
		}}
		answers := make(chan error)
		for range 5 {
			go func() {
				ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
				defer cancel()
				_, err := b.overview(ctx)
				answers <- err
			}()
		}
		for range 5 {
			if err := <-answers; !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("a request that waits for half a minute: %v", err)
			}
		}
		if _, err := b.overview(t.Context()); err != nil || looks != 1 {
			t.Errorf("%v after %d looks at the ledger, want 1", err, looks)
		}
		<-time.After(overviewFor)
		if _, err := b.overview(t.Context()); err != nil || looks != 2 {
			t.Errorf("%v after %d looks at the ledger, want another one when the last is old", err, looks)
		}
	})
}
