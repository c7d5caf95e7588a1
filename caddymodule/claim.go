package caddymodule

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"ticketrush/caddymodule/internal/respond"
	"ticketrush/pass"
	"ticketrush/room"
)

// passJSON is the response of the claim and renew endpoints for an admitted visitor.
type passJSON struct {
	State      room.Standing `json:"state"`
	Pass       string        `json:"pass"`
	ExpiresAt  string        `json:"expires_at"`
	ExpiresInS int64         `json:"expires_in_s"`
	Renewal    uint16        `json:"renewal"`
	TurnS      int64         `json:"turn_s,omitempty"` // seconds until the turn ends; set only while others wait
	Return     string        `json:"return"`
}

// queuedJSON is the response of the claim endpoint for a visitor who must keep waiting.
type queuedJSON struct {
	Rank       string        `json:"rank"` // changes when the visitor's turn is over
	State      room.Standing `json:"state"`
	Position   int64         `json:"position"`
	WaitS      int64         `json:"wait_s"`
	NextPollMs int64         `json:"next_poll_ms"`
	Challenge  string        `json:"challenge,omitempty"` // to be signed in the next claim of a bound place
	Settled    bool          `json:"settled"`             // the place has passed the bot filter
	Settle     *settleJSON   `json:"settle,omitempty"`
	TurnOver   bool          `json:"turn_over,omitempty"` // the rank changed because the turn ended
}

// serveClaim exchanges a place for a pass, if the frontier has reached it and a slot is free.
func (h *Handler) serveClaim(w http.ResponseWriter, r *http.Request) {
	in, ok := h.readInput(w, r)
	if !ok {
		return
	}
	v := h.readVisit(r)
	if v.place == "" {
		metrics.claims.WithLabelValues(h.Room, "no_place").Inc()
		h.writeNoPlace(w)
		return
	}
	if err := h.verifyDeviceSignature(&v, &in, claimPrefix); err != nil {
		metrics.claims.WithLabelValues(h.Room, "unproven").Inc()
		h.rejectSignature(w, r, &v, &in, err)
		return
	}
	var s room.Session
	granted, err := false, h.retrySettle(r, &v, &in)
	if err == nil && !v.unsettled() {
		s, granted, err = h.claim(r.Context(), &v)
	}
	if err != nil {
		metrics.claims.WithLabelValues(h.Room, "refused").Inc()
		if in.form && errors.Is(err, room.ErrHandedOver) { // the waiting page explains the error
			http.Redirect(w, r, h.safeReturn(in.back), http.StatusSeeOther)
			return
		}
		h.writeError(w, err)
		return
	}
	if granted {
		metrics.claims.WithLabelValues(h.Room, "granted").Inc()
	} else {
		metrics.claims.WithLabelValues(h.Room, "not_yet").Inc()
	}
	if v.placeChanged {
		h.setPlace(w, r, v)
	}
	switch {
	case in.form:
		if granted {
			h.setPass(w, r, v, s)
		}
		w.Header().Set("Cache-Control", "no-store, private")
		http.Redirect(w, r, h.safeReturn(in.back), http.StatusSeeOther)
	case granted:
		h.writePass(w, r, http.StatusCreated, v, s)
	default:
		view := h.queueStatus(v)
		h.setStatusHeaders(w, view)
		respond.JSON(w, http.StatusAccepted, queuedJSON{
			strconv.FormatUint(v.rank, 10), view.Standing, view.Position, int64(view.Wait / time.Second),
			jitter(view.NextPoll).Milliseconds(), h.challenge(&v),
			!v.unsettled(), h.settleRequirements(&v, in.Return), v.turnOver(),
		})
	}
}

// claimWait is how long the owner keeps a claim pending before the client must retry. Claims with lower ranks can
// overtake it meanwhile.
const claimWait = 1500 * time.Millisecond

// ownerTimeout limits a call to the room's owner on behalf of a visitor.
const ownerTimeout = 3 * time.Second

func claimOf(v *visit) room.Claim {
	return room.Claim{Tid: v.tid, Rank: v.rank, Until: time.Now().Add(claimWait), Handed: v.handovers}
}

// claim requests a pass from the owner. A granted session is durable. If the owner assigns a new rank instead, v gets a
// newly signed place.
func (h *Handler) claim(ctx context.Context, v *visit) (s room.Session, granted bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, claimWait+ownerTimeout)
	defer cancel()
	if v.rank == 0 {
		return s, false, nil
	}
	c, err := h.keeper.Owner().Claim(ctx, claimOf(v))
	if err != nil {
		return s, false, err
	}
	if c.Moved != 0 {
		// A lobby place also gets a new rank if it missed the draw, which is not the end of a turn.
		if room.RankClass(v.rank) != room.ClassLobby && !c.Lapsed {
			v.flags |= pass.TurnOver
		}
		v.rank = c.Moved
		return s, false, h.signPlace(v)
	}
	return c.Session, c.Granted, nil
}

// verifyDeviceSignature checks that a claim or handover offer comes from the browser to which the place is bound. It
// returns nil for an unbound place. The signed text starts with the prefix, so that a signature is valid for one
// purpose only.
func (h *Handler) verifyDeviceSignature(v *visit, in *input, prefix string) error {
	keys := h.keeper.Keys()
	switch {
	case !v.bound():
		return nil
	case !in.device.Known() || in.Signature == "" || keys == nil:
		return errSignatureMissing
	case in.device.Short() != v.key:
		return errOtherBrowser
	}
	var tok pass.Token
	err := keys.Verify(in.Challenge, pass.Challenge, h.keeper.Number, h.keeper.Now(), &tok)
	if err != nil || tok.Edition != v.edition || room.Tid(tok.Tid) != v.tid || tok.BrowserKey != v.key {
		return errChallengeInvalid
	}
	if !in.device.Signed(prefix+in.Challenge, in.Signature) {
		return errSignatureInvalid
	}
	return nil
}

// challenge returns a short-lived token that the browser signs to prove that it holds the private key to which the
// place is bound. It returns "" if the place is not bound to a key.
func (h *Handler) challenge(v *visit) string {
	keys := h.keeper.Keys()
	if !v.bound() || keys == nil {
		return ""
	}
	now := h.keeper.Now()
	text, err := keys.Sign(&pass.Token{
		Type: pass.Challenge, Room: h.keeper.Number, Edition: v.edition, Tid: v.tid, BrowserKey: v.key, Issued: now,
		Expires: now.Add(challengeTTL),
	})
	if err != nil {
		return ""
	}
	return text
}

// signPass returns the pass token for a session. The result is deterministic.
func (h *Handler) signPass(v visit, s room.Session) (string, error) {
	flags := v.flags &^ pass.Open
	if s.Provisional {
		flags |= pass.Open
	}
	return h.keeper.Keys().Sign(&pass.Token{
		Type: pass.Pass, Flags: flags, Room: h.keeper.Number, Edition: v.edition,
		Renewal: s.Renewal, Tid: v.tid, Rank: s.Rank,
		Issued: time.UnixMilli(s.Issued), Expires: time.UnixMilli(s.Expires), BrowserKey: v.key, Risk: v.risk,
	})
}

func (h *Handler) writePass(w http.ResponseWriter, r *http.Request, status int, v visit, s room.Session) {
	text, err := h.signPass(v, s)
	if err != nil {
		h.writeNotReady(w)
		return
	}
	left := h.keeper.Until(s.Expires)
	h.setPassCookie(w, r, text, s.Expires)
	w.Header().Set("Wr-State", "admitted")
	turn := int64(0)
	if s.TurnEnds != 0 {
		turn = max(1, int64(h.keeper.Until(s.TurnEnds)/time.Second))
	}
	respond.JSON(w, status, passJSON{
		State: room.StandingAdmitted, Pass: text, ExpiresAt: time.UnixMilli(s.Expires).UTC().Format(time.RFC3339),
		ExpiresInS: int64(left / time.Second),
		Renewal:    s.Renewal, Return: h.Return, TurnS: turn,
	})
}

func (h *Handler) serveRenew(w http.ResponseWriter, r *http.Request) {
	in, ok := h.readInput(w, r)
	if !ok {
		return
	}
	v := h.sessionVisit(r)
	if v.pass == "" {
		h.writeError(w, room.ErrNotInside)
		return
	}
	if v.provisional {
		h.refreshPass(r, &v, room.PurposePresented, 0)
	}
	if v.placeChanged {
		h.setPlace(w, r, v)
	}
	renew := h.renew
	if in.MoreTime {
		renew = h.extendTurn
	}
	s, err := renew(r.Context(), v, 0)
	if err != nil {
		h.writeError(w, err)
		return
	}
	h.writePass(w, r, http.StatusOK, v, s)
}

// renew extends a valid pass by ttl, or by the room's default if ttl is 0. The result is durable.
func (h *Handler) renew(ctx context.Context, v visit, ttl time.Duration) (room.Session, error) {
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	return h.keeper.Owner().Renew(ctx, v.tid, v.renewal, ttl)
}

// extendTurn is like renew, but also extends the visitor's turn, the time limit on staying admitted while others wait.
func (h *Handler) extendTurn(ctx context.Context, v visit, _ time.Duration) (room.Session, error) {
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	return h.keeper.Owner().MoreTime(ctx, v.tid, v.renewal)
}

func (h *Handler) serveLeave(w http.ResponseWriter, r *http.Request) {
	in, ok := h.readInput(w, r)
	if !ok {
		return
	}
	v := h.sessionVisit(r)
	if v.pass == "" && v.place == "" {
		h.writeNoPlace(w)
		return
	}
	// Only a pass can end a session. A place alone may be a copy, or may have been handed over.
	if v.pass != "" {
		if err := h.leave(r.Context(), v, true); err != nil {
			h.writeError(w, err)
			return
		}
	} else if !v.bound() {
		h.keeper.Forget(v.tid)
	}
	h.clearCookie(w, r, h.names.securePass, h.names.plainPass)
	h.clearCookie(w, r, h.names.securePlace, h.names.plainPlace)
	h.clearCookie(w, r, h.names.public, h.names.public)
	w.Header().Set("Cache-Control", "no-store, private")
	if in.form {
		to := h.base + "/page"
		if h.events.Slug(in.back) != "" { // stay with the visitor's event
			to += "?return=" + url.QueryEscape(in.back)
		}
		http.Redirect(w, r, to, http.StatusSeeOther)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// leave durably ends the visitor's session. If the place parameter is true, the visitor also loses the queue position.
func (h *Handler) leave(ctx context.Context, v visit, place bool) error {
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	leave := h.keeper.Owner().Leave
	if place {
		leave = h.keeper.Owner().GiveUp
	}
	if err := leave(ctx, v.tid); err != nil {
		return err
	}
	if place {
		h.keeper.Forget(v.tid)
	}
	h.keeper.Refresh(ctx) // this edge rejects the pass from now on, and other edges after their next sync
	return nil
}

// revoke ends the visitor's session and bans the visitor for the TTL of a place.
func (h *Handler) revoke(ctx context.Context, v visit) error {
	now := h.keeper.Now()
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	if err := h.keeper.Owner().Ban(ctx, v.tid, now.Add(h.placeTTL(now))); err != nil {
		return err
	}
	h.keeper.Refresh(ctx)
	return nil
}

// A place can be bound to a browser. The browser generates a non-extractable P-256 key and joins with the public key,
// whose thumbprint is stored in the place. Each claim must then sign a challenge with that key, so a copied cookie is
// useless elsewhere. The edge keeps no state: the challenge is a short-lived token that identifies the place.
//
// Browsers without WebCrypto or JavaScript get unbound places. Passes are never bound.

// Errors of verifyDeviceSignature. Their text is sent to the client.
var (
	errSignatureMissing = errors.New("this place is bound to a browser, which has to sign a challenge for each claim")
	errChallengeInvalid = errors.New("the challenge has expired or belongs to another place: sign the challenge in " +
		"this response")
	errOtherBrowser     = errors.New("this place is bound to another browser's key")
	errSignatureInvalid = errors.New("the signature does not match the challenge and the place's key")
)

const (
	// challengeTTL is long enough for a slow phone to sign, and too short to stockpile signatures.
	challengeTTL = time.Minute
	// claimPrefix and offerPrefix precede the challenge in the signed text, for domain separation.
	claimPrefix = "ticketrush/claim/v1\n"
	offerPrefix = "ticketrush/offer/v1\n"
)
