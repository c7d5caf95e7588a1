package placement

import (
	"context"
	"slices"

	"ticketrush/stockd/stock"
)

// maxTries is the maximum number of segments queried in one pass over the candidates.
const maxTries = 16

// hold tries to create the hold, without consulting the waitlist. If req names specific seats or per-segment parts, it
// goes straight to their owners. Otherwise hold tries the candidate segments in order and, as a last resort, spreads
// the seats over several segments.
func (at *attempt) hold(ctx context.Context, req *Request) (stock.Answer, error) {
	if len(req.Parts) > 0 {
		return at.holdParts(ctx, req, req.Parts)
	}
	if len(req.Ask.Seats) > 0 {
		return at.holdInSegment(ctx, req, req.Segments[0])
	}
	if req.Segments == nil && req.Ask.Together == stock.TogetherPreferred &&
		req.Ask.Quantity > 1 && req.Ask.Accessible == 0 {
		// Adjacent seats in a worse segment are preferable to scattered seats in the best one.
		adjacent := *req
		adjacent.Ask.Together = stock.TogetherRequired
		if a, err := at.tryCandidates(ctx, &adjacent); err != nil || isFinal(a.Code) {
			return a, err
		}
	}
	a, err := at.tryCandidates(ctx, req)
	if err != nil || isFinal(a.Code) {
		return a, err
	}
	if a = at.classifyShortage(req, a); a.Code != stock.CodeSoldOut {
		if parts := at.splitParty(req); len(parts) > 1 {
			return at.holdParts(ctx, req, parts)
		}
	}
	return a, nil
}

// isFinal reports whether code is a result that trying another segment cannot change.
func isFinal(code stock.Code) bool {
	switch code {
	case stock.CodeAllHeld, stock.CodeSoldOut, stock.CodeNotTogether, stock.CodeWouldOrphan:
		return false
	}
	return true
}

// tryCandidates queries the candidate segments in order and returns the first final result, or else the most useful
// rejection. It returns CodeSoldOut only if every candidate is sold out.
func (at *attempt) tryCandidates(ctx context.Context, req *Request) (stock.Answer, error) {
	candidates := at.candidates(req)
	if len(candidates) == 0 {
		return stock.Answer{Code: stock.CodeAllHeld}, nil
	}
	rejection := stock.Answer{Code: stock.CodeSoldOut}
	tries := 0
	for _, no := range candidates {
		if at.soldOut.contains(&at.event, no, at.now()) {
			continue
		}
		if tries++; tries > maxTries {
			return mergeRejections(rejection, stock.Answer{Code: stock.CodeAllHeld}), nil
		}
		a, err := at.holdInSegment(ctx, req, no)
		if err != nil || isFinal(a.Code) {
			return a, err
		}
		if a.Code == stock.CodeSoldOut {
			at.soldOut.add(&at.event, no, at.now())
		}
		rejection = mergeRejections(rejection, a)
	}
	return rejection, nil
}

// candidates returns the segments to try, best first. If no segment appears able to serve req, it returns all that have
// a requested category, because the published availability may be out of date.
func (at *attempt) candidates(req *Request) []stock.SegmentNo {
	if req.Segments != nil {
		return req.Segments
	}
	ev := &at.event
	list := shortlist(at.backend.BestSegments(ev.Number, req.Ask), at.intN, func(no stock.SegmentNo) bool {
		seg, ok := ev.Primary(no)
		return ok && req.covers(ev, seg) && req.permits(no)
	})
	if len(list) > 0 {
		return list
	}
	for seg := range ev.primaries() {
		if req.covers(ev, seg) && req.permits(seg.No) && seg.Categories&req.Ask.Categories != 0 {
			list = append(list, seg.No)
		}
	}
	return list
}

// shortlist returns up to maxTries eligible segments from the ranking, which it does not modify. If more than maxTries
// segments are eligible, the second half of the result is a random sample of the lower-ranked ones. The reason is that
// under load the ranking lags, and its best segments may all be full.
func shortlist(ranked []stock.SegmentNo, intN func(int) int, eligible func(stock.SegmentNo) bool) []stock.SegmentNo {
	list := make([]stock.SegmentNo, 0, maxTries+1)
	for ; len(ranked) > 0 && len(list) <= maxTries; ranked = ranked[1:] {
		if eligible(ranked[0]) {
			list = append(list, ranked[0])
		}
	}
	if len(list) <= maxTries {
		return list
	}
	rest := slices.Concat(list[maxTries/2:], ranked)
	for list = list[:maxTries/2]; len(list) < maxTries; rest = rest[1:] {
		i := intN(len(rest))
		if eligible(rest[i]) {
			list = append(list, rest[i])
		}
		rest[i] = rest[0]
	}
	return list
}

// mergeRejections returns the more useful of two rejections. It prefers one that the buyer can avoid by changing the
// request, then the one with more adjacent free seats, then the one with the shorter wait. The result's MayReturn field
// is set if it is set in either rejection.
func mergeRejections(a, b stock.Answer) stock.Answer {
	a.MayReturn = a.MayReturn || b.MayReturn
	b.MayReturn = a.MayReturn
	weight := map[stock.Code]int{stock.CodeNotTogether: 3, stock.CodeWouldOrphan: 2, stock.CodeAllHeld: 1}
	switch {
	case weight[b.Code] > weight[a.Code],
		a.Code == b.Code && b.LargestRun > a.LargestRun,
		a.Code == b.Code && b.Code == stock.CodeAllHeld && b.FreeEstimate > 0 &&
			(a.FreeEstimate == 0 || b.FreeEstimate < a.FreeEstimate):
		return b
	}
	return a
}

// holdInSegment sends req to the owner of one segment or, for a sharded area, to the area's owners. The hold's ID is
// derived from the idempotency key, so a retry in the same segment uses the same ID.
func (at *attempt) holdInSegment(ctx context.Context, req *Request, no stock.SegmentNo) (stock.Answer, error) {
	template := stock.Command{
		Kind: stock.KindHold, Event: at.event.Number, Request: at.caller.Idempotency, Ask: req.Ask,
		TTL: req.TTL.Milliseconds(), MaxTTL: at.event.MaxTTL.Milliseconds(), Quotas: at.caller.Quotas,
	}
	if seg, ok := at.event.Primary(no); ok && seg.Sharded {
		shared := template // only this branch pays for the closure's heap copy
		return at.backend.DoInArea(ctx, at.event.Number, no, func(no stock.SegmentNo) stock.Command {
			return commandFor(shared, no)
		})
	}
	return at.backend.Do(ctx, commandFor(template, no))
}

// commandFor returns cmd addressed to a segment, with its own copy of the quotas.
func commandFor(cmd stock.Command, no stock.SegmentNo) stock.Command {
	cmd.Segment = no
	cmd.Hold = stock.NewCoordinatedID(stock.PartitionOf(cmd.Event, no), cmd.Request.Scope, cmd.Request.Key, "hold")
	cmd.Quotas = slices.Clone(cmd.Quotas)
	return cmd
}
