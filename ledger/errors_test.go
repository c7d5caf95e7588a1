package ledger_test

import (
	"errors"
	"testing"

	"github.com/lib/pq"

	"ticketrush/ledger"
)

// Lock timeouts and deadlocks are retryable.
func TestLockFailuresAreRetryable(t *testing.T) {
	t.Parallel()
	for err, again := range map[*pq.Error]bool{{Code: "55P03"}: true, {Code: "40P01"}: true, {Code: "23514"}: false} {
		if got := errors.Is(ledger.Explain(err), ledger.ErrUnavailable); got != again {
			t.Errorf("%s: retryable is %t, want %t", err.Code, got, again)
		}
	}
}
