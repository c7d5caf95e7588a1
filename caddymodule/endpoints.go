package caddymodule

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"time"

	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/respond"
	"ticketrush/caddymodule/line"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

type endpoint func(*Handler, http.ResponseWriter, *http.Request)

// reads and writes are the endpoints by name: those that are asked by GET, and those that change something.
var (
	getEndpoints = map[string]endpoint{
		"place": (*Handler).servePlace, "receipt": (*Handler).serveReceipt, "log/draw": (*Handler).serveDraw,
		"frontier":        (*Handler).serveFrontier,
		"frontier/stream": (*Handler).serveStream, "page": (*Handler).servePage, "stock": (*Handler).serveStock,
	}
	postEndpoints = map[string]endpoint{
		"join": (*Handler).serveJoin, "claim": (*Handler).serveClaim, "renew": (*Handler).serveRenew,
		"leave": (*Handler).serveLeave,
		"offer": (*Handler).serveOffer, "verify": (*Handler).serveVerify, "handover": (*Handler).serveHandover,
	}
)

// serveEndpoint serves /.wr/v1/{room}/…
func (h *Handler) serveEndpoint(w http.ResponseWriter, r *http.Request, name string) {
	if asset, ok := strings.CutPrefix(name, "assets/"); ok && requireGet(w, r) {
		h.serveAsset(w, r, asset)
		return
	}
	if part, ok := strings.CutPrefix(name, "log/"); ok && part != "draw" {
		if requireGet(w, r) {
			h.serveLog(w, r, part)
		}
		return
	}
	switch {
	case name == "enter":
		h.serveEnter(w, r)
	case getEndpoints[name] != nil:
		if requireGet(w, r) {
			getEndpoints[name](h, w, r)
		}
	case postEndpoints[name] != nil:
		if h.requirePost(w, r) {
			postEndpoints[name](h, w, r)
		}
	case !strings.HasPrefix(name, "assets/"):
		problem.UnknownEndpoint.Write(w)
	}
}

func requireGet(w http.ResponseWriter, r *http.Request) bool {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return true
	}
	rejectMethod(w, "GET, HEAD")
	return false
}

func rejectMethod(w http.ResponseWriter, allow string) {
	w.Header().Set("Allow", allow)
	problem.MethodNotAllowed.WithDetail("Allowed: " + allow).Write(w)
}

// requirePost refuses what must not change anything: other methods, other origins, and requests that may be replays.
func (h *Handler) requirePost(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodPost {
		rejectMethod(w, "POST")
		return false
	}
	if request.IsEarlyData(r) {
		problem.TooEarly.Write(w)
		return false
	}
	if err := h.crossOrigin.Check(r); err != nil {
		problem.CrossOrigin.Write(w)
		return false
	}
	return true
}

// bodyMax bounds what these endpoints read.
const bodyMax = 16 << 10

// input is the body of join, claim, offer and handover: JSON from the page and from apps, a form from the page without
// JavaScript.
type input struct {
	Nonce     string `json:"nonce"`
	Code      string `json:"code"`      // an access code; for offer and handover a place's
	Key       string `json:"key"`       // the browser's public key
	Challenge string `json:"challenge"` // what a claim was to sign
	Signature string `json:"signature"` // of it
	Anew      bool   `json:"anew"`      // join as if there were no place yet
	Return    string `json:"return"`    // where the link of an offer, or of signing in, leads
	Work      string `json:"work"`      // the solution of an open place's calculation
	Captcha   string `json:"captcha"`   // the token of a CAPTCHA
	MoreTime  bool   `json:"more_time"` // renew: the turn lasts longer, once
	Pass      string `json:"pass"`      // verify: the pass to check
	device    pass.DeviceKey
	back      string
	form      bool
}

var nonceText = regexp.MustCompile(`^[A-Za-z0-9_-]{22,128}$`)

func (h *Handler) readInput(w http.ResponseWriter, r *http.Request) (in input, ok bool) {
	reject := func(kind problem.Document, detail string) (input, bool) {
		kind.WithDetail(detail).Write(w)
		return in, false
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyMax))
	if err != nil {
		return reject(problem.TooLarge, fmt.Sprintf("The body may have %d bytes.", bodyMax))
	}
	if request.IsForm(r.Header.Get("Content-Type")) {
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		if err := r.ParseForm(); err != nil {
			return reject(problem.Invalid, "The form is malformed.")
		}
		form := r.PostForm
		verify := struct{ Pass string }{form.Get("pass")}
		_ = json.Unmarshal(body, &verify) // `curl -d` labels JSON as a form
		return input{form: request.PrefersHTML(r), back: form.Get("return"), Code: form.Get("code"), Pass: verify.Pass}, true
	}
	if len(body) == 0 || string(body) == "{}" {
		return in, true
	}
	dec := json.NewDecoder(strings.NewReader(string(body)))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&in); err != nil {
		return reject(problem.Invalid, "The body is not the expected JSON: "+strings.TrimPrefix(err.Error(),
			"json: ")+".")
	}
	if in.Nonce != "" && !nonceText.MatchString(in.Nonce) {
		return reject(problem.Invalid, "nonce has 22 to 128 characters of base64url.")
	}
	if in.Key != "" {
		if in.device, err = pass.ReadDeviceKey(in.Key); err != nil {
			return reject(problem.Invalid, err.Error()+".")
		}
	}
	return in, true
}

// healthJSON is the body of the health endpoint.
type healthJSON struct {
	Healthy        bool   `json:"healthy"`
	Mode           string `json:"mode"`
	OwnerReachable bool   `json:"owner_reachable"`
	AcceptsPasses  bool   `json:"accepts_passes"`
}

// serveHealth responds with 200 while new visitors can get to the site through this edge, and else with 503. With
// `?owner=optional` it is enough that visitors who are inside can.
func (h *Handler) serveHealth(w http.ResponseWriter, r *http.Request) {
	if !requireGet(w, r) {
		return
	}
	health := h.keeper.Health()
	out := healthJSON{Mode: h.effectiveMode(), OwnerReachable: health.OwnerReachable, AcceptsPasses: health.AcceptsPasses}
	out.Healthy = out.Mode != modeEnforce ||
		out.AcceptsPasses && (out.OwnerReachable || r.URL.Query().Get("owner") == "optional")
	status := http.StatusOK
	if !out.Healthy {
		status = http.StatusServiceUnavailable
	}
	respond.JSON(w, status, out)
}

// verifiedJSON describes a valid pass to a backend.
type verifiedJSON struct {
	Valid       bool       `json:"valid"`
	Room        string     `json:"room"`
	Tid         string     `json:"tid"`
	Class       room.Class `json:"class"`
	Risk        byte       `json:"risk"`
	Provisional bool       `json:"provisional"`
	ExpiresAt   string     `json:"expires_at"`
	ExpiresInS  int64      `json:"expires_in_s"`
}

var errNoPass = errors.New(`no pass was sent: want {"pass":"…"}, Authorization: WaitingRoom …, or the pass cookie`)

// serveVerify tells a backend whether a pass is valid. The pass is in the body, the Authorization header or a cookie.
// It renews nothing, confirms nothing and sets no cookie.
func (h *Handler) serveVerify(w http.ResponseWriter, r *http.Request) {
	in, ok := h.readInput(w, r)
	if !ok {
		return
	}
	texts := []string{in.Pass}
	if in.Pass == "" {
		texts = h.appendTokens(r, nil, h.names.securePass, h.names.plainPass)
	}
	var tok pass.Token
	err := errNoPass
	for _, text := range texts {
		if err = h.verifyPass(r, text, &tok); err == nil {
			break
		}
	}
	if err != nil {
		h.writeError(w, err)
		return
	}
	respond.JSON(w, http.StatusOK, verifiedJSON{
		Valid: true, Room: h.Room, Tid: room.Tid(tok.Tid).String(), Class: room.RankClass(tok.Rank), Risk: tok.Risk,
		Provisional: tok.Flags&pass.Open != 0, ExpiresAt: tok.Expires.UTC().Format(time.RFC3339),
		ExpiresInS: int64(tok.Expires.Sub(h.keeper.Now()) / time.Second),
	})
}

func (h *Handler) verifyPass(r *http.Request, text string, tok *pass.Token) error {
	keys := h.keeper.Keys()
	if keys == nil || !h.keeper.Lets() {
		return host.ErrNotReady
	}
	if err := keys.Verify(text, pass.Pass, h.keeper.Number, h.keeper.Now(), tok); err != nil {
		return err
	}
	err := h.keeper.Alive(tok)
	if errors.Is(err, room.ErrUnsure) {
		var v visit
		v.setPass(tok, text)
		_, err = h.keeper.RefreshPass(r.Context(), line.PassRefresh{Refresh: v.refreshFor(room.PurposeVerify)})
	}
	switch {
	case errors.Is(err, line.ErrOldOwner):
		return host.ErrNotReady
	case errors.Is(err, room.ErrOldPass): // to a backend, a replaced pass is like any other that has ended
		return room.ErrNotInside
	}
	return err
}
