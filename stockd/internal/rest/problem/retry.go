package problem

import (
	"math/rand/v2"
	"time"
)

// Jitter spreads retries over half to one and a half of d, so that those who were refused together do not come back
// together.
func Jitter(d time.Duration) time.Duration {
	return d/2 + time.Duration(rand.Int64N(int64(d)))
}

// When to ask again.
const (
	movingRetry   = 20 * time.Millisecond
	BusyRetry     = 50 * time.Millisecond
	OverloadRetry = 500 * time.Millisecond
	// the request has waited in the owner's queue already; when the ledger is back it should be asked at once
	UnavailableRetry = 200 * time.Millisecond
	StreamRetry      = 2 * time.Second
	paymentRetry     = 2 * time.Second
)
