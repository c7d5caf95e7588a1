package owner

import (
	"cmp"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// request tracks a client's command until it is answered.
type request struct {
	id       uint64
	arrival  uint64
	part     stock.PartitionID
	cmd      stock.Command
	deadline time.Duration
	answered bool
	retried  bool // already retried after a batch rollback
}

// suspect identifies a hold that may have caused a constraint violation, because its operation was in a batch that the
// ledger rolled back. To protect other operations, the hold's are flushed in batches of their own until one commits.
type suspect struct {
	part stock.PartitionID
	hold uuid.UUID
}

// requestKey is an idempotency key with its scope.
type requestKey struct{ scope, key uuid.UUID }

func keyOf(r *stock.Request) requestKey { return requestKey{r.Scope, r.Key} }

func byArrival(a, b *request) int { return cmp.Compare(a.arrival, b.arrival) }

// handleRequest validates a new request, sheds it if the node is overloaded, and otherwise admits it.
func (c *Core) handleRequest(in Request) {
	r := &request{id: in.ID, part: in.Part, cmd: in.Command, deadline: c.now.Mono + c.cfg.QueueWait - in.Waited}
	c.arrived++
	r.arrival = c.arrived
	switch {
	case int(in.Part) >= len(c.parts), in.Command.Kind == stock.KindExpire, in.Command.Kind == stock.KindNote:
		c.emit(Reply{ID: in.ID, Answer: stock.Answer{Code: stock.CodeInvalid}})
		return
	case c.open >= c.cfg.QueueTotal, r.deadline <= c.now.Mono:
		c.emit(Reply{ID: in.ID, Problem: ProblemOverloaded, RetryAfter: retryUnavailable})
		return
	}
	c.open++
	c.arrivals = append(c.arrivals, r)
	c.admit(r)
}

// admit applies a request, queues it if its partition is not ready, or rejects it if another node should own the
// partition.
func (c *Core) admit(r *request) {
	part := &c.parts[r.part]
	switch {
	case part.state == idle && !c.wanted(r.part):
		c.reject(r, ProblemNotOwner)
	case !c.ready(r.part) || len(part.queue) > 0:
		c.enqueue(r)
	default:
		c.apply(part.tenure, r)
	}
}

// ready reports whether commands for partition p can be applied now. Among other conditions, no batch from this node's
// previous ownership of p may be in flight: the ledger may reject that batch as stale, and its requests must then be
// retried before newer ones.
func (c *Core) ready(p stock.PartitionID) bool {
	part, l := &c.parts[p], c.lane(p)
	if part.previous != nil && part.previous.unsettled == 0 {
		part.previous = nil
	}
	return part.state == serving && part.previous == nil && c.leaseValid() && !l.unknown && len(l.pending) < lanePendingMax
}

// enqueue inserts r into its partition's queue in arrival order, or rejects it if the queue is full.
func (c *Core) enqueue(r *request) {
	if r.answered {
		return
	}
	part := &c.parts[r.part]
	if len(part.queue) >= c.cfg.QueueMax {
		c.reject(r, c.waitReason(r.part))
		return
	}
	at, _ := slices.BinarySearchFunc(part.queue, r, byArrival)
	part.queue = slices.Insert(part.queue, at, r)
	c.waiting[r.part] = struct{}{}
}

// applyQueued applies the queued requests of p for as long as the partition is ready.
func (c *Core) applyQueued(p stock.PartitionID) {
	part := &c.parts[p]
	for len(part.queue) > 0 && c.ready(p) {
		r := part.queue[0]
		part.queue = part.queue[1:]
		if !r.answered {
			c.apply(part.tenure, r)
		}
	}
	if len(part.queue) == 0 {
		part.queue = nil
		delete(c.waiting, p)
	}
}

func (c *Core) applyAllQueued() {
	for _, p := range c.queued() {
		c.applyQueued(p)
	}
}

// queued returns the partitions with queued requests, sorted to keep the core deterministic.
func (c *Core) queued() []stock.PartitionID {
	parts := make([]stock.PartitionID, 0, len(c.waiting))
	for p := range c.waiting {
		parts = append(parts, p)
	}
	slices.Sort(parts)
	return parts
}

// apply passes a request to its engine, then enqueues the resulting operation or replies immediately. The request waits
// if its hold is busy or its segment is not loaded.
func (c *Core) apply(t *tenure, r *request) {
	if _, busy := t.busy[r.cmd.Hold]; busy {
		if len(t.holdQueues[r.cmd.Hold]) >= holdQueueMax {
			c.answer(r, stock.Answer{Code: stock.CodeBusy})
			return
		}
		t.holdQueues[r.cmd.Hold] = append(t.holdQueues[r.cmd.Hold], r)
		return
	}
	var s *segment
	if !c.callEngine(t, func() { s = c.locate(t, &r.cmd) }) {
		c.reject(r, ProblemFailed)
		return
	}
	if s == nil {
		if r.cmd.Segment == 0 && r.cmd.Kind != stock.KindHold {
			c.answer(r, stock.Answer{Code: stock.CodeNoHold}) // not final (Seq is 0): the caller checks the ledger
			return
		}
		c.loadOnDemand(t, r)
		return
	}
	if _, busy := c.keys[keyOf(&r.cmd.Request)]; busy {
		c.answer(r, stock.Answer{Code: stock.CodeKeyInFlight}) // the key is in use for a different hold
		return
	}
	var effect stock.Effect
	if !c.callEngine(t, func() { effect = s.engine.Apply(r.cmd, c.now.Wall) }) {
		c.reject(r, ProblemFailed)
		return
	}
	if effect.Op == nil {
		c.answer(r, effect.Answer)
		return
	}
	c.enqueueOp(&operation{request: r, op: effect.Op, tenure: t, segment: s})
}

// locate returns the segment for cmd, or nil. If cmd names only a hold, locate fills in its event and segment.
func (c *Core) locate(t *tenure, cmd *stock.Command) *segment {
	if cmd.Segment != 0 || cmd.Kind == stock.KindHold {
		return t.segment(cmd.Event, cmd.Segment)
	}
	s, _ := t.findHold(cmd.Hold)
	if s == nil {
		return nil
	}
	cmd.Event, cmd.Segment = s.event, s.no
	return s
}

// applyHoldQueue applies the commands queued for a hold until one of them starts an operation.
func (c *Core) applyHoldQueue(t *tenure, hold uuid.UUID) {
	for !t.ended {
		queue := t.holdQueues[hold]
		if len(queue) == 0 {
			delete(t.holdQueues, hold)
			return
		}
		if _, busy := t.busy[hold]; busy {
			return
		}
		t.holdQueues[hold] = queue[1:]
		if r := queue[0]; !r.answered {
			c.apply(t, r)
		}
	}
}

func (c *Core) answer(r *request, a stock.Answer) {
	if !r.answered {
		r.answered = true
		c.open--
		c.emit(Reply{ID: r.id, Answer: a})
	}
}

func (c *Core) reject(r *request, problem Problem) {
	if r.answered {
		return
	}
	r.answered = true
	c.open--
	after := retryUnavailable
	if problem == ProblemMoving || problem == ProblemNotOwner {
		after = retryMoving
	}
	c.emit(Reply{ID: r.id, Problem: problem, RetryAfter: after})
}

// waitReason returns the Problem to report for a request that can wait no longer for partition p.
func (c *Core) waitReason(p stock.PartitionID) Problem {
	if c.leaseValid() && !c.lane(p).unknown && c.parts[p].state != serving {
		return ProblemMoving
	}
	return ProblemLedgerAway
}

// rejectQueued rejects all requests queued for partition p.
func (c *Core) rejectQueued(p stock.PartitionID, problem Problem) {
	for _, r := range c.parts[p].queue {
		c.reject(r, problem)
	}
	c.parts[p].queue = nil
	delete(c.waiting, p)
}

// OldestWait returns how long the oldest unanswered request has been waiting, or 0 if there is none.
func (c *Core) OldestWait() time.Duration {
	for _, r := range c.arrivals {
		if !r.answered {
			return c.now.Mono - r.deadline + c.cfg.QueueWait
		}
	}
	return 0
}

// expireRequests rejects requests that have timed out. An operation that was already applied is not cancelled; a retry
// with the same idempotency key gets its result.
func (c *Core) expireRequests() {
	rejected := false
	for _, r := range c.arrivals {
		if !r.answered && r.deadline <= c.now.Mono {
			c.reject(r, c.waitReason(r.part))
			rejected = true
		}
	}
	c.arrivals = slices.DeleteFunc(c.arrivals, func(r *request) bool { return r.answered })
	if !rejected {
		return
	}
	for _, p := range c.queued() {
		part := &c.parts[p]
		part.queue = slices.DeleteFunc(part.queue, func(r *request) bool { return r.answered })
		if len(part.queue) == 0 {
			delete(c.waiting, p)
		}
	}
}
