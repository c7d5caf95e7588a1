package returns

import "ticketrush/stockd/stock"

// rejections records the segments in which a visitor's holds have failed, so that the waitlist does not keep reserving
// stock that the visitor cannot use. Each entry has the sequence number of the latest ticket return at the time, and
// stops applying when more tickets are returned to the segment.
type rejections struct {
	all           uint64                     // all segments were rejected up to this return
	some          map[stock.SegmentNo]uint64 // the same, for individual segments
	tried         uint64                     // latest return at the time of the last attempt
	triedSegments []stock.SegmentNo          // segments of that attempt; nil means all
}

// recordAttempt records that the visitor was allowed to try a hold.
func (r *rejections) recordAttempt(returned uint64, where []stock.SegmentNo) {
	r.tried, r.triedSegments = returned, where
}

// rejectAttempt records that the last attempt found no tickets.
func (r *rejections) rejectAttempt() {
	if r.triedSegments == nil {
		r.all, r.some = r.tried, nil
		return
	}
	if r.some == nil {
		r.some = map[stock.SegmentNo]uint64{}
	}
	for _, no := range r.triedSegments {
		r.some[no] = r.tried
	}
}

// rejectedBy reports whether the visitor's hold failed in the pool and no tickets have been returned to the pool since.
func (r *rejections) rejectedBy(p *pool) bool {
	return p.returned <= r.all || r.some != nil && p.returned <= r.some[p.no]
}
