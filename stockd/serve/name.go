package serve

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/node"
)

var errNameInUse = errors.New("another process is running under this name")

const (
	namePollInterval = 100 * time.Millisecond
	// nameWaitMax limits the wait for an old session to expire, in case the ledger's clock was set back. It equals the
	// longest allowed session TTL.
	nameWaitMax = time.Minute
	// renewalsOfLiveProcess is the number of observed session renewals that proves that another process is alive. One is
	// not enough, because the last renewal of a crashed process may still commit after the crash.
	renewalsOfLiveProcess = 2
	// nameLockMax limits the wait for the lock on a name, whose holder may have lost power while it was starting.
	nameLockMax = 15 * time.Second
)

// lockName serializes the starts of processes with the same name, which would otherwise all find it free. The caller
// calls unlock once its session is open; further calls do nothing. A crash releases the lock too. If the lock is
// unavailable, the start continues without it.
func lockName(ctx context.Context, dsn, name string) (unlock func()) {
	ctx, cancel := context.WithTimeout(ctx, nameLockMax)
	defer cancel()
	// The lock needs its own connection, because a node closes all of its connections when it joins the cluster.
	l, err := ledger.Open(ctx, dsn, ledger.Options{Connections: 1})
	if err != nil {
		return func() {}
	}
	for tick := time.Tick(namePollInterval); ; <-tick {
		if locked, err := l.NodeNameTryLock(ctx, name); locked || err != nil {
			return sync.OnceFunc(func() { _ = l.Close() })
		}
	}
}

// awaitSession waits until the ledger has confirmed the node's session, or ctx is cancelled.
func awaitSession(ctx context.Context, n *node.Node) {
	for !n.Status().Promising {
		select {
		case <-time.After(namePollInterval):
		case <-ctx.Done():
			return
		}
	}
}

// awaitFreeName waits until no other process uses the node's name. It returns errNameInUse if another process keeps
// renewing a session under that name. If the previous process crashed, awaitFreeName returns at once if Postgres has
// seen its connection close, and otherwise when its session expires.
func awaitFreeName(ctx context.Context, l *ledger.DB, name string) error {
	var expiry time.Time
	renewals := 0
	for deadline := time.Now().Add(nameWaitMax); time.Now().Before(deadline); {
		sessions, err := l.SessionsOfNode(ctx, name)
		if err != nil {
			return fmt.Errorf("read the sessions of node %s: %w", name, err)
		}
		var latest time.Time
		var addr string
		for _, s := range sessions {
			if s.Connected && s.ExpiresAt.After(latest) {
				latest, addr = s.ExpiresAt, s.InternalAddr
			}
		}
		if latest.IsZero() {
			return nil
		}
		if !expiry.IsZero() && latest.After(expiry) {
			renewals++
		}
		if renewals == renewalsOfLiveProcess {
			return fmt.Errorf("node %q: %w, with the internal address %s; stop that process, or give this one another "+
				"name in the setting node (STOCKD_NODE)", name, errNameInUse, addr)
		}
		expiry = latest
		select {
		case <-time.After(namePollInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}
