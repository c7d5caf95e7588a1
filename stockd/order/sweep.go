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

// How much a worker takes at once, how long it leaves a paid order to whoever decided it, and in how many rounds it
// counts once the calls to be made.
const (
	tidyBatch   = 256
	followGrace = 2 * time.Second
	countRounds = 15
)

// tidy returns the worker that looks for whatever a crash, a lost message or a silent provider has left undone.
func (s *Service) tidy() func(context.Context) error {
	round := 0
	return func(ctx context.Context) error {
		err := s.tidyOnce(ctx, false)
		if round++; round%countRounds == 1 {
			err = errors.Join(err, s.countCalls(ctx))
		}
		return err
	}
}

// Tidy does once what is left to do: ends overdue attempts, undoes loose pins, follows paid orders, refunds those of
// cancelled events, makes the calls of the outbox.
func (s *Service) Tidy(ctx context.Context) error {
	return errors.Join(s.tidyOnce(ctx, true), s.makeCalls(ctx), s.countCalls(ctx))
}

func (s *Service) tidyOnce(ctx context.Context, stuck bool) error {
	if halted, err := s.ledger.Halted(ctx); err != nil {
		return err
	} else if halted {
		return s.tidyPins(ctx)
	}
	// Stored events come first: they may pay orders that became overdue during a halt.
	return errors.Join(s.applyDeferred(ctx), s.tidyOverdue(ctx, stuck), s.tidyPins(ctx), s.tidyPaid(ctx),
		s.tidyMass(ctx), s.tidyDisputed(ctx), s.tidyLate(ctx))
}

func (s *Service) mine(order uuid.UUID) bool { return s.config.Mine(stock.CoordinatorOf(order)) }

func (s *Service) tidyPins(ctx context.Context) error {
	pins, err := s.ledger.LoosePins(ctx, tidyBatch)
	if err != nil {
		return err
	}
	var g group
	for _, p := range pins {
		if s.mine(p.ID) {
			g.run(func() error { return s.steps.Unpin(ctx, &p) })
		}
	}
	return g.wait()
}

func (s *Service) tidyPaid(ctx context.Context) error {
	ids, err := s.ledger.OrdersToFollow(ctx, s.config.Now().Add(-followGrace), tidyBatch)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if s.mine(id) {
			s.followSoon(id)
		}
	}
	return nil
}

// each does something for the orders of this node, a few at a time.
func (s *Service) each(ctx context.Context, ids []uuid.UUID, do func(context.Context, uuid.UUID) error) error {
	var g group
	for _, id := range ids {
		if s.mine(id) {
			g.run(func() error { return do(ctx, id) })
		}
	}
	return g.wait()
}

// tidyLate goes on with late payments.
func (s *Service) tidyLate(ctx context.Context) error {
	ids, err := s.ledger.LateOpen(ctx, s.config.Now(), tidyBatch)
	if err != nil {
		return err
	}
	return s.each(ctx, ids, s.steps.Late)
}

// massBatch is how many refunds of a cancelled event are decided in one commit; massSteps is how many commits one round
// of the worker makes, so that a hall of a million does not keep it from its other work.
const (
	massBatch = 64
	massSteps = 32
)

// tidyMass goes on with the mass refunds of cancelled events. Where it stopped is in the ledger: an order that is still
// to be refunded.
func (s *Service) tidyMass(ctx context.Context) error {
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
		s.callSoon()
	}
	return nil
}

// How often what is past its time is ended, how many rows of a kind at once, and in how many calls of a round: a
// backlog of months must not keep the ledger from selling.
const (
	retainEvery = time.Minute
	retainMax   = 500
	retainCalls = 20
)

// Retain ends once what is past its time, in bounded portions.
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

// kept fills in how long personal data are kept without another word. What providers sent is kept for longer than a
// refund, or a first look at a dispute, takes.
func kept(keep ledger.Retention) ledger.Retention {
	keep.ClientIP = cmp.Or(keep.ClientIP, 30*day)
	keep.Names = cmp.Or(keep.Names, 90*day)
	keep.Messages = cmp.Or(keep.Messages, 30*day)
	keep.Webhooks = cmp.Or(keep.Webhooks, 90*day)
	return keep
}
