package sim

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Result is the outcome of one seed.
type Result struct {
	Seed   uint64
	Hash   uint64 // hash of the whole run; equal for equal seeds
	Fails  []string
	Counts Counts
	Trace  []string // nil unless tracing was requested
	Passed time.Duration
}

// settleTimeout is the time allowed after the faults for all work to finish. A hold lasts up to 3 s, a fast clock may
// add 2 s, and a new owner may add a session TTL.
const settleTimeout = 14 * time.Second

// ownedWithin is the time allowed after the faults for every partition to get an owner (L1).
const ownedWithin = sessionTTL + 500*time.Millisecond

// startedWithin is the time allowed after a process starts for every partition to get an owner. Partitions can be
// unowned meanwhile, because the other processes stop claiming the new process's share as soon as gossip reports it.
const startedWithin = 500 * time.Millisecond

// Run simulates one seed. Tracing makes the run slower but does not change it.
func Run(seed uint64, mutant Mutant, trace bool) Result {
	var lines []string
	var to *[]string
	if trace {
		to = &lines
	}
	w := newWorld(seed, mutant, to)
	w.simulate()
	for _, end := range w.tasks {
		end()
	}
	return Result{Seed: seed, Hash: w.hash, Fails: w.fails, Counts: w.seen, Trace: lines, Passed: w.now}
}

// simulate runs the fault phase, heals the cluster, waits for it to settle, and checks the final state.
func (w *World) simulate() {
	w.after(300*time.Millisecond, w.injectFault)
	if w.plan.second {
		w.after(w.between(500*time.Millisecond, w.plan.chaos), w.addEvent)
	}
	if w.plan.over {
		w.after(w.between(0, w.plan.chaos/2), w.toggleEventOver)
	}
	if w.plan.moves {
		w.after(100*time.Millisecond, w.scheduleMoves)
	}
	if w.plan.cancelled {
		w.after(w.between(w.plan.chaos/2, w.plan.chaos), w.cancelEvent)
	}
	if w.plan.loss != noLoss {
		w.planLoss()
	}
	w.run(w.plan.chaos)
	if len(w.fails) > 0 {
		return
	}
	w.heal()
	healed := w.now
	owned := healed + ownedWithin + w.sessionOverrun()
	w.check.served = map[stock.PartitionID]bool{}
	w.awaitBarriers()
	if w.loss.diverged || w.loss.everHalted {
		w.endAfterLoss()
		return
	}
	for w.now < max(owned, max(w.lastOrphanedSessionExpiry(), w.lastStart(), w.lastConfirmation())+startedWithin) &&
		len(w.fails) == 0 {
		w.run(w.now + 20*time.Millisecond)
		w.check.recordOwners()
	}
	if parts := w.check.unserved(); len(parts) > 0 && len(w.fails) == 0 {
		w.fail("L1: %v after the last fault partitions %v have had no owner", w.now-healed, parts)
	}
	w.probeOwners()
	for len(w.fails) == 0 {
		w.run(w.now + 200*time.Millisecond)
		why := w.check.pendingWork()
		if why == "" {
			w.check.checkFinalState()
			if w.plan.scarce {
				w.probeSoldOut()
			}
			return
		}
		if w.now > healed+settleTimeout {
			w.fail("L1: %v after the last fault the cluster has not settled: %s", settleTimeout, why)
		}
	}
}

// confirmedWithin is the time allowed for a process to pass the check for lost commits on its database connections,
// measured from the end of the faults or from the process's start. It covers one call timeout and two such checks that
// each wait for a dead process's response: one on stale connections, and one on the new ones.
const confirmedWithin = callTimeout + 2*barrierWait + startedWithin

// awaitBarriers runs until each process has confirmed its connections to the primary (L1).
func (w *World) awaitBarriers() {
	healed := w.now
	unconfirmed := func(p *process) bool { return !p.conn.confirmed || p.conn.server.stopped }
	for len(w.fails) == 0 && !w.loss.diverged && !w.loss.everHalted && slices.ContainsFunc(w.alive(), unconfirmed) {
		w.run(w.now + 20*time.Millisecond)
		w.check.recordOwners()
		if w.now > max(healed, w.lastStart())+confirmedWithin {
			w.fail("L1: %v after the last fault a process has not confirmed its connections", w.now-healed)
		}
	}
}

// probeOwners sends each segment a command that needs a commit. This is needed when a duplicate process of a node has
// claimed a partition and then died: the previous owner discovers that only by flushing.
func (w *World) probeOwners() {
	c := &client{w: w, no: len(w.clients), keepsRetrying: true}
	w.clients = append(w.clients, c)
	for _, ref := range w.catalog {
		cmd := stock.Command{Kind: stock.KindRelease, Event: ref.Event, Segment: ref.Segment, Request: c.request()}
		cmd.Hold = stock.NewCoordinatedID(ref.Part, cmd.Request.Scope, cmd.Request.Key, "hold")
		c.send(cmd, func(t response, _ time.Duration) {
			if t.problem != owner.ProblemNone || t.Code != stock.CodeNoHold && t.Code != stock.CodeReplay {
				w.fail("L1: a request to segment %d returns problem %d code %d after the faults have ended",
					ref.Segment, t.problem, t.Code)
			}
		})
	}
}

// sessionOverrun returns the longest time by which any session outlasts its TTL. A session does so if it was renewed
// while the database clock was ahead.
func (w *World) sessionOverrun() (extra time.Duration) {
	for _, s := range w.ledger.sessions {
		if !s.dead {
			extra = max(extra, time.Duration(s.expires-w.clock())*time.Microsecond-sessionTTL)
		}
	}
	return extra
}

// lastOrphanedSessionExpiry returns when the last session of a dead process expires. A renewal may have committed after
// the process died.
func (w *World) lastOrphanedSessionExpiry() (end time.Duration) {
	for _, p := range w.procs {
		if s := w.ledger.sessions[p.session]; p.dead && s != nil && !s.dead {
			end = max(end, w.now+time.Duration(s.expires-w.clock())*time.Microsecond)
		}
	}
	return end
}

// lastStart returns the start time of the newest process. Killed nodes may restart after the faults have ended.
func (w *World) lastStart() time.Duration { return w.procs[len(w.procs)-1].boot }

// lastConfirmation returns the latest time at which a process passed its barrier (the check for lost commits). A
// process claims no partition before that check.
func (w *World) lastConfirmation() (at time.Duration) {
	for _, p := range w.procs {
		at = max(at, p.confirmedAt)
	}
	return at
}

// addEvent puts a second event on sale and notifies each node after a random delay.
func (w *World) addEvent() {
	w.tracef("catalog", "a second event is on sale")
	w.putOnSale(2)
	for _, p := range w.alive() {
		w.after(w.between(0, 300*time.Millisecond), func() { p.step(owner.Segments{All: w.activeSegments()}) })
	}
}

// toggleEventOver repeatedly switches a random event between past and current, and notifies each node after random
// delays. Once the faults end, it makes all events current.
func (w *World) toggleEventOver() {
	ev := w.catalog[w.rng.IntN(len(w.catalog))].Event
	w.ledger.over[ev] = !w.ledger.over[ev] && !w.healed
	if w.healed {
		clear(w.ledger.over)
	} else {
		w.after(w.between(50*time.Millisecond, 400*time.Millisecond), w.toggleEventOver)
	}
	w.tracef("catalog", "over: %v", w.ledger.over)
	for _, p := range w.alive() {
		for range 2 {
			w.after(w.between(0, 300*time.Millisecond), func() { p.step(owner.Segments{All: w.activeSegments()}) })
		}
	}
}

// activeSegments returns the segments that owners keep in memory, which excludes those of past events.
func (w *World) activeSegments() []owner.SegmentRef {
	return slices.DeleteFunc(slices.Clone(w.catalog), func(ref owner.SegmentRef) bool { return w.ledger.over[ref.Event] })
}

// Total aggregates the results of many seeds.
type Total struct {
	Seeds    int
	Distinct int // number of distinct run hashes
	Passed   time.Duration
	Counts   Counts
	Failed   []Result // in order of completion
}

// RunMany runs n consecutive seeds in parallel, starting at the given one. If stopAfter is not 0, it stops after that
// many failures. The optional progress callback is called after each seed with the number of seeds completed and that
// seed's result.
func RunMany(first uint64, n int, mutant Mutant, stopAfter int, progress func(done int, last *Result)) Total {
	var next, failed atomic.Int64
	var mu sync.Mutex
	total := Total{}
	courses := map[uint64]struct{}{}
	var all sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		all.Go(func() {
			for {
				i := next.Add(1) - 1
				if i >= int64(n) || stopAfter > 0 && failed.Load() >= int64(stopAfter) {
					return
				}
				r := Run(first+uint64(i), mutant, false)
				mu.Lock()
				total.Seeds++
				total.Passed += r.Passed
				total.Counts.add(&r.Counts)
				courses[r.Hash] = struct{}{}
				if len(r.Fails) > 0 {
					failed.Add(1)
					total.Failed = append(total.Failed, r)
				}
				if progress != nil {
					progress(total.Seeds, &r)
				}
				mu.Unlock()
			}
		})
	}
	all.Wait()
	total.Distinct = len(courses)
	return total
}

// FirstViolation runs up to n seeds until one fails. It returns the number of seeds run and the violation, or "" if
// none failed.
func FirstViolation(n int, mutant Mutant) (seeds int, why string) {
	total := RunMany(0, n, mutant, 1, nil)
	if len(total.Failed) > 0 {
		why = total.Failed[0].Fails[0]
	}
	return total.Seeds, why
}
