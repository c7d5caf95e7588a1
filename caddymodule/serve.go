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

// ServeHTTP serves the room's endpoints, and guards all other requests.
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
	// Proxies and load balancers call these three at the edge's own address, which may be outside cookie_domain.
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

// guard calls the next handler if a request for the site may proceed, and otherwise writes the room's response.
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
	vars["waiting_room.state"], vars[handlerVar] = "none", h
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

// enforce handles a protected request without a valid pass, by admitting or queueing the visitor.
func (h *Handler) enforce(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler, v visit,
	vars map[string]any) error {
	switch {
	case v.route == routeSite && h.isAuthSubrequest(r):
		w = &authWriter{ResponseWriterWrapper: caddyhttp.ResponseWriterWrapper{ResponseWriter: w}, route: routeRelay}
	case h.Queue != queueWhenFull, h.eventAt(r.URL.RequestURI()).Unavailable():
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

// effectiveMode returns the configured mode, unless an operator has switched the room to passthrough.
func (h *Handler) effectiveMode() string {
	if h.keeper.Passthrough() || h.keeper.LocalPassthrough() {
		return modePassthrough
	}
	return h.Mode
}

// recordDecision records the outcome of a request without a valid pass in metrics, placeholders and the access log.
func (h *Handler) recordDecision(r *http.Request, decision string) {
	h.count(decision)
	caddyhttp.SetVar(r.Context(), "waiting_room.decision", decision)
	if fields, ok := r.Context().Value(caddyhttp.ExtraLogFieldsCtxKey).(*caddyhttp.ExtraLogFields); ok {
		fields.Set(zap.String("waiting_room", h.Room))
		fields.Set(zap.String("waiting_room_decision", decision))
	}
}

// rejectWrongHost responds with 421 and returns true if the request's host is outside cookie_domain. Browsers would
// drop the room's cookies there, so the visitor could never keep a place.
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

// roomVar is the request variable with the name of the last room that handled the request.
const roomVar = upstream.RoomVar

// handlerVar is the request variable with the *Handler of the last room that forwarded no pass.
const handlerVar = "waiting_room_handler"

// addPlaceholders exposes the request's waiting_room.* variables as {http.waiting_room.*} placeholders.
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

// stripIncoming removes the request headers that only the edge may set. It does nothing if an earlier room has handled
// the request, so that the headers set by that room survive.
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

// modeVar is the request variable that holds modeShadow or modePassthrough. It is unset when the room is enforced.
const modeVar = "waiting_room.mode"

// Values of Handler.Mode, which selects whether the room queues visitors (enforce), only records what it would do
// (shadow), or lets all requests through (passthrough).
const (
	modeEnforce     = "enforce"
	modeShadow      = "shadow"
	modePassthrough = "passthrough"
)
