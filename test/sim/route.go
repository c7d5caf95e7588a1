package sim

import (
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// response is the result of a command. remainingMs is the hold's remaining TTL by its owner's clock.
type response struct {
	stock.Answer
	problem     owner.Problem
	remainingMs int64
}

// remainingTTL returns a lower bound on a hold's remaining TTL, in milliseconds.
func (p *process) remainingTTL(hold *stock.HoldView) int64 {
	return hold.Deadline - p.wall() - p.clock.Error(p.mono()).Milliseconds()
}

func partOf(cmd *stock.Command) stock.PartitionID {
	if cmd.Segment != 0 {
		return stock.PartitionOf(cmd.Event, cmd.Segment)
	}
	return stock.CoordinatorOf(cmd.Hold)
}

// do runs a command at the partition's owner, forwarding it if necessary. During a handover it retries for up to
// queueWait.
func (p *process) do(cmd stock.Command, then func(response)) {
	if p.view.halted && leadsToSale(cmd.Kind) {
		p.w.after(0, func() { p.deliver(func() { then(response{problem: owner.ProblemLedgerAway}) }) })
		return
	}
	p.routeCommand(cmd, partOf(&cmd), p.w.now+queueWait, then)
}

func (p *process) routeCommand(cmd stock.Command, part stock.PartitionID, until time.Duration, then func(response)) {
	target, known := p.table[part]
	ask := p.doLocal
	if p.served[part] == 0 && known && target.node != p.id {
		q := p.w.processOf(target.node)
		ask = func(part stock.PartitionID, cmd stock.Command, then func(response)) { p.forward(q, part, cmd, then) }
	}
	ask(part, cmd, func(t response) {
		if t.problem != owner.ProblemMoving && t.problem != owner.ProblemNotOwner {
			p.confirmNoHold(cmd.Hold, t, then)
			return
		}
		p.w.seen[SawMoving]++
		if p.w.now+routeRetryDelay >= until {
			then(t)
			return
		}
		p.refreshRoute(part)
		p.w.after(routeRetryDelay, func() { p.deliver(func() { p.routeCommand(cmd, part, until, then) }) })
	})
}

// doLocal submits a command to this process's core.
func (p *process) doLocal(part stock.PartitionID, cmd stock.Command, then func(response)) {
	p.requests++
	id := p.requests
	p.w.check.requestArrived(p, id, part, &cmd)
	p.waiters[id] = func(r owner.Reply) {
		t := response{Answer: r.Answer, problem: r.Problem}
		if r.Answer.Hold != nil {
			t.remainingMs = p.remainingTTL(r.Answer.Hold)
		}
		if r.Answer.Code == stock.CodeReplay && p.w.mutant == FullLifeOnReplay {
			t.remainingMs = holdTTL
		}
		p.w.check.checkReply(p, id, &cmd, r)
		then(t)
	}
	p.step(owner.Request{ID: id, Part: part, Command: cmd})
}

// forward sends a command to q, which does not forward it again. A failed call is reported as ProblemMoving, because
// commands are safe to retry.
func (p *process) forward(q *process, part stock.PartitionID, cmd stock.Command, then func(response)) {
	answered := false
	answer := func(t response) {
		p.deliver(func() {
			if !answered {
				answered = true
				then(t)
			}
		})
	}
	away := response{problem: owner.ProblemMoving}
	p.transmit(func() {
		switch {
		case q.dead:
			p.w.after(p.w.networkDelay(), func() { answer(away) })
		case q.peerCut || p.peerCut:
			p.w.seen[SawPeerCut]++
		default:
			p.w.seen[SawForwarded]++
			q.deliver(func() {
				q.doLocal(part, cmd, func(t response) {
					if !q.peerCut && !p.peerCut {
						q.transmit(func() { answer(t) })
					}
				})
			})
		}
	})
	p.w.after(queueWait+200*time.Millisecond, func() { answer(away) })
}

// refreshRoute updates the routing table from the partition's row in the ledger.
func (p *process) refreshRoute(part stock.PartitionID) {
	var row partRow
	p.query(func() { row = *p.w.ledger.part(part) }, func(ok bool) {
		if !ok || row.session == 0 || row.epoch <= p.table[part].epoch {
			return
		}
		for _, q := range p.w.procs {
			if q.session == row.session {
				p.table[part] = route{row.epoch, q.id}
			}
		}
	})
}

// confirmNoHold verifies a "no such hold" response from memory against the ledger. It passes other responses through.
func (p *process) confirmNoHold(hold uuid.UUID, t response, then func(response)) {
	if t.problem != owner.ProblemNone || t.Code != stock.CodeNoHold || t.Seq != 0 {
		then(t)
		return
	}
	var row owner.StoredHold
	var found bool
	p.query(func() { row, _, found = p.w.ledger.Hold(hold) }, func(ok bool) {
		switch {
		case !ok:
			t.problem = owner.ProblemLedgerAway
		case found && (row.State == holdHeld || row.State == holdTrying):
			t.problem = owner.ProblemMoving
		case found:
			t.Code = stock.CodeHoldExpired
		}
		then(t)
	})
}
