package rest

import (
	"context"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
)

// haltSource is an optional interface of a Node.
type haltSource interface {
	// LedgerHalt returns the halt that the node last read, or nil. It can be one session renewal behind.
	LedgerHalt() *ledger.Halt
	// Halted queries the ledger.
	Halted(ctx context.Context) (bool, error)
}

// CheckHalt returns ledger.ErrHalted if the node knows of a halt.
func (s *Shared) CheckHalt() error {
	if source, ok := s.Node.(haltSource); ok && source.LedgerHalt() != nil {
		return ledger.ErrHalted
	}
	return nil
}

// ExplainBusy replaces a "busy" problem that a halt has caused. The flush rejects holds and orders with these outcomes
// until their owner has noticed the halt.
func (s *Shared) ExplainBusy(ctx context.Context, p *problem.Problem) *problem.Problem {
	source, ok := s.Node.(haltSource)
	if !ok || p.Type != problem.LimitBusy && p.Type != problem.KeyInFlight {
		return p
	}
	ctx, cancel := context.WithTimeout(ctx, haltQueryTimeout)
	defer cancel()
	if halted, err := source.Halted(ctx); err == nil && halted {
		return problem.SalesHalted()
	}
	return p
}

// haltQueryTimeout bounds the query in ExplainBusy.
const haltQueryTimeout = 500 * time.Millisecond
