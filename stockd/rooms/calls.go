package rooms

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"ticketrush/client"
	"ticketrush/ledger"
	"ticketrush/room"
	"ticketrush/room/host"
)

var errNotReady = host.ErrNotReady

// withRoom wraps a handler that needs the room to be running on this node. If the room is not running, the wrapper
// responds with a retryable error, or with 404 if the room does not exist.
func withRoom(serve serveFunc) serveFunc {
	return func(r *Rooms, w http.ResponseWriter, a *roomRequest) {
		if a.room != nil && (a.room.host.Load() != nil || a.verb == "") {
			serve(r, w, a)
			return
		}
		if a.room == nil {
			switch _, err := r.directory.RoomByName(a.Context(), a.name); {
			case errors.Is(err, ledger.ErrNotFound):
				writeProblem(w, client.ErrNoRoom)
				return
			case err == nil:
				r.scanNow()
			}
		}
		writeRetry(w)
	}
}

// writeResult writes the response to an idempotent call: v on success, a retryable error for errNotReady, or a problem
// document.
func writeResult(w http.ResponseWriter, v any, err error) {
	switch {
	case err == nil:
		writeJSON(w, http.StatusOK, v)
	case errors.Is(err, errNotReady):
		writeRetry(w)
	default:
		writeProblem(w, err)
	}
}

// runningHost returns the room's host, or errNotReady if it has stopped since withRoom checked.
func (a *roomRequest) runningHost() (*host.Host, error) {
	if h := a.room.host.Load(); h != nil {
		return h, nil
	}
	return nil, errNotReady
}

// decodeForHost decodes the request body into the given value, and returns the room's host.
func (a *roomRequest) decodeForHost(in any) (*host.Host, error) {
	if err := a.decode(in); err != nil {
		return nil, err
	}
	return a.runningHost()
}

// retryableCall returns the handler for an idempotent call to the room's host.
func retryableCall[In, Out any](verb string, do func(context.Context, *host.Host, In) (Out, error)) serveFunc {
	return withRoom(func(r *Rooms, w http.ResponseWriter, a *roomRequest) {
		var in In
		var out Out
		h, err := a.decodeForHost(&in)
		if err == nil {
			out, err = do(a.Context(), h, in)
		}
		r.metrics.calls.WithLabelValues(a.name, verb, resultOf(err)).Inc()
		writeResult(w, out, err)
	})
}

// nonRetryableCall returns the handler for a call that clients must not retry, because it may have taken effect despite
// an error.
func nonRetryableCall[In, Out any](verb string, do func(context.Context, *host.Host, In) (Out, error)) serveFunc {
	return retryableCall(verb, func(ctx context.Context, h *host.Host, in In) (Out, error) {
		out, err := do(ctx, h, in)
		if errors.Is(err, errNotReady) {
			err = errUnknown
		}
		return out, err
	})
}

// errUnknown replaces errNotReady in non-idempotent calls, so that the response has no retry header.
var errUnknown = errors.New("the outcome of the call is unknown")

type none struct{}

func renew(ctx context.Context, h *host.Host, in client.RoomRenew) (room.Session, error) {
	switch {
	case in.LifeMs < 0:
		return room.Session{}, fmt.Errorf("%w: negative pass lifetime of %d ms", client.ErrRoomRequest, in.LifeMs)
	case in.MoreTime:
		return h.MoreTime(ctx, in.Tid, in.Renewal)
	}
	return h.Renew(ctx, in.Tid, in.Renewal, time.Duration(in.LifeMs)*time.Millisecond)
}

func leave(ctx context.Context, h *host.Host, in client.RoomLeave) (none, error) {
	if in.GivesUp {
		return none{}, h.GiveUp(ctx, in.Tid)
	}
	return none{}, h.Leave(ctx, in.Tid)
}

func admit(ctx context.Context, h *host.Host, in room.Entry) (room.Entered, error) {
	return h.Admit(ctx, in)
}

func refresh(ctx context.Context, h *host.Host, in room.Refresh) (room.Grant, error) {
	return h.Refresh(ctx, in)
}

func release(ctx context.Context, h *host.Host, in client.RoomLeave) (room.Released, error) {
	return h.Release(ctx, in.Tid)
}

func ban(ctx context.Context, h *host.Host, in client.RoomBan) (none, error) {
	return none{}, h.Ban(ctx, in.Tid, time.UnixMilli(in.Until))
}

func redeem(ctx context.Context, h *host.Host, in client.RoomRedeem) (out client.RoomRedeemed, err error) {
	out.Rank, err = h.Redeem(ctx, in.Tid, in.Serial, in.Uses)
	return out, err
}

func offer(ctx context.Context, h *host.Host, in client.RoomOffer) (client.RoomOffered, error) {
	left, err := h.Offer(ctx, in.Place, in.Code, in.Look)
	return client.RoomOffered{LeftMs: left.Milliseconds()}, err
}

func handover(ctx context.Context, h *host.Host, in client.RoomHandover) (room.Place, error) {
	return h.Handover(ctx, in.Code, in.Taker)
}

func issueCodes(ctx context.Context, h *host.Host, in client.RoomIssue) (out client.RoomCodes, err error) {
	out.First, err = h.IssueCodes(ctx, in.Count, in.Reason)
	return out, err
}

func change(ctx context.Context, h *host.Host, in host.Change) (none, error) {
	return none{}, h.Change(ctx, in)
}

func (r *Rooms) serveState(w http.ResponseWriter, a *roomRequest) {
	writeJSON(w, http.StatusOK, a.room.state())
}

// serveSync handles an edge's periodic request to report its activity and fetch the room's state. The response comes
// from memory and could be stale after a takeover, so serveSync checks before sending it that this node still owns the
// room.
func (r *Rooms) serveSync(w http.ResponseWriter, a *roomRequest) {
	var report room.Report
	var out *room.Answer
	h, err := a.decodeForHost(&report)
	if err == nil {
		out, err = h.Sync(a.Context(), &report)
	}
	r.metrics.syncs.WithLabelValues(a.name, resultOf(err)).Inc()
	if now, served := r.runnerOf(a.name, a.part); err == nil && (!served || now != a.room) {
		err = errNotReady
	}
	var text []byte
	if err == nil {
		a.room.recordSync(&report)
		if out.Tag != "" {
			out.Keys = r.keyMarks
		}
		if about := a.room.about.Load(); about != nil {
			out.About = *about
		}
		a.room.events.Load().addTo(out, &report)
		text, err = client.EncodeSynced(out)
	}
	if err != nil {
		writeResult(w, nil, err)
		return
	}
	write(w, http.StatusOK, "application/octet-stream", text)
}

func (r *Rooms) serveClaim(w http.ResponseWriter, a *roomRequest) {
	var in client.RoomClaim
	var out host.Claimed
	h, err := a.decodeForHost(&in)
	if err == nil {
		wait := min(max(time.Duration(in.WaitMs)*time.Millisecond, 0), client.RoomWaitMax)
		// The room decides within wait; the grace period covers the commit.
		ctx, cancel := context.WithTimeout(a.Context(), wait+claimGrace)
		defer cancel()
		out, err = h.Claim(ctx, room.Claim{Tid: in.Tid, Rank: in.Rank, Until: r.node.Now().Add(wait), Handed: in.Handed})
	}
	result := resultOf(err)
	switch {
	case err != nil:
	case out.Moved != 0:
		result = "moved"
	case !out.Granted:
		result = "not-yet"
	}
	r.metrics.calls.WithLabelValues(a.name, "claim", result).Inc()
	writeResult(w, out, err)
}

// claimGrace extends the timeout of a visitor's claim for a pass. It leaves time, after the claim's own deadline, for
// the room's next periodic admission step and its commit.
const claimGrace = 500 * time.Millisecond

// resultOf returns the metric label of an outcome.
func resultOf(err error) string {
	switch {
	case err == nil:
		return "ok"
	case errors.Is(err, errNotReady), errors.Is(err, errUnknown), errors.Is(err, context.Canceled),
		errors.Is(err, context.DeadlineExceeded):
		return "not-ready"
	}
	return "refused"
}
