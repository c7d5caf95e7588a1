package rest

import (
	"context"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
)

// haltSource is optionally implemented by a Node that can report whether the ledger is halted.
type haltSource interface {
	// LedgerHalt returns the halt that the node last read, or nil. The node reads it when it renews its session, so the
	// result can be out of date by one renewal interval.
	LedgerHalt() *ledger.Halt
	// Halted queries the ledger for its current state.
	Halted(ctx context.Context) (bool, error)
}

// CheckHalt returns ledger.ErrHalted if the node's cached state shows a halt.
func (s *Shared) CheckHalt() error {
	if source, ok := s.Node.(haltSource); ok && source.LedgerHalt() != nil {
		return ledger.ErrHalted
	}
	return nil
}

// ExplainBusy replaces a LimitBusy or KeyInFlight problem with SalesHalted if the ledger is halted. Until a partition's
// owner notices a halt, the ledger's rejections of holds and orders appear as one of those two problems.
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
