package crowd

import (
	"errors"
	"slices"
	"time"

	"ticketrush/room"
)

// The limits that the checks enforce, with times in milliseconds. They are copied rather than imported, so that a
// change to the product fails the checks.
const (
	releaseLinger = 10_000
	clockError    = 500    // maximum for an edge that accepts passes
	recoveryMax   = 15_000 // browsers may still be queued this long after the queue has drained
	movesMax      = 4      // frontier moves per second
)

// siteChecks observes requests, the edges' verdicts on passes, and the stored journal. It checks that:
//   - edges accept at most max_active visitors, and only those who hold a slot;
//   - first requests reach the site within the rate;
//   - provisional passes take at most half of the slots and of the rate;
//   - neither a direct admission nor a lapsed rank overtakes a place that the owner knew;
//   - a released pass is valid for ten seconds;
//   - direct admissions move the frontier at most four times a second;
//   - without faults, no active visitor is rejected within stay, and no browser meets the queue in a quiet phase.
type siteChecks struct {
	s           *site
	visitors    map[room.Tid]*visitor
	live        []*visitor // visitors with a slot or a possibly valid pass
	directRanks map[uint64]bool
	frontier    uint64   // as last stored
	lastKnown   uint64   // the highest rank of a place that the current owner knows
	moves       []int64  // times of frontier moves over direct ranks in the last second
	reached     []moment // first requests at the site
	provisional []moment // the subset with a provisional pass
}

// visitor is the checks' record of one visitor ID.
type visitor struct {
	session    room.Session // the last stored session, with the current rank
	passes     []*passCookie
	live       bool
	directAt   int64  // Session.Admitted of the last direct admission
	ahead      uint64 // lastKnown at that time
	lapsedFrom uint64 // lastKnown at the first claim with a lapsed rank; 0: none
	releasedAt moment
}

func newSiteChecks(s *site) siteChecks {
	return siteChecks{s: s, visitors: map[room.Tid]*visitor{}, directRanks: map[uint64]bool{}}
}

func (c *siteChecks) fail(format string, args ...any) { c.s.w.check.fail(format, args...) }

func (c *siteChecks) now() int64 { return c.s.w.now.time().UnixMilli() }

// visitor returns the record of a visitor, and includes it in the periodic checks.
func (c *siteChecks) visitor(tid room.Tid) *visitor {
	v := c.visitors[tid]
	if v == nil {
		v = &visitor{}
		c.visitors[tid] = v
	}
	if !v.live {
		v.live, c.live = true, append(c.live, v)
	}
	return v
}

// issued records a pass that an edge has signed, whether or not the client receives it.
func (c *siteChecks) issued(p *passCookie) {
	v := c.visitor(p.tid)
	v.passes = append(v.passes, p)
}

// reported records the places of a report that the owner has accepted.
func (c *siteChecks) reported(p *room.Report, a *room.Answer) {
	if !a.Whole {
		c.lastKnown = max(c.lastKnown, p.Lines[room.ClassArrival].Last())
	}
}

// admittedDirectly records an admission that bypassed the queue. The granted method checks it later, against the
// frontier stored with it.
func (c *siteChecks) admittedDirectly(e room.Entry, s room.Session) {
	v := c.visitor(e.Tid)
	v.directAt, v.ahead = s.Admitted, c.lastKnown
	if s.Rank != e.Rank {
		c.directRanks[s.Rank] = true
	}
}

// claiming notes when a visitor who once bypassed the queue claims a new pass after that admission's rank has lapsed
// (one pass lifetime after the pass expired). The granted method later checks that the visitor overtook no one.
func (c *siteChecks) claiming(claim room.Claim) {
	v := c.visitor(claim.Tid)
	if v.lapsedFrom == 0 && c.directRanks[v.session.Rank] && c.now() >= v.session.Expires+sitePass.Milliseconds() {
		v.lapsedFrom = c.lastKnown
		c.s.result.Lapsed++
	}
}

// stored updates the checks from the records of a stored batch.
func (c *siteChecks) stored(b *room.Batch) {
	for i := range b.Records {
		switch r := &b.Records[i]; {
		case r.Kind == room.KindOwner:
			c.lastKnown, c.moves = 0, nil
		case r.Kind == room.KindFrontier:
			c.moved(b.At, r.Frontier[room.GroupMain])
		case r.Kind == room.KindMark && r.Tid != nil: // a place was moved to the end
			c.lastKnown, c.visitor(*r.Tid).session.Rank = max(c.lastKnown, r.Rank), r.Rank
		case r.Session != nil:
			v := c.visitor(*r.Tid)
			if v.session = *r.Session; r.Kind == room.KindGrant {
				c.granted(v)
			}
		}
	}
}

func (c *siteChecks) moved(at int64, frontier uint64) {
	if c.frontier = frontier; !c.directRanks[frontier] {
		return
	}
	c.moves = append(slices.DeleteFunc(c.moves, func(m int64) bool { return m <= at-1000 }), at)
	c.s.result.MostMoves = max(c.s.result.MostMoves, len(c.moves))
	if len(c.moves) > movesMax {
		c.fail("direct admissions moved the frontier %d times in a second", len(c.moves))
	}
}

// granted checks that an admission did not overtake a waiting visitor.
func (c *siteChecks) granted(v *visitor) {
	s, result := &v.session, &c.s.result
	c.s.w.hashEvent('g', s.Rank)
	if s.Provisional {
		result.Provisional++
	}
	if v.directAt == s.Admitted {
		result.Direct++
		if v.ahead > c.frontier {
			c.fail("a direct admission overtook rank %d, which waited behind the frontier %d", v.ahead, c.frontier)
		}
	} else {
		result.Claimed++
		if s.Rank < v.lapsedFrom {
			c.fail("a visitor with a lapsed rank entered with rank %d, ahead of rank %d", s.Rank, v.lapsedFrom)
		}
	}
	v.lapsedFrom = 0
}

// slots checks that every visitor accepted by an edge has a slot, and that the slot limits hold.
func (c *siteChecks) slots() {
	w, now := c.s.w, c.now()
	accepted, provisional := 0, 0
	c.live = slices.DeleteFunc(c.live, func(v *visitor) bool {
		v.passes = slices.DeleteFunc(v.passes, func(p *passCookie) bool { return now > p.Expires+2*clockError })
		hasSlot := now < v.session.Free
		if hasSlot && v.session.Provisional {
			provisional++
		}
		if slices.ContainsFunc(v.passes, c.acceptedAnywhere) {
			if accepted++; !hasSlot {
				c.fail("an edge accepts a pass whose slot has been free for %d ms", now-v.session.Free)
			}
		}
		v.live = hasSlot || len(v.passes) > 0
		return !v.live
	})
	w.check.samples++
	w.check.peakInside = max(w.check.peakInside, accepted)
	c.s.result.MostProvisional = max(c.s.result.MostProvisional, provisional)
	if accepted > w.cfg.MaxActive {
		c.fail("edges accept %d visitors, max_active is %d", accepted, w.cfg.MaxActive)
	}
	if 2*provisional > w.cfg.MaxActive {
		c.fail("provisional passes take %d of %d slots", provisional, w.cfg.MaxActive)
	}
}

func (c *siteChecks) acceptedAnywhere(p *passCookie) bool {
	return slices.ContainsFunc(c.s.w.edges, func(e *edge) bool { return e.up && e.keeper.accepts(p) == nil })
}

// releasing records that the visitor with ID tid is giving up their slot. It returns the time from which the release
// counts: now, unless the owner has already stored an earlier release of the session.
func (c *siteChecks) releasing(tid room.Tid) moment {
	v := c.visitor(tid)
	if !v.session.Left { // no earlier call has been stored
		v.releasedAt = c.s.w.now
	}
	return v.releasedAt
}

// released checks whether each edge accepts a released pass, just before and just after releaseLinger has elapsed.
func (c *siteChecks) released(p *passCookie, at moment) {
	w, storedBy := c.s.w, c.s.w.now
	c.s.result.Released++
	probe := func(after moment, wrong func(*edge, error) bool) {
		if at+after < w.now {
			return
		}
		w.at(at+after, event{any: func() {
			for _, e := range w.edges {
				if err := e.keeper.accepts(p); e.up && wrong(e, err) {
					c.fail("%d ms after its release, %s has the wrong verdict on a pass: %v", after, e.name, err)
				}
			}
		}})
	}
	probe(releaseLinger-clockError, func(_ *edge, err error) bool {
		if c.visitors[p.tid].session.Admitted != p.Admitted {
			return false // the visitor has a newer session, whose release voids this pass at once
		}
		return errors.Is(err, room.ErrOldPass) || w.cfg.Calm && err != nil && c.now()+clockError < p.Expires
	})
	probe(releaseLinger+clockError, func(e *edge, err error) bool {
		return err == nil && e.room.Away(e.clock())+time.Second < (w.now-storedBy).duration() // it has synced since
	})
}

// requested checks that the session of an active visitor remains valid until the room's maximum stay has elapsed.
func (c *siteChecks) requested(b *browser, accepted bool) {
	if !b.active || c.now()+clockError >= b.pass.Admitted-b.pass.Before+siteStay.Milliseconds() {
		return
	}
	c.s.result.ActiveRequests++
	if accepted {
		return
	}
	c.s.result.Rejected++
	if c.s.w.cfg.Calm {
		c.fail("an active visitor was rejected %d ms after admission", c.now()-b.pass.Admitted)
	}
}

// reachedSite records the first request of a session.
func (c *siteChecks) reachedSite(p *passCookie) {
	if !p.first {
		return
	}
	p.first, c.reached = false, append(c.reached, c.s.w.now)
	if p.Provisional {
		c.provisional = append(c.provisional, c.s.w.now)
	}
}

// queued records that a browser got the waiting page. It keeps a separate count for each phase of the run.
func (c *siteChecks) queued() {
	s, now := c.s, c.s.w.now
	switch {
	case now < surgeStart:
		s.result.QueuedBefore++
	case s.drained == 0:
		s.result.QueuedDuring++
	default:
		s.result.QueuedAfter++
		s.result.Recovery = (now - s.drained).duration()
	}
}

// finish runs the checks that cover the whole run.
func (c *siteChecks) finish() {
	cfg, result := c.s.w.cfg, &c.s.result
	result.PeakRate = c.peakRate("admitted", c.reached, cfg.Rate)
	result.PeakProvisionalRate = c.peakRate("provisional", c.provisional, cfg.Rate/2)
	if !cfg.Calm {
		return
	}
	if result.QueuedBefore > 0 {
		c.fail("%d browsers were queued before the surge", result.QueuedBefore)
	}
	if c.s.drained == 0 {
		c.fail("the queue did not drain")
	}
	if result.Recovery > recoveryMax*time.Millisecond {
		c.fail("a browser was queued %v after the queue had drained", result.Recovery)
	}
}

// peakRate checks the request rate of the busiest ten seconds against a limit, and returns that rate as a fraction of
// the room's admission rate.
func (c *siteChecks) peakRate(kind string, times []moment, limit float64) float64 {
	peak, from := 0, 0
	for i, at := range times {
		for times[from] <= at-rateWindow*1000 {
			from++
		}
		peak = max(peak, i+1-from)
	}
	if allowed := limit * rateWindow; float64(peak) > allowed*(1+overMax)+overPasses {
		c.fail("%d %s visitors reached the site in ten seconds, the rate allows %.0f", peak, kind, allowed)
	}
	return float64(peak) / (c.s.w.cfg.Rate * rateWindow)
}
