package node

import (
	"context"
	"sync"
	"time"

	"ticketrush/stockd/owner"
)

const (
	warmTimeout      = 5 * time.Second // of warming the pool, and of each refresh
	poolRefreshEvery = time.Second
)

// startLanes starts the flush connections. With Config.Warm, it also starts warming the pool once they are warm, so
// that a restarted node spends its CPU time on holds first. Warming begins when there is stock to sell, and delays
// readiness only if there is some already.
func (n *Node) startLanes() {
	var cold sync.WaitGroup
	for i := range n.cfg.Lanes {
		jobs := make(chan owner.SendFlush, 4)
		n.lanes = append(n.lanes, jobs)
		cold.Add(1)
		started := sync.OnceFunc(cold.Done)
		n.tasks.Go(func() {
			defer started()
			(&laneRunner{node: n, no: i}).run(jobs, started)
		})
	}
	if !n.cfg.Warm {
		return
	}
	n.warming.Store(n.hasStock())
	n.tasks.Go(func() { n.store.server.PacePool(n.ctx) })
	n.tasks.Go(func() {
		if cold.Wait(); n.warming.Load() {
			n.warmPool(n.store.server.WarmPool)
			n.warming.Store(false)
		}
		for sleep(n.ctx, poolRefreshEvery) {
			if n.store.server.Connections().State().Confirmed {
				n.warmPool(n.store.server.RefreshPool)
			}
		}
	})
}

// hasStock reports whether the catalog has ever had an event that was not over.
func (n *Node) hasStock() bool {
	select {
	case <-n.stocked:
		return true
	default:
		return false
	}
}

func (n *Node) warmPool(warm func(context.Context) error) {
	ctx, cancel := context.WithTimeout(n.ctx, warmTimeout)
	defer cancel()
	epoch := n.store.server.Connections().State().Epoch
	if err := warm(ctx); err != nil {
		n.logWarmFailure(epoch, err)
	}
}

// logWarmFailure logs why warming failed, unless the node is stopping or the connections were reset since epoch.
func (n *Node) logWarmFailure(epoch uint64, err error) {
	if n.ctx.Err() == nil && n.store.server.Connections().State().Epoch == epoch {
		n.log.Info("cannot warm a connection to the ledger; its first statements will be slower", "error", err)
	}
}
