package sim

import (
	"maps"
	"slices"
	"time"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// branches is the number of commit histories in a run: one for the original ledger and one for its copy.
const branches = 2

// commit is a position in the write-ahead log of the ledger or its copy. The checker uses these positions to determine
// what a ledger has lost, independently of the witness marks under test.
type commit struct {
	branch         int
	no, generation int64
}

// knowledge is the set of commits that a process knows of, which the checker compares with a ledger to find lost ones.
// It is stored as the last known commit of the original ledger and the last of the copy that replaces it.
type knowledge [branches]commit

func (k *knowledge) add(c commit) {
	if c.no > k[c.branch].no {
		k[c.branch] = c
	}
}

func (k *knowledge) merge(other knowledge) {
	for _, c := range other {
		k.add(c)
	}
}

// nextCommit appends a commit to the ledger's log.
func (l *Ledger) nextCommit() commit {
	l.log[l.branch] = commit{l.branch, l.log[l.branch].no + 1, l.generation}
	return l.log[l.branch]
}

// lacks reports whether k contains a commit that is missing from the ledger. It ignores losses that a recovery has
// already accepted.
func (l *Ledger) lacks(k knowledge) bool {
	return slices.ContainsFunc(k[:], func(c commit) bool {
		return c.no > l.log[c.branch].no && c.generation >= l.generation
	})
}

// processTruth is the checker's ground truth about a process.
type processTruth struct {
	own, known knowledge                  // own: acknowledged to it; known: also those reported by peers
	granted    knowledge                  // own commits that held, pinned or sold a seat
	contact    map[*process]time.Duration // reachable peers, and since when without interruption
	memory     map[seatKey]heldSale       // pinned and sold seats of the partitions that it serves
	discarded  []movement                 // sales dropped from memory that it must still report as evidence
	registered bool                       // the promoted copy has its recent session but lacks one of its commits
}

// heldSale is a pinned or sold seat in a process's memory, which the process must report if the ledger loses it. It
// includes the partition and ownership epoch under which the process loaded or wrote it.
type heldSale struct {
	movement
	tenure owner.PartEpoch
}

// epochTruth records what a process could have learned about lost commits when it checked its new database connections,
// so that the checker can decide whether sales had to halt. There is one per connection epoch, the time between two
// resets of the connections.
type epochTruth struct {
	process     *process
	ledger      *Ledger
	began       time.Duration          // when its barrier requested marks
	newTimeline bool                   // no barrier had passed on the server's timeline at its first call
	known       map[*process]knowledge // the commits known to each live process at that time
	reached     []*process             // live processes that it could reach throughout the barrier, including its own
}

// lossChecker checks the detection of lost commits, the halt and the recovery: H1 to H5 in invariants.md.
type lossChecker struct {
	w          *World
	diverged   bool      // a copy of the ledger was promoted
	everHalted bool      // with or without a loss
	all        knowledge // acknowledged to any process
	epochs     map[*conn]*epochTruth
	selling    []*epochTruth // epochs that were confirmed on a ledger that was not halted
	protected  []evidenceKey // lost sales that the recovery had to quarantine
}

// branch returns a copy of l whose future commits form a separate history.
func (c *lossChecker) branch(l *Ledger) *Ledger {
	clone := l.clone()
	clone.branch++
	return clone
}

// promoted records that a copy starts to accept commits.
func (c *lossChecker) promoted(l *Ledger) {
	c.diverged = true
	from := l.newestExpiry() - 2*sessionTTL.Microseconds()
	for _, p := range c.w.procs {
		for _, s := range l.sessions {
			if s.run == p.runID && !s.dead && s.expires >= from && l.lacks(p.truth.own) {
				p.truth.registered = true
			}
		}
	}
}

// acknowledged records that a process has learned of its own commit.
func (c *lossChecker) acknowledged(p *process, at commit) {
	p.truth.own.add(at)
	p.truth.known.add(at)
	c.all.add(at)
}

// observeNetwork updates which processes can reach each other. Call it after each change to the network, to the set of
// running processes or to a gossip view.
func (c *lossChecker) observeNetwork() {
	if c.w.plan.loss == noLoss {
		return
	}
	available := func(p *process) bool { return !p.dead && !p.paused && !p.peerCut }
	for _, p := range c.w.procs {
		for _, q := range c.w.procs {
			if !available(p) || !available(q) || p.id == q.id || c.w.processOf(q.id) != q ||
				!slices.Contains(p.members, q.id) {
				delete(p.truth.contact, q)
			} else if _, ok := p.truth.contact[q]; !ok {
				p.truth.contact[q] = c.w.now
			}
		}
	}
}

// delayed records a message that is slow enough to miss a request's deadline. The delay counts as an interruption of
// the connectivity between p and q.
func (c *lossChecker) delayed(p, q *process, delay time.Duration) {
	for _, pair := range [2][2]*process{{p, q}, {q, p}} {
		if since, ok := pair[0].truth.contact[pair[1]]; ok {
			pair[0].truth.contact[pair[1]] = max(since, c.w.now+delay)
		}
	}
}

// reaches reports whether p has been able to reach q continuously since the given time.
func reaches(p, q *process, from time.Duration) bool {
	since, ok := p.truth.contact[q]
	return p == q || ok && since <= from
}

// dialed records the first database call of a connection epoch.
func (c *lossChecker) dialed(p *process, conn *conn) {
	s := conn.server
	c.epochs[conn] = &epochTruth{process: p, ledger: s.ledger, newTimeline: s.ledger.timeline != s.timeline}
}

// barrierBegins records the commits known to each process when p starts to collect the witnesses' marks.
func (c *lossChecker) barrierBegins(p *process) {
	e := c.epochs[p.conn]
	e.began, e.known = c.w.now, map[*process]knowledge{}
	for _, q := range c.w.alive() {
		e.known[q] = q.truth.known
	}
}

// confirmed runs when p completes its check for lost commits (the barrier). It checks that sales are halted if p, or a
// process that p had to consult, knows of a commit that the ledger lacks (H1 in invariants.md).
func (c *lossChecker) confirmed(p *process) {
	e := c.epochs[p.conn]
	l := e.ledger
	for _, q := range c.w.procs {
		if reaches(p, q, e.began) {
			e.reached = append(e.reached, q)
			if !l.halted && (l.lacks(e.known[q]) || l.lacks(q.truth.granted)) {
				c.w.fail("H1: %s may sell on %s, although %s knows of a commit that it lacks", p.name, p.conn.server.name,
					q.name)
			}
		}
		if q.truth.registered && c.w.plan.asynchronous && c.w.plan.loss != diskSnapshot && l.branch > 0 && !l.halted &&
			l.lacks(q.truth.own) {
			c.w.fail("H1: %s may sell on an asynchronous standby that lacks a commit of its witness %s", p.name, q.name)
		}
	}
	if l.halted {
		return
	}
	if c.selling = append(c.selling, e); l.lacks(c.all) {
		c.w.seen[SawLossWithoutWitness]++
	}
}

// flushAcknowledged records a flush whose result p passes to its owner.Core. It also checks H1 in invariants.md: once
// another process has consulted p about lost commits and started to sell on one Postgres server, p must not grant a
// seat on another.
func (c *lossChecker) flushAcknowledged(p *process, conn *conn, b *owner.Batch, results FlushResult) {
	e, l := c.epochs[conn], conn.server.ledger
	granted := false
	for i, r := range results.Works {
		if r.Fenced {
			continue
		}
		work := &b.Works[i]
		at := l.batches[batchKey{work.Part, work.Seq}].at
		c.acknowledged(p, at)
		for j, op := range work.Ops {
			if r.Outcomes[j] != stock.OutcomeApplied || c.w.plan.loss == noLoss {
				continue
			}
			p.truth.remember(op, owner.PartEpoch{Part: work.Part, Epoch: work.Epoch})
			if leadsToSale(op.Kind) && !results.Resent[i] {
				granted = true
				p.truth.granted.add(at)
			}
		}
	}
	for _, other := range c.selling {
		if granted && other.began > e.began && slices.Contains(other.reached, p) && other.ledger.lacks(p.truth.granted) {
			c.w.fail("H1: %s grants a seat on %s, although it was a witness for %s, whose ledger lacks that commit", p.name,
				conn.server.name, other.process.name)
		}
	}
}

// remember applies an acknowledged operation to the checker's copy of the process's memory.
func (t *processTruth) remember(op *stock.Op, tenure owner.PartEpoch) {
	for _, m := range op.Moves {
		key := seatKey{op.Event, m.Seat}
		if m.To >= stock.Paying {
			t.memory[key] = heldSale{movement{evidenceKey{key, op.Order, op.Attempt}, m.Ver, m.To}, tenure}
		} else {
			delete(t.memory, key)
		}
	}
}

// loaded adds the pinned and sold seats of loaded segments to the checker's copy of the process's memory.
func (c *lossChecker) loaded(p *process, tenures []owner.PartEpoch, segments []owner.StoredSegment) {
	for i := range segments {
		s := &segments[i]
		tenure := tenures[slices.IndexFunc(tenures, func(t owner.PartEpoch) bool { return t.Part == s.Part })]
		for j := range s.Seats {
			if m := movementOf(s.Event, &s.Seats[j]); m.state >= stock.Paying && c.w.plan.loss != noLoss {
				p.truth.memory[m.seatKey] = heldSale{m, tenure}
			}
		}
	}
}

// tenureEnded removes a partition that p no longer owns from the checker's copy of p's memory. The checker still
// expects p to report the partition's sales if they are lost. The exception is a sale that p's database server has,
// provided that this server is running and itself shows that p's ownership has ended.
func (c *lossChecker) tenureEnded(p *process, tenure owner.PartEpoch) {
	for key, sale := range p.truth.memory {
		if sale.tenure != tenure {
			continue
		}
		delete(p.truth.memory, key)
		if s := p.conn.server; c.diverged && (!p.conn.confirmed || s.stopped || !s.ledger.journal[sale.movement] ||
			s.ledger.owns(tenure)) {
			p.truth.discarded = append(p.truth.discarded, sale.movement)
		}
	}
}

// owns reports whether the given epoch is the partition's current one and the owner's session is live.
func (l *Ledger) owns(tenure owner.PartEpoch) bool {
	row := l.part(tenure.Part)
	return row.epoch == tenure.Epoch && l.live(row.session)
}

// applied checks an operation that a flush has written. Nothing may be sold during a halt (H2), and no seat whose sale
// was lost may be resold after the recovery (H4).
func (c *lossChecker) applied(op *stock.Op) {
	if !leadsToSale(op.Kind) {
		return
	}
	if c.w.ledger.halted {
		c.w.fail("H2: the %s of hold %.8v is applied during a halt", kindName(op.Kind), op.Hold)
	}
	if blocks(c.protected, op) {
		c.w.fail("H4: the %s of seats %d is applied after the recovery, although the sale of one was lost",
			kindName(op.Kind), seatsOf(op))
	}
	if op.Kind == stock.KindSell { // the lost sale is completed
		c.protected = slices.DeleteFunc(c.protected, func(q evidenceKey) bool { return q.movedBy(op) })
	}
}

// rejected counts the operations that the halt or the quarantine has rejected.
func (c *lossChecker) rejected(op *stock.Op) {
	switch {
	case !leadsToSale(op.Kind):
	case c.w.ledger.halted:
		c.w.seen[SawFlushHalted]++
	case blocks(c.protected, op):
		c.w.seen[SawQuarantined]++
	}
}

// orderMoved checks that no payment begins, and no order is marked as paid or issued, during a halt (H2).
func (c *lossChecker) orderMoved(o *Order) {
	if c.w.ledger.halted && (o.State == steps.Paying || o.State == steps.Paid || o.State == steps.Issued) {
		c.w.fail("H2: order %.8v becomes %v during a halt", o.ID, o.State)
	}
}

// halted checks that a halt of sales has a cause (H3). It runs in the transaction that sets the halt.
func (c *lossChecker) halted(p *process, conn *conn, reason string, forSilence bool) {
	c.everHalted = true
	if !forSilence {
		c.w.seen[SawHalt]++
		if l := conn.server.ledger; !l.lacks(c.all) {
			c.w.fail("H3: %s halts sales although nothing is lost: %s", p.name, reason)
		} else if !l.lacks(p.truth.own) {
			c.w.seen[SawHaltForPeer]++
		}
		return
	}
	c.w.seen[SawHaltForSilence]++
	e := c.epochs[conn]
	silent := slices.ContainsFunc(c.w.procs, func(q *process) bool { return !reaches(p, q, e.began) })
	if !c.w.plan.asynchronous || !e.newTimeline || !silent && c.w.seen[SawFalseGossip] == 0 {
		c.w.fail("H3: %s halts sales without a silent witness of an asynchronous failover: %s", p.name, reason)
	}
}

// recovering runs when the recovery starts. It checks that the stored evidence includes each lost sale that a surviving
// process had in memory (H4). The recovery waits only for processes with a live session, and cannot distinguish two
// processes of one node.
func (c *lossChecker) recovering() {
	l := c.w.ledger
	c.w.seen[SawRecovery]++
	c.w.check.lease = false // the recovery ends sessions early
	for _, p := range c.w.alive() {
		if !l.hasLiveSession(p) || slices.ContainsFunc(c.w.procs, func(q *process) bool {
			return q != p && q.id == p.id && (!q.dead || q.diedAt > p.boot)
		}) {
			continue
		}
		sales := slices.Clone(p.truth.discarded)
		for sale := range maps.Values(p.truth.memory) {
			if p.served[sale.tenure.Part] == sale.tenure.Epoch {
				sales = append(sales, sale.movement)
			}
		}
		missing := 0
		for _, m := range sales {
			if l.journal[m] {
				continue
			}
			c.w.seen[SawLostSale]++
			if !slices.Contains(l.evidence, m.evidenceKey) {
				missing++
			}
			if l.needsQuarantine(m.evidenceKey) {
				c.protected = append(c.protected, m.evidenceKey)
			}
			if seat := l.seat(m.seatKey); seat != nil && seat.State == stock.Held {
				c.w.seen[SawLostSaleOfLiveHold]++
			}
		}
		if missing > 0 {
			c.w.fail("H4: the evidence lacks %d pinned or sold seats that %s had in memory", missing, p.name)
		}
	}
}

func (l *Ledger) hasLiveSession(p *process) bool {
	for id, s := range l.sessions {
		if s.run == p.runID && l.live(id) {
			return true
		}
	}
	return false
}

// unresolved describes why sales have not resumed after the faults, or returns "" (H5).
func (c *lossChecker) unresolved() string {
	l := c.w.ledger
	if l.halted {
		return "sales are still halted"
	}
	for _, p := range c.w.alive() {
		switch {
		case l.lacks(p.truth.known):
			return "sales have not halted, although " + p.name + " knows of a lost commit"
		case !p.conn.confirmed || p.view != (ledgerView{l.generation, false, c.w.database.primary}):
			return p.name + " is not connected"
		}
	}
	return ""
}
