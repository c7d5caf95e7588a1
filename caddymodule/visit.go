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

// visit holds the verified place and pass of a request, and the changes made to them while it is handled.
type visit struct {
	tid          room.Tid
	rank         uint64
	flags        pass.Flags
	key          [8]byte // thumbprint of the browser key to which the place is bound, or zero
	risk         byte
	network      [4]byte           // mark of the network that the place came from
	since        time.Time         // unsettled place: start of its wait, usually its creation time
	due          time.Time         // unsettled place: earliest time at which it can settle; zero if not scheduled
	tooNew       bool              // the visitor's account fails the Since check
	verdict      botfilter.Verdict // unsettled place: the bot filter's remaining requirements
	handovers    uint16            // number of times that the place was handed over
	moved        bool              // the owner reported that another device has the place
	place        string            // valid place token, or ""
	pass         string            // valid pass token, or ""
	renewal      uint16            // the pass's renewal counter
	edition      uint16            // the room's edition
	cookie       bool              // the place came in a cookie, so the client keeps cookies
	placeChanged bool              // the place is new or changed, so its cookie must be set
	renewed      *room.Session     // the session of a new pass whose cookie must be set, or nil

	issued, expires int64       // the pass's validity, in Unix milliseconds
	provisional     bool        // the pass comes from a direct admission, and is not confirmed yet
	byHeader        bool        // the pass came in the Authorization header
	direct          bool        // this request was admitted directly, so the client has not presented the pass
	lastPass        *pass.Token // an authentic but no longer valid pass of this edition from a cookie, or nil
	route           route
}

// readVisit reads the request's pass and place. It ignores tokens that are invalid or from another edition.
func (h *Handler) readVisit(r *http.Request) visit {
	v := h.readPass(r)
	h.readPlace(r, &v)
	return v
}

// readPass reads only the request's pass, which is all that an admitted request needs.
func (h *Handler) readPass(r *http.Request) (v visit) {
	keys := h.keeper.Keys()
	if keys == nil {
		return v
	}
	var tok pass.Token
	var found [maxTokens]string
	_, inHeader := request.HeaderToken(r)
	for i, text := range h.appendTokens(r, found[:0], h.names.securePass, h.names.plainPass) {
		if keys.Verify(text, pass.Pass, h.keeper.Number, time.Time{}, &tok) != nil { // acceptPass checks the expiry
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

// readPlace adds the request's first acceptable place to v.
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

// acceptPlace stores a place token in v and returns true if it is valid, is from the current edition, and belongs to
// the same visitor as v's pass, if any.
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
		return false // it never entered the draw, so it expired with the lobby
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

// acceptPass stores an authentic pass in v and returns true if its session is active. If the pass was issued before
// both this edge and the owner started, the edge cannot know whether it was revoked, and checks with the owner.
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

// confirmWithOwner reports whether the owner accepts v's pass. The check also renews the pass.
func (h *Handler) confirmWithOwner(r *http.Request, v *visit) bool {
	if h.RenewAuto || v.provisional {
		return h.refreshPass(r, v, h.purpose(r, v), 0)
	}
	s, err := h.renew(r.Context(), *v, 0)
	if errors.Is(err, room.ErrStay) {
		return true // the pass is valid, but cannot be extended further
	}
	return err == nil && h.issuePass(v, s) == nil
}

// maxTokens is the maximum number of candidate tokens: the Authorization header, and the cookies of two names.
const maxTokens = 1 + 2*request.MaxCookies

// appendTokens appends the request's candidate tokens to list, starting with the Authorization header.
func (h *Handler) appendTokens(r *http.Request, list []string, secureName, plainName string) []string {
	if text, ok := request.HeaderToken(r); ok {
		list = append(list, text)
	}
	list = request.AppendCookies(list, r, secureName)
	if !request.IsSecure(r) { // over TLS, trust only the prefixed names, which browsers protect
		list = request.AppendCookies(list, r, plainName)
	}
	return list
}

// bound reports whether the place is bound to a browser's key.
func (v *visit) bound() bool { return v.place != "" && v.flags&pass.Unbound == 0 }

// turnOver reports whether the visitor was requeued after reaching the time limit for staying admitted.
func (v *visit) turnOver() bool { return v.place != "" && v.flags&pass.TurnOver != 0 }

// inDraw reports whether the owner has entered this lobby place in the draw. The flag is stored in the token.
func (v *visit) inDraw() bool { return v.place != "" && v.rank == 0 && v.flags&pass.InDraw != 0 }

// slow reports whether the place is in the slow lane, the low-priority queue for suspected bots.
func (v *visit) slow() bool { return v.place != "" && room.RankClass(v.rank) == room.ClassSlow }

// reference returns the support reference shown to a visitor whom the bot filter delays, or "" for other visitors. It
// consists of a prefix of the visitor ID, the network's short hash and the index of the Suspect rule.
func (v *visit) reference() string {
	if !v.slow() && !v.verdict.Open {
		return ""
	}
	return hex.EncodeToString(v.tid[:4]) + "-" + hex.EncodeToString(v.network[:]) + "-" +
		hex.EncodeToString([]byte{v.risk})
}
