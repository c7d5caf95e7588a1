package sim

import (
	"fmt"
	"time"
)

// server is one simulated Postgres process, from its start to its stop. A restart or a lossless failover starts another
// server on the same ledger.
type server struct {
	name     string
	timeline string
	ledger   *Ledger
	stopped  bool
	silent   bool // once stopped, it drops messages and does not close connections
}

// conn represents a process's database connections during one epoch, which lasts until they are reset. All of them lead
// to the same server.
type conn struct {
	server    *server // nil until the first call
	connected bool    // the server has responded, so its name is known
	confirmed bool    // the barrier has passed; until then only the probe may send
}

// serverName returns the name of the connected server, or "" if there is none.
func (c *conn) serverName() string {
	if !c.connected {
		return ""
	}
	return c.server.name
}

// newServer returns a running server for a ledger, on the given timeline or, if that is empty, on a new one.
func (w *World) newServer(l *Ledger, timeline string) *server {
	w.database.runs++
	if timeline == "" {
		timeline = fmt.Sprint(w.database.runs)
	}
	return &server{name: fmt.Sprintf("pg%d", w.database.runs), timeline: timeline, ledger: l}
}

// setPrimary makes s the server that new connections reach.
func (w *World) setPrimary(s *server) {
	w.database.primary, w.ledger = s, s.ledger
	w.tracef("database", "%s is the primary, on timeline %s", s.name, s.timeline)
}

// stop ends the server together with its open transactions and their locks.
func (s *server) stop(silent bool) {
	s.stopped, s.silent = true, silent
	clear(s.ledger.flushing)
	clear(s.ledger.locked)
}

// withServer runs the given function with w.ledger set to the ledger of s. This matters only while there are two
// primaries.
func (w *World) withServer(s *server, do func()) {
	w.ledger = s.ledger
	do()
	w.ledger = w.database.primary.ledger
}

// dial returns the server that a new connection of the process reaches.
func (p *process) dial() *server {
	if d := &p.w.database; d.former != nil && !p.w.chance(max(d.toPrimary[p.id], 1)) {
		return d.former
	}
	return p.w.database.primary
}

// resetConnections ends connection epoch c and starts a new, unconfirmed one. It does nothing if c has already ended.
func (p *process) resetConnections(c *conn, cause string) {
	if p.conn != c {
		return
	}
	if c.connected {
		p.w.tracef(p.name, "resets its connections: %s", cause)
	}
	p.conn = &conn{}
	p.startBarrier()
}

// call is one request to a server, with its response.
type call struct {
	*process
	conn  *conn
	ended bool
	then  func(ok bool)
}

// send sends a database request in the current connection epoch, and runs the serve function when the request reaches a
// running server. The then callback receives false if the response is lost, exceeds the time limit or arrives after the
// epoch has ended. In that case the request may still take effect.
func (p *process) send(limit time.Duration, serve func(*call), then func(ok bool)) {
	c := &call{process: p, conn: p.conn, then: then}
	if c.conn.server == nil {
		c.conn.server = p.dial()
		p.w.loss.dialed(p, c.conn)
	}
	p.transmit(func() {
		switch {
		case c.conn.server.stopped:
			c.closeConnection()
		case !p.dropsMessage():
			serve(c)
		}
	})
	p.w.after(limit, func() { c.end(false) })
}

func (c *call) end(ok bool) {
	if c.ended {
		return
	}
	c.deliver(func() {
		if c.ended {
			return
		}
		c.ended = true
		if ok && c.process.conn != c.conn {
			c.w.seen[SawResponseAfterReset]++
			ok = c.w.mutant == ResultAfterReset
		}
		c.then(ok)
	})
}

// closeConnection fails the call as a stopped server does, unless that server drops messages silently.
func (c *call) closeConnection() {
	if c.conn.server.silent {
		return
	}
	c.w.after(c.w.networkDelay(), func() {
		c.deliver(func() { c.resetConnections(c.conn, "a connection broke") })
		c.end(false)
	})
}

// commit runs the given function after the duration of a transaction, and sends the response. It does neither if the
// server stops first.
func (c *call) commit(do func()) {
	w, s := c.w, c.conn.server
	w.after(w.commitTime(), func() {
		if s.stopped {
			w.seen[SawCrashedTransaction]++
			c.closeConnection()
			return
		}
		w.withServer(s, do)
		if c.dropsMessage() {
			w.seen[SawReplyLost]++
			return
		}
		delay := w.networkDelay()
		if w.database.congested {
			delay = w.between(0, flushTimeout)
		}
		w.after(delay, func() { c.end(!c.dbCut) })
	})
}

// sendConfirmed is like process.send, but first waits for the connections to pass the barrier, within the same time
// limit. All database calls except those of loss detection use it.
func (p *process) sendConfirmed(limit time.Duration, serve func(*call), then func(ok bool)) {
	if p.conn.confirmed {
		p.send(limit, serve, then)
		return
	}
	p.w.seen[SawCallBeforeBarrier]++
	c, deadline := &call{process: p, then: then}, p.w.now+limit
	p.blocked = append(p.blocked, func() {
		if !c.ended {
			c.ended = true
			p.send(deadline-p.w.now, serve, then)
		}
	})
	p.w.after(limit, func() { c.end(false) })
}

// query runs the do function in one transaction, and afterwards runs the then callback in the process. If the callback
// receives false, the transaction may have run or may still run.
func (p *process) query(do func(), then func(ok bool)) { p.queryIn(nil, do, then) }

// queryIn is like process.query, with two hooks. It calls the begin function when the transaction starts, and calls the
// function returned by it just before the commit.
func (p *process) queryIn(begin func() (end func()), do func(), then func(ok bool)) {
	p.sendConfirmed(callTimeout, func(c *call) {
		end := func() {}
		if begin != nil {
			p.w.withServer(c.conn.server, func() { end = begin() })
		}
		c.commit(func() {
			end()
			do()
		})
	}, then)
}

// probe runs a loss detection transaction in connection epoch c, even if the epoch is not confirmed yet. Any failure
// resets the connections.
func (p *process) probe(c *conn, do func(l *Ledger), failed, then func()) {
	if p.conn != c {
		failed()
		return
	}
	p.send(callTimeout, func(call *call) { call.commit(func() { do(p.w.ledger) }) }, func(ok bool) {
		if !ok || p.conn != c {
			p.resetConnections(c, "the probe failed")
			failed()
			return
		}
		c.connected = true
		then()
	})
}

// dropsMessage decides whether a message between the process and the database is lost.
func (p *process) dropsMessage() bool {
	if p.dbCut {
		p.w.seen[SawDatabaseCut]++
		return true
	}
	return p.w.database.lose > 0 && p.w.chance(p.w.database.lose)
}
