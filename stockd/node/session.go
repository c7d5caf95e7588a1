package node

import (
	"context"
	"errors"
	"time"

	"ticketrush/internal/pgconn"
	"ticketrush/internal/witness"
	"ticketrush/ledger"
	"ticketrush/stockd/owner"
)

// runSessions opens, renews and ends the session on the probe connection, so that a renewal never queues behind sales.
func (n *Node) runSessions() {
	for {
		select {
		case <-n.ctx.Done():
			return
		case effect := <-n.sessions:
			switch e := effect.(type) {
			case owner.OpenSession:
				n.openSession(e)
			case owner.Renew:
				n.renewSession(e)
			case owner.EndSession:
				n.endSession(e)
			}
		}
	}
}

// probeContext returns the context for one operation on the probe, the database connection reserved for session
// renewals and checks for lost commits. If the operation times out, all database connections are reset.
func (n *Node) probeContext() (context.Context, context.CancelFunc) {
	return context.WithTimeout(n.ctx, max(n.cfg.SessionTTL/2, time.Second))
}

func (n *Node) openSession(e owner.OpenSession) {
	var result checkResult
	err := n.syncClock()
	if err == nil {
		result, err = n.check(func(ctx context.Context, _ witness.Session) (witness.Session, bool, error) {
			session, err := n.probe.OpenSession(ctx, n.cfg.NodeID, n.cfg.APIAddr, n.cfg.InternalAddr, n.cfg.SessionTTL)
			return session, true, err
		})
	}
	if err != nil {
		n.log.Warn("no session could be opened", "error", err)
		n.post(owner.SessionFailed{})
		return
	}
	n.log.Info("a session was opened", "session", result.session.ID)
	n.post(owner.SessionOpened{ID: result.session.ID, Sent: e.Sent})
	wakeUp(n.loss.sessionOpened)
}

func (n *Node) renewSession(e owner.Renew) {
	result, err := n.check(func(ctx context.Context, last witness.Session) (witness.Session, bool, error) {
		if last.ID != e.Session { // the core kept an earlier session and is ending the latest one
			last = witness.Session{ID: e.Session}
		}
		return n.probe.RenewSession(ctx, last, n.cfg.SessionTTL)
	})
	if err != nil {
		n.log.Warn("the session could not be renewed", "error", err)
		n.post(owner.RenewFailed{Session: e.Session})
		return
	}
	n.metrics.renewal.Observe((time.Since(n.started) - e.Sent).Seconds())
	n.post(owner.Renewed{Session: e.Session, Sent: e.Sent, Alive: result.alive})
	if err := n.syncClock(); err != nil {
		n.log.Warn("cannot read the ledger's clock; continuing with the local clock", "error", err)
	}
}

func (n *Node) endSession(e owner.EndSession) {
	ctx, cancel := n.probeContext()
	defer cancel()
	if err := n.probe.EndSession(ctx, e.Session); err != nil {
		n.log.Warn("cannot end the session; it will expire", "session", e.Session, "error", err)
	}
}

// connectProbe opens the first database connection after a reset, ahead of its first statement. On a slow link the
// handshake would otherwise use up that statement's deadline, which would reset the connections again.
func (n *Node) connectProbe() error {
	if n.store.server.Connections().State().Server != (pgconn.Server{}) {
		return nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, max(n.cfg.SessionTTL, 2*time.Second))
	defer cancel()
	return n.readClock(ctx)
}

func (n *Node) syncClock() error {
	if err := n.connectProbe(); err != nil {
		return err
	}
	ctx, cancel := n.probeContext()
	defer cancel()
	return n.readClock(ctx)
}

// sessionWrite opens, renews or ends the node's session (lease) in the ledger. The last parameter is the session as
// last acknowledged by the ledger. The written result is zero if nothing was written.
type sessionWrite func(ctx context.Context, last witness.Session) (written witness.Session, alive bool, err error)

// checkResult is the outcome of a check for lost commits.
type checkResult struct {
	ledger  *ledger.Snapshot
	conns   pgconn.State    // the epoch and server on which the whole check ran
	session witness.Session // zero if no row was written
	alive   bool
}

var errConnectionsReset = errors.New("the connections to the ledger were reset")

// check detects commits that the ledger has lost. It looks up the last acknowledged commits of all known nodes in the
// ledger, and halts sales if one is missing. Only then does it call write to update the node's session row, because the
// update could overwrite the evidence that an earlier session renewal was lost.
func (n *Node) check(write sessionWrite) (result checkResult, err error) {
	n.loss.checking.Lock()
	defer n.loss.checking.Unlock()
	if err := n.connectProbe(); err != nil {
		return result, err
	}
	epoch := n.store.server.Connections().State().Epoch
	marks := n.marks.all()
	ctx, cancel := n.probeContext()
	result.ledger, err = n.probe.Read(ctx, marks)
	cancel()
	if err != nil {
		return result, err
	}
	ctx, cancel = n.probeContext()
	defer cancel()
	result.conns = n.store.server.Connections().State()
	if result.conns.Epoch != epoch {
		return result, errConnectionsReset
	}
	if server := serverName(result.conns.Server); server != result.ledger.Server {
		if err := n.probe.RecordServer(ctx, server, result.conns.Server.Timeline, 2*n.cfg.SessionTTL); err != nil {
			return result, err
		}
		result.ledger.Verified = false
	}
	if reason := result.ledger.Missing(marks); reason != "" && !result.ledger.Halted {
		if err := n.probe.Halt(ctx, result.ledger, reason); err != nil {
			return result, err
		}
	}
	if result.session, result.alive, err = write(ctx, marks[0].Session); err != nil {
		return result, err
	}
	if n.store.server.Connections().State().Epoch != epoch {
		return result, errConnectionsReset
	}
	if result.session.ID != 0 {
		n.marks.recordCheck(marks, &result.ledger.Ledger, result.session)
	}
	n.observeLedger(result.ledger, result.conns.Server)
	return result, nil
}

// serverName returns a string that identifies a Postgres server and changes when it restarts. The string is empty while
// there is no connection.
func serverName(s pgconn.Server) string {
	if s == (pgconn.Server{}) {
		return ""
	}
	return s.Timeline + " since " + s.Started
}
