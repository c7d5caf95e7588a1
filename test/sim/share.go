package sim

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Parameters for sharded areas. As in stockd/node, owner.Area makes the decisions and calls the cluster.

const (
	sharesEvery = 50 * time.Millisecond
	sharesPause = 250 * time.Millisecond
	shareTries  = 3
)

// publishCounts publishes the counts of changed area shards to all processes, after a network delay.
func (p *process) publishCounts(e owner.Changed) {
	for _, s := range e.Segments {
		if p.w.areaShards(s.Event, s.Segment) != nil && !p.peerCut {
			p.w.after(p.w.networkDelay(), func() {
				p.w.counts[segmentKey{s.Event, s.Segment}] = s.CountsIn(stock.Public.Mask())
			})
		}
	}
}

// balanceShards periodically starts the capacity transfers that this process's shards need, and completes abandoned
// ones.
func (p *process) balanceShards() {
	if p.dead {
		return
	}
	p.w.after(sharesEvery, p.balanceShards)
	p.deliver(func() {
		divided := false
		for _, ref := range p.w.catalog {
			refs := p.w.areaShards(ref.Event, ref.Segment)
			divided = divided || refs != nil
			if refs != nil && p.served[ref.Part] > 0 {
				p.balance(ref, refs)
			}
		}
		if divided && p.w.chance(4) {
			p.completeTransfers()
		}
	})
}

func (p *process) balance(ref owner.SegmentRef, refs []owner.SegmentRef) {
	key := segmentKey{ref.Event, ref.Segment}
	if p.w.now < p.pause[key] {
		return
	}
	var known []stock.Share
	opened := int32(0)
	for _, r := range refs {
		c := p.w.counts[segmentKey{r.Event, r.Segment}]
		known = append(known, stock.Share{No: r.Segment, Free: c.Free})
		row := p.w.ledger.segments[segmentKey{r.Event, r.Segment}]
		opened += row.opened + row.added
	}
	if g, ok := stock.Balance(ref.Segment, known, opened); ok {
		p.pause[key] = p.w.now + sharesPause
		p.run(func(ctx context.Context, _ *task) { p.area(refs).Grant(ctx, g) })
	}
}

// completeTransfers credits this process's shards with the transfers that were already in flight at the previous poll.
func (p *process) completeTransfers() {
	p.run(func(ctx context.Context, _ *task) {
		left, err := areas{p}.GrantsUntaken(ctx)
		if err != nil {
			return
		}
		before := p.untaken
		p.untaken = map[uuid.UUID]bool{}
		for _, g := range left {
			p.untaken[g.ID] = true
			if before[g.ID] && p.served[stock.PartitionOf(g.Event, g.To)] > 0 {
				p.w.seen[SawGrantLeft]++
				p.run(func(ctx context.Context, _ *task) { owner.Take(ctx, areas{p}, g) })
			}
		}
	})
}

// areas gives the product's workflows for sharded areas (owner.Area) and inventory moves (owner.Move) access to the
// simulated cluster. Each call runs in the coroutine (task) stored in its context.
type areas struct{ *process }

func (p *process) area(refs []owner.SegmentRef) owner.Area {
	a := owner.Area{World: areas{p}, Event: refs[0].Event}
	for _, r := range refs {
		a.Segments = append(a.Segments, r.Segment)
	}
	return a
}

func (p areas) Do(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	// simulate a retry after a broken connection
	if cmd.Kind == stock.KindGrantOut && p.w.plan.duplicates && p.w.chance(4) {
		p.w.after(p.w.between(0, 300*time.Millisecond), func() { p.deliver(func() { p.do(cmd, func(response) {}) }) })
	}
	return taskOf(ctx).doAndWait(cmd)
}

func (p areas) GrantsUntaken(ctx context.Context) ([]stock.Untaken, error) {
	return read(taskOf(ctx), func() ([]stock.Untaken, error) { return p.w.ledger.GrantsUntaken(), nil })
}

func (p areas) NewGrant() uuid.UUID {
	p.w.ids++
	return makeID(7, p.w.ids)
}

// Reachable always returns true, so that every shard is queried.
func (areas) Reachable(stock.PartitionID) bool { return true }

func (p areas) Together(ctx context.Context, calls int, call func(context.Context, int)) {
	if calls == 0 {
		return
	}
	taskOf(ctx).await(func(back func()) {
		left := calls
		for i := range calls {
			p.run(func(ctx context.Context, _ *task) {
				call(ctx, i)
				if left--; left == 0 {
					back()
				}
			})
		}
	})
}

func (p areas) Gather(ctx context.Context, a owner.Area) (whole bool) {
	key := segmentKey{a.Event, a.Segments[0]}
	if waiting, under := p.gathers[key]; under {
		taskOf(ctx).await(func(back func()) {
			p.gathers[key] = append(waiting, func(shared bool) {
				whole = shared
				back()
			})
		})
		return whole
	}
	p.gathers[key] = nil
	p.w.seen[SawGathered]++
	whole = a.Bring(ctx)
	waiting := p.gathers[key]
	delete(p.gathers, key)
	if len(waiting) > 0 {
		p.run(func(ctx context.Context, _ *task) {
			whole := p.Gather(ctx, a)
			for _, next := range waiting {
				next(whole)
			}
		})
	}
	return whole
}
