package shed

import (
	"fmt"
	"sync"
	"time"
)

// Reason is the outcome of an admission decision.
type Reason int8

// The outcomes of the load shedder's decision about a request. Every rejection can be retried.
const (
	Admitted Reason = iota // not rejected
	Share                  // its class has exceeded its share
	Full                   // its class's queue is full
	Age                    // it was queued for longer than Class.Patience
	Gone                   // the client disconnected while it was queued
	reasons
)

var reasonNames = [reasons]string{"admitted", "share", "full", "age", "gone"}

// String returns the reason's label in metrics.
func (r Reason) String() string { return reasonNames[r] }

// Reasons returns all reasons for rejection.
func Reasons() []Reason { return []Reason{Share, Full, Age, Gone} }

// Ticket is the handle of a request that is queued or running in a Gate.
type Ticket struct {
	class   Class
	arrived time.Duration
	ready   chan struct{} // closed at the decision; nil if admitted immediately
	// The remaining fields are guarded by Gate.mu. The decided field is final once the ready channel is closed.
	waiting bool
	decided Reason
	left    bool
}

// Gate is a load shedder: it admits, queues or rejects requests. It is safe for concurrent use. Its methods take the
// current time as the duration since a fixed origin on a monotonic clock.
type Gate struct {
	config Config

	mu            sync.Mutex
	now           time.Duration
	pools         [pools]pool
	queues        [classes]queue
	share         [classes]share
	intervalStart time.Duration
	shed          [classes][reasons]int64
}

// Indexes of the two concurrency limits: one for Browse requests (Config.Reads), and one for all others (Config.Work).
const (
	reads = iota
	work
	pools
)

func poolOf(c Class) int {
	if c == Browse {
		return reads
	}
	return work
}

// pool is one concurrency limit, shared by a range of priority classes. It also tracks their queueing delay, to detect
// overload.
type pool struct {
	slots, busy int
	lowest, top Class // range of the classes that use the pool
	// minAge is the minimum queueing delay (age of the oldest waiting request) sampled in this interval. It is valid only
	// if the seen field is true.
	minAge time.Duration
	seen   bool
	// prevMinAge is the previous interval's minAge, and belowTarget is true if it did not exceed Config.Target.
	prevMinAge  time.Duration
	belowTarget bool
}

// New returns an idle gate, or an error that lists all invalid fields of config.
func New(config Config) (*Gate, error) {
	config, err := config.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("shed: %w", err)
	}
	g := &Gate{config: config}
	g.pools[reads] = pool{slots: config.Reads, lowest: Browse, top: Browse}
	g.pools[work] = pool{slots: config.Work, lowest: Hold, top: Operate}
	for c := range g.share {
		g.share[c].fraction = 1
	}
	return g, nil
}

// Enter requests a concurrency slot for a request of priority class c. If it returns Admitted, the request either has a
// slot or is queued (see [Ticket.Ready]), and the caller must call Leave. Any other reason is a rejection, and the
// ticket is nil.
func (g *Gate) Enter(c Class, now time.Duration) (*Ticket, Reason) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.advance(now)
	p, q := &g.pools[poolOf(c)], &g.queues[c]
	g.updateMinAge(p)
	switch {
	case !g.share[c].take():
		g.shed[c][Share]++
		return nil, Share
	case p.busy < p.slots: // implies that the queues are empty
		p.busy++
		return &Ticket{class: c, arrived: g.now}, Admitted
	case q.len() >= g.config.Queue:
		g.shed[c][Full]++
		return nil, Full
	}
	t := &Ticket{class: c, arrived: g.now, ready: make(chan struct{}), waiting: true}
	q.push(t)
	return t, Admitted
}

// Ready returns a channel that is closed when a queued request is admitted or rejected; see [Ticket.Decided]. It
// returns nil if the request was not queued.
func (t *Ticket) Ready() <-chan struct{} { return t.ready }

// Decided returns Admitted or the reason for rejection. It is valid after Ready's channel is closed or GiveUp returns.
func (t *Ticket) Decided() Reason { return t.decided }

// GiveUp removes a request from the queue because it timed out (reason Age) or its client disconnected (reason Gone).
// It returns the final decision, which is Admitted if the request has just received a slot.
func (g *Gate) GiveUp(t *Ticket, reason Reason, now time.Duration) Reason {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.advance(now)
	if t.waiting {
		g.updateMinAge(&g.pools[poolOf(t.class)])
		g.decide(t, reason)
		g.queues[t.class].compact()
	}
	return t.decided
}

// Leave releases the request's slot, or removes it from the queue. It is idempotent.
func (g *Gate) Leave(t *Ticket, now time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if t.left {
		return
	}
	t.left = true
	g.advance(now)
	p := &g.pools[poolOf(t.class)]
	g.updateMinAge(p)
	switch {
	case t.waiting:
		g.decide(t, Gone)
		g.queues[t.class].compact()
	case t.decided == Admitted:
		p.busy--
		g.admitWaiting(p)
	}
}

// admitWaiting assigns free slots to queued requests, highest class first and FIFO within a class. It rejects requests
// that have waited too long.
func (g *Gate) admitWaiting(p *pool) {
	for c := p.top; c >= p.lowest; c-- {
		q := &g.queues[c]
		for p.busy < p.slots && q.len() > 0 {
			t := q.pop()
			if g.now-t.arrived > maxWait[c] {
				g.decide(t, Age)
				continue
			}
			p.busy++
			g.decide(t, Admitted)
		}
	}
}

// decide records the outcome of a queued request and wakes its caller.
func (g *Gate) decide(t *Ticket, reason Reason) {
	t.waiting, t.decided = false, reason
	g.queues[t.class].waiting--
	if reason != Admitted {
		g.shed[t.class][reason]++
	}
	close(t.ready)
}

// updateMinAge samples the pool's queueing delay (the age of its oldest waiting request), and keeps the minimum of the
// current interval in p.minAge.
func (g *Gate) updateMinAge(p *pool) {
	age := g.oldest(p)
	if !p.seen || age < p.minAge {
		p.minAge, p.seen = age, true
	}
}

// oldest returns the age of the oldest waiting request of a pool, 0 if none waits.
func (g *Gate) oldest(p *pool) (age time.Duration) {
	for c := p.lowest; c <= p.top; c++ {
		if t := g.queues[c].first(); t != nil {
			age = max(age, g.now-t.arrived)
		}
	}
	return age
}
