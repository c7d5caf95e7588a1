package caddymodule

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"ticketrush/caddymodule/internal/respond"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// placeJSON is the response of the join, place and handover endpoints.
type placeJSON struct {
	Tid   string     `json:"tid"`
	Rank  string     `json:"rank"`
	Class room.Class `json:"class"`
	Place string     `json:"place,omitempty"`
	// InDraw means that the owner has durably entered this lobby place in the draw.
	InDraw     bool          `json:"in_draw,omitempty"`
	Bound      bool          `json:"bound"` // the place is bound to a browser's key
	State      room.Standing `json:"state"`
	Position   int64         `json:"position"`
	WaitS      int64         `json:"wait_s"`
	NextPollMs int64         `json:"next_poll_ms"`
	Settled    bool          `json:"settled"` // the place has passed the bot filter
	Settle     *settleJSON   `json:"settle,omitempty"`
	Slow       bool          `json:"slow,omitempty"`
	Reference  string        `json:"reference,omitempty"` // support reference of a delayed visitor
	// Frontier is a summary of the frontier document, if the request has `Wr-Include: frontier`.
	Frontier json.RawMessage `json:"frontier,omitempty"`
}

// includedFrontier returns the summary of the frontier document if r asks for it, which saves a new visitor one
// request. It returns nil during a local passthrough, which only the frontier endpoint reports.
func (h *Handler) includedFrontier(r *http.Request) json.RawMessage {
	if r.Header.Get("Wr-Include") != "frontier" || h.keeper.LocalPassthrough() {
		return nil
	}
	if doc := h.keeper.Frontier(); doc != nil {
		return doc.Summary()
	}
	return nil
}

func (h *Handler) writePlace(w http.ResponseWriter, r *http.Request, v visit, back string) {
	view := h.queueStatus(v)
	h.setStatusHeaders(w, view)
	h.queriedEvent(r).SetHeader(w.Header())
	respond.JSON(w, http.StatusOK, placeJSON{
		Tid: v.tid.String(), Rank: strconv.FormatUint(v.rank, 10), Class: room.RankClass(v.rank), Place: v.place,
		InDraw: v.inDraw(), Bound: v.bound(), State: view.Standing,
		Position: view.Position, WaitS: wholeSeconds(view.Wait), NextPollMs: jitter(view.NextPoll).Milliseconds(),
		Settled: !v.unsettled(), Settle: h.settleRequirements(&v, back), Slow: v.slow(), Reference: v.reference(),
		Frontier: h.includedFrontier(r),
	})
}

// serveJoin responds with the visitor's existing place, or a new place.
func (h *Handler) serveJoin(w http.ResponseWriter, r *http.Request) {
	in, ok := h.readInput(w, r)
	if !ok {
		return
	}
	v, err := h.joinQueue(r, h.readVisit(r), &in)
	if err != nil {
		h.writeError(w, err)
		return
	}
	h.setPlace(w, r, v)
	if in.form {
		w.Header().Set("Cache-Control", "no-store, private")
		http.Redirect(w, r, h.safeReturn(in.back), http.StatusSeeOther)
		return
	}
	h.writePlace(w, r, v, in.Return)
}

// joinQueue returns v with a signed place: the existing place, a new place, or the place granted by an access code.
func (h *Handler) joinQueue(r *http.Request, v visit, in *input) (_ visit, err error) {
	if in.Code != "" {
		if _, _, err := h.parseAccessCode(in.Code); err != nil {
			return v, err // reject a bad code before issuing a place
		}
	}
	if in.Anew {
		v = visit{}
	}
	if v.place == "" {
		flags := pass.Unbound
		if in.form {
			flags |= pass.NoJS
		}
		if v, err = h.newPlace(r, h.visitorID(in), flags); err != nil {
			return v, err
		}
	}
	before := v
	if err := h.bindPlace(&v, &in.device); err != nil {
		return v, err
	}
	if in.Code != "" {
		if err := h.redeemCode(r.Context(), &v, in.Code); err != nil {
			return v, err
		}
	}
	_, account, _ := h.account(r)
	switch {
	case v.unsettled() && v.place == "" && h.Queue == queueWhenFull && v.rank != 0 && in.Code == "" && !account:
		// Settle only when the client presents the place. Otherwise clients without cookies could start a queue.
	case v.unsettled():
		err = h.trySettle(r, &v, in)
	case !v.inDraw() && v.rank == 0 && h.keeper.Phase() == room.PhaseLobby:
		// The owner never confirmed this lobby place. Registering it again is safe, because the draw's list is a set.
		err = h.markSettled(r, &v, false)
	}
	if err != nil {
		return v, err
	}
	if v != before || v.place == "" {
		err = h.signPlace(&v)
	}
	return v, err
}

func randomTid() (tid room.Tid) {
	_, _ = rand.Read(tid[:]) // never fails
	return tid
}

// visitorID derives a visitor ID from the browser's key or nonce, so that it is the same across tabs, retries and
// edges. Without either, the ID is random.
func (h *Handler) visitorID(in *input) (tid room.Tid) {
	keys := h.keeper.Keys()
	if keys == nil || !in.device.Known() && in.Nonce == "" {
		return randomTid()
	}
	mac := hmac.New(sha256.New, keys.Lasting("tid/"+h.Room, 32))
	if in.device.Known() {
		mac.Write([]byte("key\x00")) // the prefix cannot occur in a nonce
		thumb := in.device.Print()
		mac.Write(thumb[:])
	} else {
		mac.Write([]byte(in.Nonce))
	}
	return room.Tid(mac.Sum(nil)[:len(tid)])
}

// lobbyTimeout limits how long a lobby join waits for the owner to store it. The page retries after a timeout.
// It is a variable so that tests can raise it.
var lobbyTimeout = 2 * time.Second

// signPlace signs the place token, stores it in v, and marks its cookie to be set.
func (h *Handler) signPlace(v *visit) (err error) {
	kind, now := pass.Queued, h.keeper.Now()
	if v.rank == 0 {
		kind = pass.Lobby
	}
	issued, expires := now, now.Add(h.placeTTL(now))
	if v.unsettled() {
		issued, expires = v.since, v.openExpiry()
	}
	v.place, err = h.keeper.Keys().Sign(&pass.Token{
		Type: kind, Flags: v.flags, Room: h.keeper.Number, Edition: v.edition, Renewal: v.handovers, Tid: v.tid, Rank: v.rank,
		BrowserKey: v.key, Risk: v.risk, Network: v.network,
		Issued: issued, Expires: expires,
	})
	v.placeChanged = true
	return err
}

// placeTTL returns the TTL of a place issued at the given time. Time before the sale opens does not count against the
// TTL, and the place stays valid until the sale has ended.
func (h *Handler) placeTTL(now time.Time) time.Duration {
	ttl := time.Duration(h.Place)
	opens, ends := h.keeper.Sale()
	if opens.After(now) {
		ttl += opens.Sub(now)
	}
	if !ends.IsZero() {
		ttl = max(ttl, ends.Sub(now)+time.Hour)
	}
	return ttl
}

// bindPlace binds an unbound place to the browser key k, so that only that browser can claim its pass. The caller must
// sign the place afterwards. The visitor ID is kept; otherwise, binding copies of one place to different keys would
// create many places.
func (h *Handler) bindPlace(v *visit, k *pass.DeviceKey) error {
	switch {
	case !k.Known():
		return nil
	case v.bound() && v.key != k.Short():
		return errOtherBrowser
	case v.bound():
		return nil
	}
	v.key, v.flags = k.Short(), v.flags&^(pass.Unbound|pass.NoJS)
	return nil
}

// parseAccessCode verifies an access code and returns its serial number and use limit. Only the owner counts uses.
func (h *Handler) parseAccessCode(text string) (serial uint32, uses int, err error) {
	edition, ready := h.keeper.Edition()
	if !ready || h.keeper.Keys() == nil {
		return 0, 0, host.ErrNotReady
	}
	return h.keeper.Keys().AccessCodes(h.Room, edition).Read(text)
}

// redeemCode redeems an access code and gives v the granted rank, unless v's current rank is earlier in the queue.
func (h *Handler) redeemCode(ctx context.Context, v *visit, text string) error {
	serial, uses, err := h.parseAccessCode(text)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	rank, err := h.keeper.Owner().Redeem(ctx, v.tid, serial, uses)
	if err != nil {
		return err
	}
	if v.rank != 0 && v.rank <= rank {
		return nil
	}
	v.rank = rank
	h.keeper.RequestSync()
	return nil
}

func (h *Handler) servePlace(w http.ResponseWriter, r *http.Request) {
	if h.keeper.Keys() == nil {
		h.writeNotReady(w)
		return
	}
	v := h.readVisit(r)
	if v.place == "" && v.pass == "" {
		h.writeNoPlace(w)
		return
	}
	if err := h.retrySettle(r, &v, &input{}); err != nil {
		h.writeError(w, err)
		return
	}
	if v.placeChanged {
		h.setPlace(w, r, v)
	}
	h.writePlace(w, r, v, r.URL.Query().Get("return"))
}
