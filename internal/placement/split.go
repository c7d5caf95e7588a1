package placement

import (
	"context"
	"maps"
	"slices"

	"ticketrush/stockd/stock"
)

// maxSplit is the maximum number of segments over which a party is split.
const maxSplit = 8

// splitParty distributes a best-available request over the best segments that have free seats according to the
// published counts. It returns nil if the party may not be split or does not fit into maxSplit segments.
func (at *attempt) splitParty(req *Request) []Part {
	if req.Segments != nil || req.Ask.Together != stock.TogetherAny || req.Ask.Quantity < 2 || req.Ask.Accessible > 0 {
		return nil
	}
	counts, _ := at.backend.Counts(at.event, req.Ask.Allocations)
	single := *req
	single.Ask.Quantity, single.Ask.Types = 1, nil
	sizes := map[stock.SegmentNo]int32{}
	remaining := req.Ask.Quantity
	for _, no := range at.candidates(&single) {
		n := min(remaining, counts[no].Free)
		if n <= 0 || len(sizes) == maxSplit {
			continue
		}
		sizes[no] = n
		remaining -= n
	}
	if remaining > 0 {
		return nil
	}
	var list PartList
	for _, no := range slices.Sorted(maps.Keys(sizes)) { // ticket types and documents are assigned in segment order
		offset := int32(list.Tickets)
		p := list.Add(no, sizes[no])
		p.Ask = req.Ask
		p.Ask.Quantity = sizes[no]
		if len(req.Ask.Types) > 0 {
			p.Ask.Types = req.Ask.Types[offset : offset+sizes[no]]
		}
	}
	return list.Parts
}

// holdParts creates a multi-segment hold, all or none. parts is either req.Parts or the result of splitParty.
func (at *attempt) holdParts(ctx context.Context, req *Request, parts []Part) (stock.Answer, error) {
	event, request := at.event.Number, at.caller.Idempotency
	wasSplit := len(req.Parts) == 0
	// A retry may be split differently but must use the same ID, so a split party's ID derives from segment 1.
	coordinator := parts[0].Segment
	if wasSplit {
		coordinator = 1
	}
	id := stock.NewCoordinatedID(stock.PartitionOf(event, coordinator), request.Scope, request.Key, "legs")
	hold := stock.WideHold{ID: id, Event: event, Request: request}
	var legs []stock.Command
	var tickets []int // in the order of legs
	for _, p := range parts {
		hold.Segments = append(hold.Segments, p.Segment)
		hold.Quantity += int32(len(p.Tickets))
		tickets = append(tickets, p.Tickets...)
		legs = append(legs, stock.Command{Kind: stock.KindLeg, Event: event, Segment: p.Segment, Hold: id, Ask: p.Ask,
			Quotas: at.caller.quotasFor(p.Tickets)})
	}
	hold.Quotas = at.caller.quotasFor(tickets)
	a, err := at.backend.HoldWide(ctx, hold, legs, req.TTL, at.event.MaxTTL)
	if a.Code == stock.CodeSoldOut && wasSplit { // only one of the chosen segments is known to be sold out
		a.Code = stock.CodeAllHeld
	}
	return a, err
}
