package node

import (
	"context"
	"time"
)

// clockWarnThreshold is the smallest clock adjustment that is logged.
const clockWarnThreshold = time.Second

// readClock synchronizes the node's clock with the ledger's.
func (n *Node) readClock(ctx context.Context) error {
	sent := time.Since(n.started)
	at, _, err := n.store.server.Clock(ctx)
	if err != nil {
		return err
	}
	if moved := n.clock.Reading(sent, time.Since(n.started), at); moved.Abs() >= clockWarnThreshold {
		n.log.Warn("the local clock differs from the ledger's, or one of them was set; using the ledger's", "ledger_ahead",
			moved.Round(time.Millisecond))
	}
	return nil
}

// Now returns this node's estimate of the ledger's current time.
func (n *Node) Now() time.Time { return n.clock.At(time.Since(n.started)) }
