package node

import (
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// message is an item in the inbox of the event loop that drives the state machine (owner.Core). It is either an input
// with an optional reply channel, or a function to call with the state machine.
type message struct {
	in    owner.Input
	reply chan<- owner.Reply
	call  func(*owner.Core)
}

// post sends an input to the loop. It drops the input if the node has stopped.
func (n *Node) post(in owner.Input) {
	select {
	case n.inbox <- message{in: in}:
	case <-n.ctx.Done():
	}
}

// withCore runs f on the loop goroutine and waits for it. It returns false if the node has stopped.
func (n *Node) withCore(f func(*owner.Core)) bool {
	done := make(chan struct{})
	select {
	case n.inbox <- message{call: func(c *owner.Core) { f(c); close(done) }}:
	case <-n.ctx.Done():
		return false
	}
	select {
	case <-done:
		return true
	case <-n.ctx.Done():
		return false
	}
}

// burstMax limits how many queued messages the loop handles with one timestamp.
const burstMax = 128

// loop drives the core, and blocks only on its inbox and its timer. If the core violates an invariant, the panic ends
// the process, and a restart recovers from the ledger.
func (n *Node) loop() {
	waiters := map[uint64]chan<- owner.Reply{}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-n.ctx.Done():
			return
		case <-timer.C:
			n.step(owner.Tick{}, time.Since(n.started), waiters)
		case m := <-n.inbox:
			// Give all queued messages the same timestamp, so that their operations share a batch.
			mono := time.Since(n.started)
			n.handle(m, mono, waiters)
			for range min(len(n.inbox), burstMax) {
				n.handle(<-n.inbox, mono, waiters)
			}
			n.step(owner.Tick{}, time.Since(n.started), waiters)
		}
		oldest := n.core.OldestWait()
		n.metrics.oldest.Set(oldest.Seconds())
		n.oldest.Store(int64(oldest))
		timer.Reset(n.core.NextWake() - time.Since(n.started))
	}
}

func (n *Node) handle(m message, mono time.Duration, waiters map[uint64]chan<- owner.Reply) {
	if m.call != nil {
		m.call(n.core)
		return
	}
	if r, ok := m.in.(owner.Request); ok {
		waiters[r.ID] = m.reply
	}
	n.protectEvidence(m.in)
	n.step(m.in, mono, waiters)
}

func (n *Node) step(in owner.Input, mono time.Duration, waiters map[uint64]chan<- owner.Reply) {
	for _, effect := range n.core.Step(owner.Now{Mono: mono, Wall: n.clock.At(mono).UnixMilli()}, in) {
		if r, ok := effect.(owner.Reply); ok {
			waiters[r.ID] <- r // buffered, never blocks
			delete(waiters, r.ID)
			continue
		}
		n.execute(effect)
	}
	n.metrics.waiting.Set(float64(len(waiters)))
	n.promiseUntil.Store(int64(n.core.PromiseUntil()))
}

// execute starts an action that the state machine (owner.Core) has requested, such as a flush or a partition claim. It
// does not wait for the action to complete.
func (n *Node) execute(effect owner.Effect) {
	switch e := effect.(type) {
	case owner.SendFlush:
		n.lanes[e.Lane] <- e // never blocks: a lane has one flush in flight and a buffer of four
	case owner.OpenSession, owner.Renew, owner.EndSession:
		select {
		case n.sessions <- effect:
		default:
			n.log.Error("the session queue is full because the ledger is not responding")
		}
	case owner.ClaimParts:
		n.goWithPermit(func() { n.claim(e) })
	case owner.Load:
		n.goWithPermit(func() { n.load(e) })
	case owner.LoadSegments:
		n.goWithPermit(func() { n.loadSegments(e) })
	case owner.Release:
		n.startRelease(e)
	case owner.Serving:
		n.setServing(e)
	case owner.Nudge:
		n.tasks.Go(func() { n.nudge(e) })
	case owner.FollowLegs:
		n.tasks.Go(func() { n.followLegs(e) })
	case owner.Changed:
		n.changes.add(e.Segments)
	case owner.Alarm:
		n.alarm(e)
	case owner.Stopped:
		close(n.stopped)
	default:
		n.log.Error("unknown effect", "effect", effect)
	}
}

// goWithPermit runs work in a new goroutine, under the semaphore that limits concurrent partition claims, loads and
// releases to claimPermits.
func (n *Node) goWithPermit(work func()) {
	n.tasks.Go(func() {
		select {
		case n.claims <- struct{}{}:
			defer func() { <-n.claims }()
			work()
		case <-n.ctx.Done():
		}
	})
}

// setServing records that this node has started or stopped serving partitions, for Node.Local and the attached Tenant.
// It also adds newly served partitions to the routing table and announces them to peers.
func (n *Node) setServing(e owner.Serving) {
	for _, pe := range e.Parts {
		if e.On {
			n.local[pe.Part].Store(pe.Epoch)
		} else {
			n.local[pe.Part].CompareAndSwap(pe.Epoch, 0)
		}
	}
	n.metrics.served.Add(float64(sign(e.On) * len(e.Parts)))
	if n.tenant != nil {
		if e.On {
			n.tenant.Begin(e.Session, e.Parts)
		} else {
			n.tenant.End(e.Parts)
		}
	}
	if e.On {
		n.routes.setOwner(n.self, e.Parts)
		n.announce.add(e.Parts)
	}
}

func sign(on bool) int {
	if on {
		return 1
	}
	return -1
}

// Local reports whether this node currently serves the partition.
func (n *Node) Local(part stock.PartitionID) bool {
	return part < stock.Partitions && n.local[part].Load() != 0
}
