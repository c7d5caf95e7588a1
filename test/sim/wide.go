package sim

import (
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// What stockd/node does for holds over several segments, step by step: any node may coordinate, and dies now and then
// on the way.

// wideTry is how long a hold may be tried here, in the proportions of stockd/owner.
const wideTry = 400 * time.Millisecond

// wishWide asks for seats in several segments at once, all or none.
func (c *client) wishWide() {
	w := c.w
	first := w.catalog[w.rng.IntN(len(w.catalog))]
	wide := owner.Wide{Hold: stock.WideHold{Event: first.Event, Request: c.request(), Quotas: c.quotas()}}
	counted, reach := wide.Hold.Quotas, w.reach()
	for _, ref := range w.catalog {
		if len(wide.Legs) == 3 || ref.Event != first.Event || w.refs(ref.Event, ref.Segment) != nil ||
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
	c.send(cmd, func(t told, _ time.Duration) {
		if t.Hold != nil && t.Code == stock.CodeOK {
			c.holding(cmd, t.Hold)
		}
	})
}

// serveWide runs a client's command about a hold over several segments.
func (t *task) serveWide(wide owner.Wide, cmd stock.Command) (stock.Answer, error) {
	if t.view.halted && leadsToSale(cmd.Kind) {
		return stock.Answer{}, errAway
	}
	switch cmd.Kind {
	case stock.KindHold:
		return t.coordinate(&wide)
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
		for _, leg := range wide.Legs { // it may be lost on the way
			t.do(stock.Command{Kind: stock.KindUnleg, Event: leg.Event, Segment: leg.Segment, Hold: leg.Hold}, func(told) {})
		}
	}
	return answer, err
}

// endWide ends a hold in the database.
func (p *process) endWide(hold, ordered uuid.UUID, r stock.Request) int32 {
	code, err := p.w.ledger.WideEnd(hold, ordered, false, r, p.wall())
	if err != nil {
		p.w.fail("the last line of the ledger fired at the end of hold %.8v by %s: %v", hold, p.name, err)
	}
	if code == wideDone {
		p.w.some[SawWideReleased]++
	}
	p.w.check.wideRow(hold)
	return code
}

// changeWide makes one call about a row.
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
		answer.Hold, t.left = view, t.leftOf(view)
	}
	return answer, nil
}

// wideView is a hold as its rows have it.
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

// coordinate drives a Wide.
func (t *task) coordinate(wide *owner.Wide) (stock.Answer, error) {
	id := wide.Hold.ID
	t.coordinating++
	defer func() { t.coordinating-- }()
	for {
		switch step := wide.Next(); {
		case step.Begin:
			code, err := read(t, func() (int32, error) {
				code := t.w.ledger.WideBegin(&wide.Hold, stock.CoordinatorOf(id), wideTry)
				if code > 0 { // each try of a split party may have different legs
					t.w.wides[id] = owner.Wide{Hold: wide.Hold, Legs: wide.Legs}
				}
				t.w.check.wideBegun(&wide.Hold, code)
				return code, nil
			})
			wide.Begun(code, err == nil)
		case step.Leg != nil:
			t.w.late(t.process, *step.Leg)
			t.await(func(back func()) { t.w.after(step.Wait, func() { t.deliver(back) }) })
			answer, err := t.ask(*step.Leg)
			if t.w.wrong == CommitWithoutLegs && answer.Code == stock.CodeSeatTaken {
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
			_ = t.note(func() {
				if t.w.ledger.WideDrop(id, step.Try, false) {
					t.w.some[SawWideDropped]++
				}
				t.w.check.wideRow(id)
			})
			wide.Dropped()
		default:
			for _, cmd := range step.Free {
				t.do(cmd, func(told) {})
			}
			if step.Problem != owner.ProblemNone {
				return step.Answer, away(step.Problem)
			}
			if step.Answer.Hold != nil {
				t.left = t.leftOf(step.Answer.Hold)
			}
			return step.Answer, nil
		}
	}
}

// dropLost drops the holds whose coordinator has ended: those that its partitions coordinate.
func (p *process) dropLost() {
	p.query(func() {
		for _, id := range p.w.ledger.WideLost() {
			if p.on[stock.CoordinatorOf(id)] > 0 {
				p.followRows([]uuid.UUID{id})
			}
		}
	}, func(bool) {})
}

// followRows asks what the rows say, in the database.
func (p *process) followRows(ids []uuid.UUID) []stock.WideRow {
	before := p.w.ledger.WideRows(ids)
	rows, err := p.w.ledger.wideFollow(ids, p.wall())
	if err != nil {
		p.w.fail("the last line of the ledger fired when %s followed its legs: %v", p.name, err)
	}
	for i, r := range rows {
		p.w.check.wideFollowed(before[i].WideRow, r)
	}
	return rows
}

// followLegs asks the rows of legs for the core. Whose time is over is ended with it.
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
				if p.w.wrong == LegExpires {
					in.Rows[i].State = stock.HoldEnded
				}
				if r.State == stock.HoldDropped || r.State == stock.HoldEnded {
					p.w.some[SawLegFollowed]++
				}
			}
			p.give(in)
		}
	})
}
