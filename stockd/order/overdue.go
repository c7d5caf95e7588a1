package order

import (
	"context"
	"errors"
	"sync"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
)

// statusTimeout bounds the status query to the provider of an overdue payment. It is shorter than the timeout of the
// whole workflow step, so that the outcome can still be committed when the provider hangs.
const statusTimeout = callTimeout / 2

var errUnresponsive = errors.New("the provider was not queried because its previous query timed out")

// sweepOverdue resolves the payment attempts whose deadline has passed.
func (s *Service) sweepOverdue(ctx context.Context, stuck bool) error {
	ids, err := s.ledger.OrdersOverdue(ctx, s.config.Now(), stuck, sweepBatch)
	if err != nil {
		return err
	}
	round := steps.Steps{World: &overdueRound{World: s.steps.World}, Rules: s.steps.Rules}
	return s.forEachLocal(ctx, ids, func(ctx context.Context, id uuid.UUID) error {
		ctx, cancel := context.WithTimeout(ctx, statusTimeout+callTimeout)
		defer cancel()
		return round.Overdue(ctx, id)
	})
}

// overdueRound is the steps.World for one batch of overdue orders. It acts as a circuit breaker: after a provider has
// timed out, the rest of the batch treats that provider as unresponsive, so that timeouts do not add up and delay the
// release of seats.
type overdueRound struct {
	steps.World
	timedOut sync.Map // by provider name
}

func (r *overdueRound) Provider(name string) (steps.Provider, error) {
	p, err := r.World.Provider(name)
	return overdueProvider{p, name, r}, err
}

type overdueProvider struct {
	steps.Provider
	name  string
	round *overdueRound
}

func (p overdueProvider) Status(ctx context.Context, ref string) (steps.Status, error) {
	if _, skip := p.round.timedOut.Load(p.name); skip {
		return steps.Status{}, errUnresponsive
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	status, err := p.Provider.Status(ctx, ref)
	if err != nil && ctx.Err() != nil {
		p.round.timedOut.Store(p.name, true)
	}
	return status, err
}
