package caddymodule

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"ticketrush/caddymodule/line"
	"ticketrush/pass"
	"ticketrush/room"
)

// refreshWait limits how long a request with a valid pass waits for a renewal before it proceeds with the old pass.
// It is a variable so that tests can raise it.
var refreshWait = 250 * time.Millisecond

// refresh updates the request's pass with the owner. It confirms a provisional pass, one that was issued without
// queueing and is presented for the first time. With `renew auto` it also renews a pass after a quarter of its TTL, and
// replaces an expired pass whose session is still active.
func (h *Handler) refresh(r *http.Request, v *visit) {
	switch {
	case v.pass == "":
		if h.mayReplace(v) {
			wait := refreshWait
			if protected, _ := h.protects(r); protected {
				wait = 0
			}
			h.replaceExpired(r, v, wait)
		}
	case v.provisional:
		h.refreshPass(r, v, h.purpose(r, v), refreshWait)
	case h.RenewAuto && h.keeper.Now().UnixMilli() >= v.issued+(v.expires-v.issued)/4 && h.isActivity(r, v):
		h.refreshPass(r, v, room.PurposeActivity, refreshWait)
	}
}

// isActivity reports whether r counts as activity for `renew auto`.
func (h *Handler) isActivity(r *http.Request, v *visit) bool {
	return h.RenewAuto && !v.byHeader && (len(h.activity) == 0 || h.matches(r, h.activity))
}

func (h *Handler) purpose(r *http.Request, v *visit) room.Purpose {
	if h.isActivity(r, v) {
		return room.PurposeActivity
	}
	return room.PurposePresented
}

// mayReplace reports whether `renew auto` is on and the request has only an expired pass. The owner can replace such a
// pass if the visitor still holds the slot.
func (h *Handler) mayReplace(v *visit) bool {
	return h.RenewAuto && v.pass == "" && v.lastPass != nil && !v.lastPass.Expires.After(h.keeper.Now())
}

// sessionVisit is like readVisit, but first replaces an expired pass whose session is still active.
func (h *Handler) sessionVisit(r *http.Request) visit {
	v := h.readPass(r)
	if h.mayReplace(&v) {
		h.replaceExpired(r, &v, 0)
	}
	if !v.placeChanged {
		h.readPlace(r, &v)
	}
	return v
}

// replaceExpired admits a visitor whose pass has expired although the session continues: an open stream has kept it, or
// the client did not receive the renewed pass.
func (h *Handler) replaceExpired(r *http.Request, v *visit, wait time.Duration) {
	in := *v
	in.setPass(v.lastPass, "")
	if !h.refreshPass(r, &in, h.purpose(r, &in), wait) {
		return
	}
	// The result may be shared with other requests, and may predate a leave that this edge already knows of.
	current := *v.lastPass
	current.Issued, current.Expires = time.UnixMilli(in.issued), time.UnixMilli(in.expires)
	if h.keeper.Alive(&current) == nil {
		*v = in
	}
}

// refreshPass gets the current pass of v's session from the owner, and reports whether that succeeded. If the wait
// parameter is 0, it blocks until the call ends, and issues the pass even if its expiry is unchanged.
func (h *Handler) refreshPass(r *http.Request, v *visit, purpose room.Purpose, wait time.Duration) bool {
	p := line.PassRefresh{Refresh: v.refreshFor(purpose), Wait: wait}
	provisional := v.provisional
	if provisional {
		p.OnConfirm = h.directCounter(r, time.UnixMilli(v.issued))
	}
	s, err := h.keeper.RefreshPass(r.Context(), p)
	switch {
	case err != nil:
		return false
	case wait > 0 && s.Expires == v.expires && !provisional:
		return true // a cookie would only make the response uncacheable
	case h.issuePass(v, s) != nil:
		return false
	case !provisional:
		return true
	}
	if h.readPlace(r, v); v.place == "" || v.unsettled() {
		return h.issuePlace(v, &s) == nil
	}
	return true
}

func (v *visit) refreshFor(purpose room.Purpose) room.Refresh {
	return room.Refresh{Tid: v.tid, Renewal: v.renewal, Issued: v.issued, Purpose: purpose}
}

// issuePass signs the pass of a session and stores it in v. The caller must set the cookie.
func (h *Handler) issuePass(v *visit, s room.Session) error {
	text, err := h.signPass(*v, s)
	if err != nil {
		return err
	}
	v.pass, v.renewed, v.renewal, v.provisional = text, &s, s.Renewal, s.Provisional
	v.issued, v.expires = s.Issued, s.Expires
	return nil
}

// isStream reports whether a response opens a WebSocket, over HTTP/1.1 or later, or an event stream.
func isStream(r *http.Request, status int, header http.Header) bool {
	return status == http.StatusSwitchingProtocols || status == http.StatusOK &&
		(r.Method == http.MethodConnect || strings.HasPrefix(header.Get("Content-Type"), "text/event-stream"))
}

// Minimum intervals between keepSlot's calls, after a success and after a failure.
const (
	streamPauseMin = 100 * time.Millisecond
	streamRetry    = time.Second
)

// keepSlot extends the session of an open stream until ctx or the session ends.
func (h *Handler) keepSlot(ctx context.Context, f room.Refresh, expires int64) {
	pause := streamPauseMin
	for {
		select {
		case <-time.After(max(pause, h.keeper.Until(expires)/4)):
		case <-ctx.Done():
			return
		}
		s, err := h.keeper.RefreshPass(ctx, line.PassRefresh{Refresh: f})
		switch {
		case errors.Is(err, room.ErrNotInside):
			return
		case err != nil:
			pause = streamRetry
		default:
			pause, expires = streamPauseMin, s.Expires
		}
	}
}

// releaseSlot ends the visit after the site has served a request that matches `release`. The visitor loses the place,
// and gets a token that allows reloading that page.
func (h *Handler) releaseSlot(w http.ResponseWriter, r *http.Request, v *visit) error {
	released, err := h.keeper.Release(context.WithoutCancel(r.Context()), v.tid)
	if err != nil {
		return err
	}
	now, until := h.keeper.Now(), time.UnixMilli(released.ReloadUntil)
	text, err := h.keeper.Keys().Sign(&pass.Token{
		Type: pass.Released, Room: h.keeper.Number, Edition: v.edition, Tid: v.tid, Issued: now, Expires: until,
	})
	if err != nil {
		return err
	}
	h.setCookie(w, r, h.names.securePlace, h.names.plainPlace, "", 0, false)
	h.setCookie(w, r, h.names.public, h.names.public, "", 0, true)
	h.setCookie(w, r, h.names.secureReleased, h.names.plainReleased, text, until.Sub(now), false)
	return nil
}

// isReload reports whether a request reloads the page that released its visitor's slot.
func (h *Handler) isReload(r *http.Request) bool {
	keys := h.keeper.Keys()
	if keys == nil || r.Method != http.MethodGet && r.Method != http.MethodHead || !h.matches(r, h.release) {
		return false
	}
	var tok pass.Token
	for _, text := range h.appendTokens(r, nil, h.names.secureReleased, h.names.plainReleased) {
		if keys.Verify(text, pass.Released, h.keeper.Number, h.keeper.Now(), &tok) == nil {
			return true
		}
	}
	return false
}
