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

// The read-only (GET) and mutating (POST) endpoints, by name.
var (
	getEndpoints = map[string]endpoint{
		"place": (*Handler).servePlace, "receipt": (*Handler).serveReceipt, "log/draw": (*Handler).serveDraw,
		"frontier":        (*Handler).serveFrontier,
		"frontier/stream": (*Handler).serveStream, "page": (*Handler).servePage, "stock": (*Handler).serveStock,
		"openapi.yaml": (*Handler).serveContract,
	}
	postEndpoints = map[string]endpoint{
		"join": (*Handler).serveJoin, "claim": (*Handler).serveClaim, "renew": (*Handler).serveRenew,
		"leave": (*Handler).serveLeave,
		"offer": (*Handler).serveOffer, "verify": (*Handler).serveVerify, "handover": (*Handler).serveHandover,
	}
)

// serveEndpoint dispatches a request for /.wr/v1/{room}/{name}.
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

// requirePost reports whether r may change state. It rejects other methods, replayable TLS early data and cross-origin
// requests.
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

// bodyMax is the size limit of an endpoint's request body.
const bodyMax = 16 << 10

// input is the request body of the POST endpoints: JSON from scripts and apps, or a form without JavaScript.
type input struct {
	Nonce     string `json:"nonce"`
	Code      string `json:"code"`      // an access code or a handover code
	Key       string `json:"key"`       // the browser's public key
	Challenge string `json:"challenge"` // from an earlier response, for a bound place
	Signature string `json:"signature"` // signature of Challenge
	Anew      bool   `json:"anew"`      // join: ignore the current place
	Return    string `json:"return"`    // return path for the handover link or the sign-in link
	Work      string `json:"work"`      // solution of the proof of work
	Captcha   string `json:"captcha"`   // CAPTCHA token
	MoreTime  bool   `json:"more_time"` // renew: extend the turn, which is allowed once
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

// serveHealth responds with 200 if new visitors can reach the site through this edge, and with 503 otherwise. With
// `?owner=optional` it is enough that admitted visitors can.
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

// serveVerify lets a backend check a pass, which is sent in the body, the Authorization header or a cookie. It does not
// renew or confirm the pass, and sets no cookie.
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
	if keys == nil || !h.keeper.AcceptsPasses() {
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
	case errors.Is(err, room.ErrOldPass): // report a replaced pass like any other invalid pass
		return room.ErrNotInside
	}
	return err
}
