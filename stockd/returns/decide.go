package returns

import (
	"slices"
	"time"

	"ticketrush/stockd/stock"
)

const (
	// longRun is how many parties of a size must fit side by side before the line lets others take places there. Then
	// there is room for the first party wherever the others sit.
	longRun = 4

	retryMin  = 5   // seconds until the first people retry
	retryMax  = 20  // and until the last ones; well below Present
	retryStep = 100 // positions that retry every askFirst seconds
)

// retrySeconds returns after how many seconds a visitor at a position retries.
func retrySeconds(position int) int64 {
	return int64(min(retryMin+max(0, position-retryStep)/retryStep, retryMax))
}

// remainder is what remains of a part for those later in the order.
type remainder struct {
	*pool
	free, run int32
	taken     bool // partly reserved for somebody earlier
}

// decide decides whether a visitor may try a hold; at is their index in the order. It reserves the wishes of all before
// them, in order, and checks whether enough remains.
func (l *Waitlist) decide(now time.Time, p *waiter, at int) Turn {
	l.remaining = l.remaining[:0]
	free := uint64(0) // categories with free places
	for _, part := range l.pools {
		if part.free > 0 {
			l.remaining = append(l.remaining, remainder{pool: part, free: part.free, run: part.run})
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

// hasStockFor reports whether a part has something left for a wish.
func (l *Waitlist) hasStockFor(w *Request) bool {
	return slices.ContainsFunc(l.remaining, func(p remainder) bool { return p.free > 0 && p.serves(w) })
}

// largestRun returns the most adjacent seats among the parts that have enough seats left for a wish.
func (l *Waitlist) largestRun(w *Request) (run int32) {
	for _, p := range l.remaining {
		if p.free >= w.Quantity && p.serves(w) {
			run = max(run, p.pool.run)
		}
	}
	return run
}

// reserve reserves places for a visitor: in the smallest part that is large enough, preferably one in which the party
// can sit together. It reports whether there was one.
func (l *Waitlist) reserve(o *waiter) bool {
	var best *remainder
	all := int32(0)
	for i := range l.remaining {
		p := &l.remaining[i]
		if p.free <= 0 || o.rejectedBy(p.pool) || !p.serves(&o.Wish) || !p.adjacent(&o.Wish) {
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
		if p := &l.remaining[i]; need > 0 && p.free > 0 && !o.rejectedBy(p.pool) && p.serves(&o.Wish) {
			n := min(need, p.free)
			p.free, p.taken, need = p.free-n, true, need-n
		}
	}
	return true
}

// better reports whether a part suits a wish better than another one. Both have enough places.
func (p *remainder) better(o *remainder, w *Request) bool {
	if w.Together && (p.run >= w.Quantity) != (o.run >= w.Quantity) {
		return p.run >= w.Quantity
	}
	return p.free < o.free
}

// subtract subtracts a wish. If it leaves too little room to sit together, the part counts as full.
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

// allowedSegments returns those with enough places left for a wish. If there is none and the party accepts several segments,
// it returns those in which nobody earlier has a reservation.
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

// overlaps reports whether two wishes may need the same ticket.
func (w *Request) overlaps(o *Request) bool {
	return w.Categories&o.Categories != 0 && (w.Segments == nil || o.Segments == nil ||
		slices.ContainsFunc(w.Segments, func(no stock.SegmentNo) bool { return slices.Contains(o.Segments, no) }))
}
