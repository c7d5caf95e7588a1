package caddymodule

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"image/png"
	"net/http"
	"time"

	"github.com/boombuler/barcode/qr"

	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/page"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// A handover moves a place to another device: one device shows a code, and the visitor enters it on the other (see
// room.Room.Offer and Handover). The owner receives only a digest of the code. It rate limits wrong codes across all
// visitors, because an attacker has many addresses.

// codeDigest returns the digest by which the owner identifies a handover code, the code with which a visitor moves a
// place to another device.
func (h *Handler) codeDigest(edition uint16, c pass.HandoverCode) (d room.Digest) {
	return room.Digest(h.keeper.Keys().HandoverCodes(h.Room, edition).Digest(c)[:len(d)])
}

// parseHandoverCode parses a handover code typed by a visitor, and returns it with the room's current edition.
func (h *Handler) parseHandoverCode(text string) (c pass.HandoverCode, edition uint16, err error) {
	edition, ready := h.keeper.Edition()
	if !ready || h.keeper.Keys() == nil {
		return 0, 0, host.ErrNotReady
	}
	c, err = h.keeper.Keys().HandoverCodes(h.Room, edition).Read(text)
	return c, edition, err
}

// offerJSON is the response of the offer endpoint.
type offerJSON struct {
	Code       string `json:"code"`
	ExpiresInS int64  `json:"expires_in_s"`
	Link       string `json:"link,omitempty"` // opens the page on the other device with the code filled in
	// QR is Link as a QR code: a PNG data URL without the quiet zone, which the page must add.
	QR string `json:"qr,omitempty"`
}

// serveOffer issues a handover code, with which the visitor can move the place to another device. It replaces any
// earlier code. If the request already has a code, serveOffer only reports whether that code is still pending.
func (h *Handler) serveOffer(w http.ResponseWriter, r *http.Request) {
	in, ok := h.readInput(w, r)
	if !ok {
		return
	}
	v := h.readVisit(r)
	if v.place == "" {
		h.writeNoPlace(w)
		return
	}
	// A place from a first page load settles with its next request, which may be this one.
	if err := h.retrySettle(r, &v, &in); err != nil {
		h.writeError(w, err)
		return
	}
	if v.placeChanged {
		h.setPlace(w, r, v)
	}
	code, left, err := h.offerPlace(r.Context(), &v, &in)
	if err != nil {
		h.rejectHandover(w, r, &v, &in, err)
		return
	}
	if in.form {
		h.renderPage(w, r, v, h.queueStatus(v), h.safeReturn(in.back),
			func(d *page.Data) { d.State, d.Code, d.NoJSRefreshSeconds = "code", code.String(), 0 })
		return
	}
	out := offerJSON{Code: code.String(), ExpiresInS: int64(left / time.Second)}
	if in.Code == "" {
		metrics.handovers.WithLabelValues(h.Room, "offered").Inc()
		out.Link = h.handoverLink(r, in.Return, out.Code)
		out.QR = drawQR(out.Link)
	}
	respond.JSON(w, http.StatusOK, out)
}

// offerPlace registers a handover offer with the owner, and returns its code and remaining time. If the request body
// already has a code, offerPlace only checks that existing offer, and requires no signature.
func (h *Handler) offerPlace(ctx context.Context, v *visit,
	in *input) (code pass.HandoverCode, left time.Duration, err error) {
	if v.unsettled() {
		return 0, 0, errUnsettled
	}
	edition, checkOnly := v.edition, in.Code != ""
	if checkOnly {
		code, edition, err = h.parseHandoverCode(in.Code)
	} else if err = h.verifyDeviceSignature(v, in, offerPrefix); err == nil {
		code = h.keeper.Keys().HandoverCodes(h.Room, edition).New()
	}
	if err != nil {
		return 0, 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, ownerTimeout)
	defer cancel()
	place := room.Place{Tid: v.tid, Rank: v.rank, Handed: v.handovers, Flags: byte(v.flags), Risk: v.risk}
	left, err = h.keeper.Owner().Offer(ctx, place, h.codeDigest(edition, code), checkOnly)
	return code, left, err
}

// handoverLink returns the link for the other device. The code is in the fragment, which keeps it out of server logs.
func (h *Handler) handoverLink(r *http.Request, back, code string) string {
	return request.Origin(r) + h.safeReturn(back) + "#place=" + code
}

// drawQR returns a data URL of a QR code with one pixel per module, or "" if text is too long.
func drawQR(text string) string {
	symbol, err := qr.Encode(text, qr.M, qr.Auto)
	if err != nil {
		return ""
	}
	var b bytes.Buffer
	if err := png.Encode(&b, symbol); err != nil {
		return ""
	}
	return "data:image/png;base64," + base64.StdEncoding.EncodeToString(b.Bytes())
}

// serveHandover replaces the visitor's place with the place offered under a handover code. It also accepts access
// codes, because the page has a single field for both kinds.
func (h *Handler) serveHandover(w http.ResponseWriter, r *http.Request) {
	in, ok := h.readInput(w, r)
	if !ok {
		return
	}
	v, err := h.takeOver(r, h.readVisit(r), &in)
	if err != nil {
		h.rejectHandover(w, r, &v, &in, err)
		return
	}
	metrics.handovers.WithLabelValues(h.Room, "taken").Inc()
	h.setPlace(w, r, v)
	if in.form {
		w.Header().Set("Cache-Control", "no-store, private")
		http.Redirect(w, r, h.safeReturn(in.back), http.StatusSeeOther)
		return
	}
	h.writePlace(w, r, v, in.Return)
}

// rejectHandover responds to a failed offer or handover with a problem document, or with the page for a form.
func (h *Handler) rejectHandover(w http.ResponseWriter, r *http.Request, v *visit, in *input, err error) {
	metrics.handovers.WithLabelValues(h.Room, "refused").Inc()
	switch {
	case errors.Is(err, errSignatureMissing), errors.Is(err, errChallengeInvalid), errors.Is(err, errSignatureInvalid),
		errors.Is(err, errOtherBrowser):
		h.rejectSignature(w, r, v, in, err)
	case in.form:
		_, text, _ := handoverProblem(err)
		v.moved = errors.Is(err, room.ErrHandedOver)
		h.renderPage(w, r, *v, h.queueStatus(*v), h.safeReturn(in.back), func(d *page.Data) {
			d.Trouble, d.NoJSRefreshSeconds = text, 0 // a refresh would hide the message
		})
	default:
		h.writeError(w, err)
	}
}

// takeOver redeems the handover code in the request, and returns the visit with the place that it received.
func (h *Handler) takeOver(r *http.Request, v visit, in *input) (visit, error) {
	if v.pass != "" {
		return v, errInsideHere
	}
	if _, _, err := h.parseAccessCode(in.Code); err == nil {
		return h.joinQueue(r, v, in)
	}
	code, edition, err := h.parseHandoverCode(in.Code)
	if err != nil {
		return v, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), ownerTimeout)
	defer cancel()
	p, err := h.keeper.Owner().Handover(ctx, h.codeDigest(edition, code), deviceDigest(in))
	if err != nil {
		return v, err
	}
	v = visit{tid: p.Tid, rank: p.Rank, risk: p.Risk, handovers: p.Handed, key: in.device.Short(), edition: edition}
	v.flags = pass.Flags(p.Flags) &^ (pass.Unbound | pass.NoJS)
	if !in.device.Known() {
		v.flags |= pass.Unbound
	}
	if in.form {
		v.flags |= pass.NoJS
	}
	if v.unsettled() { // an older edge stored this offer; the wait restarts on this device
		v.since = h.keeper.Now()
		h.keeper.Opened(v.since)
	}
	if v.rank == 0 {
		v.rank = h.keeper.Drawn(v.tid)
	}
	return v, h.signPlace(&v)
}

// errInsideHere rejects a handover to a device that has a valid pass.
var errInsideHere = errors.New("this device is already admitted: use the code after its pass has expired")

// errUnsettled rejects a handover offer for a place that has not passed the bot filter.
var errUnsettled = errors.New("the place is not settled yet")

// deviceDigest identifies the device that redeems a handover code, by its key or nonce, so that a retry from that
// device is idempotent. Without either, the digest is random.
func deviceDigest(in *input) (d room.Digest) {
	switch {
	case in.device.Known():
		thumb := in.device.Print()
		copy(d[:], thumb[:])
	case in.Nonce != "":
		sum := sha256.Sum256([]byte(in.Nonce))
		copy(d[:], sum[:])
	default:
		_, _ = rand.Read(d[:]) // never fails
	}
	return d
}
