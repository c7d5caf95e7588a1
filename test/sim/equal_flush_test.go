package sim

import (
	"fmt"
	"slices"

	"github.com/google/uuid"
	"pgregory.net/rapid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// The number of buyers and their limits are small, so that the limits are reached.
const (
	buyers   = 3
	limitMax = 4
)

// flush runs random commands through the engines and sends the resulting batch to both ledgers, sometimes with a wrong
// epoch, sequence number or session.
func (p *pair) flush() {
	now := nowMs()
	b := &owner.Batch{ID: p.id(), Now: now}
	raw := map[*stock.Op]bool{}
	ahead := false
	first := rapid.SampledFrom(p.segments).Draw(p.T, "segment")
	b.Session = p.sim.part(first.Part).session
	for _, ref := range p.segments {
		if ref.Segment != first.Segment && rapid.IntRange(0, 2).Draw(p.T, "alone") > 0 {
			continue
		}
		row := p.sim.part(ref.Part)
		w := owner.Work{Part: ref.Part, Epoch: row.epoch, Seq: row.seq + 1}
		switch rapid.IntRange(0, 40).Draw(p.T, "stale") {
		case 40:
			w.Epoch--
		case 39:
			w.Seq++
			ahead = true
		}
		for range rapid.IntRange(1, 4).Draw(p.T, "batch") {
			if effect := p.engines[ref.Segment].Apply(p.command(ref), now); effect.Op != nil {
				w.Ops = append(w.Ops, effect.Op)
			}
		}
		if op := p.staleOp(ref, now, w.Ops); op != nil {
			w.Ops = append(w.Ops, op)
			raw[op] = true
		}
		if len(w.Ops) > 0 {
			b.Works = append(b.Works, w)
		}
	}
	if len(b.Works) == 0 {
		return
	}
	slices.SortFunc(b.Works, func(a, b owner.Work) int { return int(a.Part) - int(b.Part) })
	if !ahead { // resent later, it would apply operations that the engines have rolled back
		p.sent = append(p.sent, b)
	}
	for i, r := range p.send(b).Works {
		for j, op := range b.Works[i].Ops {
			outcome := stock.OutcomeFenced
			if !r.Fenced {
				outcome = r.Outcomes[j]
				seen := fmt.Sprint("outcome ", outcome)
				if dimension, _ := outcome.Limit(); dimension != 0 {
					seen = fmt.Sprint("limit ", dimension)
				}
				if p.sim.halted {
					seen = haltedOutcome(op.Kind, outcome)
				}
				p.seen[seen]++
			}
			if raw[op] {
				continue
			}
			p.engines[op.Segment].Settle(op, outcome, now)
			p.countReturnedDocuments(op, outcome)
			if op.Kind == stock.KindHold && outcome == stock.OutcomeApplied {
				p.holds = append(p.holds, heldBy{op.Hold, op.Segment})
			}
			if op.Kind == stock.KindGrantOut && outcome == stock.OutcomeApplied {
				p.grants = append(p.grants, stock.Untaken{ID: op.Hold, Event: op.Event,
					Grant: stock.Grant{From: op.Segment, To: op.Other, Quantity: op.Quantity}})
				p.seen["granted"]++
			}
			if op.Kind == stock.KindGrantIn && outcome == stock.OutcomeApplied {
				p.seen["taken"]++
			}
			if op.Kind == stock.KindOrder && outcome == stock.OutcomeApplied {
				p.orders = append(p.orders, op.NewOrder.ID)
			}
		}
	}
}

// staleOp returns an operation that an owner with outdated memory might send, such as one on an ended hold or a
// premature expiry.
func (p *pair) staleOp(ref owner.SegmentRef, now int64, ops []*stock.Op) *stock.Op {
	if len(p.holds) == 0 || rapid.IntRange(0, 3).Draw(p.T, "behind") > 0 {
		return nil
	}
	h := rapid.SampledFrom(p.holds).Draw(p.T, "hold")
	row := p.sim.holds[h.id]
	if h.segment != ref.Segment || slices.ContainsFunc(ops, func(op *stock.Op) bool { return op.Hold == h.id }) {
		return nil
	}
	if rapid.IntRange(0, 2).Draw(p.T, "believes to be sold out") == 0 {
		return &stock.Op{Kind: stock.KindNote, Event: ref.Event, Segment: ref.Segment, Area: ref.Segment >= 3, Hold: p.id(),
			Refused: stock.CodeSoldOut, Deadline: now, MaxExpires: now}
	}
	op := &stock.Op{Kind: stock.KindExpire, Event: ref.Event, Segment: ref.Segment, Hold: h.id, Generation: row.Generation,
		Quantity: row.Quantity, Deadline: now, MaxExpires: now}
	if row.state == holdEnded {
		op.Kind = rapid.SampledFrom([]stock.Kind{stock.KindRelease, stock.KindExtend, stock.KindExpire}).Draw(p.T, "kind")
		return op
	}
	if row.Deadline > now+hour/2 {
		return op
	}
	return nil
}

// resend sends an earlier batch to both ledgers, which must return its recorded outcomes or fence it. A batch that was
// fenced for an expired session may now be applied. Nodes never resend such a batch but reload the partition, and so
// does the test.
func (p *pair) resend() {
	if len(p.sent) == 0 {
		return
	}
	b := rapid.SampledFrom(p.sent).Draw(p.T, "old batch")
	r := p.send(b)
	for i, w := range r.Works {
		if w.Fenced || r.Resent[i] {
			continue
		}
		for _, ref := range p.segments {
			if ref.Part == b.Works[i].Part {
				p.loadPart(ref)
			}
		}
	}
}

// send commits a batch in both ledgers and compares the results and hash chains.
func (p *pair) send(b *owner.Batch) FlushResult {
	results, err := p.lane.Flush(b)
	p.must(err)
	simulated, err := p.sim.Flush(b)
	p.must(err)
	fromPostgres := FlushResult{}
	for _, r := range results {
		out := owner.WorkResult{Fenced: r.Fenced}
		out.Outcomes = append(out.Outcomes, r.Outcomes...)
		fromPostgres.Works, fromPostgres.Resent = append(fromPostgres.Works, out), append(fromPostgres.Resent, r.Resent)
		if r.Fenced {
			p.seen["fenced"]++
		}
		if r.Resent {
			p.seen["resent"]++
		}
	}
	p.assertEqual("flush", fromPostgres, simulated)
	return simulated
}

// request returns one of a few idempotency keys, with one of two fingerprints.
func (p *pair) request() stock.Request {
	key := uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "%d/%d", p.run, rapid.IntRange(0, 60).Draw(p.T, "key")))
	payload := uuid.NewSHA1(uuid.NameSpaceURL, fmt.Append(nil, rapid.IntRange(0, 3).Draw(p.T, "payload")/3))
	return stock.Request{Scope: makeID(1, 1), Key: key, Fingerprint: payload}
}

// command returns a random client or order command for a segment.
func (p *pair) command(ref owner.SegmentRef) stock.Command {
	if p.mostly == mostlyMoves && ref.Segment <= 3 && rapid.IntRange(0, 3).Draw(p.T, "moves") == 0 {
		return p.allot(ref)
	}
	cmd := stock.Command{Event: ref.Event, Segment: ref.Segment, TTL: hour, MaxTTL: 2 * hour}
	if rapid.Bool().Draw(p.T, "keyed") {
		cmd.Request = p.request()
	}
	if rapid.IntRange(0, 2).Draw(p.T, "leg") == 0 {
		if leg, ok := p.legCommand(cmd); ok {
			return leg
		}
	}
	if ref.Segment >= 3 && rapid.IntRange(0, 3).Draw(p.T, "grants") == 0 {
		return p.grant(cmd, ref)
	}
	mine := slices.DeleteFunc(slices.Clone(p.holds), func(h heldBy) bool { return h.segment != ref.Segment })
	if len(mine) == 0 || rapid.IntRange(0, 3).Draw(p.T, "new") == 0 {
		return p.newHold(cmd, ref)
	}
	cmd.Hold = rapid.SampledFrom(mine).Draw(p.T, "hold").id
	row := p.sim.holds[cmd.Hold]
	cmd.Order, cmd.Attempt = row.Order, row.Attempt
	o := p.sim.orders[row.Order]
	kinds := []stock.Kind{stock.KindExtend, stock.KindRelease, stock.KindExpire, stock.KindOrder, stock.KindOrder}
	if o != nil {
		kinds = append(kinds, stock.KindPin, stock.KindPin, stock.KindPin, stock.KindUnpin, stock.KindUnpin, stock.KindSell,
			stock.KindSell, stock.KindRefund)
	}
	cmd.Kind = rapid.SampledFrom(kinds).Draw(p.T, "kind")
	if rapid.IntRange(0, 2).Draw(p.T, "natural") < 2 {
		p.advanceHold(&cmd, o)
	}
	switch cmd.Kind {
	case stock.KindPin:
		cmd.Attempt = max(o.Attempt-rapid.Int32Range(0, 3).Draw(p.T, "late")/3, 0)
	case stock.KindUnpin:
		cmd.Free = rapid.Bool().Draw(p.T, "free")
	case stock.KindRelease:
		if rapid.IntRange(0, 3).Draw(p.T, "forgets the order") == 0 {
			cmd.Order = noID
		}
	case stock.KindOrder:
		cmd.NewOrder = &stock.NewOrder{ID: p.id(), Buyer: "b", Currency: "EUR"}
		if view, ok := p.engines[ref.Segment].Hold(cmd.Hold); ok {
			for _, s := range view.Seats {
				cmd.NewOrder.Lines = append(cmd.NewOrder.Lines, stock.OrderLine{Seat: s.Seat, Type: s.Type, Face: 1000, Fee: 90})
			}
		}
	}
	return cmd
}

// grant returns a command that sends or credits a capacity transfer between the area's shards. It may repeat an earlier
// transfer.
func (p *pair) grant(cmd stock.Command, ref owner.SegmentRef) stock.Command {
	cmd.Request = stock.Request{}
	cmd.Kind, cmd.Hold, cmd.Other = stock.KindGrantOut, p.id(), 7-ref.Segment
	cmd.Ask.Quantity = rapid.Int32Range(0, 3).Draw(p.T, "places")
	if len(p.grants) == 0 || rapid.IntRange(0, 2).Draw(p.T, "gives") == 0 {
		return cmd
	}
	g := rapid.SampledFrom(p.grants).Draw(p.T, "grant")
	cmd.Hold = g.ID
	if rapid.IntRange(0, 5).Draw(p.T, "gives again") > 0 || g.From != ref.Segment {
		cmd.Kind, cmd.Ask.Quantity = stock.KindGrantIn, g.Quantity
	}
	return cmd
}

// advanceHold sets cmd to the next step in the normal life cycle of a hold and its order.
func (p *pair) advanceHold(cmd *stock.Command, o *Order) {
	view, ok := p.engines[cmd.Segment].Hold(cmd.Hold)
	switch {
	case !ok:
	case o == nil:
		cmd.Kind = stock.KindOrder
	case o.State == steps.Paying:
		cmd.Kind = stock.KindPin
	case view.State == stock.Paying && (o.State == steps.Paid || o.State == steps.Issued):
		cmd.Kind = stock.KindSell
	case view.State == stock.Paying:
		cmd.Kind = stock.KindUnpin
	case view.State == stock.Sold && o.State == steps.Cancelled:
		cmd.Kind = stock.KindRefund
	}
}

func (p *pair) newHold(cmd stock.Command, ref owner.SegmentRef) stock.Command {
	id := p.id()
	cmd.Kind, cmd.Hold = stock.KindHold, stock.NewCoordinatedID(ref.Part, id, id, "hold")
	cmd.Ask = stock.Ask{Quantity: rapid.Int32Range(1, 3).Draw(p.T, "party"), Together: stock.TogetherAny}
	if p.mostly == mostlyMoves {
		cmd.Ask.Allocations = rapid.Uint64Range(0, 1<<allocations-1).Draw(p.T, "reach")
	}
	if rapid.IntRange(0, 2).Draw(p.T, "overdue") == 0 {
		cmd.TTL = 1 // expires before the next step
	}
	cmd.Quotas = p.limits(int(cmd.Ask.Quantity))
	return cmd
}
