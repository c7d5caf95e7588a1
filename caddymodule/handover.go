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

// A visitor moves a place to another device by a code: one device shows it, the visitor types it on the other
// (room.Room.Offer, Handover). The room's owner gets a digest of the code, never the code. It counts wrong codes of all
// visitors together, since an attacker has many addresses.

// codeDigest is what the owner knows of a code.
func (h *Handler) codeDigest(edition uint16, c pass.HandoverCode) (d room.Digest) {
	return room.Digest(h.keeper.Keys().HandoverCodes(h.Room, edition).Digest(c)[:len(d)])
}

// parseHandoverCode reads a code that somebody typed, of the present edition.
func (h *Handler) parseHandoverCode(text string) (c pass.HandoverCode, edition uint16, err error) {
	edition, ready := h.keeper.Edition()
	if !ready || h.keeper.Keys() == nil {
		return 0, 0, host.ErrNotReady
	}
	c, err = h.keeper.Keys().HandoverCodes(h.Room, edition).Read(text)
	return c, edition, err
}

// offerJSON is a code, and how long it is good.
type offerJSON struct {
	Code       string `json:"code"`
	ExpiresInS int64  `json:"expires_in_s"`
	Link       string `json:"link,omitempty"` // to the page on the other device, with the code filled in
	// the link as a picture for a camera, a data URL; without the white border that it needs
	QR string `json:"qr,omitempty"`
}

// serveOffer gives a code for the visitor's place, in place of an earlier one; asked with a code, it says whether that
// still waits.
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

// offerPlace makes the visitor's place wait for a code. With the place's own code it only reports whether it still waits,
// which needs no signature.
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

// handoverLink leads to the page on this site. What comes after # is not sent, so it is in no log.
func (h *Handler) handoverLink(r *http.Request, back, code string) string {
	return request.Origin(r) + h.safeReturn(back) + "#place=" + code
}

// drawQR returns a picture with one pixel for each module; nothing for what no QR code can hold.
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

// serveHandover gives the visitor the place that waits for a code, in place of the one that they have. An access code
// is as good here: who has a code need not know of which kind it is.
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
	h.writePlace(w, v, in.Return)
}

// rejectHandover answers why a place was not handed over: to a form by the page.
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
			d.Trouble, d.NoJSRefreshSeconds = text, 0 // it stays until it is read
		})
	default:
		h.writeError(w, err)
	}
}

// takeOver returns the visit with the place that it took over; with an error the visit as it was.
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
	if v.unsettled() { // offered by an edge of an earlier release: the wait starts again on this device
		v.since = h.keeper.Now()
		h.keeper.Opened(v.since)
	}
	if v.rank == 0 {
		v.rank = h.keeper.Drawn(v.tid)
	}
	return v, h.signPlace(&v)
}

// errInsideHere says why somebody inside takes nobody's place over.
var errInsideHere = errors.New("you are inside already on this device: the code can be used when your pass has ended")

// errUnsettled rejects an offer for a place that the bot filter has not counted yet.
var errUnsettled = errors.New("the place does not count yet")

// deviceDigest identifies a device that retries: by its key, else by its nonce. Without JavaScript each request is another
// device.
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
