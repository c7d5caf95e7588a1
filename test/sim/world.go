package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// World is the state of one run: nodes, ledger, payment provider and clients, with one clock and one random number
// generator. A single goroutine drives it, which makes the run deterministic.
type World struct {
	seed     uint64
	rng      *rand.Rand
	now      time.Duration // true time since the start
	events   schedule
	eventSeq int

	plan     plan
	mutant   Mutant
	ledger   *Ledger // the primary's; during a transaction, that of its server
	database database
	provider *provider
	shop     *shop // nil unless the plan has one
	procs    []*process
	clients  []*client
	catalog  []owner.SegmentRef
	healed   bool                              // the faults have ended
	areas    map[segmentKey][]owner.SegmentRef // for each shard of an area, all of its shards
	counts   map[segmentKey]stock.Counts       // published counts of area shards; may be stale
	ids      uint64                            // counter for transfer and move IDs
	wides    map[uuid.UUID]owner.Wide          // multi-segment requests, by hold
	tasks    []func()                          // stop function of each task

	published map[segmentKey]owner.SegmentState // availability, as owners last published it

	check *checker
	loss  *lossChecker
	seen  Counts
	hash  uint64
	trace *[]string
	fails []string
}

// wallStart is the true time at the start, Unix ms.
const wallStart = int64(1_800_000_000_000)

type event struct {
	at    time.Duration
	order int
	do    func()
}

// schedule is a min-heap of events, ordered by time and then by insertion.
type schedule []event

func (e event) before(o event) bool { return e.at < o.at || e.at == o.at && e.order < o.order }

func (s *schedule) push(e event) {
	*s = append(*s, e)
	h := *s
	for i := len(h) - 1; i > 0; {
		up := (i - 1) / 2
		if !h[i].before(h[up]) {
			break
		}
		h[i], h[up] = h[up], h[i]
		i = up
	}
}

func (s *schedule) pop() event {
	h := *s
	first, last := h[0], len(h)-1
	h[0] = h[last]
	h[last] = event{}
	h = h[:last]
	for i := 0; ; {
		least := i
		for _, down := range [2]int{2*i + 1, 2*i + 2} {
			if down < last && h[down].before(h[least]) {
				least = down
			}
		}
		if least == i {
			break
		}
		h[i], h[least] = h[least], h[i]
		i = least
	}
	*s = h
	return first
}

// after schedules a function to run once the simulated time d has elapsed.
func (w *World) after(d time.Duration, do func()) {
	w.eventSeq++
	w.events.push(event{w.now + max(d, 0), w.eventSeq, do})
}

// run processes events until the given time or the first violation.
func (w *World) run(until time.Duration) {
	for len(w.events) > 0 && w.events[0].at <= until && len(w.fails) == 0 {
		e := w.events.pop()
		w.now = e.at
		w.hashValues(uint64(e.at), uint64(e.order))
		e.do()
	}
	w.now = max(w.now, until)
}

// hashValues mixes values into the run's hash.
func (w *World) hashValues(values ...uint64) {
	for _, v := range values {
		w.hash = (w.hash ^ v) * 0x9E3779B97F4A7C15
		w.hash ^= w.hash >> 29
	}
}

// tracing reports whether the run is traced. Hot paths check it to avoid building the arguments of tracef.
func (w *World) tracing() bool { return w.trace != nil }

// tracef appends a line with the current time and the actor to the trace, if there is one.
func (w *World) tracef(who, format string, args ...any) {
	if w.trace != nil {
		*w.trace = append(*w.trace, fmt.Sprintf("%10.3f ms  %-8s %s", float64(w.now.Microseconds())/1000, who,
			fmt.Sprintf(format, args...)))
	}
}

// fail records an invariant violation, which ends the run.
func (w *World) fail(format string, args ...any) {
	w.fails = append(w.fails, fmt.Sprintf(format, args...))
	w.tracef("VIOLATED", "%s", w.fails[len(w.fails)-1])
}

// chance returns true with probability 1/n.
func (w *World) chance(n int) bool { return w.rng.IntN(n) == 0 }

// between returns a random duration in [low, high].
func (w *World) between(low, high time.Duration) time.Duration {
	return low + time.Duration(w.rng.Int64N(int64(high-low)+1))
}

// networkDelay returns a random latency for one message.
func (w *World) networkDelay() time.Duration {
	if w.plan.slowNet && !w.healed && w.chance(12) {
		w.seen[SawSlowMessage]++
		return w.between(20*time.Millisecond, 280*time.Millisecond)
	}
	return w.between(100*time.Microsecond, 1500*time.Microsecond)
}

// database is the set of servers that the ledger is stored on.
type database struct {
	primary   *server
	former    *server        // the old primary during a split brain, or nil
	toPrimary map[string]int // per node: 1 in n connections reaches the new primary
	start     func()         // starts the successor of a stopped primary
	runs      int            // servers started so far

	slow bool // some commits are slow
	lose int  // 1 in n requests and responses is dropped; 0 for none
	jump time.Duration

	copyAtSale bool          // the ledger is copied before the next pin or sale
	congested  bool          // responses are slow between that copy and its promotion
	recoverAt  time.Duration // when the operator starts the recovery; 0: not planned
}

// clock returns the database time in Unix microseconds.
func (w *World) clock() int64 {
	return wallStart*1000 + (w.now + w.database.jump).Microseconds()
}

// commitTime returns a random duration for a transaction.
func (w *World) commitTime() time.Duration {
	if w.database.slow && w.chance(3) {
		w.seen[SawSlowCommit]++
		return w.between(20*time.Millisecond, 280*time.Millisecond)
	}
	if w.plan.eager && w.chance(4) { // so that a pin and a decision overlap
		return w.between(2*time.Millisecond, 30*time.Millisecond)
	}
	return w.between(50*time.Microsecond, 800*time.Microsecond)
}

// newWorld returns the initial state for a seed.
func newWorld(seed uint64, mutant Mutant, trace *[]string) *World {
	w := &World{seed: seed, wides: map[uuid.UUID]owner.Wide{}, counts: map[segmentKey]stock.Counts{},
		areas: map[segmentKey][]owner.SegmentRef{}, rng: rand.New(rand.NewPCG(seed, 0x7469636b6574)),
		published: map[segmentKey]owner.SegmentState{}, mutant: mutant, trace: trace}
	w.plan = newPlan(w.rng, seed)
	w.ledger = NewLedger(w.clock)
	w.ledger.mutant = mutant
	w.ledger.OrphanGrace, w.ledger.LateLooks, w.ledger.LateAccepts = orphanGrace, simLateSearch, simLateSearch
	w.ledger.Moved = func(o *Order, from steps.State, event string) {
		w.hashValues(uint64(o.State), uint64(o.ID[2]), uint64(o.Attempt))
		w.loss.orderMoved(o)
		w.check.paymentBounded(o, event)
		w.check.checkReported(o)
		if w.tracing() {
			w.tracef("ledger", "order %.8v: %s, %v → %v, attempt %d", o.ID, event, from, o.State, o.Attempt)
		}
	}
	w.check = newChecker(w)
	w.loss = &lossChecker{w: w, epochs: map[*conn]*epochTruth{}}
	w.setPrimary(w.newServer(w.ledger, ""))
	w.provider = &provider{w: w, payments: map[string]*charge{}}
	if w.plan.shop {
		w.shop = newShop(w)
	}
	w.putOnSale(1)
	for i := range w.plan.nodes {
		w.boot(fmt.Sprintf("n%d", i+1))
	}
	w.gossip()
	for i := range w.plan.clients {
		w.clients = append(w.clients, newClient(w, i))
	}
	return w
}

// putOnSale adds an event's segments to the ledger and the catalog. If the plan has an area, its shards come last.
func (w *World) putOnSale(ev stock.EventID) {
	for no := stock.SegmentNo(1); int(no) <= w.plan.segments; no++ {
		if w.plan.area && int(no) == w.plan.segments {
			for i, n := range stock.SplitArea(w.plan.areaCapacity, (w.plan.areaCapacity-1)/w.plan.shares+1) {
				w.addSegment(ev, no+stock.SegmentNo(i), no, true, n)
			}
			continue
		}
		w.addSegment(ev, no, no, false, w.hallOf(no).Capacity())
	}
}

func (w *World) addSegment(ev stock.EventID, no, home stock.SegmentNo, area bool, places int32) {
	ref := owner.SegmentRef{Event: ev, Segment: no, Part: stock.PartitionOf(ev, no)}
	w.ledger.AddSegment(ref, home, area, places)
	w.catalog = append(w.catalog, ref)
	w.check.addStock(ref)
	w.check.recordSoldOut(w.ledger.segments[segmentKey{ev, no}])
	if home != no {
		all := w.areaShards(ev, home)
		if all == nil {
			all = []owner.SegmentRef{{Event: ev, Segment: home, Part: stock.PartitionOf(ev, home)}}
		}
		all = append(slices.Clone(all), ref)
		for _, r := range all {
			w.areas[segmentKey{ev, r.Segment}] = all
		}
	}
}

// areaShards returns all shards of the area that a segment belongs to, primary first. It returns nil unless the segment
// is part of a sharded area.
func (w *World) areaShards(ev stock.EventID, no stock.SegmentNo) []owner.SegmentRef {
	return w.areas[segmentKey{ev, no}]
}

// alive returns the processes that are not dead, including paused ones.
func (w *World) alive() []*process {
	var all []*process
	for _, p := range w.procs {
		if !p.dead {
			all = append(all, p)
		}
	}
	return all
}

// processOf returns the process that gossip resolves a node ID to: the newest live one, or else the newest dead one.
func (w *World) processOf(id string) (last *process) {
	for _, p := range w.procs {
		if p.id == id && (last == nil || !p.dead || last.dead) {
			last = p
		}
	}
	return last
}

// randomProcess returns a random live process, or nil if there is none.
func (w *World) randomProcess() *process {
	all := w.alive()
	if len(all) == 0 {
		return nil
	}
	return all[w.rng.IntN(len(all))]
}

// gossip delivers the current membership to each process after a random delay.
func (w *World) gossip() {
	w.loss.observeNetwork()
	for _, p := range w.alive() {
		w.after(w.between(5*time.Millisecond, 350*time.Millisecond), func() { p.setMembers(w.members(p)) })
	}
}

// members returns the IDs of the nodes that p can see through gossip.
func (w *World) members(p *process) []string {
	var ids []string
	for _, q := range w.alive() {
		if q == p || !q.paused && !q.leaving && !q.peerCut && !p.peerCut {
			ids = append(ids, q.id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// halls and smallHalls are the immutable layouts of seated segments. Rows alternate between two categories.
var halls, smallHalls = makeHalls(4, 2, 3), makeHalls(1, 1, 2)

// allCategories is the mask of the categories in halls.
const allCategories = 0b11

// makeHalls returns one layout for each row count.
func makeHalls(seatsPerRow int, rowCounts ...int) (all []*stock.Layout) {
	for _, rows := range rowCounts {
		var specs []stock.SeatSpec
		for row := range rows {
			for i := range seatsPerRow {
				s := stock.SeatSpec{Row: int32(row), Block: int32(row), X: float32(i), Y: float32(row),
					Distance: float32(10*row + i)}
				s.Category = uint8(row % 2)
				specs = append(specs, s)
			}
		}
		layout, err := stock.NewLayout(specs)
		if err != nil {
			panic(err) // the layouts are constant
		}
		all = append(all, layout)
	}
	return all
}

func hallOf(no stock.SegmentNo) *stock.Layout { return halls[int(no)%len(halls)] }

// hallOf returns the layout of a seated segment in this run.
func (w *World) hallOf(no stock.SegmentNo) *stock.Layout {
	if w.plan.scarce {
		return smallHalls[int(no)%len(smallHalls)]
	}
	return hallOf(no)
}
