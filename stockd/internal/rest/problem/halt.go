package problem

import (
	"strconv"
	"time"
)

// SalesHalted returns the problem for a halted ledger. It has no X-Stockd-Retry-After-Ms header, because edges would
// retry the request within a second.
func SalesHalted() *Problem {
	retry := haltRetry + Jitter(haltRetry/2)
	return New(LedgerHalted, "Sales and changes to tickets are paused because of a technical problem. "+
		"Please try again later.").With("retry_after_ms", retry.Milliseconds()).
		WithHeader("Retry-After", strconv.Itoa(int(retry.Seconds())))
}

// haltRetry is the minimum Retry-After during a halt. Only an operator can lift a halt, so the delay exceeds the time
// for which the shop and the Go client retry before they report a failure.
const haltRetry = 30 * time.Second
