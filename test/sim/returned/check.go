package returned

import (
	"cmp"
	"time"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

const (
	// minWait is how long a person must have been polling before the check of the waitlist's order applies. A new waitlist
	// entry needs time to take effect.
	minWait = time.Second
	// reportDelay is the time allowed for a released seat to be reported to the waitlist, and to affect which buyers may
	// request a hold.
	reportDelay = 250 * time.Millisecond
)

// before reports whether a should be served before b.
func before(a, b *person) bool {
	return cmp.Or(cmp.Compare(a.late, b.late), cmp.Compare(a.Rank, b.Rank)) < 0
}

// fittingSizes reports, for each party size, whether some segment has enough adjacent free seats. It ignores segments
// in which seats were released within the given duration.
func (w *world) fittingSizes(since time.Duration) (sizes [partyMax + 1]bool) {
	for size := range sizes {
		sizes[size] = size > 0 && w.fits(int32(size), since)
	}
	return sizes
}

// fits reports whether some segment has enough adjacent free seats for a party, by applying a trial hold and rolling it
// back. It ignores segments in which seats were released within the given duration.
func (w *world) fits(size int32, since time.Duration) bool {
	for _, s := range w.segments {
		if s.engine.Counts().Free < size || w.now-s.lastReturn < since {
			continue
		}
		effect := s.engine.Apply(stock.Command{Kind: stock.KindHold, Event: event, Segment: s.no, Hold: w.trialID(),
			Ask: stock.Ask{Quantity: size, Together: stock.TogetherRequired}, TTL: 1000}, w.now.Milliseconds())
		if effect.Op == nil {
			continue
		}
		s.engine.Settle(effect.Op, stock.OutcomeFenced, w.now.Milliseconds())
		if effect.Op.Kind == stock.KindHold {
			return true
		}
	}
	return false
}

// trialID returns a unique hold ID without consuming the run's random numbers.
func (w *world) trialID() (id [16]byte) {
	w.trials++
	for i := range 8 {
		id[i] = byte(w.trials >> (8 * i))
	}
	return id
}

// checkNotOvertaken fails the run if p's hold took the last seats that suited a person who is ahead of p and still
// polling. The fitted parameter is the result of fittingSizes before the hold.
func (w *world) checkNotOvertaken(p *person, s *segment, fitted [partyMax + 1]bool) {
	if fitted == [partyMax + 1]bool{} {
		return
	}
	fits := w.fittingSizes(0)
	for _, o := range w.people {
		if size := o.Wish.Quantity; o != p && before(o, p) && fitted[size] && !fits[size] && !o.busy && o.firstPoll >= 0 &&
			w.now-o.firstPoll > minWait && w.now-o.lastPoll < returns.Present {
			w.fail("segment %d: a hold of rank %d (late %d, sniper %v) overtook rank %d (late %d), who wants %d", s.no,
				p.Rank, p.late, p.sniper, o.Rank, o.late, size)
		}
	}
}
