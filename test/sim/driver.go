package sim

import (
	"slices"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// flush sends a batch and reports the outcome to the core. A timeout closes the connection without cancelling the
// statement, so the batch may still commit and the core resends it.
func (p *process) flush(e owner.SendFlush) {
	w := p.w
	w.check.checkBatchUnchanged(p, e)
	var sentIn *conn
	var results FlushResult
	p.sendConfirmed(flushTimeout, func(c *call) {
		sentIn = c.conn
		c.flush(e, &results)
	}, func(ok bool) {
		if !ok {
			w.seen[SawUnknown]++
			p.step(owner.FlushUnknown{Lane: e.Lane, Batch: e.Batch.ID})
			return
		}
		if i := slices.IndexFunc(results.Works, func(r owner.WorkResult) bool { return !r.Fenced }); i >= 0 &&
			w.mutant != FlushNotMarked {
			p.tracker.RecordFlush(e.Lane, markOf(e.Batch, &e.Batch.Works[i]))
		}
		w.loss.flushAcknowledged(p, sentIn, e.Batch, results)
		w.check.recordBusyHolds(p, e.Batch, results.Works)
		p.step(owner.Flushed{Lane: e.Lane, Batch: e.Batch.ID, Results: results.Works})
	})
}

// flush executes a batch on the server. It waits for the partition rows, locks them, and commits after a delay.
func (c *call) flush(e owner.SendFlush, results *FlushResult) {
	w, l := c.w, c.conn.server.ledger
	if c.conn.server.stopped {
		c.closeConnection()
		return
	}
	for i := range e.Batch.Works {
		if l.flushing[e.Batch.Works[i].Part] > 0 && l.mutant != FenceWithoutLock {
			w.seen[SawFlushWaits]++
			w.after(time.Millisecond, func() { c.flush(e, results) })
			return
		}
	}
	early := l.PassesFence(e.Batch)
	lock := func(n int) {
		for i := range e.Batch.Works {
			if early[i] && l.mutant != FenceWithoutLock {
				l.flushing[e.Batch.Works[i].Part] += n
			}
		}
	}
	lock(1)
	c.commit(func() {
		w.beforeFlush(e.Batch)
		lock(-1)
		fits := l.PassesFence(e.Batch)
		if l.mutant == FenceWithoutLock {
			fits = early
		}
		*results = c.applyFlush(e, fits)
	})
}

// applyFlush commits a batch to the ledger and checks the result.
func (p *process) applyFlush(e owner.SendFlush, fits []bool) FlushResult {
	w := p.w
	owned := w.ledger.PassesFence(e.Batch)
	results, err := w.ledger.flushFenced(e.Batch, fits)
	if err != nil {
		w.fail("ledger constraint violated by a flush of %s: %v", p.name, err)
		return results
	}
	for i, r := range results.Works {
		switch {
		case r.Fenced:
			w.seen[SawFenced]++
		case results.Resent[i]:
			w.seen[SawResendFound]++
		case e.Resend > 0:
			w.seen[SawResendApplied]++
		}
	}
	w.check.checkFlush(p, e.Batch, results, owned)
	return results
}

// claim claims ownership of partitions in the ledger. Unless the plan sets allPartitions, partitions without stock are
// treated as owned by a node outside the simulation.
func (p *process) claim(e owner.ClaimParts) {
	w := p.w
	var got []owner.Claim
	var early []owner.StoredSegment
	parts := e.Parts
	if !w.plan.allPartitions {
		parts = nil
		for _, part := range e.Parts {
			if w.check.hasStock(part) {
				parts = append(parts, part)
			}
		}
	}
	begin := func() (end func()) {
		if w.mutant == LoadBeforeBump { // a single statement reads the snapshot taken at its start
			early = w.ledger.Load(parts, nil)
		}
		return func() {}
	}
	p.queryIn(begin, func() {
		got = w.ledger.Claim(e.Session, p.id, parts)
		w.check.claimed(e.Session, got)
	}, func(ok bool) {
		if !ok {
			w.seen[SawClaimFailed]++
			p.step(owner.ClaimFailed{Asked: e.Parts})
			return
		}
		if w.mutant == LoadBeforeBump {
			p.keepEarly(early)
		}
		p.step(owner.Claimed{Session: e.Session, Asked: e.Parts, Got: got})
	})
}

// keepEarly implements the deliberate bug LoadBeforeBump, which reads a partition's rows before the new ownership epoch
// has fenced the previous owner. It saves those stale rows, and they replace the result of the next load.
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
			p.w.seen[SawLoadFailed]++
			p.step(owner.LoadFailed{Parts: e.Parts})
			return
		}
		for i, s := range loaded {
			if early, ok := p.w.check.early[p][segmentKey{s.Event, s.Segment}]; ok {
				loaded[i] = early
			}
		}
		p.w.loss.loaded(p, e.Parts, loaded)
		p.step(owner.Loaded{Parts: p.buildEngines(e.Parts, loaded)})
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
			p.step(owner.LoadFailed{Parts: e.Parts, Added: true, No: e.No})
			p.w.after(200*time.Millisecond, func() { p.step(owner.Segments{All: p.w.activeSegments()}) }) // retry
			return
		}
		p.w.seen[SawSegmentsAdded]++
		if p.w.ledger.over[e.Segments[0].Event] {
			p.w.seen[SawWoken]++
		}
		p.step(owner.Loaded{Parts: p.buildEngines(e.Parts, loaded), Added: true, No: e.No})
	})
}

// buildEngines builds the in-memory segments of each partition from the loaded rows.
func (p *process) buildEngines(parts []owner.PartEpoch, loaded []owner.StoredSegment) []owner.LoadedPart {
	return owner.Engines(parts, loaded, func(s *owner.StoredSegment) (*stock.Segment, error) {
		if s.Area {
			return stock.NewShare(s.Event, s.Segment, s.Home, s.Capacity), nil
		}
		return stock.NewSegment(p.w.hallOf(s.Segment), s.Event, s.Segment), nil
	}, p.rearm)
}

// rearm returns the holds of a loaded segment, with their deadlines adjusted for the new owner.
func (p *process) rearm(s *owner.StoredSegment) []stock.HoldRow {
	holds := make([]stock.HoldRow, 0, len(s.Holds))
	for i := range s.Holds {
		h := &s.Holds[i]
		holds = append(holds, h.Rearm(s.Handed, time.Duration(holdTTL)*time.Millisecond, sessionTTL, p.wall()))
		if h.Leg {
			p.w.seen[SawTakeOverWithLegs]++
			if h.State == holdTrying {
				p.w.seen[SawTakeOverWhileTrying]++
			}
		} else if h.State == holdHeld {
			p.w.seen[SawTakeOverWithHolds]++
			if s.Handed || h.RemainingMs >= 0 {
				p.w.seen[SawHandOffWithHolds]++
			}
			if h.Attempt > 0 {
				p.w.seen[SawTakeOverWithPins]++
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
			p.w.seen[SawReleaseFailed]++
		}
		out.Failed = !ok
		p.step(out)
	})
}
