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
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// CreateHold handles POST /v1/events/{ev}/holds.
func (s *Server) CreateHold(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.Event(r)
	if err != nil {
		return err
	}
	c, err := s.identifyCaller(r, ev)
	if err != nil {
		return err
	}
	var body HoldBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if _, err := body.annotations(c.key); err != nil {
		return err
	}
	want, ent, err := s.resolveRequest(r, ev, &body, c.key)
	if err != nil {
		return s.replayOrReject(w, r, ev, c, body, err)
	}
	if err := s.addBuyer(r, &c, ev, &body, want.Tickets()); err != nil {
		return err
	}
	if err := c.addCode(ent.Code); err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, c.scope, "hold", ev.ID.String(), body)
	if err != nil {
		return err
	}
	if err := s.applySegment(r, ev, &want); err != nil {
		return err
	}
	done, err := s.placeHold(r.Context(), ent.ApplyPresale(ev), want, req, c)
	if err != nil {
		return err
	}
	if limit := int64(ev.HoldTTL / time.Second); body.TTL != nil && *body.TTL > limit {
		done.warnings = []string{fmt.Sprintf("ttl_s is %d, but was reduced to this event's maximum of %d seconds.",
			*body.TTL, limit)}
	}
	done.warnings = append(done.warnings, c.limitWarnings(ev, ent.Code)...)
	if err := s.annotate(r, &done, &body, c.key); err != nil {
		return err
	}
	if c.key != nil {
		s.Audit(r, *c.key, "hold.create", rest.PrefixHold+done.answer.Hold.ID.String(), "")
	}
	return s.writeHold(w, r, ev, done)
}

// annotate stores a request's reference and metadata with its hold. That is a separate commit; if it fails, the retry
// of the request stores them.
func (s *Server) annotate(r *http.Request, done *holdResult, body *HoldBody, key *rest.Key) (err error) {
	if done.annotations, err = body.annotations(key); err != nil || done.annotations.IsZero() {
		return err
	}
	return s.OwnShop.AnnotateHold(r.Context(), done.answer.Hold.ID, done.annotations)
}

// applySegment restricts the hold request to the segment named in the query string, if any. It returns a WrongNode
// problem if the client routes its own requests and should have called another node.
func (s *Server) applySegment(r *http.Request, ev *rest.Event, want *placement.Request) error {
	text := r.URL.Query().Get("segment")
	if text != "" {
		n, err := strconv.ParseInt(text, 10, 32)
		no := stock.SegmentNo(n)
		seg := ev.PrimarySegment(no)
		if err != nil || seg == nil || want.Segments == nil && len(want.Parts) == 0 && seg.Area {
			return problem.InvalidField("segment", "No such segment can serve this request.")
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
	// Any node can route a request for an area with several owners.
	if len(want.Segments) == 1 && len(ev.PrimarySegment(want.Segments[0]).Shares) == 0 {
		return s.CheckOwner(r, stock.PartitionOf(ev.Number, want.Segments[0]))
	}
	return nil
}

// holdResult is the hold that a request created. If the replay field is set, an earlier request with the same
// idempotency key created it.
type holdResult struct {
	answer   stock.Answer
	replay   bool
	warnings []string // about likely mistakes in the request

	annotations order.Annotations
}

// placeHold creates a hold, or replays the result of an earlier request with the same idempotency key.
func (s *Server) placeHold(ctx context.Context, ev *rest.Event, want placement.Request, req stock.Request,
	c caller) (holdResult, error) {
	c.addTerms(ev, req)
	err := c.maySell(ev, s.Now())
	if err == nil {
		err = s.CheckHalt() // checked first, because the counts could report "sold out"
	}
	if err != nil {
		return s.replayHold(ctx, ev, c.placementCaller(req), err)
	}
	result, err := s.placer.Place(ctx, PlacementEvent(ev), want, c.placementCaller(req))
	if err != nil {
		return holdResult{}, err
	}
	done, err := heldOrProblem(ev, result)
	if code := result.Answer.Code; ev.Settings.Goods && (code == stock.CodeAllHeld || code == stock.CodeSoldOut) {
		err = s.withShortages(problem.From(err), ev, &want)
	}
	return done, err
}

// replayHold returns the result of an earlier request with the caller's idempotency key. If there was no such request,
// it returns the rejection that was passed in.
func (s *Server) replayHold(ctx context.Context, ev *rest.Event, caller placement.Caller,
	rejection error) (holdResult, error) {
	result, found, err := s.placer.Replay(ctx, PlacementEvent(ev), caller)
	if err != nil {
		return holdResult{}, err
	}
	if !found {
		return holdResult{}, rejection
	}
	return heldOrProblem(ev, result)
}

// heldOrProblem returns the hold in result, or the problem document for its rejection.
func heldOrProblem(ev *rest.Event, result placement.Result) (holdResult, error) {
	if result.Held() {
		return holdResult{answer: result.Answer, replay: result.Answer.Code == stock.CodeReplay}, nil
	}
	if result.Expired {
		return holdResult{}, problem.New(problem.HoldExpired, "The hold created with this key has expired or was released.")
	}
	p := rest.StockProblem(ev, result.Answer, "hold")
	if result.Waiting {
		p = p.With("position", result.Turn.Position).With("next_ask_s", result.Turn.NextAsk)
	}
	if result.Yielded {
		p.Detail = "The free tickets are reserved for visitors ahead of you on the waitlist. More may be released."
	}
	return holdResult{}, p
}
