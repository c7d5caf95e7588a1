package sim

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// This file coordinates multi-segment holds, following stockd/node step by step. Any node may be the coordinator, and
// may crash at any step.

// wideTryTimeout is the time limit of one attempt to acquire a multi-segment hold, scaled down from stockd/owner.
const wideTryTimeout = 400 * time.Millisecond

// requestWideHold requests an atomic hold on seats in two or three segments.
func (c *client) requestWideHold() {
	w := c.w
	first := w.catalog[w.rng.IntN(len(w.catalog))]
	wide := owner.Wide{Hold: stock.WideHold{Event: first.Event, Request: c.request(), Quotas: c.quotas()}}
	counted, reach := wide.Hold.Quotas, w.randomAllocations()
	for _, ref := range w.catalog {
		if len(wide.Legs) == 3 || ref.Event != first.Event || w.areaShards(ref.Event, ref.Segment) != nil ||
			len(wide.Legs) > 0 && w.chance(3) {
			continue
		}
		n := int32(1)
		if w.chance(4) {
			n = 2
		}
		ask := stock.Ask{Quantity: n, Together: stock.TogetherAny}
		if area := w.plan.area && int(ref.Segment) >= w.plan.segments; !area && n == 1 && w.chance(2) {
			ask = stock.Ask{Seats: []stock.SeatAsk{{Seat: stock.NewSeatID(ref.Segment,
				w.rng.Int32N(w.hallOf(ref.Segment).Capacity()))}}}
		}
		ask.Allocations = reach
		documents := c.documents(int(wide.Hold.Quantity), int(n))
		wide.Legs = append(wide.Legs, stock.Command{Kind: stock.KindLeg, Event: ref.Event, Segment: ref.Segment, Ask: ask,
			Quotas: slices.Concat(counted, documents)})
		wide.Hold.Segments = append(wide.Hold.Segments, ref.Segment)
		wide.Hold.Quotas = slices.Concat(wide.Hold.Quotas, documents)
		wide.Hold.Quantity += n
	}
	if len(wide.Legs) < 2 {
		return
	}
	part := stock.PartitionOf(first.Event, wide.Hold.Segments[0])
	id := stock.NewCoordinatedID(part, wide.Hold.Request.Scope, wide.Hold.Request.Key, "legs")
	wide.Hold.ID = id
	for i := range wide.Legs {
		wide.Legs[i].Hold = id
	}
	w.wides[id] = wide
	cmd := stock.Command{Kind: stock.KindHold, Event: first.Event, Hold: id, Request: wide.Hold.Request}
	c.send(cmd, func(t response, _ time.Duration) {
		if t.Hold != nil && t.Code == stock.CodeOK {
			c.useHold(cmd, t.Hold)
		}
	})
}

// serveWide executes a client's command on a multi-segment hold.
func (t *task) serveWide(ctx context.Context, wide owner.Wide, cmd stock.Command) (stock.Answer, error) {
	if t.view.halted && leadsToSale(cmd.Kind) {
		return stock.Answer{}, errUnavailable
	}
	switch cmd.Kind {
	case stock.KindHold:
		return t.coordinate(ctx, &wide)
	case stock.KindExtend:
		return t.changeWide(cmd.Hold, func() int32 {
			return t.w.ledger.WideExtend(cmd.Hold, t.wall()+cmd.TTL, cmd.Request)
		})
	case stock.KindOrder:
		return t.changeWide(cmd.Hold, func() int32 {
			if t.w.ledger.halted {
				return int32(stock.OutcomeOrderLocked)
			}
			code := t.w.ledger.WideOrder(cmd.Hold, cmd.NewOrder, cmd.Request, t.wall())
			t.w.check.wideOrdered(cmd.Hold, code)
			return code
		})
	}
	answer, err := t.changeWide(cmd.Hold, func() int32 { return t.endWide(cmd.Hold, cmd.Order, cmd.Request) })
	if err == nil && answer.Code == stock.CodeOK {
		for _, leg := range wide.Legs { // best effort
			t.do(stock.Command{Kind: stock.KindUnleg, Event: leg.Event, Segment: leg.Segment, Hold: leg.Hold}, func(response) {})
		}
	}
	return answer, err
}

// endWide releases a multi-segment hold in the ledger. It must be called inside a transaction.
func (p *process) endWide(hold, ordered uuid.UUID, r stock.Request) int32 {
	code, err := p.w.ledger.WideEnd(hold, ordered, false, r, p.wall())
	if err != nil {
		p.w.fail("ledger constraint violated by the release of hold %.8v by %s: %v", hold, p.name, err)
	}
	if code == wideDone {
		p.w.seen[SawWideReleased]++
	}
	p.w.check.wideRow(hold)
	return code
}

// changeWide runs the given function in a transaction, and converts its outcome to a response with the multi-segment
// hold's new state.
func (t *task) changeWide(hold uuid.UUID, do func() int32) (stock.Answer, error) {
	var view *stock.HoldView
	code, err := read(t, func() (stock.Outcome, error) {
		code := do()
		view = t.w.wideView(hold)
		return stock.Outcome(code), nil
	})
	if err != nil {
		return stock.Answer{}, err
	}
	answer := stock.Answer{Code: code.WideCode()}
	if answer.Code == stock.CodeOK {
		answer.Hold, t.remainingMs = view, t.remainingTTL(view)
	}
	return answer, nil
}

// wideView builds the view of a hold from the ledger's rows.
func (w *World) wideView(id uuid.UUID) *stock.HoldView {
	row, seats, _ := w.ledger.Hold(id)
	view := &stock.HoldView{ID: id, State: stock.Held, Deadline: row.Deadline,
		MaxExpires: row.MaxExpires, Order: row.Order}
	for _, s := range seats {
		view.Event = w.ledger.holds[id].segment.event
		view.Seats = append(view.Seats, stock.HeldSeat{Seat: s.Seat, Type: s.Type})
		view.State = max(view.State, s.State)
	}
	return view
}

// coordinate executes the steps of an owner.Wide state machine until it has a result.
func (t *task) coordinate(ctx context.Context, wide *owner.Wide) (stock.Answer, error) {
	id := wide.Hold.ID
	t.coordinating++
	defer func() { t.coordinating-- }()
	for {
		switch step := wide.Next(); {
		case step.Begin:
			code, err := read(t, func() (int32, error) {
				code := t.w.ledger.WideBegin(&wide.Hold, stock.CoordinatorOf(id), wideTryTimeout)
				if code > 0 { // each try of a split party may have different legs
					t.w.wides[id] = owner.Wide{Hold: wide.Hold, Legs: wide.Legs}
				}
				t.w.check.wideBegun(&wide.Hold, code)
				return code, nil
			})
			wide.Begun(code, err == nil)
		case step.Leg != nil:
			t.w.duplicateLater(t.process, *step.Leg)
			t.await(func(back func()) { t.w.after(step.Wait, func() { t.deliver(back) }) })
			answer, err := t.holdLeg(ctx, *step.Leg)
			if t.w.mutant == CommitWithoutLegs && answer.Code == stock.CodeSeatTaken {
				answer.Code, answer.Hold = stock.CodeOK, &stock.HoldView{Generation: step.Try}
			}
			wide.Took(answer, problemOf(err))
		case step.Commit:
			step.View.Deadline, step.View.MaxExpires = t.wall()+holdTTL, t.wall()+holdMaxTTL
			var seats []stock.SeatID
			for _, s := range step.View.Seats {
				seats = append(seats, s.Seat)
			}
			code, err := read(t, func() (int32, error) {
				code := t.w.ledger.WideCommit(id, step.Try, seats, step.View.Deadline, step.View.MaxExpires, wide.Hold.Request)
				t.w.check.wideCommitted(&wide.Hold, code)
				return code, nil
			})
			wide.Committed(stock.Outcome(code), err == nil)
		case step.Drop:
			_ = t.exec(func() {
				if t.w.ledger.WideDrop(id, step.Try, false) {
					t.w.seen[SawWideDropped]++
				}
				t.w.check.wideRow(id)
			})
			wide.Dropped()
		default:
			for _, cmd := range step.Free {
				t.do(cmd, func(response) {})
			}
			if step.Problem != owner.ProblemNone {
				return step.Answer, unavailableError(step.Problem)
			}
			if step.Answer.Hold != nil {
				t.remainingMs = t.remainingTTL(step.Answer.Hold)
			}
			return step.Answer, nil
		}
	}
}

// holdLeg acquires one leg. If an area's primary shard has too few free units, it gathers them from the other shards.
func (t *task) holdLeg(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	answer, err := t.doAndWait(cmd)
	if refs := t.w.areaShards(cmd.Event, cmd.Segment); refs != nil && err == nil && answer.Code == stock.CodeAllHeld {
		return t.area(refs).HoldAtHome(ctx, cmd, answer)
	}
	return answer, err
}

// dropAbandonedHolds drops the timed-out attempts to acquire multi-segment holds that belong to this process's
// partitions.
func (p *process) dropAbandonedHolds() {
	p.query(func() {
		for _, id := range p.w.ledger.WideLost() {
			if p.served[stock.CoordinatorOf(id)] > 0 {
				p.followRows([]uuid.UUID{id})
			}
		}
	}, func(bool) {})
}

// followRows calls Ledger.wideFollow and checks the changes that it makes. It must be called inside a transaction.
func (p *process) followRows(ids []uuid.UUID) []stock.WideRow {
	before := p.w.ledger.WideRows(ids)
	rows, err := p.w.ledger.wideFollow(ids, p.wall())
	if err != nil {
		p.w.fail("ledger constraint violated when %s polled its legs: %v", p.name, err)
	}
	for i, r := range rows {
		p.w.check.wideFollowed(before[i].WideRow, r)
	}
	return rows
}

// followLegs reports to the core the state of the multi-segment hold behind each sub-hold (leg). It first ends the
// holds that have timed out.
func (p *process) followLegs(e owner.FollowLegs) {
	var ids []uuid.UUID
	for _, leg := range e.Legs {
		ids = append(ids, leg.Hold)
	}
	in := owner.LegsFollowed{Legs: e.Legs}
	p.query(func() {
		in.Rows = p.followRows(ids)
	}, func(ok bool) {
		if ok {
			for i, r := range in.Rows {
				if p.w.mutant == LegExpires {
					in.Rows[i].State = stock.HoldEnded
				}
				if r.State == stock.HoldDropped || r.State == stock.HoldEnded {
					p.w.seen[SawLegFollowed]++
				}
			}
			p.step(in)
		}
	})
}
