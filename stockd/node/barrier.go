package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"ticketrush/internal/witness"
	"ticketrush/stockd/owner"
)

const (
	barrierRetry   = 100 * time.Millisecond // delay before retrying the barrier or a request to a witness
	witnessTimeout = 300 * time.Millisecond // for the single attempt made if the server is already verified
)

// runBarrier checks the ledger for lost commits, which a Postgres failover can cause, after each reset of the database
// connections. Until the check passes, all connections are blocked except the one that renews the node's session
// (lease). The node therefore claims no partition and starts no hold, payment or ticket.
func (n *Node) runBarrier() {
	conns := n.store.server.Connections()
	for wasConfirmed := false; ; {
		changed := conns.Changed()
		var retry <-chan time.Time
		if !conns.State().Confirmed {
			if wasConfirmed {
				n.log.Warn("the connections to the ledger were reset: sales wait until it is checked for lost commits",
					"cause", conns.Cause())
			}
			err := n.passBarrier()
			if wasConfirmed = err == nil; wasConfirmed {
				continue
			}
			n.log.Debug("the ledger could not be checked for lost commits", "error", err)
			changed, retry = nil, time.After(barrierRetry)
		}
		select {
		case <-n.ctx.Done():
			return
		case <-changed:
		case <-retry:
		case <-n.loss.sessionOpened:
		}
	}
}

var errNoSession = errors.New("the node has no session row to write")

// passBarrier verifies after a reconnect that the ledger has lost no commits. It writes the session row, collects the
// commit marks (last acknowledged commits) of the other nodes, checks them against the ledger, and unblocks the
// connections.
func (n *Node) passBarrier() error {
	first, err := n.checkOwnSession()
	if err != nil {
		return err
	}
	barrier, err := n.collectMarks(first.ledger.Verified || first.ledger.Halted)
	if err != nil {
		return err
	}
	if n.store.server.Connections().State().Epoch != first.conns.Epoch {
		return errConnectionsReset
	}
	if !first.ledger.Verified && !first.ledger.Halted {
		if err := n.handleSilentWitnesses(barrier, first); err != nil {
			return err
		}
	}
	sent := time.Since(n.started)
	last, err := n.checkOwnSession()
	if err != nil {
		return err
	}
	if last.conns.Epoch != first.conns.Epoch {
		return errConnectionsReset
	}
	if !last.ledger.Verified {
		ctx, cancel := n.probeContext()
		defer cancel()
		if err := n.probe.VerifyServer(ctx, serverName(last.conns.Server), last.conns.Server.Timeline); err != nil {
			return err
		}
	}
	if !n.store.server.Connections().Confirm(last.conns.Epoch) {
		return errConnectionsReset
	}
	n.log.Info("the ledger was checked for lost commits", "server", serverName(last.conns.Server),
		"halted", last.ledger.Halted)
	// The check was a renewal too. After an outage, the core would otherwise wait for its next attempt.
	n.post(owner.Renewed{Session: last.session.ID, Sent: sent, Alive: last.alive})
	wakeUp(n.evidence.wake)
	wakeUp(n.catalogWake)
	return nil
}

// checkOwnSession checks the ledger for lost commits and then rewrites the row of this node's most recent session
// (lease), even if that session has expired. It returns errNoSession if there is no such row.
func (n *Node) checkOwnSession() (checkResult, error) {
	if n.marks.own().Session.ID == 0 {
		return checkResult{}, errNoSession
	}
	result, err := n.check(func(ctx context.Context, last witness.Session) (witness.Session, bool, error) {
		return n.probe.RenewSession(ctx, last, n.cfg.SessionTTL)
	})
	if err == nil && result.session.ID == 0 {
		err = errNoSession // the core notices at its next renewal and opens a new session
	}
	return result, err
}

// collectMarks requests, in parallel, the last acknowledged commits (commit marks) of every node that may know of a
// commit that the ledger has lost. Unless once is true, it retries unresponsive nodes for up to witness.MaxWait.
func (n *Node) collectMarks(once bool) (*witness.Barrier, error) {
	ctx, cancel := n.probeContext()
	sessions, err := n.probe.Witnesses(ctx)
	cancel()
	if err != nil {
		return nil, err
	}
	var witnesses []witness.Witness
	members := map[string]bool{}
	for _, m := range n.gossip.Members() {
		witnesses, members[m.ID] = append(witnesses, witness.Witness{Node: m.ID, Addr: m.Internal}), true
	}
	barrier := witness.NewBarrier(witness.Witness{Node: n.self.ID, Run: n.run}, append(witnesses, sessions...))
	wait := witness.MaxWait
	if once {
		wait = witnessTimeout
	}
	ctx, cancel = context.WithTimeout(n.ctx, wait)
	defer cancel()
	var mu sync.Mutex // guards barrier
	var requests sync.WaitGroup
	for _, w := range barrier.Waiting() {
		requests.Go(func() {
			for {
				run, err := n.requestMarks(ctx, w, members[w.Node])
				if err == nil {
					mu.Lock()
					defer mu.Unlock()
					barrier.Responded(w.Node, run)
					return
				}
				if once || !sleep(ctx, barrierRetry) {
					return
				}
			}
		})
	}
	requests.Wait()
	return barrier, n.ctx.Err()
}

// handleSilentWitnesses halts sales or raises an alarm if a node that may know of lost commits did not report its
// commit marks.
func (n *Node) handleSilentWitnesses(barrier *witness.Barrier, check checkResult) error {
	timelineChanged := check.ledger.Timeline != "" && check.ledger.Timeline != check.conns.Server.Timeline
	if reason := barrier.HaltReason(timelineChanged, n.cfg.AsynchronousLedger); reason != "" {
		ctx, cancel := n.probeContext()
		defer cancel()
		return n.probe.Halt(ctx, check.ledger, reason)
	}
	if silent := barrier.Silent(); silent != "" {
		n.alarm(owner.Alarm{Kind: "silent-witness", Text: "Postgres restarted or failed over, and the last commits of " +
			"node " + silent + " could not be checked. If it may have lost commits, run stockd restored --lost."})
	}
	return nil
}

// sleep waits for d. It returns false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
