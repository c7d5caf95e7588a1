package sim

import (
	"context"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// sweep periodically resumes the work that a crash, a lost message or an unresponsive provider has left unfinished.
func (p *process) sweep() {
	if p.dead {
		return
	}
	p.w.after(sweepEvery, p.sweep)
	p.deliver(func() {
		var overdue, paid, late []uuid.UUID
		var mass []stock.EventID
		var loose []steps.Order
		var jobs []Job
		var deferred []Fact
		now := p.wall()
		p.query(func() {
			l := p.w.ledger
			if l.halted {
				return
			}
			deferred = l.deferred
			l.deferred = nil
			overdue, paid, loose, jobs = l.OrdersOverdue(now), l.OrdersToFollow(now-followDelay), l.LoosePins(),
				l.OutboxTake(now+callLease, now)
			late, mass = l.LateOpen(now), l.MassRefundsOpen()
			p.w.check.checkJobs(jobs)
		}, func(ok bool) {
			if !ok {
				return
			}
			each := func(ids []uuid.UUID, path func(*task, context.Context, uuid.UUID) error) {
				for _, id := range ids {
					p.run(func(ctx context.Context, t *task) { _ = path(t, ctx, id) })
				}
			}
			each(overdue, func(t *task, ctx context.Context, id uuid.UUID) error { return t.Overdue(ctx, id) })
			for _, pin := range loose {
				p.w.seen[SawLoosePin]++
				p.run(func(ctx context.Context, t *task) { _ = t.Unpin(ctx, &pin) })
			}
			for _, id := range paid {
				p.followOrder(id)
			}
			each(late, func(t *task, ctx context.Context, id uuid.UUID) error { return t.Late(ctx, id) })
			for _, event := range mass {
				p.massRefund(event, noID)
			}
			for _, f := range deferred {
				p.w.seen[SawDeferredPayment]++
				p.run(func(ctx context.Context, t *task) { _, _ = t.applyFact(ctx, f) })
			}
			for _, job := range jobs {
				p.runJob(job)
			}
		})
		p.readOwners()
		p.dropAbandonedHolds()
		p.pokeStalePins()
	})
}

// readOwners reports to the core which partitions with stock the ledger assigns to its session.
func (p *process) readOwners() {
	in := owner.Named{Session: p.session}
	p.query(func() {
		for _, ref := range p.w.catalog {
			if p.w.ledger.part(ref.Part).session == in.Session && in.Session != 0 {
				in.Parts = append(in.Parts, ref.Part)
			}
		}
	}, func(ok bool) {
		if ok && len(in.Parts) > 0 {
			p.step(in)
		}
	})
}

// pokeStalePins simulates a careless sweeper: it randomly sells or unpins seats that have been pinned for a while,
// without checking their orders. This tests that the ledger rejects the commands that an order's state forbids.
func (p *process) pokeStalePins() {
	if p.w.healed || !p.w.plan.impatient {
		return
	}
	for _, pin := range p.core.StalePins(p.wall()-100, 4) {
		cmd := stock.Command{Event: pin.Event, Segment: pin.Segment, Hold: pin.Hold, Order: pin.Order, Attempt: pin.Attempt}
		switch p.w.rng.IntN(4) {
		case 0:
			cmd.Kind = stock.KindSell
		case 1:
			cmd.Kind = stock.KindUnpin
		case 2:
			cmd.Kind, cmd.Free = stock.KindUnpin, true
		default:
			continue
		}
		p.w.seen[SawImpatient]++
		p.do(cmd, func(response) {})
	}
}

// runJob executes an outbox job. A failed job is retried by any process after its lease expires.
func (p *process) runJob(job Job) {
	p.run(func(ctx context.Context, t *task) {
		if job.Topic == steps.TopicOrphan {
			p.w.seen[SawOrphan]++
		}
		err := t.GiveBack(ctx, job.Topic, &job.Reversal)
		if err == nil && job.Topic == steps.TopicUnsell {
			p.w.seen[SawUnsold]++
		}
		if err == nil {
			_ = t.exec(func() { p.w.ledger.OutboxDone(job.Dedup) })
		}
	})
}
