package sim

import (
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/witness"
)

// The timing of lost-commit detection, from stockd/node/barrier.go and marks.go: how often processes exchange their
// last acknowledged commits (marks), and how long the check of new database connections (the barrier) waits for them.
// The barrier's timeouts are scaled down like the session TTL.
const (
	marksEvery     = 250 * time.Millisecond
	barrierWait    = witness.MaxWait * 3 / 10
	barrierRetry   = 30 * time.Millisecond
	witnessTimeout = 90 * time.Millisecond // for the single attempt on an already verified server
)

// startBarrier starts the barrier, the check for lost commits that new database connections must pass before they are
// used. It retries until the barrier passes, and does nothing if an attempt is already running.
func (p *process) startBarrier() {
	if p.inBarrier || p.conn.confirmed || p.tracker.Own().Session.ID == 0 {
		return
	}
	p.inBarrier = true
	p.passBarrier(func() {
		p.w.after(barrierRetry, func() {
			p.deliver(func() {
				p.inBarrier = false
				p.startBarrier()
			})
		})
	})
}

// passBarrier makes one attempt at the check for lost commits that new database connections must pass (the barrier). It
// writes the session row, collects the last acknowledged commits of other processes, checks that the ledger has them,
// and marks the connections as usable. It calls failed if the attempt must be retried.
func (p *process) passBarrier(failed func()) {
	var first, last *checkResult
	var barrier *witness.Barrier
	check := func(result **checkResult) func(next func()) {
		return func(next func()) {
			p.checkMarks(renewSession, failed, func(r *checkResult) {
				if *result = r; r.session.ID == 0 || r.conn != first.conn {
					failed()
					return
				}
				next()
			})
		}
	}
	collect := func(next func()) {
		var sessions []witness.Witness
		p.probe(first.conn, func(l *Ledger) { sessions = l.witnesses() }, failed, func() {
			if p.w.mutant == OnlyMembersWitness {
				sessions = nil
			}
			p.w.loss.barrierBegins(p)
			barrier = p.collectMarks(sessions, first.ledger.verified || first.ledger.Halted, next)
		})
	}
	judgeSilence := func(next func()) {
		s := &first.ledger
		changed := s.timeline != "" && s.timeline != first.conn.server.timeline
		reason := barrier.HaltReason(changed, p.w.plan.asynchronous)
		if reason == "" || s.verified || s.Halted {
			next()
			return
		}
		p.halt(first, reason, true, failed, next)
	}
	verify := func(next func()) {
		if last.ledger.verified {
			next()
			return
		}
		p.probe(last.conn, func(l *Ledger) { l.verifyServer(last.conn.server) }, failed, next)
	}
	confirm := func(func()) {
		if p.conn != last.conn {
			failed()
			return
		}
		p.w.tracef(p.name, "confirms its connections to %s", p.conn.server.name)
		p.conn.confirmed, p.inBarrier, p.confirmedAt = true, false, p.w.now
		p.w.loss.confirmed(p)
		p.reportEvidence()
		for _, send := range p.blocked {
			send()
		}
		p.blocked = nil
	}
	sequence(check(&first), collect, judgeSilence, check(&last), verify, confirm)
}

// collectMarks requests, in parallel, the last acknowledged commits (marks) of every gossip member and of the processes
// in the sessions parameter. It runs the callback when all have responded or the wait times out. Unless the once
// parameter is true, it retries failed requests for up to barrierWait.
func (p *process) collectMarks(sessions []witness.Witness, once bool, then func()) *witness.Barrier {
	members := p.members
	var witnesses []witness.Witness
	for _, id := range members {
		witnesses = append(witnesses, witness.Witness{Node: id})
	}
	barrier := witness.NewBarrier(witness.Witness{Node: p.id, Run: p.runID}, append(witnesses, sessions...))
	waiting, wait := barrier.Waiting(), barrierWait
	if once {
		wait = witnessTimeout
	}
	if p.w.mutant == NoBarrier {
		barrier, waiting = witness.NewBarrier(witness.Witness{}, nil), nil
	}
	if len(waiting) == 0 {
		wait = 0
	}
	left, ended := len(waiting), false
	end := func() {
		if !ended {
			ended = true
			then()
		}
	}
	var request func(node string)
	request = func(node string) {
		p.requestMarks(node, slices.Contains(members, node), func(run uuid.UUID, ok bool) {
			switch {
			case ended:
				return
			case ok:
				barrier.Responded(node, run)
			case !once:
				p.w.after(barrierRetry, func() { p.deliver(func() { request(node) }) })
				return
			}
			if left--; left == 0 {
				end()
			}
		})
	}
	for _, w := range waiting {
		request(w.Node)
	}
	p.w.after(wait, func() {
		p.deliver(func() {
			if !ended && left > 0 {
				p.w.seen[SawSilentWitness]++
			}
			end()
		})
	})
	return barrier
}

// marksMessage is the request or response in which a process sends the last acknowledged commits that it knows of
// (marks), so that the receiver can detect whether the ledger has lost any.
type marksMessage struct {
	from, server string
	marks        []witness.Marks
	commits      knowledge // the commits that the marks represent; for the checker only
}

func (p *process) ownMarks() marksMessage {
	return marksMessage{p.id, p.conn.serverName(), []witness.Marks{p.tracker.Own()}, p.truth.own}
}

// sendMarks periodically sends this process's commit marks to each gossip member.
func (p *process) sendMarks() {
	if p.dead {
		return
	}
	p.w.after(marksEvery, p.sendMarks)
	if p.paused {
		return
	}
	message := p.ownMarks()
	for _, id := range p.members {
		if q := p.w.processOf(id); id != p.id && q != nil {
			p.sendToPeer(q, func() { q.receiveMarks(message) })
		}
	}
}

// sendToPeer runs the callback in process q after a network delay, unless p or q is partitioned from its peers.
func (p *process) sendToPeer(q *process, arrive func()) {
	delay := p.w.networkDelay()
	if delay > witnessTimeout/4 {
		p.w.loss.delayed(p, q, delay)
	}
	p.w.after(delay, func() {
		if !p.peerCut && !q.peerCut {
			q.deliver(arrive)
		}
	})
}

// requestMarks fetches all commit marks from a witness. The request carries this process's marks only if the witness is
// a gossip member. The callback does not run if a message is lost.
func (p *process) requestMarks(node string, member bool, then func(run uuid.UUID, ok bool)) {
	q := p.w.processOf(node)
	if q == nil || q.dead {
		p.w.after(p.w.networkDelay(), func() { p.deliver(func() { then(uuid.Nil, false) }) })
		return
	}
	var request marksMessage
	if member {
		request = p.ownMarks()
	}
	p.sendToPeer(q, func() {
		q.receiveMarks(request)
		response := marksMessage{q.id, q.conn.serverName(), q.tracker.All(), q.truth.known}
		q.sendToPeer(p, func() {
			p.receiveMarks(response)
			then(q.runID, true)
		})
	})
}

// receiveMarks merges a peer's commit marks, and resets the database connections if the peer has moved to another
// Postgres server.
func (p *process) receiveMarks(m marksMessage) {
	p.tracker.Receive(m.marks...)
	p.truth.known.merge(m.commits)
	if m.server == "" || p.peerServers[m.from] == m.server {
		return
	}
	p.peerServers[m.from] = m.server
	if own := p.conn.serverName(); own != "" && own != m.server && p.w.mutant != PeerServerIgnored {
		p.w.seen[SawPeerOnOtherServer]++
		p.resetConnections(p.conn, m.from+" uses "+m.server)
	}
}
