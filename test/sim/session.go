package sim

import (
	"time"

	"ticketrush/internal/witness"
	"ticketrush/stockd/owner"
)

// nextSession opens, renews or ends the session, one call at a time, as stockd/node/session.go does.
func (p *process) nextSession() {
	if p.busy || len(p.sessions) == 0 {
		return
	}
	effect := p.sessions[0]
	p.sessions = p.sessions[1:]
	p.busy = true
	then := func(in owner.Input) {
		p.busy = false
		if in != nil {
			p.step(in)
		}
		p.nextSession()
	}
	switch e := effect.(type) {
	case owner.OpenSession:
		p.checkMarks(p.openSession, func() { then(owner.SessionFailed{}) }, func(r *checkResult) {
			p.w.tracef(p.name, "has session %d", r.session.ID)
			then(owner.SessionOpened{ID: r.session.ID, Sent: e.Sent})
			p.startBarrier()
		})
	case owner.Renew:
		renew := func(l *Ledger, last witness.Session) (witness.Session, bool) {
			if last.ID != e.Session {
				last = witness.Session{ID: e.Session, Run: p.runID}
			}
			return renewSession(l, last)
		}
		p.checkMarks(renew, func() {
			p.w.seen[SawRenewFailed]++
			then(owner.RenewFailed{Session: e.Session})
		}, func(r *checkResult) {
			if !r.alive {
				p.w.seen[SawSessionOver]++
			}
			then(owner.Renewed{Session: e.Session, Sent: e.Sent, Alive: r.alive})
		})
	case owner.EndSession:
		done := func() { then(nil) }
		p.probe(p.conn, func(l *Ledger) { l.SessionEnd(e.Session, p.runID) }, done, done)
	}
}

// sessionWrite writes a session row, given the last acknowledged one. It returns the zero Session if it wrote nothing.
type sessionWrite func(l *Ledger, last witness.Session) (written witness.Session, alive bool)

func (p *process) openSession(l *Ledger, _ witness.Session) (witness.Session, bool) {
	return witness.Session{ID: l.SessionOpen(p.id, p.runID, sessionTTL.Microseconds()), Run: p.runID}, true
}

func renewSession(l *Ledger, last witness.Session) (witness.Session, bool) {
	return l.SessionRenew(last, sessionTTL.Microseconds())
}

// checkResult is the result of a check for lost commits (checkMarks): the ledger's state and the session row written.
type checkResult struct {
	conn    *conn
	ledger  snapshot
	session witness.Session // zero if no row was written
	alive   bool
}

// checkMarks verifies that the ledger has the commits of all known witness marks, halts sales if one is missing, and
// then writes the session row. The checks of one process run one at a time.
func (p *process) checkMarks(write sessionWrite, failed func(), then func(*checkResult)) {
	next := func() {
		if p.checks = p.checks[1:]; len(p.checks) > 0 {
			p.checks[0]()
		}
	}
	p.checks = append(p.checks, func() {
		p.runCheck(write, func() {
			next()
			failed()
		}, func(r *checkResult) {
			next()
			then(r)
		})
	})
	if len(p.checks) == 1 {
		p.checks[0]()
	}
}

// runCheck performs the steps of checkMarks, each in its own transaction.
func (p *process) runCheck(write sessionWrite, failed func(), then func(*checkResult)) {
	r, marks := &checkResult{conn: p.conn}, p.tracker.All()
	var written commit
	var sent time.Duration
	var ledgerTime int64
	read := func(next func()) {
		p.probe(r.conn, func(l *Ledger) { r.ledger = l.read(marks) }, failed, next)
	}
	recordServer := func(next func()) {
		if r.ledger.server == r.conn.server.name {
			next()
			return
		}
		r.ledger.verified = false
		p.probe(r.conn, func(l *Ledger) { l.recordServer(r.conn.server, 2*sessionTTL) }, failed, next)
	}
	compare := func(next func()) {
		if reason := r.ledger.Missing(marks); reason != "" && !r.ledger.Halted {
			p.halt(r, reason, false, failed, next)
			return
		}
		next()
	}
	renew := func(next func()) {
		sent = p.mono()
		p.probe(r.conn, func(l *Ledger) {
			r.session, r.alive = write(l, marks[0].Session)
			written, ledgerTime = l.nextCommit(), l.Clock()
		}, failed, next)
	}
	record := func(func()) {
		p.clock.Reading(sent, p.mono(), time.UnixMicro(ledgerTime))
		if r.session.ID != 0 {
			p.tracker.RecordCheck(marks, &r.ledger.Ledger, r.session)
			p.w.loss.acknowledged(p, written)
		}
		p.observeLedger(&r.ledger, r.conn.server)
		then(r)
	}
	if p.w.mutant == RenewalBeforeCheck {
		sequence(renew, func(next func()) {
			if r.session.ID != 0 {
				p.tracker.RecordCheck(marks, new(r.conn.server.ledger.read(nil).Ledger), r.session)
			}
			marks = p.tracker.All()
			next()
		}, read, recordServer, compare, record)
		return
	}
	sequence(read, recordServer, compare, renew, record)
}

// sequence runs asynchronous steps in order. A step that does not call its continuation ends the sequence.
func sequence(steps ...func(next func())) {
	steps[0](func() { sequence(steps[1:]...) })
}

// halt halts sales, unless the ledger's generation has advanced since the check that produced r. It updates r with the
// ledger's generation and halt state.
func (p *process) halt(r *checkResult, reason string, forSilence bool, failed, then func()) {
	generation := r.ledger.Generation
	p.probe(r.conn, func(l *Ledger) {
		if l.halt(generation) {
			p.w.tracef("ledger", "%s halts sales on %s: %s", p.name, r.conn.server.name, reason)
			p.w.loss.halted(p, r.conn, reason, forSilence)
		}
		r.ledger.Generation, r.ledger.Halted = l.generation, l.halted
	}, failed, then)
}
