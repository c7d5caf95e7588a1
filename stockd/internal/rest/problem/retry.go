package problem

import (
	"math/rand/v2"
	"time"
)

// Jitter returns a random duration between 0.5 and 1.5 times d, so that clients that were rejected together do not
// retry together.
func Jitter(d time.Duration) time.Duration {
	return d/2 + time.Duration(rand.Int64N(int64(d)))
}

// Delays that the Retry-After header asks a client to wait after each kind of transient failure.
const (
	movingRetry   = 20 * time.Millisecond
	BusyRetry     = 50 * time.Millisecond
	OverloadRetry = 500 * time.Millisecond
	// UnavailableRetry is the delay for a request that failed because the ledger is unavailable. It is short because the
	// request has already waited in the owner's queue, and should be retried as soon as the ledger recovers.
	UnavailableRetry = 200 * time.Millisecond
	StreamRetry      = 2 * time.Second
	paymentRetry     = 2 * time.Second
)
