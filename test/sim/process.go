package sim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/placement"
	"ticketrush/internal/witness"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Timeouts of the simulated cluster. They are scaled down from the product's defaults, so that each expires many times
// in a short run.
const (
	sessionTTL      = 900 * time.Millisecond
	holdTTL         = int64(1500) // ms
	holdMaxTTL      = int64(3000) // ms
	queueWait       = 500 * time.Millisecond
	flushTimeout    = 400 * time.Millisecond
	callTimeout     = 450 * time.Millisecond // sessions, claims, loads
	routeRetryDelay = 20 * time.Millisecond
	exitDelay       = 50 * time.Millisecond
)

// process is one simulated process of a node, from its start to its exit. It drives an owner.Core as stockd/node does,
// making the same calls in the same order for each effect.
type process struct {
	w    *World
	id   string // node ID
	name string // unique per process, for traces
	core *owner.Core

	placer *placement.Placer

	boot      time.Duration
	drift     int64         // monotonic clock drift in parts per thousand
	clock     *owner.Clock  // initialised from the machine's wall clock
	clockSkew time.Duration // offset of the machine's wall clock

	dead, paused, leaving bool
	peerCut, dbCut        bool
	deferred              []func() // events queued while paused
	wakeAt                time.Duration

	served       map[stock.PartitionID]int64 // epoch of each served partition
	table        map[stock.PartitionID]route
	sessions     []owner.Effect // queued session calls, run sequentially
	busy         bool
	requests     uint64
	waiters      map[uint64]func(owner.Reply)
	follow       map[uuid.UUID]bool
	session      int64
	untaken      map[uuid.UUID]bool                // transfers in flight at the last poll
	pause        map[segmentKey]time.Duration      // earliest time of a segment's next transfer
	gathers      map[segmentKey][]func(whole bool) // callers waiting for an area's next consolidation
	coordinating int                               // multi-segment holds in progress

	runID       uuid.UUID
	members     []string // its gossip view
	conn        *conn
	tracker     *witness.Tracker
	peerServers map[string]string // the server that each peer last reported
	checks      []func()          // the running check, followed by those that wait
	blocked     []func()          // calls that wait for the barrier
	inBarrier   bool
	confirmedAt time.Duration
	diedAt      time.Duration
	view        ledgerView
	evidence    evidence
	truth       processTruth
}

// route identifies a partition's owner by node ID. World.processOf resolves the ID to a process.
type route struct {
	epoch int64
	node  string
}

// boot starts a process for a node, even if the node already has one.
func (w *World) boot(id string) *process {
	core, err := owner.New(owner.Config{
		Node: id, SessionTTL: sessionTTL, QueueWait: queueWait, ClaimEvery: 40 * time.Millisecond,
		BalanceAfter: 300 * time.Millisecond,
		EmptyAfter:   100 * time.Millisecond, MoveCooldown: 500 * time.Millisecond, HotRate: 5, HotStay: time.Second,
		BatchMax: w.plan.batchMax, Linger: w.plan.linger,
	})
	if err != nil {
		panic(err) // the settings are fixed
	}
	skew := w.between(-w.plan.skew, w.plan.skew)
	if skew.Abs() > time.Second {
		w.seen[SawWrongClock]++
	}
	p := &process{
		w: w, id: id, name: fmt.Sprintf("%s.%d", id, len(w.procs)+1), core: core, boot: w.now, drift: w.rng.Int64N(9) - 4,
		clock: owner.NewClock(time.UnixMilli(wallStart).Add(w.now + skew)), clockSkew: skew,
		served:  map[stock.PartitionID]int64{},
		table:   map[stock.PartitionID]route{},
		waiters: map[uint64]func(owner.Reply){}, follow: map[uuid.UUID]bool{},
		untaken: map[uuid.UUID]bool{}, pause: map[segmentKey]time.Duration{}, gathers: map[segmentKey][]func(whole bool){},
		runID: makeID(11, uint64(len(w.procs))), conn: &conn{}, peerServers: map[string]string{},
		truth: processTruth{contact: map[*process]time.Duration{}, memory: map[seatKey]heldSale{}},
	}
	p.placer = p.newPlacer()
	p.tracker = witness.NewTracker(id, p.runID)
	// A node reads the database clock before it does anything else.
	trip := w.between(time.Millisecond, 20*time.Millisecond)
	p.clock.Reading(-trip, 0, time.UnixMicro(w.clock()).Add(-w.between(0, trip)))
	w.procs = append(w.procs, p)
	w.tracef(p.name, "starts")
	p.step(owner.Segments{All: w.activeSegments()})
	w.after(w.between(0, sweepEvery), p.sweep)
	w.after(w.between(0, sharesEvery), p.balanceShards)
	w.after(w.between(0, marksEvery), p.sendMarks)
	return p
}

// mono returns the process's monotonic clock, which drifts slightly.
func (p *process) mono() time.Duration {
	d := p.w.now - p.boot
	return d + d*time.Duration(p.drift)/1000
}

// wall returns the process's estimate of the database time, in Unix milliseconds.
func (p *process) wall() int64 {
	if p.w.mutant == WallClockExpiry {
		return wallStart + (p.w.now + p.clockSkew).Milliseconds()
	}
	return p.clock.At(p.mono()).UnixMilli()
}

// clockError returns the largest error bound of any live process's estimate of the database time.
func (w *World) clockError() (bound time.Duration) {
	for _, p := range w.alive() {
		bound = max(bound, p.clock.Error(p.mono()))
	}
	return bound
}

// deliver runs the given function in the process. The call is deferred if the process is paused, and dropped if it is
// dead.
func (p *process) deliver(do func()) {
	switch {
	case p.dead:
	case p.paused:
		p.deferred = append(p.deferred, do)
	default:
		do()
	}
}

// step passes an input to the core and executes the resulting effects.
func (p *process) step(in owner.Input) {
	p.deliver(func() {
		if len(p.w.fails) > 0 {
			return
		}
		p.protectEvidence(in)
		effects := p.core.Step(owner.Now{Mono: p.mono(), Wall: p.wall()}, in)
		if _, opened := in.(owner.SessionOpened); opened { // after a reset the core may open two and keep one
			p.session = p.core.Status().Session
		}
		for _, effect := range effects {
			p.execute(effect)
		}
		p.w.check.checkLease(p)
		p.scheduleTick()
	})
}

// scheduleTick schedules a tick for the core's next wake-up time, unless an earlier one is pending.
func (p *process) scheduleTick() {
	wait := p.core.NextWake() - p.mono()
	at := p.w.now + max(wait-wait*time.Duration(p.drift)/1000, 50*time.Microsecond)
	if p.wakeAt > p.w.now && p.wakeAt <= at {
		return
	}
	p.wakeAt = at
	p.w.after(at-p.w.now, func() {
		if p.wakeAt == at {
			p.step(owner.Tick{})
		}
	})
}

// setMembers passes a new gossip membership view to the core.
func (p *process) setMembers(members []string) {
	if p.w.tracing() {
		p.w.tracef(p.name, "sees members %v", members)
	}
	p.members = members
	p.w.loss.observeNetwork()
	p.step(owner.View{Members: members})
	for _, part := range slices.Sorted(maps.Keys(p.served)) { // new members missed earlier announcements
		p.announce(owner.PartEpoch{Part: part, Epoch: p.served[part]})
	}
}

// execute starts an effect without waiting for it to complete.
func (p *process) execute(effect owner.Effect) {
	switch e := effect.(type) {
	case owner.SendFlush:
		p.flush(e)
	case owner.OpenSession, owner.Renew, owner.EndSession:
		p.sessions = append(p.sessions, e)
		p.nextSession()
	case owner.ClaimParts:
		p.claim(e)
	case owner.Load:
		p.load(e)
	case owner.LoadSegments:
		p.loadSegments(e)
	case owner.Release:
		p.release(e)
	case owner.Reply:
		p.reply(e)
	case owner.Serving:
		p.serving(e)
	case owner.Nudge:
		p.nudge(e)
	case owner.Changed:
		p.w.check.checkCounts(e)
		p.publishCounts(e)
		p.publishAvailability(e)
	case owner.FollowLegs:
		p.followLegs(e)
	case owner.Alarm:
		if e.Kind != "reset" { // resets are requested by observeLedger
			p.w.fail("alarm %q of %s on partition %d: %s", e.Kind, p.name, e.Part, e.Text)
		}
	case owner.Stopped:
		p.w.tracef(p.name, "has handed over all partitions and stops")
		p.w.seen[SawDrained]++
		p.w.after(exitDelay, func() { p.deliver(p.exit) }) // leave time to send the session's end
	}
}

// exit terminates the process, after a crash or a graceful shutdown.
func (p *process) exit() {
	if p.coordinating > 0 {
		p.w.seen[SawCoordinatorDied]++
	}
	p.dead, p.diedAt = true, p.w.now
	p.deferred = nil
	p.w.gossip()
}

// resume unpauses the process and delivers the events that were queued meanwhile.
func (p *process) resume() {
	p.paused = false
	later := p.deferred
	p.deferred = nil
	for _, do := range later {
		p.deliver(do)
	}
}

// transmit sends a message and runs the callback after the network delay. If the process is paused before sending, the
// message is sent when it resumes.
func (p *process) transmit(arrive func()) {
	p.w.after(p.w.between(0, 100*time.Microsecond), func() {
		if p.paused {
			p.w.seen[SawHeldBack]++
		}
		p.deliver(func() { p.w.after(p.w.networkDelay(), arrive) })
	})
}

func (p *process) serving(e owner.Serving) {
	for _, pe := range e.Parts {
		switch {
		case e.On:
			p.served[pe.Part] = pe.Epoch
			p.table[pe.Part] = route{pe.Epoch, p.id}
			p.announce(pe)
			p.w.check.checkServing(p, pe)
		case p.served[pe.Part] == pe.Epoch:
			delete(p.served, pe.Part)
			p.w.loss.tenureEnded(p, pe)
		}
	}
	if p.w.tracing() {
		p.w.tracef(p.name, "serves (%v) %v", e.On, e.Parts)
	}
}

// announce notifies the reachable peers that p owns a partition. This is only a routing hint; the higher epoch wins.
func (p *process) announce(pe owner.PartEpoch) {
	if !p.w.check.hasStock(pe.Part) {
		return
	}
	for _, q := range p.w.procs {
		if q == p || q.dead || q.peerCut || p.peerCut {
			continue
		}
		if known, ok := q.table[pe.Part]; !ok || pe.Epoch > known.epoch {
			q.table[pe.Part] = route{pe.Epoch, p.id}
		}
		if mine := q.served[pe.Part]; mine > 0 && mine < pe.Epoch {
			p.w.seen[SawOvertaken]++
			p.w.after(p.w.networkDelay(), func() { q.step(owner.Overtaken{Parts: []owner.PartEpoch{pe}}) })
		}
	}
}

func (p *process) nudge(e owner.Nudge) {
	for _, q := range p.w.procs {
		if q.id == e.Node && !q.dead && !q.peerCut && !p.peerCut {
			p.transmit(func() { q.step(owner.Nudged{Parts: e.Parts}) })
		}
	}
}

// reply passes the core's reply to the waiting caller.
func (p *process) reply(r owner.Reply) {
	then := p.waiters[r.ID]
	if then == nil {
		p.w.fail("request %d of %s got two replies", r.ID, p.name)
		return
	}
	delete(p.waiters, r.ID)
	p.w.hashValues(r.ID, uint64(r.Problem), uint64(r.Answer.Code), uint64(r.Answer.Seq))
	then(r)
}
