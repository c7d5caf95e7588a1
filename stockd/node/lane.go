package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
)

// laneRunner flushes batches one at a time on a dedicated connection (a lane), which it reopens after a failure.
type laneRunner struct {
	node  *Node
	no    int
	lane  *ledger.Lane // nil while there is no connection
	epoch uint64       // of the node's connections, when lane was opened
	// warmedIn is the last epoch in which warming completed or failed.
	warmedIn uint64
}

// run flushes the batches from jobs until the node stops. With Config.Warm, it opens and warms the connection in
// advance, while no batch is waiting. It calls started, possibly more than once, when readiness need not wait for that
// any longer.
func (r *laneRunner) run(jobs <-chan owner.SendFlush, started func()) {
	defer r.close()
	n := r.node
	conns := n.store.server.Connections()
	for stocked := n.stocked; n.ctx.Err() == nil; {
		changed, state := conns.Changed(), conns.State()
		if n.cfg.Warm && stocked == nil && state.Confirmed && state.Epoch != r.warmedIn && len(jobs) == 0 {
			if r.warm(state.Epoch) {
				r.warmedIn = state.Epoch
				started()
			}
			continue
		}
		select {
		case <-n.ctx.Done():
		case <-changed:
		case <-stocked:
			stocked = nil
		case job := <-jobs:
			n.post(r.flush(job))
			started()
		}
	}
}

// warm takes one step of warming the connection, and reports whether it was the last. A failure ends the warming, and
// leaves it to the next batch to connect.
func (r *laneRunner) warm(epoch uint64) (last bool) {
	if r.lane == nil || r.epoch != epoch {
		return !r.open()
	}
	lane := r.lane
	watchdog := time.AfterFunc(r.node.cfg.FlushGiveUp, func() { lane.Close() })
	defer watchdog.Stop()
	defer context.AfterFunc(r.node.ctx, func() { lane.Close() })()
	done, err := lane.Warm()
	if err != nil {
		r.node.logWarmFailure(epoch, err)
		r.close()
	}
	return done || err != nil
}

// open replaces the connection, and reports whether that succeeded.
func (r *laneRunner) open() bool {
	r.close()
	n := r.node
	ctx, cancel := context.WithTimeout(n.ctx, 3*time.Second)
	defer cancel()
	lane, err := n.store.partitions.OpenLane(ctx)
	if err != nil {
		n.log.Warn("cannot open a flush connection", "lane", r.no, "error", err)
		return false
	}
	r.lane, r.epoch = lane, n.store.server.Connections().State().Epoch
	return true
}

func (r *laneRunner) close() {
	if r.lane != nil {
		r.lane.Close()
		r.lane = nil
	}
}

// flush commits one batch, on a new connection if a reset has closed the last one.
func (r *laneRunner) flush(job owner.SendFlush) owner.Input {
	if (r.lane == nil || r.epoch != r.node.store.server.Connections().State().Epoch) && !r.open() {
		return owner.FlushUnknown{Lane: r.no, Batch: job.Batch.ID}
	}
	in, broken := r.node.flush(r.lane, job)
	if broken {
		r.close()
	}
	return in
}

// flush commits one batch and returns the outcome as an input for the core. The broken result means that the connection
// must be replaced. On timeout, flush closes the connection instead of cancelling the statement, because a cancelled
// commit may report success.
func (n *Node) flush(lane *ledger.Lane, job owner.SendFlush) (in owner.Input, broken bool) {
	begin := time.Now()
	conns := n.store.server.Connections()
	epoch := conns.State().Epoch
	watchdog := time.AfterFunc(n.cfg.FlushGiveUp, func() { lane.Close() })
	results, err := lane.Flush(job.Batch)
	watchdog.Stop()
	if mark, applied := ledger.MarkOf(job.Batch, results); applied && !n.marks.recordFlush(conns, epoch, job.Lane, mark) {
		err = fmt.Errorf("%w: %w", ledger.ErrUnknown, errConnectionsReset)
	}
	n.metrics.flush.Observe(time.Since(begin).Seconds())
	var violation *ledger.ConstraintError
	switch {
	case err == nil:
		ops := 0
		for _, w := range job.Batch.Works {
			ops += len(w.Ops)
		}
		n.metrics.batch.Observe(float64(ops))
		return owner.Flushed{Lane: job.Lane, Batch: job.Batch.ID, Results: results}, false
	case errors.Is(err, ledger.ErrUnknown):
		n.metrics.unknown.Inc()
		n.log.Warn("the outcome of a flush is unknown; retrying", "lane", job.Lane, "batch",
			job.Batch.ID, "error", err)
		return owner.FlushUnknown{Lane: job.Lane, Batch: job.Batch.ID}, true
	case errors.As(err, &violation):
		return owner.FlushRefused{Lane: job.Lane, Batch: job.Batch.ID, Cause: err.Error()}, false
	default: // the batch is malformed and was not sent
		return owner.FlushRefused{Lane: job.Lane, Batch: job.Batch.ID, Cause: err.Error()}, false
	}
}
