package upstream

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
)

func init() {
	caddy.RegisterModule(new(StockCounts))
}

// StockCounts caches availability responses briefly, so that stockd receives one request per event and period
// regardless of traffic. It caches only JSON responses with status 200. If stockd is unavailable, it serves a response
// up to 30 s old with `Wr-Stale: 1`. Requests from other origins are cached per origin, with their CORS headers.
type StockCounts struct {
	// Paths match the availability URLs, with `*` for the event. Default: /v1/events/*/availability.
	Paths caddyhttp.MatchPath `json:"paths,omitempty"`
	// For is the cache's TTL. Default: 2s.
	For caddy.Duration `json:"for,omitempty"`

	counts *Counts
}

// staleMax is the maximum age of a response that is served while stockd is unavailable.
const staleMax = 30 * time.Second

// responseMax is the size of the largest cached response.
const responseMax = 4 << 20

// CaddyModule returns the Caddy module information.
func (*StockCounts) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "http.handlers.stock_counts", New: func() caddy.Module { return new(StockCounts) }}
}

// Provision applies the defaults and obtains the shared cache.
func (c *StockCounts) Provision(ctx caddy.Context) error {
	if len(c.Paths) == 0 {
		c.Paths = caddyhttp.MatchPath{"/v1/events/*/availability"}
	}
	c.For = cmp.Or(c.For, caddy.Duration(2*time.Second))
	app, err := ctx.App("waiting_room")
	if err != nil {
		return err
	}
	c.counts = app.(App).Counts()
	return c.Paths.Provision(ctx)
}

// Validate checks the TTL.
func (c *StockCounts) Validate() error {
	if d := time.Duration(c.For); d < 100*time.Millisecond || d > staleMax {
		return fmt.Errorf("stock_counts %v: want 100ms to %v", d, staleMax)
	}
	return nil
}

// ServeHTTP responds from the cache, and fills it from the next handler on a miss.
func (c *StockCounts) ServeHTTP(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler) error {
	match, err := c.Paths.MatchWithError(r)
	seats := r.URL.RawQuery == "seats=1"
	if err != nil || !match || r.Method != http.MethodGet || r.URL.RawQuery != "" && !seats ||
		strings.Contains(r.Header.Get("Accept"), "application/vnd.") || r.Header.Get("X-Sale-Code") != "" {
		return next.ServeHTTP(w, r)
	}
	key := r.URL.Path + "?" + r.URL.RawQuery
	if origin := r.Header.Get("Origin"); origin != "" { // sites share the cache, but allow different origins
		key = originKeyPrefix + r.Host + " " + origin + " " + key
	}
	if a := c.fresh(key); a != nil {
		a.write(w, r, false)
		return nil
	}
	call, first := c.counts.flights.join(key)
	if first {
		c.fetch(call, r, next, key)
	}
	select {
	case <-call.done:
	case <-r.Context().Done():
		return nil
	}
	return c.respond(call, first, w, r, next, key)
}

func (c *StockCounts) fresh(key string) *cachedResponse {
	if a, ok := c.counts.cacheFor(key).Get(key); ok && time.Since(a.at) < time.Duration(c.For) {
		return a
	}
	return nil
}

// fetch calls the next handler and caches its response. The result is shared, so fetch ignores the client's conditional
// headers and its cancellation.
func (c *StockCounts) fetch(call *flight, r *http.Request, next caddyhttp.Handler, key string) {
	defer c.counts.flights.finish(key)
	defer func() {
		//nolint:errorlint // net/http panics with this exact value
		if recovered := recover(); recovered != nil && recovered != http.ErrAbortHandler {
			panic(recovered)
		} // a truncated response leaves the flight's initial error
	}()
	if call.cached = c.fresh(key); call.cached != nil { // a previous flight has just filled the cache
		return
	}
	started := time.Now()
	inner := r.Clone(context.WithoutCancel(r.Context()))
	for _, name := range []string{"If-None-Match", "If-Modified-Since", "Accept-Encoding", "Range"} {
		inner.Header.Del(name)
	}
	to := &bufferedResponse{header: http.Header{}}
	if call.err = next.ServeHTTP(to, inner); call.err != nil {
		return
	}
	call.reply = to
	kind := to.header.Get("Content-Type")
	if to.status != http.StatusOK || !strings.HasPrefix(kind, "application/json") || to.body.Len() > responseMax ||
		to.header.Get("Set-Cookie") != "" {
		return
	}
	call.cached = &cachedResponse{at: started, contentType: kind, etag: to.header.Get("ETag"), body: to.body.Bytes(),
		cors: corsHeaders(to.header)}
	c.counts.cacheFor(key).Add(key, call.cached)
	c.counts.recordAvailability(c.event(r.URL.Path), call.cached.body, started)
}

// respond writes a flight's result for one of its callers.
func (c *StockCounts) respond(call *flight, first bool, w http.ResponseWriter, r *http.Request,
	next caddyhttp.Handler, key string) error {
	switch {
	case call.cached != nil:
		call.cached.write(w, r, false)
		return nil
	case call.err != nil || call.reply.status >= 500:
		if a, ok := c.counts.cacheFor(key).Get(key); ok && time.Since(a.at) < staleMax {
			a.write(w, r, true)
			return nil
		}
		if call.err != nil {
			return call.err
		}
	case !first && !call.reply.shareable():
		return next.ServeHTTP(w, r)
	}
	return call.reply.send(w)
}

// event returns the part of path that matches `*` in the first matching pattern.
func (c *StockCounts) event(path string) string {
	for _, pattern := range c.Paths {
		before, after, _ := strings.Cut(pattern, "*")
		name, ok := strings.CutPrefix(path, before)
		if name, matches := strings.CutSuffix(name, after); ok && matches && !strings.Contains(name, "/") {
			return name
		}
	}
	return ""
}

// corsHeaders returns the Access-Control-* headers of h, or nil if it has none.
func corsHeaders(h http.Header) (cors http.Header) {
	for name, values := range h {
		if strings.HasPrefix(name, "Access-Control-") {
			if cors == nil {
				cors = http.Header{}
			}
			cors[name] = values
		}
	}
	return cors
}

func (a *cachedResponse) write(w http.ResponseWriter, r *http.Request, stale bool) {
	h := w.Header()
	h.Set("Content-Type", a.contentType)
	// No Age header is sent, because downstream caches would then treat the response as already stale.
	h.Set("Cache-Control", "public, max-age=1, s-maxage=1")
	h.Add("Vary", "Accept")
	h.Add("Vary", "Origin")
	maps.Copy(h, a.cors.Clone())
	if stale {
		h.Set("Wr-Stale", "1")
	}
	if a.etag != "" {
		h.Set("ETag", a.etag)
		if r.Header.Get("If-None-Match") == a.etag {
			w.WriteHeader(http.StatusNotModified)
			return
		}
	}
	h.Set("Content-Length", strconv.Itoa(len(a.body)))
	w.WriteHeader(http.StatusOK)
	_, _ = w.Write(a.body)
}

var (
	_ caddy.Provisioner           = (*StockCounts)(nil)
	_ caddyfile.Unmarshaler       = (*StockCounts)(nil)
	_ caddy.Validator             = (*StockCounts)(nil)
	_ caddyhttp.MiddlewareHandler = (*StockCounts)(nil)
)
