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

// haltRetry is the minimum Retry-After while the ledger is halted. Only an operator can lift a halt, so automatic
// retries are pointless. The delay therefore exceeds the retry budget of the shop and the Go client, which makes them
// report the failure.
const haltRetry = 30 * time.Second
