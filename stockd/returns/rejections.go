package returns

import "ticketrush/stockd/stock"

// rejections records which stock could not serve a visitor. Stock that came back later may. The line numbers all
// returns.
type rejections struct {
	all           uint64                     // every segment, up to this return
	some          map[stock.SegmentNo]uint64 // further segments, each up to a return
	tried         uint64                     // last return at the visitor's last try
	triedSegments []stock.SegmentNo          // the segments of that try; nil: all
}

// recordAttempt records that a visitor may try a hold.
func (r *rejections) recordAttempt(returned uint64, where []stock.SegmentNo) {
	r.tried, r.triedSegments = returned, where
}

// rejectAttempt records that the last try found nothing.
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

// rejectedBy reports whether a part could not serve the visitor with its current places.
func (r *rejections) rejectedBy(p *pool) bool {
	return p.returned <= r.all || r.some != nil && p.returned <= r.some[p.no]
}
