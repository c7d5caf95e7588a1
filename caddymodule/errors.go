package caddymodule

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/line"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// writeError responds with the problem document for an error from the room.
func (h *Handler) writeError(w http.ResponseWriter, err error) {
	if p, _, ok := handoverProblem(err); ok {
		p.Write(w)
		return
	}
	p := problem.PassInvalid.WithJoin(h.base + "/join")
	switch {
	case errors.Is(err, host.ErrNotReady), errors.Is(err, room.ErrAway),
		errors.Is(err, context.DeadlineExceeded), line.IsIncompatible(err):
		h.writeNotReady(w)
		return
	case errors.Is(err, room.ErrClosed):
		p = problem.QueueClosed
	case errors.Is(err, errOtherBrowser):
		p = problem.OtherBrowser.WithJoin(h.base + "/join")
	case errors.Is(err, room.ErrFlooded):
		p = problem.TooManyJoins
	case errors.Is(err, room.ErrBanned):
		p = problem.AdmissionRevoked
	case errors.Is(err, room.ErrOldPass):
		p.Title = "This pass was renewed elsewhere: claim again"
	case errors.Is(err, room.ErrStay):
		p = problem.LongestStay
	case err != nil:
		p.Detail = fmt.Sprint(err)
	}
	p.Write(w)
}

// rejectSignature responds to an error from verifyDeviceSignature, with a new challenge. A form is redirected to the
// waiting page, which explains the error.
func (h *Handler) rejectSignature(w http.ResponseWriter, r *http.Request, v *visit, in *input, err error) {
	if in.form {
		w.Header().Set("Cache-Control", "no-store, private")
		http.Redirect(w, r, h.safeReturn(in.back), http.StatusSeeOther)
		return
	}
	p := problem.ProofRequired.WithDetail(err.Error() + ".")
	switch {
	case errors.Is(err, errOtherBrowser):
		p = problem.OtherBrowser.WithJoin(h.base + "/join")
	case errors.Is(err, errSignatureInvalid):
		p = p.As(problem.ProofInvalid)
	}
	p.Challenge = h.challenge(v)
	p.Write(w)
}

// writeNotReady responds with 503 while the room is loading, cannot store changes, or cannot reach its owner.
func (h *Handler) writeNotReady(w http.ResponseWriter) {
	w.Header().Set("Wr-State", "paused")
	problem.NotReady.Write(w)
}

func (h *Handler) writeNoPlace(w http.ResponseWriter) {
	if _, ready := h.keeper.Edition(); !ready {
		h.writeNotReady(w)
		return
	}
	problem.NoPlace.WithJoin(h.base + "/join").Write(w)
}

// writeDrawError responds with the problem document for a draw or receipt error. It returns false if err is nil.
func (h *Handler) writeDrawError(w http.ResponseWriter, err error) bool {
	switch {
	case err == nil:
		return false
	case errors.Is(err, host.ErrNoDraw):
		detail := "The room has held no draw, or this place was not in it: it was given after the lobby, or came too late " +
			"for the draw."
		if k := h.keeper; k.Phase() == room.PhaseLobby || k.Phase() == room.PhaseDrawing {
			detail = "The draw is held when the lobby ends."
		}
		problem.NoDraw.WithDetail(detail).Write(w)
	default:
		h.writeError(w, err)
	}
	return true
}

// handoverProblems maps handover errors to problem documents. Wrong, used and expired codes share a document, so that
// the response does not reveal whether a code was ever valid.
var handoverProblems = []struct {
	errs    []error
	problem problem.Document
	text    string // locale key of the page's message
}{
	{[]error{room.ErrHandedOver}, problem.PlaceMoved, "p_moved"},
	{[]error{pass.ErrHandoverCode, room.ErrNoOffer}, problem.HandoverCode, "hand_wrong"},
	{[]error{pass.ErrAccessCode, room.ErrCodeUnknown, room.ErrCodeRevoked, room.ErrCodeUsed}, problem.AccessCode,
		"hand_used"},
	{[]error{room.ErrTries, room.ErrOffersFull}, problem.HandoverBusy, "busy"},
	{[]error{room.ErrInside, errInsideHere}, problem.PlaceInside, "hand_inside"},
	{[]error{room.ErrHandoverMax}, problem.HandoverLimit, "hand_limit"},
	{[]error{errUnsettled}, problem.PlaceUnsettled, "hand_early"},
}

// handoverProblem returns the problem document and the locale key for err. ok is false for unrelated errors.
func handoverProblem(err error) (p problem.Document, text string, ok bool) {
	for _, entry := range handoverProblems {
		for _, target := range entry.errs {
			if !errors.Is(err, target) {
				continue
			}
			if entry.problem.Detail == "" {
				entry.problem.Detail = err.Error() + ". Without a code you can join the line as everybody does."
			}
			return entry.problem, entry.text, true
		}
	}
	return p, "busy", false
}
