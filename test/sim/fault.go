package sim

import (
	"maps"
	"slices"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// fault is a kind of failure that the simulator injects.
type fault struct {
	name      string
	tenths    int  // enabled in this many seeds out of ten
	setsClock bool // changes the database clock
	do        func(w *World)
}

var faults = []fault{
	{"kill", 5, false, (*World).kill},
	{"pause", 5, false, (*World).pause},
	{"cut from the database", 4, false, (*World).cutDatabase},
	{"cut from the peers", 4, false, (*World).cutPeers},
	{"database restart", 3, false, (*World).restartDatabase},
	{"failover", 2, false, (*World).failOver},
	{"slow commits", 4, false, (*World).slowCommits},
	{"lost answers", 5, false, (*World).dropResponses},
	{"false gossip", 4, false, (*World).falsifyGossip},
	{"database clock", 10, true, (*World).setDatabaseClock},
	{"twin", 3, false, (*World).startDuplicate},
	{"drain", 4, false, (*World).drain},
	{"sessions run out", 2, false, (*World).expireSessions},
}

// injectFault injects a random fault from the plan and schedules the next one.
func (w *World) injectFault() {
	if w.healed || len(w.plan.faults) == 0 {
		return
	}
	f := w.plan.faults[w.rng.IntN(len(w.plan.faults))]
	w.tracef("fault", "%s", f.name)
	f.do(w)
	w.after(w.between(w.plan.every/4, 2*w.plan.every), w.injectFault)
}

// randomActiveProcess returns a random process that is neither paused nor draining, or nil if there is none.
func (w *World) randomActiveProcess() *process {
	all := slices.DeleteFunc(w.alive(), func(p *process) bool { return p.paused || p.leaving })
	if len(all) == 0 {
		return nil
	}
	return all[w.rng.IntN(len(all))]
}

// kill crashes a random process, and usually restarts its node after a delay.
func (w *World) kill() {
	p := w.randomActiveProcess()
	if p == nil {
		return
	}
	w.seen[SawKill]++
	for _, g := range w.ledger.GrantsUntaken() {
		if p.served[stock.PartitionOf(g.Event, g.From)] > 0 || p.served[stock.PartitionOf(g.Event, g.To)] > 0 {
			w.seen[SawGrantAtKill]++
		}
	}
	w.tracef(p.name, "is killed")
	p.exit()
	if !w.chance(5) {
		wait := w.between(20*time.Millisecond, 300*time.Millisecond)
		if w.chance(3) {
			wait = w.between(300*time.Millisecond, 2*time.Second)
		}
		w.after(wait, func() { w.bootIfDown(p.id) })
	}
}

// bootIfDown starts a node unless it already has a running process.
func (w *World) bootIfDown(id string) {
	for _, p := range w.alive() {
		if p.id == id {
			return
		}
	}
	w.boot(id)
	w.gossip()
}

// pause suspends a random process, in half the cases for longer than the session TTL.
func (w *World) pause() {
	p := w.randomActiveProcess()
	if p == nil {
		return
	}
	wait := w.between(50*time.Millisecond, 800*time.Millisecond)
	if w.chance(2) {
		wait = w.between(sessionTTL, 2*sessionTTL)
		w.seen[SawPause]++
	}
	p.paused = true
	w.tracef(p.name, "is paused")
	w.gossip()
	w.after(wait, func() { w.unpause(p) })
}

func (w *World) unpause(p *process) {
	if p.paused && !p.dead {
		w.tracef(p.name, "resumes")
		p.resume()
		w.gossip()
	}
}

func (w *World) cutDatabase() {
	if p := w.randomActiveProcess(); p != nil && !p.dbCut {
		p.dbCut = true
		w.tracef(p.name, "is cut from the database")
		w.after(w.between(50*time.Millisecond, 1500*time.Millisecond), func() { p.dbCut = false })
	}
}

func (w *World) cutPeers() {
	if p := w.randomActiveProcess(); p != nil && !p.peerCut {
		p.peerCut = true
		w.tracef(p.name, "is cut from its peers")
		w.gossip()
		w.after(w.between(100*time.Millisecond, 1500*time.Millisecond), func() {
			p.peerCut = false
			w.gossip()
		})
	}
}

// restartDatabase restarts the primary, aborting its open transactions.
func (w *World) restartDatabase() {
	if s := w.database.primary; !s.stopped {
		w.seen[SawDatabaseRestart]++
		w.replacePrimary(s.ledger, s.timeline)
	}
}

// failOver promotes a synchronous standby, which has every commit.
func (w *World) failOver() {
	if s := w.database.primary; !s.stopped && !w.plan.asynchronous {
		w.seen[SawFailover]++
		w.replacePrimary(s.ledger, "")
	}
}

// replacePrimary stops the primary and, after a delay, starts a server for ledger l. The timeline parameter is as for
// newServer.
func (w *World) replacePrimary(l *Ledger, timeline string) {
	d := &w.database
	old := d.primary
	old.stop(timeline == "" && w.chance(3))
	w.tracef("database", "%s stops", old.name)
	wait := w.between(0, 200*time.Millisecond)
	if w.chance(3) {
		wait = w.between(300*time.Millisecond, 1500*time.Millisecond)
		w.seen[SawDatabaseDown]++
	}
	d.start = func() {
		if d.primary == old {
			w.setPrimary(w.newServer(l, timeline))
		}
	}
	w.after(wait, d.start)
}

func (w *World) slowCommits() {
	w.database.slow = true
	w.after(w.between(100*time.Millisecond, time.Second), func() { w.database.slow = false })
}

func (w *World) dropResponses() {
	w.database.lose = 2 + w.rng.IntN(12)
	w.after(w.between(50*time.Millisecond, 600*time.Millisecond), func() { w.database.lose = 0 })
}

// falsifyGossip temporarily gives a process a random, incorrect membership view.
func (w *World) falsifyGossip() {
	p := w.randomActiveProcess()
	if p == nil {
		return
	}
	w.seen[SawFalseGossip]++
	members := []string{p.id}
	for _, id := range []string{"n1", "n2", "n3", "n4", "n9"} {
		if w.chance(2) && id != p.id {
			members = append(members, id)
		}
	}
	p.setMembers(members)
	w.after(w.between(20*time.Millisecond, 900*time.Millisecond), func() { p.setMembers(w.members(p)) })
}

// setDatabaseClock steps the database clock, and sometimes restores it later. Sessions then expire early or late.
func (w *World) setDatabaseClock() {
	w.seen[SawDatabaseJump]++
	w.database.jump = w.between(-2*time.Second, 3*time.Second)
	w.tracef("database", "clock is now off by %v", w.database.jump)
	if w.chance(2) {
		w.after(w.between(100*time.Millisecond, time.Second), func() { w.database.jump = 0 })
	}
}

// startDuplicate starts a second process with the node ID of a running one, and kills it later.
func (w *World) startDuplicate() {
	p := w.randomActiveProcess()
	if p == nil || len(w.alive()) > 5 {
		return
	}
	w.seen[SawTwin]++
	q := w.boot(p.id)
	w.gossip()
	w.after(w.between(200*time.Millisecond, 1500*time.Millisecond), func() {
		if !q.dead && !w.healed {
			w.tracef(q.name, "is killed: it was a duplicate")
			q.exit()
		}
	})
}

// drain shuts a random process down gracefully, handing over its partitions, and then restarts its node.
func (w *World) drain() {
	p := w.randomActiveProcess()
	if p == nil {
		return
	}
	w.tracef(p.name, "drains")
	p.leaving = true
	w.gossip()
	p.step(owner.Drain{})
	w.after(w.between(300*time.Millisecond, 1500*time.Millisecond), func() {
		// The grace period is over. A draining process opens no session, so after a loss it may never pass the barrier.
		if !p.dead && (!w.healed || w.loss.diverged) {
			p.exit()
		}
		w.bootIfDown(p.id)
	})
}

// expireSessions expires a random half of the sessions early, as a restore or an operator would.
func (w *World) expireSessions() {
	for _, id := range slices.Sorted(maps.Keys(w.ledger.sessions)) {
		if s := w.ledger.sessions[id]; w.chance(2) {
			s.expires = min(s.expires, w.clock())
		}
	}
	w.seen[SawSessionOver]++
}

// heal ends all faults. From then on the cluster must recover without help.
func (w *World) heal() {
	w.healed = true
	w.tracef("fault", "all faults end")
	w.database.slow, w.database.lose, w.database.jump, w.database.copyAtSale = false, 0, 0, false
	w.database.congested = false
	if w.database.primary.stopped {
		w.database.start()
	}
	w.stopSecondPrimary()
	newest := map[string]*process{}
	for _, p := range w.alive() {
		newest[p.id] = p
	}
	for _, p := range w.alive() {
		p.dbCut, p.peerCut = false, false
		if newest[p.id] != p {
			p.exit()
			continue
		}
		w.unpause(p)
	}
	if len(slices.DeleteFunc(w.alive(), func(p *process) bool { return p.leaving })) == 0 {
		w.boot("n5")
	}
	for _, p := range w.alive() {
		w.after(time.Millisecond, func() { p.setMembers(w.members(p)) })
		w.after(400*time.Millisecond, func() { p.setMembers(w.members(p)) }) // override gossip that was still in flight
	}
}
