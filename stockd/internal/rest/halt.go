package api

import (
	"context"
	"strconv"
	"time"

	"ticketrush/ledger"
)

// haltSource is an optional interface of a Node.
type haltSource interface {
	// LedgerHalt returns the halt that the node last read, or nil. It can be one session renewal behind.
	LedgerHalt() *ledger.Halt
	// Halted queries the ledger.
	Halted(ctx context.Context) (bool, error)
}

const (
	// haltRetry is the least Retry-After during a halt. Only an operator ends one, so it is longer than the shop and the
	// Go client wait before they report a failure.
	haltRetry = 30 * time.Second
	// haltQueryTimeout bounds the query in explainBusy.
	haltQueryTimeout = 500 * time.Millisecond
)

// haltProblem has no X-Stockd-Retry-After-Ms, because edges would retry the request within a second.
func haltProblem() *problem {
	retry := haltRetry + jitter(haltRetry/2)
	return refuse(kindHalted, "Sales and changes to tickets are paused because of a technical problem. "+
		"Please try again later.").with("retry_after_ms", retry.Milliseconds()).
		set("Retry-After", strconv.Itoa(int(retry.Seconds())))
}

// checkHalt returns ledger.ErrHalted if the node knows of a halt.
func (s *server) checkHalt() error {
	if source, ok := s.Node.(haltSource); ok && source.LedgerHalt() != nil {
		return ledger.ErrHalted
	}
	return nil
}

// explainBusy replaces a "busy" problem that a halt has caused. The flush rejects holds and orders with these outcomes
// until their owner has noticed the halt.
func (s *server) explainBusy(ctx context.Context, p *problem) *problem {
	source, ok := s.Node.(haltSource)
	if !ok || p.kind != kindLimitBusy && p.kind != kindKeyInFlight {
		return p
	}
	ctx, cancel := context.WithTimeout(ctx, haltQueryTimeout)
	defer cancel()
	if halted, err := source.Halted(ctx); err == nil && halted {
		return haltProblem()
	}
	return p
}
