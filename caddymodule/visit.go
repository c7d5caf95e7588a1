package caddymodule

import (
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/pass"
	"ticketrush/room"
)

// visit is what a request proves about its sender.
type visit struct {
	tid          room.Tid
	rank         uint64
	flags        pass.Flags
	key          [8]byte // to which the place is bound; zero: none
	risk         byte
	network      [4]byte           // mark of the network that the place came from
	since        time.Time         // of an open place: when its patience starts, usually when it was stamped
	due          time.Time         // of an open place: the earliest time at which it counts; zero: not booked
	tooNew       bool              // the visitor's account may not join
	verdict      botfilter.Verdict // of an open place: what it still needs
	handovers    uint16            // how often the place was handed over to another device
	moved        bool              // the room's owner has said that another device has the place now
	place        string            // text of a valid place token; empty: none
	pass         string            // text of a living pass; empty: none
	renewal      uint16            // of the pass
	edition      uint16            // of the room
	cookie       bool              // the place came in a cookie, so the client keeps cookies
	placeChanged bool              // the place is not the one that the request brought: its cookie is to be set
	renewed      *room.Session     // the pass is not the one that the request brought: its cookie is to be set

	issued, expires int64       // of the pass, Unix milliseconds
	provisional     bool        // the pass comes from a direct admission, and is not confirmed yet
	byHeader        bool        // the pass came in the Authorization header
	direct          bool        // this very request was admitted directly, so the client has not presented the pass
	lastPass        *pass.Token // without a valid pass: a genuine one of this edition from a cookie; nil: none
	route           route
}

// readVisit reads the tokens of a request. Only what verifies, and is of the room's edition, counts.
func (h *Handler) readVisit(r *http.Request) visit {
	v := h.readPass(r)
	h.readPlace(r, &v)
	return v
}

// readPass reads the pass of a request: what somebody who is inside needs, and no more.
func (h *Handler) readPass(r *http.Request) (v visit) {
	keys := h.keeper.Keys()
	if keys == nil {
		return v
	}
	var tok pass.Token
	var found [maxTokens]string
	_, inHeader := request.HeaderToken(r)
	for i, text := range h.appendTokens(r, found[:0], h.names.securePass, h.names.plainPass) {
		if keys.Verify(text, pass.Pass, h.keeper.Number, time.Time{}, &tok) != nil { // admit checks the expiry
			continue
		}
		if v.byHeader = inHeader && i == 0; h.acceptPass(r, &v, &tok, text) {
			break
		}
		if edition, _ := h.keeper.Edition(); !v.byHeader && tok.Edition == edition {
			v.lastPass = new(tok)
		}
	}
	return v
}

// readPlace adds the place of a request to its pass.
func (h *Handler) readPlace(r *http.Request, v *visit) {
	if h.keeper.Keys() == nil {
		return
	}
	now := h.keeper.Now()
	var tok pass.Token
	var found [maxTokens]string
	for i, text := range h.appendTokens(r, found[:0], h.names.securePlace, h.names.plainPlace) {
		if h.acceptPlace(v, &tok, text, now) {
			_, inHeader := request.HeaderToken(r)
			v.cookie = i > 0 || !inHeader
			break
		}
	}
}

// acceptPlace takes a place that verifies, is of the present edition, and is not somebody else's than the pass.
func (h *Handler) acceptPlace(v *visit, tok *pass.Token, text string, now time.Time) bool {
	keys := h.keeper.Keys()
	err := keys.Verify(text, pass.Queued, h.keeper.Number, now, tok)
	if err != nil {
		err = keys.Verify(text, pass.Lobby, h.keeper.Number, now, tok)
	}
	edition, ready := h.keeper.Edition()
	if err != nil || !ready || tok.Edition != edition || v.pass != "" && v.tid != room.Tid(tok.Tid) {
		return false
	}
	if tok.Flags&pass.Open != 0 && tok.Rank == 0 && h.keeper.Phase() != room.PhaseLobby {
		return false // it was never in the draw, and ends with the lobby
	}
	v.tid, v.rank, v.flags, v.key, v.risk, v.place, v.edition = tok.Tid, tok.Rank, tok.Flags,
		tok.BrowserKey, tok.Risk, text, edition
	v.handovers, v.since, v.due, v.network = tok.Renewal, tok.Issued, dueOf(tok), tok.Network
	if v.rank == 0 {
		if v.rank = h.keeper.Drawn(v.tid); v.rank != 0 {
			return h.signPlace(v) == nil
		}
	}
	return true
}

// acceptPass reports whether a pass that verifies lets its bearer in. Where this edge cannot know, because both it and the
// room's owner are younger than the pass, the owner is asked, and the pass renewed.
func (h *Handler) acceptPass(r *http.Request, v *visit, tok *pass.Token, text string) bool {
	err := h.keeper.Alive(tok)
	if err != nil && !errors.Is(err, room.ErrUnsure) {
		return false
	}
	in := *v
	in.setPass(tok, text)
	if err != nil && !h.confirmWithOwner(r, &in) {
		return false
	}
	*v = in
	return true
}

// setPass copies the fields of a pass into the visit.
func (v *visit) setPass(tok *pass.Token, text string) {
	v.tid, v.rank, v.flags, v.key, v.risk = tok.Tid, tok.Rank, tok.Flags&^pass.Open, tok.BrowserKey, tok.Risk
	v.pass, v.renewal, v.edition, v.provisional = text, tok.Renewal, tok.Edition, tok.Flags&pass.Open != 0
	v.issued, v.expires = tok.Issued.UnixMilli(), tok.Expires.UnixMilli()
}

// confirmWithOwner has a pass renewed that only the owner can vouch for.
func (h *Handler) confirmWithOwner(r *http.Request, v *visit) bool {
	if h.RenewAuto || v.provisional {
		return h.refreshPass(r, v, h.purpose(r, v), 0)
	}
	s, err := h.renew(r.Context(), *v, 0)
	if errors.Is(err, room.ErrStay) {
		return true // it lives, and is as long as it may be
	}
	return err == nil && h.issuePass(v, s) == nil
}

// maxTokens is what a request may bring of one kind: in its Authorization header, and in the cookies of two names.
const maxTokens = 1 + 2*request.MaxCookies

// appendTokens appends the texts that may be tokens of one kind, the Authorization header first.
func (h *Handler) appendTokens(r *http.Request, list []string, secureName, plainName string) []string {
	if text, ok := request.HeaderToken(r); ok {
		list = append(list, text)
	}
	list = request.AppendCookies(list, r, secureName)
	if !request.IsSecure(r) { // on a connection that is safe only the names that a browser guards are read
		list = request.AppendCookies(list, r, plainName)
	}
	return list
}

// bound reports whether the place is bound to a browser's key.
func (v *visit) bound() bool { return v.place != "" && v.flags&pass.Unbound == 0 }

// turnOver reports whether the place has a new rank because its visitor's time inside was over.
func (v *visit) turnOver() bool { return v.place != "" && v.flags&pass.TurnOver != 0 }

// inDraw reports whether the room's owner has stored that this place of the lobby will be drawn. The place itself says
// so, at every edge.
func (v *visit) inDraw() bool { return v.place != "" && v.rank == 0 && v.flags&pass.InDraw != 0 }

// slow reports whether the place is in the slow lane.
func (v *visit) slow() bool { return v.place != "" && room.RankClass(v.rank) == room.ClassSlow }

// reference is what somebody who is held up quotes to the organiser: the first digits of the place's id, the mark of
// its network, and the number of the rule that suspects it. It is empty for all others.
func (v *visit) reference() string {
	if !v.slow() && !v.verdict.Open {
		return ""
	}
	return hex.EncodeToString(v.tid[:4]) + "-" + hex.EncodeToString(v.network[:]) + "-" +
		hex.EncodeToString([]byte{v.risk})
}
