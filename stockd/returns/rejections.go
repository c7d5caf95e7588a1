package returns

import "ticketrush/stockd/stock"

// refusals records which stock could not serve a visitor. Stock that came back later may. The line numbers all
// returns.
type refusals struct {
	all   uint64                     // every segment, up to this return
	some  map[stock.SegmentNo]uint64 // further segments, each up to a return
	tried uint64                     // last return at the visitor's last try
	where []stock.SegmentNo          // the segments of that try; nil: all
}

// try records that a visitor may try a hold.
func (r *refusals) try(returned uint64, where []stock.SegmentNo) { r.tried, r.where = returned, where }

// refuse records that the last try found nothing.
func (r *refusals) refuse() {
	if r.where == nil {
		r.all, r.some = r.tried, nil
		return
	}
	if r.some == nil {
		r.some = map[stock.SegmentNo]uint64{}
	}
	for _, no := range r.where {
		r.some[no] = r.tried
	}
}

// refusedBy reports whether a part could not serve the visitor with its current places.
func (r *refusals) refusedBy(p *part) bool {
	return p.returned <= r.all || r.some != nil && p.returned <= r.some[p.no]
}
