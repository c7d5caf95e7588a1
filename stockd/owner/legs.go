package owner

import "ticketrush/stockd/stock"

// handleLegsFollowed frees the sub-holds (legs) whose multi-segment hold has ended or has abandoned the attempt that
// created them. The ledger checks this again when it commits the release.
func (c *Core) handleLegsFollowed(in LegsFollowed) {
	rows := make(map[[16]byte]stock.WideRow, len(in.Rows))
	for _, r := range in.Rows {
		rows[r.Hold] = r
	}
	for _, leg := range in.Legs {
		part := stock.PartitionOf(leg.Event, leg.Segment)
		t := c.parts[part].tenure
		r, known := rows[leg.Hold]
		if !known || r.Keeps(leg.Try) || t == nil || !c.ready(part) {
			continue
		}
		s := t.segment(leg.Event, leg.Segment)
		if _, busy := t.busy[leg.Hold]; busy || s == nil {
			continue
		}
		c.callEngine(t, func() {
			effect := s.engine.Apply(stock.Command{Kind: stock.KindUnleg, Event: leg.Event, Segment: leg.Segment,
				Hold: leg.Hold}, c.now.Wall)
			if effect.Op != nil {
				c.enqueueOp(&operation{op: effect.Op, tenure: t, segment: s})
			}
		})
	}
}
