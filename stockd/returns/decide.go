package returns

import (
	"slices"
	"time"

	"ticketrush/stockd/stock"
)

const (
	// longRun is a multiple of the party size. If a segment has that many adjacent free seats, later visitors may hold
	// seats in it too, because the party still fits wherever they sit.
	longRun = 4

	retryMin  = 5   // retry interval at the front of the waitlist, in seconds
	retryMax  = 20  // maximum retry interval in seconds; well below Present
	retryStep = 100 // positions per additional second
)

// retrySeconds returns how long a visitor at the given position should wait before retrying.
func retrySeconds(position int) int64 {
	return int64(min(retryMin+max(0, position-retryStep)/retryStep, retryMax))
}

// remainder is the part of a pool's free stock that is left for a visitor after stock has been set aside for those
// ahead on the waitlist.
type remainder struct {
	*pool
	free, run int32
	taken     bool // whether any of it is reserved for an earlier visitor
	unclaimed bool // see pool.unclaimed
}

// reservable reports whether any of the stock may be set aside for a visitor. Unclaimed stock is set aside only for
// visitors who have retried. Otherwise a stream of clients that never retry would keep it off sale.
func (p *remainder) reservable(o *waiter) bool {
	return p.free > 0 && (o.retried || !p.unclaimed) && !o.rejectedBy(p.pool) && p.serves(&o.Wish)
}

// decide determines whether the visitor at the given waitlist index may try a hold. It reserves stock for each earlier
// visitor in order, and checks whether enough remains.
func (l *Waitlist) decide(now time.Time, p *waiter, at int) Turn {
	l.remaining = l.remaining[:0]
	free := uint64(0) // mask of categories with free stock
	for _, part := range l.pools {
		if part.free > 0 {
			l.remaining = append(l.remaining,
				remainder{pool: part, free: part.free, run: part.run, unclaimed: part.unclaimed(now)})
			free |= part.categories
		}
	}
	open, position := l.hasStockFor(&p.Wish), 1
	for _, o := range l.order[:at] {
		if o.absent(now) {
			continue
		}
		if o.heldAt.IsZero() && o.Wish.overlaps(&p.Wish) {
			position++
		}
		if open && o.Wish.Categories&free != 0 && l.reserve(o) {
			open = l.hasStockFor(&p.Wish)
		}
	}
	t := Turn{Position: position, NextAsk: retrySeconds(position)}
	switch {
	case position == 1:
		t.Allowed = true
	case open:
		t.Segments = l.allowedSegments(&p.Wish)
		if t.Allowed = len(t.Segments) > 0; !t.Allowed {
			t.LargestRun = l.largestRun(&p.Wish)
		}
	}
	return t
}

// hasStockFor reports whether any stock that request w accepts is left after the reservations for earlier visitors.
func (l *Waitlist) hasStockFor(w *Request) bool {
	return slices.ContainsFunc(l.remaining, func(p remainder) bool { return p.free > 0 && p.serves(w) })
}

// largestRun returns the longest run of free seats among the pools that have enough unreserved stock for w.
func (l *Waitlist) largestRun(w *Request) (run int32) {
	for _, p := range l.remaining {
		if p.free >= w.Quantity && p.serves(w) {
			run = max(run, p.pool.run)
		}
	}
	return run
}

// reserve sets stock aside for a visitor, and reports whether there was enough. It picks the smallest sufficient pool,
// preferring one in which the party can sit together. If no single pool suffices, it uses several, provided that the
// party accepts being split.
func (l *Waitlist) reserve(o *waiter) bool {
	var best *remainder
	all := int32(0)
	for i := range l.remaining {
		p := &l.remaining[i]
		if !p.reservable(o) || !p.adjacent(&o.Wish) {
			continue
		}
		all += p.free
		if p.free >= o.Wish.Quantity && (best == nil || p.better(best, &o.Wish)) {
			best = p
		}
	}
	if best != nil {
		best.subtract(&o.Wish)
		return true
	}
	if !o.Wish.Apart || all < o.Wish.Quantity {
		return false
	}
	need := o.Wish.Quantity
	for i := range l.remaining {
		if p := &l.remaining[i]; need > 0 && p.reservable(o) {
			n := min(need, p.free)
			p.free, p.taken, need = p.free-n, true, need-n
		}
	}
	return true
}

// better reports whether pool p suits request w better than pool o. A pool in which the party can sit together wins if
// the party prefers that; otherwise the pool with less free stock wins. Both pools must have enough stock.
func (p *remainder) better(o *remainder, w *Request) bool {
	if w.Together && (p.run >= w.Quantity) != (o.run >= w.Quantity) {
		return p.run >= w.Quantity
	}
	return p.free < o.free
}

// subtract reserves stock for w. If a later hold could break up the adjacent seats that the party needs, it reserves
// the whole pool.
func (p *remainder) subtract(w *Request) {
	p.taken = true
	switch {
	case !w.Together:
		p.free -= w.Quantity
	case p.run < longRun*w.Quantity:
		p.free, p.run = 0, 0
	default:
		p.free, p.run = p.free-w.Quantity, (p.run-w.Quantity)/2
	}
}

// allowedSegments returns the segments in which request w may try a hold: those with enough stock left after the
// reservations for earlier visitors. If there are none and w accepts seats in several segments, it returns the segments
// in which nothing is reserved, provided that together they have enough.
func (l *Waitlist) allowedSegments(w *Request) (list []stock.SegmentNo) {
	var free []stock.SegmentNo
	all := int32(0)
	for i := range l.remaining {
		p := &l.remaining[i]
		if p.free <= 0 || !p.serves(w) {
			continue
		}
		if p.free >= w.Quantity && p.adjacent(w) {
			list = append(list, p.no)
		}
		if !p.taken {
			free = append(free, p.no)
			all += p.free
		}
	}
	if len(list) == 0 && w.Apart && all >= w.Quantity {
		return free
	}
	return list
}

// overlaps reports whether two requests may need the same ticket.
func (w *Request) overlaps(o *Request) bool {
	return w.Categories&o.Categories != 0 && (w.Segments == nil || o.Segments == nil ||
		slices.ContainsFunc(w.Segments, func(no stock.SegmentNo) bool { return slices.Contains(o.Segments, no) }))
}
