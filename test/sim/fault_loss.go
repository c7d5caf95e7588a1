package sim

import (
	"slices"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// lossKind is the way in which a seed replaces the primary.
type lossKind int

const (
	noLoss         lossKind = iota
	laggingStandby          // an old copy, on a new timeline
	diskSnapshot            // an old copy, on the same timeline
	twoPrimaries            // a standby is promoted while the primary keeps running
	currentStandby          // nothing is lost, but the nodes are configured for asynchronous replication
)

// planLoss schedules a copy of the ledger, which later replaces the original and so loses commits. The copy is taken at
// a random time, or just before the next flush that pins or sells a seat.
func (w *World) planLoss() {
	w.after(w.between(600*time.Millisecond, w.plan.chaos/2), func() {
		if w.plan.hearsay {
			w.loseUnseenCommits()
		} else if w.database.copyAtSale = !w.chance(4) && !w.plan.quietSplit; !w.database.copyAtSale {
			w.copyLedger()
		}
	})
	w.after(operatorEvery, w.operate)
}

// loseUnseenCommits cuts one process from the database, so that it receives its peers' marks from before and after the
// copy without checking any. The peers die when the copy is promoted.
func (w *World) loseUnseenCommits() {
	survivor := w.randomActiveProcess()
	if survivor == nil {
		return
	}
	survivor.dbCut = true
	w.tracef(survivor.name, "is cut from the database")
	w.after(marksEvery, func() {
		l := w.loss.branch(w.ledger)
		w.after(2*marksEvery, func() {
			survivor.dbCut = false
			for _, p := range w.alive() {
				if p != survivor && !w.healed {
					w.losePower(p)
				}
			}
			w.promote(l)
		})
	})
}

func (w *World) losePower(p *process) {
	w.tracef(p.name, "loses power")
	p.exit()
	w.after(w.between(20*time.Millisecond, 100*time.Millisecond), func() { w.bootIfDown(p.id) })
}

// beforeFlush takes the copy that planLoss has deferred, if the batch pins or sells a seat.
func (w *World) beforeFlush(b *owner.Batch) {
	if w.database.copyAtSale && slices.ContainsFunc(b.Works, func(work owner.Work) bool {
		return slices.ContainsFunc(work.Ops, func(op *stock.Op) bool {
			return op.Kind == stock.KindPin || op.Kind == stock.KindSell
		})
	}) {
		w.database.copyAtSale = false
		w.copyLedger()
	}
}

// copyLedger copies the ledger, and promotes the copy after a lag. The lag is often shorter than a renewal interval, so
// that few processes know of a lost commit.
func (w *World) copyLedger() {
	if w.plan.loss == currentStandby {
		w.replacePrimary(w.ledger, "")
		return
	}
	w.tracef("database", "the copy receives no further commits")
	l := w.loss.branch(w.ledger)
	lag := w.between(0, []time.Duration{0, 30 * time.Millisecond, 700 * time.Millisecond}[w.rng.IntN(3)])
	w.database.congested = w.chance(2)
	if w.plan.quietSplit {
		lag, w.database.congested = 0, false
	}
	w.after(lag, func() { w.promote(l) })
}

// promote makes a copy of the ledger the primary.
func (w *World) promote(l *Ledger) {
	d := &w.database
	if w.healed {
		return
	}
	if d.primary.stopped {
		w.after(20*time.Millisecond, func() { w.promote(l) })
		return
	}
	d.congested = false
	w.loss.promoted(l)
	switch w.plan.loss {
	case twoPrimaries:
		w.splitPrimary(l)
	case diskSnapshot:
		w.seen[SawSnapshot]++
		w.replacePrimary(l, d.primary.timeline)
	default:
		w.seen[SawLaggingStandby]++
		w.replacePrimary(l, "")
	}
	// A server failure often coincides with node crashes or network partitions. A power failure restarts all nodes, so
	// that no witness of the lost commits remains.
	if w.plan.asynchronous && w.seed%3 == 0 {
		for _, p := range w.alive() {
			w.losePower(p)
		}
		return
	}
	for range w.rng.IntN(3) {
		[]func(){w.kill, w.kill, w.cutDatabase, w.cutPeers}[w.rng.IntN(4)]()
	}
}

// splitPrimary causes a split brain by starting a second primary. Depending on the node, new connections reach it
// always, sometimes or rarely.
func (w *World) splitPrimary(l *Ledger) {
	w.seen[SawTwoPrimaries]++
	d := &w.database
	d.former, d.toPrimary = d.primary, map[string]int{}
	w.setPrimary(w.newServer(l, ""))
	for _, p := range w.procs {
		d.toPrimary[p.id] = []int{1, 2, 20}[w.rng.IntN(3)]
	}
	if p := w.randomActiveProcess(); p != nil {
		d.toPrimary[p.id] = 1
		p.resetConnections(p.conn, "a connection broke")
	}
}

// stopSecondPrimary stops one of two primaries, as the operator must before a recovery.
func (w *World) stopSecondPrimary() {
	d := &w.database
	if d.former == nil {
		return
	}
	keep, stop := d.primary, d.former
	if !keep.stopped && w.chance(2) {
		keep, stop = stop, keep
	}
	w.tracef("operator", "stops %s", stop.name)
	stop.stop(w.chance(3))
	d.former = nil
	w.setPrimary(keep)
}

// operatorEvery is the interval at which the operator polls for a halt and for the nodes' reports.
const operatorEvery = 100 * time.Millisecond

// operate simulates the operator, who follows the recovery runbook when sales are halted. The recovery usually starts
// after the other faults have ended.
func (w *World) operate() {
	w.after(operatorEvery, w.operate)
	d := &w.database
	halted := w.ledger.halted || d.former != nil && d.former.ledger.halted
	switch {
	case !halted:
		d.recoverAt = 0
	case d.recoverAt == 0:
		if w.healed || w.chance(3) {
			w.stopSecondPrimary()
			// Nodes reconnect during a grace period. Without one, H4 depends on the wait for their reports alone.
			d.recoverAt = w.now + time.Duration(w.seed%2)*sessionTTL
		}
	case w.now >= d.recoverAt && !d.primary.stopped && (w.ledger.allReported() || w.mutant == RecoveryWithoutReports):
		w.tracef("operator", "runs stockd restored --lost")
		w.loss.recovering()
		w.ledger.recoverLoss()
		w.retryLostPayments(8)
	}
}

// retryLostPayments lets the buyers of quarantined seats retry their payments, some of whose holds have survived.
func (w *World) retryLostPayments(times int) {
	for _, q := range w.ledger.quarantine {
		if p := w.randomProcess(); p != nil {
			p.deliver(func() { p.startPayment(q.order) })
		}
	}
	if times > 1 {
		w.after(50*time.Millisecond, func() { w.retryLostPayments(times - 1) })
	}
}

// recoveryMax is the time allowed after the faults to detect a loss and recover from it.
const recoveryMax = 8 * time.Second

// endAfterLoss ends a run in which a copy has replaced the ledger, or sales were halted: every loss that a process
// knows of must lead to a halt, and sales must resume after the recovery.
func (w *World) endAfterLoss() {
	deadline := w.now + recoveryMax
	await := func(pending func() string) bool {
		for len(w.fails) == 0 {
			w.run(w.now + 50*time.Millisecond)
			why := pending()
			if why == "" {
				break
			}
			if w.now > deadline {
				w.fail("H5: %v after the last fault %s", recoveryMax, why)
			}
		}
		return len(w.fails) == 0
	}
	c := &client{w: w, no: len(w.clients), keepsRetrying: true}
	pending := map[seatKey]bool{}
	if !await(w.loss.unresolved) {
		return
	}
	for _, s := range w.ledger.sortedSegments() {
		c.holdFreeSeats(s, pending)
	}
	if await(func() string {
		if len(pending) > 0 {
			return "a free seat cannot be held"
		}
		return w.check.pendingProcessWork()
	}) {
		w.check.checkMemory()
	}
}

// holdFreeSeats tests a segment after the recovery from lost commits. It requests each free seat that is quarantined
// because its sale was lost, which must fail, and one other free seat, which must succeed. The latter stays in the
// pending map, and is requested again until the ledger shows it as taken. For an area, it requests one unit.
func (c *client) holdFreeSeats(s *segmentRow, pending map[seatKey]bool) {
	w := c.w
	hold := func(ask stock.Ask, then func(response, time.Duration)) {
		cmd := stock.Command{Kind: stock.KindHold, Event: s.ref.Event, Segment: s.ref.Segment, Request: c.request(),
			Ask: ask, TTL: holdTTL, MaxTTL: holdMaxTTL}
		c.sendOnce(cmd, then)
	}
	// A flush makes an owner notice that its claim was lost.
	release := stock.Command{Kind: stock.KindRelease, Event: s.ref.Event, Segment: s.ref.Segment, Request: c.request()}
	release.Hold = stock.NewCoordinatedID(s.ref.Part, release.Request.Scope, release.Request.Key, "hold")
	c.send(release, func(response, time.Duration) {})
	if s.area {
		hold(stock.Ask{Quantity: 1}, func(response, time.Duration) {})
		return
	}
	requested := false
	for i := range s.opened {
		seat := s.seats[i]
		key, ver := seatKey{s.ref.Event, seat.Seat}, seat.Ver
		ask := stock.Ask{Seats: []stock.SeatAsk{{Seat: seat.Seat}}, Orphans: stock.OrphansAllow}
		var retry func(response, time.Duration)
		retry = func(response, time.Duration) {
			if seat.Ver > ver {
				w.seen[SawHoldAfterLoss]++
				delete(pending, key)
				return
			}
			w.after(routeRetryDelay, func() { hold(ask, retry) })
		}
		switch {
		case seat.State != stock.Available:
		case w.ledger.withheld(key):
			hold(ask, func(response, time.Duration) {})
		case !requested:
			requested, pending[key] = true, true
			hold(ask, retry)
		}
	}
}
