package owner

import (
	"fmt"

	"ticketrush/stockd/stock"
)

// handleFlushed completes the operations of a batch whose outcome is known.
func (c *Core) handleFlushed(in Flushed) {
	l, ok := c.laneOfBatch(in.Lane, in.Batch)
	if !ok {
		return
	}
	f, wasUnknown := l.inFlight, l.unknown
	if len(in.Results) != len(f.works) {
		c.alarm(f.batch.Works[0].Part, "constraint", fmt.Sprintf("batch %v has %d works but returned %d results", in.Batch,
			len(f.works), len(in.Results)))
		l.unknown, l.resendAt = true, c.now.Mono+resendMax
		return
	}
	l.inFlight, l.unknown = nil, false
	for i, ops := range f.works {
		result := in.Results[i]
		switch {
		case result.Fenced:
			c.handleFenced(ops)
		case len(result.Outcomes) != len(ops):
			c.failOps(ops, fmt.Sprintf("%d outcomes for %d operations", len(result.Outcomes), len(ops)))
		default:
			c.settleOps(ops, f.batch.Works[i].Seq, result.Outcomes)
		}
	}
	if wasUnknown {
		c.applyAllQueued()
	} else if len(c.waiting) > 0 {
		c.applyLaneQueued(l)
	}
}

// applyLaneQueued applies the queued requests of all partitions on lane l.
func (c *Core) applyLaneQueued(l *lane) {
	for _, p := range c.queued() {
		if c.lane(p) == l {
			c.applyQueued(p)
		}
	}
}

// settleOps passes the committed outcomes of one partition's operations to the engine, replies to their requests, and
// resumes the commands queued for their holds.
func (c *Core) settleOps(ops []*operation, seq int64, outcomes []stock.Outcome) {
	t := ops[0].tenure
	if c.parts[t.part].tenure == t {
		c.parts[t.part].failures = 0
	}
	for i, o := range ops {
		c.finishOp(o)
		delete(c.suspects, suspect{t.part, o.op.Hold})
		var answer stock.Answer
		settled := c.callEngine(t, func() { answer = o.segment.engine.Settle(o.op, outcomes[i], c.now.Wall) })
		o.segment.changed = true
		if o.request != nil {
			if settled {
				answer.Seq = seq
				c.answer(o.request, answer)
			} else {
				c.reject(o.request, ProblemFailed) // committed; a retry gets the result
			}
		}
	}
	for _, o := range ops {
		if !t.ended {
			c.applyHoldQueue(t, o.op.Hold)
		}
	}
}

// handleFenced handles operations that the ledger rejected because their partition has a newer owner. It ends their
// tenure (period of ownership) and requeues their requests, none of which was committed.
func (c *Core) handleFenced(ops []*operation) {
	t := ops[0].tenure
	if c.parts[t.part].tenure == t { // leave a newer tenure alone
		c.drop(t.part, c.now.Mono)
	}
	c.requeueOps(ops)
}

// requeueOps abandons operations that were not committed, and queues their requests until the partition is claimed
// again.
func (c *Core) requeueOps(ops []*operation) {
	for _, o := range ops {
		c.finishOp(o)
		if o.request != nil {
			c.readmit(o.request)
		}
	}
}

func (c *Core) readmit(r *request) {
	if c.parts[r.part].state == idle && !c.wanted(r.part) {
		c.reject(r, ProblemMoving)
		return
	}
	c.enqueue(r)
	c.applyQueued(r.part)
}

// failOps handles a malformed flush result. The work may have been committed, so it fails the requests and reloads the
// partition.
func (c *Core) failOps(ops []*operation, text string) {
	for _, o := range ops {
		c.finishOp(o)
		if o.request != nil {
			c.reject(o.request, ProblemFailed)
		}
	}
	c.dropAndReload(ops[0].tenure, "constraint", text)
}

// handleFlushUnknown schedules a resend of the same batch, with exponential backoff. Its operations stay unsettled
// until the outcome is known.
func (c *Core) handleFlushUnknown(in FlushUnknown) {
	l, ok := c.laneOfBatch(in.Lane, in.Batch)
	if !ok {
		return
	}
	l.unknown = true
	l.resendAt = c.now.Mono + min(resendFirst<<min(l.inFlight.sends-1, 8), resendMax)
}

// handleFlushRefused recovers from a constraint violation that rolled back a whole batch. The offending operation is
// unknown, so it reloads all affected partitions and retries each request once, in a batch of its own.
func (c *Core) handleFlushRefused(in FlushRefused) {
	l, ok := c.laneOfBatch(in.Lane, in.Batch)
	if !ok {
		return
	}
	f := l.inFlight
	l.inFlight, l.unknown = nil, false
	for _, ops := range f.works {
		t := ops[0].tenure
		c.dropAndReload(t, "constraint", in.Cause)
		for _, o := range ops {
			c.finishOp(o)
			if len(c.suspects) > suspectsMax {
				clear(c.suspects)
			}
			c.suspects[suspect{t.part, o.op.Hold}] = struct{}{}
			switch r := o.request; {
			case r == nil:
			case r.retried:
				delete(c.suspects, suspect{t.part, o.op.Hold})
				c.reject(r, ProblemFailed)
			default:
				r.retried = true
				c.readmit(r)
			}
		}
	}
}
