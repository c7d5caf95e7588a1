package rest

import (
	"context"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
)

// haltSource is optionally implemented by a Node that can report whether the ledger is halted.
type haltSource interface {
	// LedgerHalt returns the halt that the node last read, or nil. It can be one session renewal behind.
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

// ExplainBusy replaces a LimitBusy or KeyInFlight problem with SalesHalted if the ledger is halted. During a halt,
// flushes reject holds and orders with those outcomes until the owner has noticed the halt.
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
