package sim

import (
	"slices"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// flush sends one batch on its lane and reports the outcome to the core. When time runs out the connection is closed
// and the statement is not cancelled: the batch may still commit, and is resent.
func (p *process) flush(e owner.SendFlush) {
	w := p.w
	w.check.sent(p, e)
	var sentIn *conn
	var results FlushResult
	p.sendConfirmed(flushGiveUp, func(c *call) {
		sentIn = c.conn
		c.flush(e, &results)
	}, func(ok bool) {
		if !ok {
			w.some[SawUnknown]++
			p.give(owner.FlushUnknown{Lane: e.Lane, Batch: e.Batch.ID})
			return
		}
		if i := slices.IndexFunc(results.Works, func(r owner.WorkResult) bool { return !r.Fenced }); i >= 0 &&
			w.wrong != FlushNotMarked {
			p.tracker.RecordFlush(e.Lane, markOf(e.Batch, &e.Batch.Works[i]))
		}
		w.loss.flushAcknowledged(p, sentIn, e.Batch, results)
		w.check.sentAway(p, e.Batch, results.Works)
		p.give(owner.Flushed{Lane: e.Lane, Batch: e.Batch.ID, Results: results.Works})
	})
}

// flush is a flush in the database. It waits for the rows of its partitions, locks them, and commits a while later.
func (c *call) flush(e owner.SendFlush, results *FlushResult) {
	w, l := c.w, c.conn.server.ledger
	if c.conn.server.stopped {
		c.breakOff()
		return
	}
	for i := range e.Batch.Works {
		if l.flushing[e.Batch.Works[i].Part] > 0 && l.wrong != FenceWithoutLock {
			w.some[SawFlushWaits]++
			w.after(time.Millisecond, func() { c.flush(e, results) })
			return
		}
	}
	early := l.Fits(e.Batch)
	lock := func(n int) {
		for i := range e.Batch.Works {
			if early[i] && l.wrong != FenceWithoutLock {
				l.flushing[e.Batch.Works[i].Part] += n
			}
		}
	}
	lock(1)
	c.commit(func() {
		w.beforeFlush(e.Batch)
		lock(-1)
		fits := l.Fits(e.Batch)
		if l.wrong == FenceWithoutLock {
			fits = early
		}
		*results = c.applyFlush(e, fits)
	})
}

// applyFlush is the commit point of a flush.
func (p *process) applyFlush(e owner.SendFlush, fits []bool) FlushResult {
	w := p.w
	owned := w.ledger.Fits(e.Batch)
	results, err := w.ledger.flushFenced(e.Batch, fits)
	if err != nil {
		w.fail("the last line of the ledger fired at a flush of %s: %v", p.name, err)
		return results
	}
	for i, r := range results.Works {
		switch {
		case r.Fenced:
			w.some[SawFenced]++
		case results.Resent[i]:
			w.some[SawResendFound]++
		case e.Resend > 0:
			w.some[SawResendApplied]++
		}
	}
	w.check.committed(p, e.Batch, results, owned)
	return results
}

// claim takes partitions. Only those with stock are in the simulated ledger, unless the plan says all: the others
// belong to a node elsewhere.
func (p *process) claim(e owner.ClaimParts) {
	w := p.w
	var got []owner.Claim
	var early []owner.StoredSegment
	asked := e.Parts
	if !w.plan.wholeHouse {
		asked = nil
		for _, part := range e.Parts {
			if w.check.hasStock(part) {
				asked = append(asked, part)
			}
		}
	}
	begin := func() (end func()) {
		if w.wrong == LoadBeforeBump { // one statement has one snapshot: of its beginning
			early = w.ledger.Load(asked, nil)
		}
		return func() {}
	}
	p.queryIn(begin, func() {
		got = w.ledger.Claim(e.Session, p.id, asked)
		w.check.claimed(e.Session, got)
	}, func(ok bool) {
		if !ok {
			w.some[SawClaimFailed]++
			p.give(owner.ClaimFailed{Asked: e.Parts})
			return
		}
		if w.wrong == LoadBeforeBump {
			p.keepEarly(early)
		}
		p.give(owner.Claimed{Session: e.Session, Asked: e.Parts, Got: got})
	})
}

// keepEarly keeps what a claim has loaded in its own statement, for the load that follows.
func (p *process) keepEarly(loaded []owner.StoredSegment) {
	if p.w.check.early == nil {
		p.w.check.early = map[*process]map[segmentKey]owner.StoredSegment{}
	}
	kept := map[segmentKey]owner.StoredSegment{}
	for _, s := range loaded {
		kept[segmentKey{s.Event, s.Segment}] = s
	}
	p.w.check.early[p] = kept
}

func (p *process) load(e owner.Load) {
	var parts []stock.PartitionID
	for _, pe := range e.Parts {
		parts = append(parts, pe.Part)
	}
	var loaded []owner.StoredSegment
	p.query(func() { loaded = p.w.ledger.Load(parts, nil) }, func(ok bool) {
		if !ok {
			p.w.some[SawLoadFailed]++
			p.give(owner.LoadFailed{Parts: e.Parts})
			return
		}
		for i, s := range loaded {
			if early, ok := p.w.check.early[p][segmentKey{s.Event, s.Segment}]; ok {
				loaded[i] = early
			}
		}
		p.w.loss.loaded(p, e.Parts, loaded)
		p.give(owner.Loaded{Parts: p.build(e.Parts, loaded)})
	})
}

func (p *process) loadSegments(e owner.LoadSegments) {
	var parts []stock.PartitionID
	for _, pe := range e.Parts {
		parts = append(parts, pe.Part)
	}
	var loaded []owner.StoredSegment
	p.query(func() { loaded = p.w.ledger.Load(parts, e.Segments) }, func(ok bool) {
		if !ok {
			p.give(owner.LoadFailed{Parts: e.Parts, Added: true, No: e.No})
			p.w.after(200*time.Millisecond, func() { p.give(owner.Segments{All: p.w.kept()}) }) // asks again
			return
		}
		p.w.some[SawSegmentsAdded]++
		if p.w.ledger.over[e.Segments[0].Event] {
			p.w.some[SawWoken]++
		}
		p.give(owner.Loaded{Parts: p.build(e.Parts, loaded), Added: true, No: e.No})
	})
}

// build makes engines out of rows, partition by partition.
func (p *process) build(parts []owner.PartEpoch, loaded []owner.StoredSegment) []owner.LoadedPart {
	return owner.Engines(parts, loaded, func(s *owner.StoredSegment) (*stock.Segment, error) {
		if s.Area {
			return stock.NewShare(s.Event, s.Segment, s.Home, s.Capacity), nil
		}
		return stock.NewSegment(p.w.hallOf(s.Segment), s.Event, s.Segment), nil
	}, p.rearm)
}

// rearm returns the holds of a loaded segment as they go on.
func (p *process) rearm(s *owner.StoredSegment) []stock.HoldRow {
	holds := make([]stock.HoldRow, 0, len(s.Holds))
	for i := range s.Holds {
		h := &s.Holds[i]
		holds = append(holds, h.Rearm(s.Handed, time.Duration(holdTTL)*time.Millisecond, sessionTTL, p.wall()))
		if h.Leg {
			p.w.some[SawTakeOverWithLegs]++
			if h.State == holdTrying {
				p.w.some[SawTakeOverWhileTrying]++
			}
		} else if h.State == holdHeld {
			p.w.some[SawTakeOverWithHolds]++
			if s.Handed || h.RemainingMs >= 0 {
				p.w.some[SawHandOffWithHolds]++
			}
			if h.Attempt > 0 {
				p.w.some[SawTakeOverWithPins]++
			}
		}
	}
	return holds
}

func (p *process) release(e owner.Release) {
	out := owner.Released{}
	for _, part := range e.Parts {
		out.Parts = append(out.Parts, owner.PartEpoch{Part: part.Part, Epoch: part.Epoch})
	}
	p.query(func() { p.w.ledger.Release(e.Session, e.Parts) }, func(ok bool) {
		if !ok {
			p.w.some[SawReleaseFailed]++
		}
		out.Failed = !ok
		p.give(out)
	})
}
