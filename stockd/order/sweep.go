package order

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// sweepBatch is the number of orders per sweep query. followGrace is how long the sweep waits before it fulfils a paid
// order, so that the node that committed the payment can do so first. The outbox metrics are updated every countRounds
// sweeps.
const (
	sweepBatch  = 256
	followGrace = 2 * time.Second
	countRounds = 15
)

// sweepWorker returns the periodic job that resumes work interrupted by a crash, a lost webhook or an unresponsive
// provider.
func (s *Service) sweepWorker() func(context.Context) error {
	round := 0
	return func(ctx context.Context) error {
		err := s.sweep(ctx, false)
		if round++; round%countRounds == 1 {
			err = errors.Join(err, s.updateOutboxMetrics(ctx))
		}
		return err
	}
}

// Tidy runs one round of background work. It resolves overdue attempts, removes stale pins, fulfils paid orders,
// refunds the orders of cancelled events and runs the outbox jobs.
func (s *Service) Tidy(ctx context.Context) error {
	return errors.Join(s.sweep(ctx, true), s.drainOutbox(ctx), s.updateOutboxMetrics(ctx))
}

func (s *Service) sweep(ctx context.Context, stuck bool) error {
	if halted, err := s.ledger.Halted(ctx); err != nil {
		return err
	} else if halted {
		return s.sweepPins(ctx)
	}
	// Stored events come first: they may pay orders that became overdue during a halt.
	return errors.Join(s.applyDeferred(ctx), s.sweepOverdue(ctx, stuck), s.sweepPins(ctx), s.sweepPaid(ctx),
		s.sweepMassRefunds(ctx), s.sweepDisputed(ctx), s.sweepLate(ctx))
}

func (s *Service) isLocal(order uuid.UUID) bool { return s.config.Mine(stock.CoordinatorOf(order)) }

func (s *Service) sweepPins(ctx context.Context) error {
	pins, err := s.ledger.LoosePins(ctx, sweepBatch)
	if err != nil {
		return err
	}
	var g group
	for _, p := range pins {
		if s.isLocal(p.ID) {
			g.run(func() error { return s.steps.Unpin(ctx, &p) })
		}
	}
	return g.wait()
}

func (s *Service) sweepPaid(ctx context.Context) error {
	ids, err := s.ledger.OrdersToFollow(ctx, s.config.Now().Add(-followGrace), sweepBatch)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if s.isLocal(id) {
			s.followSoon(id)
		}
	}
	return nil
}

// forEachLocal calls a function, with bounded concurrency, for each of the given orders that this node is responsible
// for.
func (s *Service) forEachLocal(ctx context.Context, ids []uuid.UUID, do func(context.Context, uuid.UUID) error) error {
	var g group
	for _, id := range ids {
		if s.isLocal(id) {
			g.run(func() error { return do(ctx, id) })
		}
	}
	return g.wait()
}

// sweepLate advances the unresolved late payments.
func (s *Service) sweepLate(ctx context.Context) error {
	ids, err := s.ledger.LateOpen(ctx, s.config.Now(), sweepBatch)
	if err != nil {
		return err
	}
	return s.forEachLocal(ctx, ids, s.steps.Late)
}

// massBatch is the number of refunds per commit for a cancelled event. massSteps limits the commits per sweep, so that
// a large event does not starve the sweep's other work.
const (
	massBatch = 64
	massSteps = 32
)

// sweepMassRefunds continues the mass refunds of cancelled events. It needs no checkpoint, because the ledger selects
// the orders that have not been refunded yet.
func (s *Service) sweepMassRefunds(ctx context.Context) error {
	open, err := s.ledger.MassRefundsOpen(ctx)
	for _, mass := range open {
		err = errors.Join(err, s.massRefund(ctx, mass))
	}
	return err
}

func (s *Service) massRefund(ctx context.Context, mass uuid.UUID) error {
	after := uuid.Nil
	for range massSteps {
		last, err := s.ledger.MassRefundStep(ctx, mass, after, massBatch, s.config.Now())
		if err != nil || last == uuid.Nil {
			return err
		}
		after = last
		s.wakeOutbox()
	}
	return nil
}

// Settings of the data retention job: its interval, the rows of each kind that one batch removes, and the batches per
// run. The limits keep a large backlog from slowing down sales.
const (
	retainEvery = time.Minute
	retainMax   = 500
	retainCalls = 20
)

// Retain deletes or anonymises data past its retention period, in a bounded number of batches.
func (s *Service) Retain(ctx context.Context) error {
	for range retainCalls {
		ended, err := s.ledger.Retain(ctx, s.config.Keep, retainMax, s.config.Now())
		for kind, n := range ended {
			s.metrics.ended.WithLabelValues(kind).Add(float64(n))
		}
		if err != nil || !ended.More(retainMax) {
			return err
		}
	}
	return nil
}

const day = 24 * time.Hour

// retentionWithDefaults fills in the default retention periods. Webhook bodies are kept long enough to cover a refund
// or the first review of a dispute.
func retentionWithDefaults(keep ledger.Retention) ledger.Retention {
	keep.ClientIP = cmp.Or(keep.ClientIP, 30*day)
	keep.Names = cmp.Or(keep.Names, 90*day)
	keep.Messages = cmp.Or(keep.Messages, 30*day)
	keep.Webhooks = cmp.Or(keep.Webhooks, 90*day)
	return keep
}
