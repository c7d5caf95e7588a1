package placement

import (
	"context"
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// checkWaitlist reports whether the caller must yield to earlier visitors who are waiting for the same categories, and
// if so returns the rejection. It may instead restrict req to certain segments. If the waitlist is unreachable, the
// request proceeds. With an empty waitlist, the only cost is one call to Awaited.
func (at *attempt) checkWaitlist(ctx context.Context, req *Request) (rejection Result, mustWait bool) {
	if !at.caller.Admitted {
		return Result{}, false
	}
	awaited := at.backend.Awaited(at.event.Number)
	if awaited == 0 || awaited&req.categories(&at.event) == 0 {
		return Result{}, false
	}
	// Read the seats first: the waitlist already knows of every return that the seat states show.
	taken := at.takenSeats(ctx, req)
	word := returns.Message{Say: returns.Asks, Asker: at.waitlistEntry(req)}
	turn, known := at.backend.Turn(ctx, at.event.Number, word)
	if !known {
		return Result{}, false
	}
	at.onWaitlist = true
	if turn.Allowed && turn.Position > 1 && len(taken) > 0 && !req.Ask.Nearest {
		// The waitlist allowed the request because other seats of the segment are free. The named seats could be held
		// only if they had just been returned, and then they belong to the visitors ahead.
		turn.Allowed, word.Say = false, returns.Refused
		at.backend.TellTurn(at.event.Number, word)
	}
	if !turn.Allowed {
		return at.explainWait(req, turn, taken), true
	}
	req.permitted = turn.Segments
	for _, p := range req.Parts {
		if !req.permits(p.Segment) {
			return yieldResult(turn), true
		}
	}
	return Result{}, false
}

// explainWait returns the most specific rejection for a request that the waitlist has denied.
func (at *attempt) explainWait(req *Request, turn returns.Turn, taken []stock.SeatID) Result {
	result := Result{Waiting: true, Turn: turn}
	switch {
	case len(taken) > 0:
		result.Answer = stock.Answer{Code: stock.CodeSeatTaken, Conflicts: taken}
	case at.isSoldOut(req):
		result.Answer = stock.Answer{Code: stock.CodeSoldOut}
	case turn.LargestRun > 0:
		result.Answer = stock.Answer{Code: stock.CodeNotTogether, LargestRun: turn.LargestRun}
	default:
		return yieldResult(turn)
	}
	return result
}

func yieldResult(turn returns.Turn) Result {
	return Result{Answer: stock.Answer{Code: stock.CodeAllHeld}, Waiting: true, Turn: turn, Yielded: true}
}

// exemptFromWaitlist returns a copy of r restricted to its non-public allocations, such as a members' presale, which
// the waitlist does not govern. ok is false if r has none.
func (r *Request) exemptFromWaitlist(ev *Event) (exempt Request, ok bool) {
	private := r.Ask.Allocations &^ ev.OpenAllocations
	if private == 0 {
		return Request{}, false
	}
	exempt = *r
	exempt.Parts, exempt.permitted = slices.Clone(r.Parts), nil
	exempt.SetAllocations(private)
	return exempt, true
}

// reportOutcome notifies the waitlist of the owners' response and returns that response as a Result. A visitor whom
// returned tickets could help joins the waitlist or stays on it; after any other rejection the visitor leaves it.
func (at *attempt) reportOutcome(ctx context.Context, req *Request, a stock.Answer) Result {
	result := Result{Answer: a}
	switch {
	case result.Held():
		at.reportHold(a.Hold.ID)
	case !at.caller.Admitted:
	case at.shouldWait(ctx, req, a):
		at.onWaitlist = true
		word := returns.Message{Say: returns.Refused, Asker: at.waitlistEntry(req)}
		result.Turn, result.Waiting = at.backend.Turn(ctx, at.event.Number, word)
	case at.onWaitlist:
		at.backend.TellTurn(at.event.Number, returns.Message{Say: returns.Left, Asker: at.waitlistEntry(req)})
	}
	return result
}

// reportHold notifies the waitlist that the caller has obtained a hold, if the caller is on it.
func (at *attempt) reportHold(hold uuid.UUID) {
	if at.onWaitlist {
		word := returns.Message{Say: returns.Got, Asker: returns.Asker{Tid: at.caller.Tid}, Hold: hold}
		at.backend.TellTurn(at.event.Number, word)
	}
}

// shouldWait reports whether a request that received the given rejection belongs on the waitlist. It does if nothing is
// free, or if the free seats do not suit the party and suitable ones may be returned.
func (at *attempt) shouldWait(ctx context.Context, req *Request, a stock.Answer) bool {
	if a.Code == stock.CodeAllHeld || a.Code == stock.CodeSoldOut {
		return true
	}
	fragmented := a.Code == stock.CodeNotTogether || a.Code == stock.CodeWouldOrphan && req.Ask.Categories != 0
	return fragmented && (at.onWaitlist || a.MayReturn || at.hasHeldMatch(ctx, req))
}

// hasHeldMatch reports whether any seat that matches a best-available request is held or being paid for. Unlike
// Answer.MayReturn, it covers the segments that were not queried because they have too few free seats. If it cannot
// read a segment's seats, it assumes a match.
func (at *attempt) hasHeldMatch(ctx context.Context, req *Request) bool {
	ev := &at.event
	counts, _ := at.backend.Counts(at.event, req.Ask.Allocations)
	for seg := range ev.primaries() {
		if c := counts[seg.No]; c.Held+c.Paying == 0 || !req.covers(ev, seg) || seg.Categories&req.Ask.Categories == 0 ||
			req.Segments != nil && !slices.Contains(req.Segments, seg.No) {
			continue
		}
		states, err := at.backend.SeatStates(ctx, ev.Number, seg.No, req.Ask.Allocations)
		if err != nil {
			return true
		}
		for i, state := range states {
			if state != stock.Held && state != stock.Paying {
				continue
			}
			if category, _ := ev.Seat(stock.NewSeatID(seg.No, int32(i))); req.Ask.Categories>>category&1 != 0 {
				return true
			}
		}
	}
	return false
}

// takenSeats returns the seats named by req that the published states show as unavailable. It does not try to hold
// them, because a seat that has just been returned belongs to the waitlist.
func (at *attempt) takenSeats(ctx context.Context, req *Request) (taken []stock.SeatID) {
	named := req.Ask.Seats
	for i := range req.Parts {
		named = append(slices.Clip(named), req.Parts[i].Ask.Seats...)
	}
	for _, s := range named {
		states, err := at.backend.SeatStates(ctx, at.event.Number, s.Seat.Segment(), req.Ask.Allocations)
		if i := int(s.Seat.Index()); err == nil && i < len(states) && states[i] != stock.Available {
			taken = append(taken, s.Seat)
		}
	}
	return taken
}

// waitlistEntry converts the caller and req to the waitlist's representation.
func (at *attempt) waitlistEntry(req *Request) returns.Asker {
	ev := &at.event
	w := returns.Request{
		Categories: req.categories(ev), Segments: req.Segments, Quantity: int32(req.Tickets()),
		Together: req.Ask.Together != stock.TogetherAny && req.Ask.Quantity > 1,
		Apart:    req.Segments == nil && req.Ask.Together == stock.TogetherAny,
		Run:      req.Ask.ShortestRun(),
	}
	if req.Ask.Accessible > 0 {
		w.Quantity, w.Together, w.Apart = req.Ask.Accessible, false, false
	}
	if len(req.Parts) > 0 {
		w.Segments, w.Quantity, w.Together, w.Apart = nil, 0, false, false
		for _, p := range req.Parts {
			w.Segments = append(w.Segments, p.Segment)
			w.Quantity = max(w.Quantity, int32(len(p.Tickets)))
		}
	}
	if len(req.Sections) > 0 {
		for seg := range ev.primaries() {
			if req.covers(ev, seg) {
				w.Segments = append(w.Segments, seg.No)
			}
		}
	}
	return returns.Asker{Tid: at.caller.Tid, Edition: at.caller.Edition, Rank: at.caller.Rank, Wish: w}
}

// categories returns the mask of the waitlist categories from which r may take tickets. The waitlist treats wheelchair
// spaces as a category of their own, returns.Spaces.
func (r *Request) categories(ev *Event) (mask uint64) {
	if len(r.Parts) == 0 {
		return askCategories(ev, &r.Ask, r.Segments)
	}
	for i := range r.Parts {
		p := &r.Parts[i]
		mask |= askCategories(ev, &p.Ask, []stock.SegmentNo{p.Segment})
	}
	return mask
}

func askCategories(ev *Event, ask *stock.Ask, segments []stock.SegmentNo) (mask uint64) {
	switch {
	case ask.Accessible > 0:
		return returns.Spaces
	case ask.Categories != 0:
		return ask.Categories
	case len(ask.Seats) == 0 && len(segments) > 0:
		area, _ := ev.Primary(segments[0])
		return area.Categories
	}
	for _, s := range ask.Seats {
		if category, wheelchair := ev.Seat(s.Seat); wheelchair {
			mask |= returns.Spaces
		} else {
			mask |= 1 << category
		}
	}
	return mask
}
