package api

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"ticketrush/internal/placement"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

func (s *server) postHold(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.event(r)
	if err != nil {
		return err
	}
	who, err := s.asker(r, ev)
	if err != nil {
		return err
	}
	var body holdBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	want, may, err := s.wishWithin(r, ev, &body, who.key)
	if err != nil {
		return s.heldBefore(w, r, ev, who, body, err)
	}
	if err := s.buyer(r, &who, ev, &body, want.Tickets()); err != nil {
		return err
	}
	if err := who.addCode(may.code); err != nil {
		return err
	}
	req, err := request(r, who.scope, "hold", ev.ID.String(), body)
	if err != nil {
		return err
	}
	if err := s.narrow(r, ev, &want); err != nil {
		return err
	}
	done, err := s.placeHold(r.Context(), may.opened(ev), want, req, who)
	if err != nil {
		return err
	}
	if most := int64(ev.HoldTTL / time.Second); body.TTL != nil && *body.TTL > most {
		done.warnings = []string{fmt.Sprintf("ttl_s is %d, and holds of this event last %d seconds at most: so does this "+
			"one.", *body.TTL, most)}
	}
	done.warnings = append(done.warnings, who.limitWarnings(ev, may.code)...)
	if who.key != nil {
		s.audit(r, *who.key, "hold.create", prefixHold+done.answer.Hold.ID.String(), "")
	}
	return s.answerHold(w, r, ev, done)
}

// narrow takes ?segment= into account, and sends a direct client that is at the wrong node to the right one.
func (s *server) narrow(r *http.Request, ev *event, want *placement.Request) error {
	text := r.URL.Query().Get("segment")
	if text != "" {
		n, err := strconv.ParseInt(text, 10, 32)
		no := stock.SegmentNo(n)
		seg := ev.segment(no)
		if err != nil || seg == nil || want.Segments == nil && len(want.Parts) == 0 && seg.Area {
			return invalid(fault{"segment", "There is no such segment for this."})
		}
		if len(want.Parts) > 0 {
			if !slices.ContainsFunc(want.Parts, func(p placement.Part) bool { return p.Segment == no }) {
				return invalid(fault{"segment", "The seats are in other segments."})
			}
			return nil
		}
		if want.Segments != nil && !slices.Contains(want.Segments, no) {
			return invalid(fault{"segment", "The seats are in another segment."})
		}
		want.Segments = []stock.SegmentNo{no}
	}
	// any node finds its way in an area with several owners
	if len(want.Segments) == 1 && len(ev.segment(want.Segments[0]).Shares) == 0 {
		return s.misdirected(r, stock.PartitionOf(ev.Number, want.Segments[0]))
	}
	return nil
}

// misdirected refuses a direct client that should have asked another node.
func (s *server) misdirected(r *http.Request, part stock.PartitionID) error {
	if r.Header.Get("X-Stockd-Direct") != "1" || r.Header.Get("X-Stockd-Hop") != "" {
		return nil
	}
	owner, known := s.Node.Owner(part)
	if !known {
		return &node.ErrMoving{}
	}
	if owner.NodeID == s.Node.ID() {
		return nil
	}
	return refuse(kindWrongNode, "Ask the owner.").set("X-Stockd-Owner", owner.APIAddr).set("X-Stockd-Epoch",
		strconv.FormatInt(owner.Epoch, 10))
}

// held is a hold that was made, now or by an earlier request with the same key.
type held struct {
	answer   stock.Answer
	replay   bool
	warnings []string // of a request that was probably not meant like this
}

// placeHold creates a hold, or replays the result of an earlier request with the same idempotency key.
func (s *server) placeHold(ctx context.Context, ev *event, want placement.Request, req stock.Request,
	who asker) (held, error) {
	who.addTerms(ev, req)
	err := who.maySell(ev, s.Now())
	if err == nil {
		err = s.checkHalt() // before the counts can report "sold out"
	}
	if err != nil {
		return s.replayHold(ctx, ev, who.placementCaller(req), err)
	}
	result, err := s.placer.Place(ctx, placementEvent(ev), want, who.placementCaller(req))
	if err != nil {
		return held{}, err
	}
	return heldOrProblem(ev, result)
}

// replayHold returns the result of an earlier request with the caller's idempotency key, or rejection if there is none.
func (s *server) replayHold(ctx context.Context, ev *event, caller placement.Caller, rejection error) (held, error) {
	result, found, err := s.placer.Replay(ctx, placementEvent(ev), caller)
	if err != nil {
		return held{}, err
	}
	if !found {
		return held{}, rejection
	}
	return heldOrProblem(ev, result)
}

// heldOrProblem returns the hold in result, or the problem document for its rejection.
func heldOrProblem(ev *event, result placement.Result) (held, error) {
	if result.Held() {
		return held{answer: result.Answer, replay: result.Answer.Code == stock.CodeReplay}, nil
	}
	if result.Expired {
		return held{}, refuse(kindExpired, "The hold that this key made is over.")
	}
	p := refusal(ev, result.Answer, "hold")
	if result.Waiting {
		p = p.with("position", result.Turn.Position).with("next_ask_s", result.Turn.NextAsk)
	}
	if result.Yielded {
		p.detail = "What is free now goes to visitors before you, who are waiting for it. Some may come back."
	}
	return held{}, p
}
