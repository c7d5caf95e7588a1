package owner

import (
	"time"

	"ticketrush/stockd/stock"
)

// session is the node's lease on its partitions. The node stops accepting operations when the lease expires.
// Correctness does not depend on that timing, because the ledger rejects writes from a stale owner (fencing).
type session struct {
	id       int64 // 0 if there is no session
	deadline time.Duration
	opening  bool
	renewing bool
	renewAt  time.Duration
	retryAt  time.Duration
}

// leaseValid reports whether the node has an unexpired session and may accept new operations.
func (c *Core) leaseValid() bool { return c.session.id != 0 && c.now.Mono < c.session.deadline }

// Promising reports whether the node's lease is valid, so that it may accept new operations.
func (c *Core) Promising() bool { return c.leaseValid() }

// PromiseUntil returns the monotonic time at which the lease expires unless it is renewed, or 0 if there is no session.
func (c *Core) PromiseUntil() time.Duration {
	if c.session.id == 0 {
		return 0
	}
	return c.session.deadline
}

// leaseDeadline returns the local expiry of a lease requested at sent: the TTL minus 0.5% for clock drift and minus
// Config.Guard.
func (c *Core) leaseDeadline(sent time.Duration) time.Duration {
	return sent + c.cfg.SessionTTL*995/1000 - c.cfg.Guard
}

// maintainSession opens a session if there is none, or renews it when due.
func (c *Core) maintainSession() {
	s := &c.session
	switch {
	case c.stopped, c.table == nil && !c.closing:
	case s.id == 0 && !s.opening && !c.closing && c.now.Mono >= s.retryAt:
		s.opening = true
		c.emit(OpenSession{Sent: c.now.Mono})
	case s.id != 0 && !s.renewing && c.now.Mono >= s.renewAt:
		s.renewing = true
		c.emit(Renew{Session: s.id, Sent: c.now.Mono})
	}
}

func (c *Core) handleSessionOpened(in SessionOpened) {
	if !c.session.opening || c.stopped || c.closing {
		c.session.opening = false
		c.emit(EndSession{Session: in.ID})
		return
	}
	c.session = session{id: in.ID, deadline: c.leaseDeadline(in.Sent), renewAt: in.Sent + c.cfg.RenewEvery}
	c.claimAt = c.now.Mono
}

func (c *Core) handleRenewed(in Renewed) {
	s := &c.session
	if in.Session != s.id {
		return
	}
	s.renewing = false
	if !in.Alive {
		c.resetSession()
		return
	}
	late := !c.leaseValid()
	s.deadline = max(s.deadline, c.leaseDeadline(in.Sent))
	s.renewAt = in.Sent + c.cfg.RenewEvery
	if late {
		c.applyAllQueued()
	}
}

func (c *Core) handleRenewFailed(in RenewFailed) {
	if in.Session == c.session.id {
		c.session.renewing = false
		c.session.renewAt = c.now.Mono + c.cfg.RenewEvery/4
	}
}

// resetSession ends the session and drops all partitions. They are claimed again under a new session.
func (c *Core) resetSession() {
	old := c.session.id
	c.session = session{}
	for p := range c.parts {
		c.parts[p].ours = false
		if c.parts[p].tenure != nil || c.parts[p].state == claiming {
			c.drop(stock.PartitionID(p), c.now.Mono)
		}
	}
	if old != 0 {
		c.emit(EndSession{Session: old})
	}
	c.maintainSession()
}
