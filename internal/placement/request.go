package placement

import (
	"cmp"
	"slices"
	"time"

	"ticketrush/stockd/stock"
)

// Request describes the seats or units to hold.
type Request struct {
	Ask stock.Ask
	// Segments lists the segments that may serve the request, such as the segment of the named seats or of the area. If
	// the Segments and Parts fields are both nil, the request is for the best available seats of the whole event.
	Segments []stock.SegmentNo
	// Parts replaces Ask and Segments in a request for a multi-segment hold. It is sorted by segment.
	Parts []Part
	// Sections restricts a best-available request to the named sections. Empty means all.
	Sections []string
	TTL      time.Duration

	permitted []stock.SegmentNo // the only segments that the waitlist permits; nil means all
}

// Tickets returns the total number of seats and units requested.
func (r *Request) Tickets() int {
	n := len(r.Ask.Seats) + int(r.Ask.Quantity)
	for _, p := range r.Parts {
		n += len(p.Tickets)
	}
	return n
}

// SetParts makes r a request for the given per-segment parts, and sorts and retains the slice. A single part becomes a
// single-segment request. Ask.Nearest (substitute equivalent seats for taken ones) is kept; in a multi-segment request
// it applies only to the parts that name specific seats.
func (r *Request) SetParts(parts []Part) {
	nearest := r.Ask.Nearest
	if len(parts) == 1 {
		r.Ask = parts[0].Ask
		r.Ask.Nearest = nearest
		r.Segments = []stock.SegmentNo{parts[0].Segment}
		return
	}
	for i := range parts {
		parts[i].Ask.Nearest = nearest && len(parts[i].Ask.Seats) > 0
	}
	slices.SortFunc(parts, func(a, b Part) int { return cmp.Compare(a.Segment, b.Segment) })
	r.Ask, r.Parts = stock.Ask{}, parts
}

// SetAllocations restricts r and its parts to the allocations in mask.
func (r *Request) SetAllocations(mask uint64) {
	if mask == stock.Public.Mask() {
		mask = 0 // equivalent, and omitted on the wire
	}
	r.Ask.Allocations = mask
	for i := range r.Parts {
		r.Parts[i].Ask.Allocations = mask
	}
}

// covers reports whether seg has numbered seats and is in a requested section. It ignores categories.
func (r *Request) covers(ev *Event, seg Segment) bool {
	return !seg.Area && (len(r.Sections) == 0 || ev.InSections(seg.No, r.Sections))
}

// permits reports whether the waitlist allows r to try a segment.
func (r *Request) permits(no stock.SegmentNo) bool {
	return r.permitted == nil || slices.Contains(r.permitted, no)
}

// Part is one segment's share of a multi-segment hold.
type Part struct {
	Segment stock.SegmentNo // for an area, the primary segment
	Ask     stock.Ask
	Tickets []int // indexes of this part's tickets in the whole request, in the order of Ask
}

// PartList groups the tickets of a request by segment. The zero value is an empty list.
type PartList struct {
	Parts   []Part // in order of first use
	Tickets int    // total over all parts
}

// Add assigns the request's next n tickets to a segment and returns that segment's part, for the caller to fill in its
// Ask. The pointer is valid until the next call.
func (l *PartList) Add(segment stock.SegmentNo, n int32) *Part {
	i := slices.IndexFunc(l.Parts, func(p Part) bool { return p.Segment == segment })
	if i < 0 {
		i = len(l.Parts)
		l.Parts = append(l.Parts, Part{Segment: segment})
	}
	for range n {
		l.Parts[i].Tickets = append(l.Parts[i].Tickets, l.Tickets)
		l.Tickets++
	}
	return &l.Parts[i]
}

// Caller identifies the sender of a request and the purchase limits that apply to it.
type Caller struct {
	Idempotency stock.Request // scope, key and fingerprint of the request
	Quotas      []stock.Quota // document quotas, if any, are one per ticket, in ticket order

	// Admitted is true for a visitor with a pass. Only such callers are subject to the waitlist, which identifies and
	// orders them by the pass's Tid, Edition and Rank.
	Admitted bool
	Tid      [16]byte
	Edition  uint16
	Rank     uint64
}

// quotasFor returns the purchase limit quotas for some of a request's tickets, given by index: first those that apply
// to the buyer, then the quota of each ticket's identity document.
func (c *Caller) quotasFor(tickets []int) (quotas []stock.Quota) {
	var documents []stock.Quota
	for _, q := range c.Quotas {
		if q.Dimension == stock.DimensionDocument {
			documents = append(documents, q)
		} else {
			quotas = append(quotas, q)
		}
	}
	if len(documents) == 0 {
		return quotas
	}
	for _, i := range tickets {
		quotas = append(quotas, documents[i])
	}
	return quotas
}
