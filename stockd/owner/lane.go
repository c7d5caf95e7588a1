package owner

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// operation tracks an engine operation from Engine.Apply until it is committed or rolled back.
type operation struct {
	request  *request // nil for internal operations, such as expiry
	op       *stock.Op
	tenure   *tenure
	segment  *segment
	isolated bool
}

// lane batches the operations of a group of partitions and commits them, in order, over one database connection. At
// most one batch is in flight at a time.
type lane struct {
	no        int
	pending   []*operation
	lingering bool // linger is set
	linger    time.Duration
	inFlight  *sentBatch
	unknown   bool // the outcome of inFlight is unknown
	resendAt  time.Duration
}

// sentBatch is an in-flight batch, with the operations of each partition in it.
type sentBatch struct {
	batch *Batch
	works [][]*operation
	sends int
}

// due returns the time of the lane's next send, and false if it has nothing to send yet.
func (l *lane) due(batchMax int) (time.Duration, bool) {
	switch {
	case l.unknown:
		return l.resendAt, true
	case l.inFlight != nil || len(l.pending) == 0:
		return 0, false
	case len(l.pending) >= batchMax || l.pending[0].isolated:
		return 0, true
	}
	return l.linger, true
}

// enqueueOp adds an operation to its lane and marks its hold and idempotency key as busy.
func (c *Core) enqueueOp(o *operation) {
	t, l := o.tenure, c.lane(o.tenure.part)
	if _, busy := t.busy[o.op.Hold]; busy {
		panic(fmt.Sprintf("owner: concurrent operations on hold %v", o.op.Hold))
	}
	t.busy[o.op.Hold] = struct{}{}
	t.unsettled++
	o.segment.unsettled++
	o.segment.allots = o.segment.allots || o.op.Kind == stock.KindAllot
	if key := keyOf(&o.op.Request); key != (requestKey{}) {
		c.keys[key] = struct{}{}
	}
	o.segment.changed = true
	if o.request != nil {
		t.rate.record(c.now.Mono, c.cfg.HotRate)
	}
	_, o.isolated = c.suspects[suspect{t.part, o.op.Hold}]
	l.pending = append(l.pending, o)
	if !l.lingering {
		l.lingering, l.linger = true, c.now.Mono+c.cfg.Linger
	}
}

// finishOp marks the hold and idempotency key of a committed or abandoned operation as no longer busy.
func (c *Core) finishOp(o *operation) {
	o.tenure.unsettled--
	o.segment.unsettled--
	if o.op.Kind == stock.KindAllot { // report the new counts promptly; the move's caller waits for them
		o.segment.allots, c.changedAt = false, c.now.Mono
	}
	delete(o.tenure.busy, o.op.Hold)
	delete(c.keys, keyOf(&o.op.Request))
}

// sendFlushes emits a SendFlush for each lane with a batch that is due to be sent or resent.
func (c *Core) sendFlushes() {
	for i := range c.lanes {
		l := &c.lanes[i]
		due, ok := l.due(c.cfg.BatchMax)
		if !ok || due > c.now.Mono {
			continue
		}
		if l.unknown {
			l.resendAt = math.MaxInt64 // no further resend until this one has a result
			c.emit(SendFlush{Lane: l.no, Batch: l.inFlight.batch, Resend: l.inFlight.sends})
			l.inFlight.sends++
			continue
		}
		c.buildBatch(l)
		c.emit(SendFlush{Lane: l.no, Batch: l.inFlight.batch})
	}
}

// buildBatch moves the lane's next pending operations into a new in-flight batch. The batch has one Work per partition,
// sorted by partition, and each Work keeps its operations in the order applied.
func (c *Core) buildBatch(l *lane) {
	n := min(len(l.pending), c.cfg.BatchMax)
	for i, o := range l.pending[:n] {
		if o.isolated {
			n = max(i, 1)
			break
		}
	}
	ops := l.pending[:n:n]
	l.pending = slices.Clone(l.pending[n:])
	l.lingering = len(l.pending) > 0
	l.linger = c.now.Mono
	ordered := slices.Clone(ops)
	slices.SortStableFunc(ordered, func(a, b *operation) int { return int(a.tenure.part) - int(b.tenure.part) })
	f := &sentBatch{batch: &Batch{ID: c.batchID(), Session: c.session.id, Now: c.now.Wall}, sends: 1}
	for i, o := range ordered {
		if t := o.tenure; i == 0 || ordered[i-1].tenure != t {
			if t.ended || c.parts[t.part].tenure != t {
				panic("owner: an operation outlived its tenure")
			}
			t.seq++
			f.batch.Works = append(f.batch.Works, Work{Part: t.part, Epoch: t.epoch, Seq: t.seq})
			f.works = append(f.works, nil)
		}
		last := len(f.works) - 1
		f.batch.Works[last].Ops = append(f.batch.Works[last].Ops, o.op)
		f.works[last] = append(f.works[last], o)
	}
	l.inFlight = f
}

// batchID derives a unique UUIDv8 from the session ID and a batch counter.
func (c *Core) batchID() uuid.UUID {
	c.batches++
	var id uuid.UUID
	binary.BigEndian.PutUint64(id[:8], uint64(c.session.id)<<16)
	binary.BigEndian.PutUint64(id[8:], c.batches)
	id[6] = 0x80
	id[8] = 0x80 | id[8]&0x3f
	return id
}

// laneOfBatch returns the given lane if batch is in flight on it. It returns false for a stale result.
func (c *Core) laneOfBatch(lane int, batch uuid.UUID) (*lane, bool) {
	if lane < 0 || lane >= len(c.lanes) {
		return nil, false
	}
	l := &c.lanes[lane]
	if l.inFlight == nil || l.inFlight.batch.ID != batch {
		return nil, false
	}
	return l, true
}
