package holds

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"ticketrush/internal/placement"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// CreateHold handles POST /v1/events/{ev}/holds.
func (s *Server) CreateHold(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.Event(r)
	if err != nil {
		return err
	}
	who, err := s.identifyCaller(r, ev)
	if err != nil {
		return err
	}
	var body HoldBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	want, may, err := s.wishWithin(r, ev, &body, who.key)
	if err != nil {
		return s.replayOrReject(w, r, ev, who, body, err)
	}
	if err := s.buyer(r, &who, ev, &body, want.Tickets()); err != nil {
		return err
	}
	if err := who.addCode(may.Code); err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, who.scope, "hold", ev.ID.String(), body)
	if err != nil {
		return err
	}
	if err := s.narrow(r, ev, &want); err != nil {
		return err
	}
	done, err := s.placeHold(r.Context(), may.ApplyPresale(ev), want, req, who)
	if err != nil {
		return err
	}
	if most := int64(ev.HoldTTL / time.Second); body.TTL != nil && *body.TTL > most {
		done.warnings = []string{fmt.Sprintf("ttl_s is %d, and holds of this event last %d seconds at most: so does this "+
			"one.", *body.TTL, most)}
	}
	done.warnings = append(done.warnings, who.limitWarnings(ev, may.Code)...)
	if who.key != nil {
		s.Audit(r, *who.key, "hold.create", rest.PrefixHold+done.answer.Hold.ID.String(), "")
	}
	return s.answerHold(w, r, ev, done)
}

// narrow takes ?segment= into account, and sends a direct client that is at the wrong node to the right one.
func (s *Server) narrow(r *http.Request, ev *rest.Event, want *placement.Request) error {
	text := r.URL.Query().Get("segment")
	if text != "" {
		n, err := strconv.ParseInt(text, 10, 32)
		no := stock.SegmentNo(n)
		seg := ev.PrimarySegment(no)
		if err != nil || seg == nil || want.Segments == nil && len(want.Parts) == 0 && seg.Area {
			return problem.InvalidField("segment", "There is no such segment for this.")
		}
		if len(want.Parts) > 0 {
			if !slices.ContainsFunc(want.Parts, func(p placement.Part) bool { return p.Segment == no }) {
				return problem.InvalidField("segment", "The seats are in other segments.")
			}
			return nil
		}
		if want.Segments != nil && !slices.Contains(want.Segments, no) {
			return problem.InvalidField("segment", "The seats are in another segment.")
		}
		want.Segments = []stock.SegmentNo{no}
	}
	// any node finds its way in an area with several owners
	if len(want.Segments) == 1 && len(ev.PrimarySegment(want.Segments[0]).Shares) == 0 {
		return s.CheckOwner(r, stock.PartitionOf(ev.Number, want.Segments[0]))
	}
	return nil
}

// held is a hold that was made, now or by an earlier request with the same key.
type held struct {
	answer   stock.Answer
	replay   bool
	warnings []string // of a request that was probably not meant like this
}

// placeHold creates a hold, or replays the result of an earlier request with the same idempotency key.
func (s *Server) placeHold(ctx context.Context, ev *rest.Event, want placement.Request, req stock.Request,
	who caller) (held, error) {
	who.addTerms(ev, req)
	err := who.maySell(ev, s.Now())
	if err == nil {
		err = s.CheckHalt() // before the counts can report "sold out"
	}
	if err != nil {
		return s.replayHold(ctx, ev, who.placementCaller(req), err)
	}
	result, err := s.placer.Place(ctx, PlacementEvent(ev), want, who.placementCaller(req))
	if err != nil {
		return held{}, err
	}
	return heldOrProblem(ev, result)
}

// replayHold returns the result of an earlier request with the caller's idempotency key, or rejection if there is none.
func (s *Server) replayHold(ctx context.Context, ev *rest.Event, caller placement.Caller,
	rejection error) (held, error) {
	result, found, err := s.placer.Replay(ctx, PlacementEvent(ev), caller)
	if err != nil {
		return held{}, err
	}
	if !found {
		return held{}, rejection
	}
	return heldOrProblem(ev, result)
}

// heldOrProblem returns the hold in result, or the problem document for its rejection.
func heldOrProblem(ev *rest.Event, result placement.Result) (held, error) {
	if result.Held() {
		return held{answer: result.Answer, replay: result.Answer.Code == stock.CodeReplay}, nil
	}
	if result.Expired {
		return held{}, problem.New(problem.HoldExpired, "The hold that this key made is over.")
	}
	p := rest.StockProblem(ev, result.Answer, "hold")
	if result.Waiting {
		p = p.With("position", result.Turn.Position).With("next_ask_s", result.Turn.NextAsk)
	}
	if result.Yielded {
		p.Detail = "What is free now goes to visitors before you, who are waiting for it. Some may come back."
	}
	return held{}, p
}
