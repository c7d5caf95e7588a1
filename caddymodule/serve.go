package caddymodule

import (
	"net/http"
	"strings"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/cors"
	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/upstream"
	"ticketrush/room"
)

// ServeHTTP decides, then acts. Without a living pass nobody gets to a protected path.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler) error {
	vars := request.Vars(r)
	stripIncoming(r, vars)
	if vars[roomVar] == nil {
		addPlaceholders(r, vars)
	}
	rest, ours := strings.CutPrefix(r.URL.Path, h.base)
	switch {
	case !ours || !strings.HasPrefix(rest, "/"):
		return h.guard(w, r, next, vars, routeSite)
	// Proxies and load balancers call these three by the edge's address, which need not be within cookie_domain.
	case rest == "/check":
		return h.serveCheck(w, r)
	case rest == "/wait":
		return h.serveWait(w, r)
	case rest == "/health":
		h.serveHealth(w, r)
	case !cors.Handle(h.Origins, w, r) && (rest == "/verify" || !h.rejectWrongHost(w, r)):
		h.serveEndpoint(w, r, rest[1:])
	}
	return nil
}

// guard passes a request for the site on to next, or responds in its place.
func (h *Handler) guard(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler, vars map[string]any,
	route route) error {
	if bypasses, err := h.bypasses(r); err != nil || bypasses {
		if err != nil {
			return err
		}
		h.recordDecision(r, "bypassed")
		h.hideCookies(r)
		return next.ServeHTTP(w, r)
	}
	v := h.readPass(r)
	v.route = route
	vars[roomVar] = h.roomName
	h.exposeAccountToken(r, vars)
	if h.refresh(r, &v); v.pass != "" {
		h.admitted.Inc()
		return h.forward(w, r, next, v, vars)
	}
	vars["waiting_room.state"] = "none"
	h.readPlace(r, &v)
	mode := h.effectiveMode()
	if mode != modeEnforce {
		vars[modeVar] = mode
	}
	cookies := h.hideCookies(r)
	protected, err := h.protects(r)
	switch {
	case err != nil:
		return err
	case r.Method == http.MethodOptions || !protected:
		return newSiteWriter(w, r, h, v).serve(next)
	case mode == modeEnforce && h.rejectWrongHost(w, r):
		return nil
	}
	if cookies != nil {
		r.Header["Cookie"] = cookies
	}
	switch {
	case mode == modePassthrough:
		return h.forwardWithoutPass(w, r, next, v, mode)
	case h.isReload(r):
		h.recordDecision(r, "reloaded")
		h.hideCookies(r)
		return newSiteWriter(w, r, h, v).serve(next)
	case mode == modeShadow:
		return h.forwardWithoutPass(w, r, next, v, mode)
	}
	return h.enforce(w, r, next, v, vars)
}

// enforce handles a protected request without a valid pass: it admits the visitor, or keeps them waiting.
func (h *Handler) enforce(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler, v visit,
	vars map[string]any) error {
	switch {
	case v.route == routeSite && h.isAuthSubrequest(r):
		w = &authWriter{ResponseWriterWrapper: caddyhttp.ResponseWriterWrapper{ResponseWriter: w}, route: routeRelay}
	case h.Queue != queueWhenFull:
	case h.deferSpeculative(w, r):
		return nil
	default:
		switch entered := h.admitDirectly(r, &v); {
		case entered.Outcome == room.OutcomeCookie && h.redirectForCookie(w, r, v.route):
			return nil
		case entered.Outcome != room.OutcomeAdmitted:
		case !awaitRate(r, &entered):
			return nil
		default:
			h.recordDecision(r, "direct")
			v.direct = true
			return h.forward(w, r, next, v, vars)
		}
	}
	if v.route == routeStatus {
		w.WriteHeader(http.StatusUnauthorized)
		return nil
	}
	if !h.serveWaiting(w, r, &v) {
		return nil
	}
	h.recordDecision(r, "entered")
	if !v.route.reachesClient() {
		return h.forward(w, r, next, v, vars)
	}
	h.setPassCookie(w, r, v.pass, v.expires)
	http.Redirect(w, r, request.LocalPath(r.URL.RequestURI()), http.StatusSeeOther)
	return nil
}

func (h *Handler) count(decision string) { metrics.requests.WithLabelValues(h.Room, decision).Inc() }

// effectiveMode returns the mode in force: passthrough by ops holds over what the configuration says.
func (h *Handler) effectiveMode() string {
	if h.keeper.Through() || h.keeper.LocalPassthrough() {
		return modePassthrough
	}
	return h.Mode
}

// recordDecision counts what became of a request that was not admitted by its pass, and tells it to placeholders and to the
// access log.
func (h *Handler) recordDecision(r *http.Request, decision string) {
	h.count(decision)
	caddyhttp.SetVar(r.Context(), "waiting_room.decision", decision)
	if fields, ok := r.Context().Value(caddyhttp.ExtraLogFieldsCtxKey).(*caddyhttp.ExtraLogFields); ok {
		fields.Set(zap.String("waiting_room", h.Room))
		fields.Set(zap.String("waiting_room_decision", decision))
	}
}

// rejectWrongHost answers a request for a host that the room's cookies do not reach: its visitor would lose their place with
// each answer.
func (h *Handler) rejectWrongHost(w http.ResponseWriter, r *http.Request) bool {
	if h.CookieDomain == "" || request.InDomain(r.Host, h.CookieDomain) {
		return false
	}
	h.recordDecision(r, "wrong_host")
	h.log.Warn("cookie_domain does not cover this host", zap.String("host", r.Host),
		zap.String("cookie_domain", h.CookieDomain))
	detail := "Its cookies belong to " + h.CookieDomain + ". Use a host of that domain."
	problem.WrongHost.WithDetail(detail).Serve(w, r)
	return true
}

// roomVar is the request variable that names the last room that the request went through.
const roomVar = upstream.RoomVar

// addPlaceholders lets {http.waiting_room.state} and the others be what the request's variables say.
func addPlaceholders(r *http.Request, vars map[string]any) {
	repl, ok := r.Context().Value(caddy.ReplacerCtxKey).(*caddy.Replacer)
	if !ok {
		return
	}
	repl.Map(func(key string) (any, bool) {
		name, ours := strings.CutPrefix(key, "http.waiting_room.")
		if !ours {
			return nil, false
		}
		return vars["waiting_room."+name], true
	})
}

// stripIncoming removes headers that only the edge may set, unless the request went through a room, so that a second
// one does not undo the first one's.
func stripIncoming(r *http.Request, vars map[string]any) {
	if vars[roomVar] != nil {
		return
	}
	if text := r.Header.Get("X-Wr-Pass"); text != "" && vars != nil && request.HasAPIKey(r) {
		vars[forwardedPassVar] = text
	}
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Wr-") || strings.HasPrefix(name, "X-Stockd-") {
			delete(r.Header, name)
		}
	}
}

func admittedVar(name string) string { return "waiting_room.admitted." + name }

// modeVar is the request variable that says that nobody is held back: modeShadow or modePassthrough. It is not set
// where the room is enforced.
const modeVar = "waiting_room.mode"

// Modes of a room for visitors whose turn it is not.
const (
	modeEnforce     = "enforce"
	modeShadow      = "shadow"
	modePassthrough = "passthrough"
)
