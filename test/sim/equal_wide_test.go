package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"pgregory.net/rapid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// wide applies a random step to a multi-segment hold in both ledgers.
func (p *pair) wide() {
	if len(p.wides) == 0 || rapid.IntRange(0, 7).Draw(p.T, "new wide") == 0 {
		p.wides = append(p.wides, stock.NewCoordinatedID(p.segments[0].Part, p.id(), p.id(), "legs"))
		p.wideBegin(p.wides[len(p.wides)-1])
		return
	}
	id := rapid.SampledFrom(p.wides).Draw(p.T, "wide")
	now := nowMs()
	switch what := rapid.IntRange(0, 39).Draw(p.T, "wide step"); {
	case what < 6 || what > 26:
		// Several steps in a row reach the late stages, such as the refund of a sold leg, in most runs.
		for range rapid.IntRange(1, 4).Draw(p.T, "steps towards the sale") {
			p.advanceWideHold(id, now)
			p.freeLegs(id)
		}
	case what < 8:
		p.wideBegin(id)
	case what < 10:
		p.wideCommit(id, now)
	case what < 12:
		h := p.sim.holds[id]
		try := h.try - int32(rapid.IntRange(0, 3).Draw(p.T, "late"))/3
		overdue := rapid.Bool().Draw(p.T, "overdue")
		fromPostgres, err := p.db.WideDrop(p.ctx, id, try, overdue, time.UnixMilli(now))
		p.must(err)
		p.assertEqual("wide drop", fromPostgres, p.sim.WideDrop(id, try, overdue))
	case what < 15:
		r := p.wideRequest()
		fromPostgres, err := p.db.WideExtend(p.ctx, id, time.UnixMilli(now+2*hour), r, time.UnixMilli(now))
		p.must(err)
		p.wideSame("extend", fromPostgres, p.sim.WideExtend(id, now+2*hour, r))
	case what < 20:
		p.wideEnd(id, now)
	case what < 22:
		fromPostgres, err := p.db.WideFollow(p.ctx, p.wides, time.UnixMilli(now))
		p.must(err)
		simulated, err := p.sim.wideFollow(p.wides, now)
		p.must(err)
		p.assertEqual("wide rows", fromPostgres, simulated)
		lost, err := p.db.WideLost(p.ctx, 1000)
		p.must(err)
		lost = slices.DeleteFunc(lost, func(id uuid.UUID) bool { return p.sim.holds[id] == nil })
		slices.SortFunc(lost, byID)
		p.assertEqual("wide lost", lost, p.sim.WideLost())
	default:
		p.wideOrder(id, now)
	}
	p.freeLegs(id)
}

// freeLegs frees the legs that a hold no longer needs, as their owners would.
func (p *pair) freeLegs(id uuid.UUID) {
	if h := p.sim.holds[id]; h.state == holdDropped || h.state == holdEnded {
		for _, no := range h.legs {
			p.flushOne(stock.Command{Kind: stock.KindUnleg, Event: p.event, Segment: no, Hold: id})
		}
	}
}

// advanceWideHold applies the next step towards the sale of a multi-segment hold.
func (p *pair) advanceWideHold(id uuid.UUID, now int64) {
	h := p.sim.holds[id]
	o := p.sim.orders[h.Order]
	kind := stock.KindPin
	switch {
	case h.state == holdTrying:
		p.wideCommit(id, now)
		return
	case h.state == holdEnded && p.hasSoldSeat(id):
		p.failWideCapture(id, o, now)
		return
	case h.state != holdHeld:
		p.wideBegin(id)
		return
	case o == nil:
		p.wideOrder(id, now)
		return
	case o.State == steps.PendingPayment:
		p.beginPayment(o, now)
		return
	case o.State == steps.Paid:
		kind = stock.KindSell
	}
	for _, no := range h.legs {
		p.flushOne(stock.Command{Kind: kind, Event: p.event, Segment: no, Hold: id, Order: o.ID, Attempt: o.Attempt})
	}
	if o.State == steps.Paying {
		p.authorize(o)
	}
}

// failWideCapture declines the capture of a multi-segment order, and then releases its seats by leg or individually.
func (p *pair) failWideCapture(id uuid.UUID, o *Order, now int64) {
	if o.State == steps.Paid {
		p.captureFail(o, now)
		return
	}
	no := rapid.SampledFrom(p.sim.holds[id].legs).Draw(p.T, "comes back")
	cmd := stock.Command{Kind: stock.KindRefund, Event: p.event, Segment: no, Hold: id, Order: o.ID, Attempt: o.Attempt}
	_, rows, _ := p.sim.Hold(id)
	for _, r := range rows {
		if r.Seat.Segment() == no && rapid.Bool().Draw(p.T, "this one alone") {
			cmd.Ask.Seats = []stock.SeatAsk{{Seat: r.Seat}}
			break
		}
	}
	p.flushOne(cmd)
}

// authorize applies a provider event that pays the order's current attempt.
func (p *pair) authorize(o *Order) {
	for _, pay := range p.refs {
		if pay.OrderID == o.ID && pay.Attempt == o.Attempt {
			p.randomFact(pay)
			return
		}
	}
	p.insertPayment(o)
}

func (p *pair) wideSame(what string, fromPostgres stock.Outcome, simulated int32) {
	p.Helper()
	p.assertEqual("wide "+what, fromPostgres, simulated)
	p.seen[fmt.Sprint("wide ", what, " ", fromPostgres)]++
}

func (p *pair) wideRequest() stock.Request {
	if rapid.Bool().Draw(p.T, "unkeyed") {
		return stock.Request{}
	}
	return p.request()
}

func (p *pair) wideBegin(id uuid.UUID) {
	w := stock.WideHold{ID: id, Event: p.event, Request: p.request(), Quantity: rapid.Int32Range(2, 3).Draw(p.T, "party")}
	if p.sim.holds[id] == nil || rapid.Bool().Draw(p.T, "fresh key") {
		w.Request.Key = p.id()
	}
	first := rapid.IntRange(0, 2).Draw(p.T, "first leg")
	for _, ref := range p.segments[first : first+2] {
		w.Segments = append(w.Segments, ref.Segment)
	}
	if rapid.IntRange(0, 2).Draw(p.T, "limited") == 0 {
		w.Quotas = p.limits(int(w.Quantity))
	}
	tryFor := time.Hour
	if rapid.IntRange(0, 5).Draw(p.T, "short try") == 0 {
		tryFor = -time.Hour
	}
	code, err := p.db.WideBegin(p.ctx, &w, tryFor, time.UnixMilli(nowMs()))
	p.must(err)
	p.assertEqual("wide begin", code, p.sim.WideBegin(&w, p.segments[0].Part, tryFor))
	p.seen[fmt.Sprint("wide begin ", min(max(code, -100), 2))]++ // values up to -100 encode the exceeded limit
	if dimension, _ := stock.Outcome(-code).Limit(); dimension != 0 {
		p.seen[fmt.Sprint("wide begin limit ", dimension)]++
	}
	if p.sim.holds[id] == nil {
		p.wides = p.wides[:len(p.wides)-1]
	}
}

// wideSeats returns the hold's seats, occasionally with one missing.
func (p *pair) wideSeats(id uuid.UUID) []stock.SeatID {
	_, rows, _ := p.sim.Hold(id)
	var seats []stock.SeatID
	for _, r := range rows {
		seats = append(seats, r.Seat)
	}
	if len(seats) > 0 && rapid.IntRange(0, 9).Draw(p.T, "lacks a seat") == 0 {
		seats = seats[1:]
	}
	return seats
}

func (p *pair) wideCommit(id uuid.UUID, now int64) {
	// Take the legs first, one flush each, as a coordinator does.
	h := p.sim.holds[id]
	if h.state == holdTrying && rapid.IntRange(0, 3).Draw(p.T, "takes its legs") > 0 {
		left := h.Quantity
		_, rows, _ := p.sim.Hold(id)
		left -= int32(len(rows))
		for i, no := range h.legs {
			n := left / int32(len(h.legs)-i)
			if left -= n; n > 0 {
				p.flushOne(stock.Command{Kind: stock.KindLeg, Event: p.event, Segment: no, Hold: id, Try: h.try,
					Quotas: p.legQuotas(h, n), Ask: stock.Ask{Quantity: n, Together: stock.TogetherAny}})
			}
		}
	}
	try := h.try - int32(rapid.IntRange(0, 5).Draw(p.T, "late"))/5
	deadline := now + hour
	if rapid.IntRange(0, 3).Draw(p.T, "overdue") == 0 {
		deadline = now - hour
	}
	seats := p.wideSeats(id)
	r := p.request()
	r.Key = p.id()
	fromPostgres, err := p.db.WideCommit(p.ctx, id, try, seats, time.UnixMilli(deadline), time.UnixMilli(now+2*hour),
		r, time.UnixMilli(now))
	p.must(err)
	code := p.sim.WideCommit(id, try, seats, deadline, now+2*hour, r)
	p.wideSame("commit", fromPostgres, code)
	if code == wideDone && slices.ContainsFunc(h.Quotas, isDocument) {
		p.seen["named"]++
	}
}

func (p *pair) wideEnd(id uuid.UUID, now int64) {
	ordered, r := p.sim.holds[id].Order, p.wideRequest()
	if rapid.IntRange(0, 3).Draw(p.T, "forgets the order") == 0 {
		ordered = noID
	}
	expire := rapid.Bool().Draw(p.T, "expires")
	fromPostgres, err := p.db.WideEnd(p.ctx, id, ordered, expire, r, time.UnixMilli(now))
	p.must(err)
	simulated, err := p.sim.WideEnd(id, ordered, expire, r, now)
	p.must(err)
	p.wideSame("end", fromPostgres, simulated)
}

func (p *pair) wideOrder(id uuid.UUID, now int64) {
	n := &stock.NewOrder{ID: p.id(), Buyer: "b", Currency: "EUR"}
	for _, seat := range p.wideSeats(id) {
		n.Lines = append(n.Lines, stock.OrderLine{Seat: seat, Face: 1000, Fee: 90})
	}
	if len(n.Lines) == 0 {
		return
	}
	r := p.wideRequest()
	code, err := p.db.WideOrder(p.ctx, id, n, r, time.UnixMilli(now))
	p.must(err)
	p.wideSame("order", code, p.sim.WideOrder(id, n, r, now))
	if code == stock.OutcomeApplied {
		p.orders = append(p.orders, n.ID)
	}
}

// flushOne runs one command through an engine and commits it in both ledgers under the partition's current epoch.
func (p *pair) flushOne(cmd stock.Command) {
	part := stock.PartitionOf(cmd.Event, cmd.Segment)
	row := p.sim.part(part)
	now := nowMs()
	effect := p.engines[cmd.Segment].Apply(cmd, now)
	if effect.Op == nil {
		return
	}
	b := &owner.Batch{ID: p.id(), Now: now, Session: row.session,
		Works: []owner.Work{{Part: part, Epoch: row.epoch, Seq: row.seq + 1, Ops: []*stock.Op{effect.Op}}}}
	r := p.send(b).Works[0]
	outcome := stock.OutcomeFenced
	if !r.Fenced {
		outcome = r.Outcomes[0]
		p.seen[fmt.Sprint("outcome ", outcome)]++
	}
	p.engines[cmd.Segment].Settle(effect.Op, outcome, now)
	p.countReturnedDocuments(effect.Op, outcome)
}

// countReturnedDocuments counts, for coverage, the refunds of a leg that release document quotas.
func (p *pair) countReturnedDocuments(op *stock.Op, outcome stock.Outcome) {
	if op.Leg && op.Kind == stock.KindRefund && outcome == stock.OutcomeApplied &&
		slices.ContainsFunc(op.Quotas, isDocument) {
		p.seen["given back"]++
	}
}

// legCommand returns a random command for a leg, which may be out of date.
func (p *pair) legCommand(cmd stock.Command) (stock.Command, bool) {
	mine := slices.DeleteFunc(slices.Clone(p.wides),
		func(id uuid.UUID) bool { return !slices.Contains(p.sim.holds[id].legs, cmd.Segment) })
	if len(mine) == 0 {
		return cmd, false
	}
	cmd.Hold = rapid.SampledFrom(mine).Draw(p.T, "wide")
	h := p.sim.holds[cmd.Hold]
	o := p.sim.orders[h.Order]
	cmd.Request, cmd.Order, cmd.Attempt = stock.Request{}, h.Order, h.Attempt
	kinds := []stock.Kind{stock.KindLeg, stock.KindUnleg, stock.KindUnleg}
	if o != nil {
		kinds = append(kinds, stock.KindPin, stock.KindPin, stock.KindPin, stock.KindSell, stock.KindUnpin, stock.KindRefund)
		if o.State == steps.Paying {
			kinds = append(kinds, slices.Repeat([]stock.Kind{stock.KindPin}, 12)...)
		}
		if o.State == steps.Paid {
			kinds = append(kinds, slices.Repeat([]stock.Kind{stock.KindSell}, 12)...)
		}
	}
	cmd.Kind = rapid.SampledFrom(kinds).Draw(p.T, "leg kind")
	cmd.Try = max(h.try-int32(rapid.IntRange(0, 3).Draw(p.T, "late"))/3, 1)
	cmd.Ask, cmd.Quotas = stock.Ask{Quantity: 1, Together: stock.TogetherAny}, p.legQuotas(h, 1)
	return cmd, true
}
