package sim

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/witness"
	"ticketrush/stockd/stock"
)

// The amounts by which a partition's epoch (its fencing token) jumps on a claim during a halt, and on recovery. The
// jumps skip the epochs that lost commits may have issued.
const (
	haltJump     = 1024
	recoveryJump = 1 << 20
)

var errHalted = errors.New("sales are halted")

// ledgerID identifies the simulated ledger and all its copies.
var ledgerID = makeID(10, 1)

// identity models the single row of the table ledger.identity, which stores the state of lost-commit detection: whether
// sales are halted, a generation that each recovery raises, and the Postgres server last seen.
type identity struct {
	generation    int64
	halted        bool
	server        string // the last one recorded
	timeline      string // of the last server that was verified, or else of the first
	witnessesFrom int64  // Unix µs; 0 once the server is verified
}

// movement is a row of the journal that pins or sells a seat.
type movement struct {
	evidenceKey
	ver   int32
	state stock.State
}

func movementOf(event stock.EventID, seat *stock.SeatRow) movement {
	return movement{evidenceKey{seatKey{event, seat.Seat}, seat.Order, seat.Attempt}, seat.Ver, seat.State}
}

// evidenceKey identifies a row of ledger.loss_evidence.
type evidenceKey struct {
	seatKey
	order   uuid.UUID
	attempt int32
}

// snapshot holds the rows that a process reads to verify that the ledger still has the commits in its witness marks.
type snapshot struct {
	witness.Ledger
	server, timeline string
	verified         bool
}

// read returns the ledger's identity and the rows that the given witness marks refer to.
func (l *Ledger) read(marks []witness.Marks) snapshot {
	s := snapshot{Ledger: witness.Ledger{ID: ledgerID, Generation: l.generation, Halted: l.halted},
		server: l.server, timeline: l.timeline, verified: l.witnessesFrom == 0}
	for i := range marks {
		for _, f := range marks[i].Flushes {
			if row := l.batches[batchKey{stock.PartitionID(f.Part), f.Seq}]; row != nil {
				s.Flushes = append(s.Flushes, row.mark)
			}
		}
		id := marks[i].Session.ID
		if row := l.sessions[id]; row != nil {
			s.Sessions = append(s.Sessions, witness.Session{ID: id, Run: row.run, Renewals: row.renewals})
		}
	}
	return s
}

// recordServer records that a new Postgres server process serves the ledger. It also selects the witnesses, the
// processes to consult about commits that the new server may lack: those whose session expires within the given window
// of the latest expiry.
func (l *Ledger) recordServer(s *server, window time.Duration) {
	if l.server == s.name {
		return
	}
	if l.server, l.timeline = s.name, cmp.Or(l.timeline, s.timeline); l.witnessesFrom != 0 {
		return
	}
	if newest := l.newestExpiry(); newest != 0 {
		l.witnessesFrom = newest - window.Microseconds()
	} else {
		l.witnessesFrom = l.Clock()
	}
}

// newestExpiry returns the latest expiry of any session, or 0 if there is none.
func (l *Ledger) newestExpiry() (newest int64) {
	for _, s := range l.sessions {
		newest = max(newest, s.expires)
	}
	return newest
}

// witnesses returns the processes to consult about lost commits after a change of Postgres server: those that had a
// recent session at the time. It returns none once the server has passed that check.
func (l *Ledger) witnesses() (all []witness.Witness) {
	for _, id := range slices.Sorted(maps.Keys(l.sessions)) {
		if s := l.sessions[id]; l.witnessesFrom != 0 && !s.dead && s.expires >= l.witnessesFrom {
			all = append(all, witness.Witness{Node: s.node, Run: s.run})
		}
	}
	return all
}

func (l *Ledger) verifyServer(s *server) {
	if l.server == s.name {
		l.witnessesFrom, l.timeline = 0, s.timeline
	}
}

// halt halts sales. It returns false if sales are already halted, or if the generation parameter is stale because a
// recovery has run since the caller read it.
func (l *Ledger) halt(generation int64) bool {
	if l.halted || l.generation != generation {
		return false
	}
	l.halted = true
	return true
}

// rejectHalted rejects the operations that lead to a sale if sales are halted or if their seats are in quarantine.
func (f *flush) rejectHalted() error {
	for i := range f.ops {
		op := &f.ops[i]
		if !f.pending(i) || !leadsToSale(op.Kind) {
			continue
		}
		halted := f.halted && f.mutant != FlushIgnoresHalt
		switch {
		case !halted && (!blocks(f.quarantine, op.Op) || f.mutant == QuarantineIgnored):
		case op.Kind == stock.KindHold:
			f.out[i] = stock.OutcomeLimitBusy
		case halted || op.Kind == stock.KindLeg:
			f.out[i] = stock.OutcomeOrderLocked
		default:
			f.out[i] = stock.OutcomeOrderNo
		}
	}
	return nil
}

// blocks reports whether op changes one of the quarantined seats. Selling such a seat to its original order and payment
// attempt is exempt.
func blocks(seats []evidenceKey, op *stock.Op) bool {
	return slices.ContainsFunc(seats, func(q evidenceKey) bool {
		return q.movedBy(op) && (op.Kind != stock.KindSell || q.order != op.Order || q.attempt != op.Attempt)
	})
}

func (k seatKey) movedBy(op *stock.Op) bool {
	return k.event == op.Event && slices.ContainsFunc(op.Moves,
		func(m stock.SeatTransition) bool { return m.Seat == k.seat })
}

// seat returns the row of a seat, or nil for an area unit that does not exist.
func (l *Ledger) seat(k seatKey) *seatRow {
	return l.segments[segmentKey{k.event, k.seat.Segment()}].seats[k.seat.Index()]
}

// needsQuarantine reports whether the seat of a lost pin or sale must be quarantined: it is a numbered seat, and the
// ledger has not sold it to the same order.
func (l *Ledger) needsQuarantine(e evidenceKey) bool {
	return !l.segments[segmentKey{e.event, e.seat.Segment()}].area &&
		(l.seat(e.seatKey).State != stock.Sold || l.seat(e.seatKey).Order != e.order)
}

// withheld reports whether a seat is free in the ledger but kept off sale in its owner's memory.
func (l *Ledger) withheld(k seatKey) bool {
	return slices.ContainsFunc(l.quarantine, func(q evidenceKey) bool { return q.seatKey == k }) &&
		l.seat(k).State == stock.Available
}

// storeEvidence stores, as evidence of a loss, the given sales that are missing from the journal. It records that the
// node has reported, and returns the number of new rows.
func (l *Ledger) storeEvidence(node string, sales []stock.Sale) int {
	before := len(l.evidence)
	for _, s := range sales {
		e := evidenceKey{seatKey{s.Event, s.Seat}, s.Order, s.Attempt}
		if !l.journal[movement{e, s.Ver, s.State}] && !slices.Contains(l.evidence, e) {
			l.evidence = append(l.evidence, e)
		}
	}
	l.reports[node] = l.generation
	return len(l.evidence) - before
}

// allReported reports whether each node with a live session has stored its evidence of lost sales in the current
// generation.
func (l *Ledger) allReported() bool {
	for id, s := range l.sessions {
		if l.live(id) && l.reports[s.node] != l.generation {
			return false
		}
	}
	return true
}

// recoverLoss simulates `stockd restored --lost`, the operator's recovery from lost commits. It keeps the seats of lost
// sales off sale (quarantine), ends all sessions and partition ownership, and lifts the halt.
func (l *Ledger) recoverLoss() {
	l.quarantine = slices.DeleteFunc(slices.Clone(l.evidence), func(e evidenceKey) bool { return !l.needsQuarantine(e) })
	for _, s := range l.sessions {
		s.dead = true
	}
	l.lastSess += recoveryJump
	for _, p := range l.parts {
		p.session, p.epoch = 0, p.epoch+recoveryJump
	}
	l.generation, l.halted = max(l.generation+1, l.Clock()), false
}

// clone returns a copy of the committed rows, as a standby or a disk snapshot has them.
func (l *Ledger) clone() *Ledger {
	c := *l
	c.sessions, c.parts, c.segments = cloneRows(l.sessions), cloneRows(l.parts), cloneRows(l.segments)
	c.holds, c.orders, c.payments = cloneRows(l.holds), cloneRows(l.orders), cloneRows(l.payments)
	c.outbox, c.refunds, c.lates = cloneRows(l.outbox), cloneRows(l.refunds), cloneRows(l.lates)
	c.events, c.grants = cloneRows(l.events), cloneRows(l.grants)
	c.quota, c.keys, c.batches = maps.Clone(l.quota), maps.Clone(l.keys), maps.Clone(l.batches)
	c.byRef, c.facts, c.soldOf = maps.Clone(l.byRef), maps.Clone(l.facts), maps.Clone(l.soldOf)
	c.journal, c.evidence, c.reports = maps.Clone(l.journal), slices.Clone(l.evidence), maps.Clone(l.reports)
	c.quarantine, c.over, c.deferred = slices.Clone(l.quarantine), maps.Clone(l.over), slices.Clone(l.deferred)
	c.outcomes = maps.Clone(l.outcomes)
	c.flushing, c.locked = map[stock.PartitionID]int{}, map[uuid.UUID]int{}
	for id, seats := range c.soldOf {
		c.soldOf[id] = slices.Clone(seats)
	}
	for _, p := range c.parts {
		p.owners = maps.Clone(p.owners)
	}
	for _, s := range c.segments {
		s.places, s.seats, s.live = maps.Clone(s.places), cloneRows(s.seats), maps.Clone(s.live)
		for id := range s.live {
			s.live[id] = c.holds[id]
		}
	}
	return &c
}

func cloneRows[K comparable, R any](rows map[K]*R) map[K]*R {
	c := make(map[K]*R, len(rows))
	for key, row := range rows {
		c[key] = new(*row)
	}
	return c
}
