package caddymodule

import (
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"go.uber.org/zap"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
	"ticketrush/caddymodule/internal/respond"
)

// route identifies whether a request reached the room directly or through one of the kinds of forward-auth proxy. That
// determines which responses can reach the client.
type route uint8

const (
	routeSite   route = iota // the edge serves or proxies the site itself
	routeCheck               // forward auth: 204, or 401 with the waiting page
	routeStatus              // forward auth by HEAD: the proxy discards the body, so a rejection issues no place
	routeRelay               // forward auth by a proxy that relays every non-2xx response to the client
)

// reachesClient reports whether a redirect would be delivered to the client.
func (r route) reachesClient() bool { return r == routeSite || r == routeRelay }

// serveCheck is the forward-auth endpoint. It responds with 204 if the request described by the headers may proceed.
func (h *Handler) serveCheck(w http.ResponseWriter, r *http.Request) error {
	route := routeCheck
	switch {
	case r.URL.Query().Has("relay"):
		route = routeRelay
	case r.Method == http.MethodHead:
		route = routeStatus
	}
	return h.guardForwarded(w, r, route, func(w http.ResponseWriter, r *http.Request) error {
		for name, values := range r.Header {
			if strings.HasPrefix(name, "X-Wr-") {
				w.Header()[name] = values
			}
		}
		w.WriteHeader(http.StatusNoContent)
		return nil
	})
}

// serveWait renders the response for a request that serveCheck has rejected, for proxies that cannot relay the auth
// response. A visitor who may enter by now is redirected to the original URL.
func (h *Handler) serveWait(w http.ResponseWriter, r *http.Request) error {
	return h.guardForwarded(w, r, routeRelay, func(w http.ResponseWriter, r *http.Request) error {
		w.Header().Set("Location", request.LocalPath(r.URL.RequestURI()))
		w.WriteHeader(http.StatusTemporaryRedirect)
		return nil
	})
}

// guardForwarded rewrites r to the request that a forward-auth proxy describes, and calls Handler.guard. If the request
// may proceed, the allow handler runs instead of the site.
func (h *Handler) guardForwarded(w http.ResponseWriter, r *http.Request, route route,
	allow caddyhttp.HandlerFunc) error {
	if fix := request.ApplyForwarded(r); fix != "" {
		if _, logged := h.shared.loggedFixes.LoadOrStore(fix, true); !logged {
			h.log.Error("forward auth is misconfigured, so all its requests are rejected: "+fix,
				zap.String("room", h.Room), zap.String("proxy", r.RemoteAddr))
		}
		problem.ForwardAuth.WithDetail("For the operator: " + fix + ".").Write(w)
		return nil
	}
	auth := &authWriter{ResponseWriterWrapper: caddyhttp.ResponseWriterWrapper{ResponseWriter: w}, route: route}
	return h.guard(auth, r, caddyhttp.HandlerFunc(func(w http.ResponseWriter, r *http.Request) error {
		auth.allowed = true
		return allow(w, r)
	}), request.Vars(r), route)
}

// isAuthSubrequest reports whether a proxy seems to use the protected site itself as its auth endpoint, and logs the
// fix once. Such a proxy would mistake the waiting page's 2xx status for an admission.
func (h *Handler) isAuthSubrequest(r *http.Request) bool {
	uri, same := request.ForwardedValue(r, "X-Forwarded-Uri", "X-Original-Uri")
	original, _ := r.Context().Value(caddyhttp.OriginalRequestCtxKey).(http.Request)
	// For the front page the URIs are equal, if the auth endpoint is "/". The forwarded method reveals that case.
	frontPage := uri == "/" && r.Header.Get("X-Forwarded-Method") != ""
	if same && (uri == "" || uri == original.RequestURI && !frontPage) {
		return false
	}
	if _, logged := h.shared.loggedFixes.LoadOrStore("endpoint", true); !logged {
		h.log.Error("a proxy seems to use the protected site as its auth endpoint, so the waiting page has status 401: "+
			"point forward auth at "+h.base+"/check, or have a plain proxy remove X-Forwarded-Uri and X-Original-URI",
			zap.String("room", h.Room), zap.String("proxy", r.RemoteAddr))
	}
	return true
}

// authWriter adapts a response for a forward-auth proxy, which treats every 2xx status as an admission.
type authWriter struct {
	caddyhttp.ResponseWriterWrapper
	route   route
	allowed bool // the request is admitted
	written bool
}

// WriteHeader replaces the status of a rejection by 401 where the proxy would misread it. It repeats each cookie in a
// header of its own, because nginx can copy only the first Set-Cookie of an auth response.
func (w *authWriter) WriteHeader(status int) {
	if w.written {
		return
	}
	w.written = true
	h := w.Header()
	if w.allowed {
		for i, cookie := range h["Set-Cookie"] {
			respond.SetHeaders(h, "Wr-Set-Cookie-"+strconv.Itoa(i+1), cookie, "Wr-Cache-Control", "no-store, private")
		}
	} else if status < http.StatusMultipleChoices || !w.route.reachesClient() {
		status = http.StatusUnauthorized
		h.Set("WWW-Authenticate", "WaitingRoom")
	}
	h.Set("Cache-Control", "no-store, private")
	h.Del("Content-Length") // the page for a forwarded HEAD has no body, but the proxy expects one
	w.ResponseWriterWrapper.WriteHeader(status)
}

// Write sends the header first, if the caller has not.
func (w *authWriter) Write(b []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.ResponseWriterWrapper.Write(b)
}

// ReadFrom is like Write. The file server of handle_errors uses it.
func (w *authWriter) ReadFrom(r io.Reader) (int64, error) {
	w.WriteHeader(http.StatusOK)
	return w.ResponseWriterWrapper.ReadFrom(r)
}

// untrustedProxy describes a peer that appears to be a proxy missing from trusted_proxies.
type untrustedProxy struct {
	Address string `json:"address"`
	Warning string `json:"warning"`
}

// Thresholds for detecting a proxy that is missing from trusted_proxies. A network with at least 200 places and a fifth
// of all places is more likely such a proxy than real visitors.
const (
	proxyPlaces = 200
	proxyShare  = 5
)

// detectLocalProxy reports an untrusted proxy on a loopback or private address. One request is enough evidence, because
// clients on the internet cannot connect from there.
func (h *Handler) detectLocalProxy(r *http.Request) {
	if !request.IsForwardedByUntrusted(r) {
		return
	}
	addr, counted := h.clientAddr(r)
	switch {
	case !botfilter.Local(addr):
	case counted:
		h.reportProxy(r, "all visitors share its free places")
	default:
		h.reportProxy(r, "the bot filter does not limit any network")
	}
}

// suspectProxy warns the operator if r seems to come through a public proxy that is missing from trusted_proxies. Any
// client can send X-Forwarded-For, so the sender's network must also have a large share of all places.
func (h *Handler) suspectProxy(r *http.Request, used botfilter.Usage) {
	all := h.shared.counted.Add(1)
	if used.Network >= proxyPlaces && int64(used.Network)*proxyShare >= all && request.IsForwardedByUntrusted(r) {
		h.reportProxy(r, "all visitors share its free places")
	}
}

// proxyDelay is the rate-limit delay at which an address is suspected of being an untrusted proxy. An address reaches
// it at about 30 places over its allowance.
const proxyDelay = 2 * time.Minute

// suspectDelayedProxy warns the operator of a proxy missing from trusted_proxies if the per-address rate limit delays r
// by proxyDelay or more. That limit keeps such a proxy below the proxyPlaces threshold, so suspectProxy would miss it.
func (h *Handler) suspectDelayedProxy(r *http.Request, delay time.Duration) {
	if delay >= proxyDelay && request.IsForwardedByUntrusted(r) {
		h.reportProxy(r, "all visitors share the limit of one address")
	}
}

// reportProxy logs the request's peer and stores it for the admin API, once per room and configuration.
func (h *Handler) reportProxy(r *http.Request, consequence string) {
	if h.shared.proxy.Load() != nil {
		return
	}
	proxy := &untrustedProxy{
		Address: request.HostName(r.RemoteAddr),
		Warning: "visitors arrive through a proxy that Caddy does not trust, so " + consequence +
			"; if the proxy is yours, add it to trusted_proxies in the global option servers",
	}
	if h.shared.proxy.CompareAndSwap(nil, proxy) {
		h.log.Warn(proxy.Warning, zap.String("room", h.Room), zap.String("address", proxy.Address))
	}
}
