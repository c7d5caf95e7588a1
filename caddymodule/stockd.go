package caddymodule

import (
	"encoding/json"
	"net/http"
	"path"
	"strings"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/caddyconfig/httpcaddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp/reverseproxy"

	"ticketrush/caddymodule/directive"
	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
)

func init() {
	caddy.RegisterModule(new(Gate))
	httpcaddyfile.RegisterDirective("stockd", parseStockd)
	httpcaddyfile.RegisterDirective("stock_counts", parseStockCounts)
	// Both come after the room and before the site's own handlers; the cache comes before what it caches.
	httpcaddyfile.RegisterDirectiveOrder("stock_counts", httpcaddyfile.Before, "reverse_proxy")
	httpcaddyfile.RegisterDirectiveOrder("stockd", httpcaddyfile.Before, "reverse_proxy")
}

// Gate stands between a waiting room and stockd's API. It requires a pass only where the API does: to make a hold, and
// to enter a waiting list. Webhooks, orders, payments, tickets and calls with an API key go through, so that buyers
// never return to the room to pay. Without a `waiting_room` before it, stockd alone decides.
type Gate struct {
	// Open lets everything through; stockd then checks passes by itself.
	Open bool `json:"open,omitempty"`
}

// CaddyModule returns the Caddy module information.
func (*Gate) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "http.handlers.stockd_gate", New: func() caddy.Module { return new(Gate) }}
}

// ServeHTTP lets a request through, or asks for a pass.
func (g *Gate) ServeHTTP(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler) error {
	stripIncoming(r, request.Vars(r))
	if text, ok := caddyhttp.GetVar(r.Context(), forwardedPassVar).(string); ok {
		r.Header.Set("X-Wr-Pass", text)
	}
	name, _ := caddyhttp.GetVar(r.Context(), roomVar).(string)
	if g.Open || name == "" || !needsPass(r) {
		return next.ServeHTTP(w, r)
	}
	if _, let := caddyhttp.GetVar(r.Context(), modeVar).(string); let {
		return next.ServeHTTP(w, r) // nobody is held back
	}
	if admitted, _ := caddyhttp.GetVar(r.Context(), admittedVar(name)).(bool); admitted {
		return next.ServeHTTP(w, r)
	}
	metrics.requests.WithLabelValues(name, "refused").Inc()
	problem.AdmissionRequired.WithJoin("/.wr/v1/" + name + "/join").Write(w)
	return nil
}

// forwardedPassVar is the request variable with the X-Wr-Pass that a shop sent beside its API key. The edge has not
// verified it, so only stockd receives it, which does.
const forwardedPassVar = "stockd.forwarded_pass"

// needsPass reports whether the API wants a pass: POST /v1/events/{ev}/holds, unless an API key speaks.
func needsPass(r *http.Request) bool {
	if r.Method != http.MethodPost || request.HasAPIKey(r) {
		return false
	}
	// Cleaned as stockd's own router does, so that a detour of slashes and dots is no way around.
	parts := strings.Split(strings.Trim(path.Clean("/"+strings.ToLower(r.URL.Path)), "/"), "/")
	return len(parts) == 4 && parts[0] == "v1" && parts[1] == "events" && parts[3] == "holds"
}

var _ caddyhttp.MiddlewareHandler = (*Gate)(nil)

// parseStockd reads the directive:
//
//	stockd [<matcher>] [<url...>] {
//		key       <path|placeholder>
//		ca        <path>
//		admission required|stockd
//	}
//
// `admission stockd` lets requests without a living pass through as well; the nodes refuse those that need one.
//
// Without URLs the nodes of the global option hold. It becomes a gate and a `reverse_proxy` with the transport
// "stockd".
func parseStockd(h httpcaddyfile.Helper) ([]httpcaddyfile.ConfigValue, error) {
	h.Next()
	matcher, err := h.ExtractMatcherSet()
	if err != nil {
		return nil, err
	}
	gate, transport := new(Gate), new(StockdTransport)
	h.Next()
	if err := parseStockdBlock(h.Dispenser, gate, transport); err != nil {
		return nil, err
	}
	proxy := reverseproxy.Handler{
		TransportRaw: caddyconfig.JSONModuleObject(transport, "protocol", "stockd", nil),
		// The transport chooses the node; reverse_proxy wants to see one upstream.
		Upstreams: reverseproxy.UpstreamPool{{Dial: "stockd:80"}},
	}
	route := caddyhttp.Route{HandlersRaw: []json.RawMessage{
		caddyconfig.JSONModuleObject(gate, "handler", "stockd_gate", nil),
		caddyconfig.JSONModuleObject(proxy, "handler", "reverse_proxy", nil),
	}}
	if matcher != nil {
		route.MatcherSetsRaw = []caddy.ModuleMap{matcher}
	}
	return []httpcaddyfile.ConfigValue{{Class: "route", Value: route}}, nil
}

func parseStockdBlock(d *caddyfile.Dispenser, gate *Gate, t *StockdTransport) error {
	t.Nodes = d.RemainingArgs()
	return directive.Block(d, "stockd", map[string]directive.Reader{
		"key": directive.Text(&t.Key), "ca": directive.Text(&t.CA),
		"admission": directive.Parsed("required or stockd", func(text string) bool {
			gate.Open = text == "stockd"
			return gate.Open || text == "required"
		}),
	})
}

// parseStockCounts makes a route of the directive. Its path is no request matcher that Caddy could take out: the
// handler needs to know which part of it names the event.
func parseStockCounts(h httpcaddyfile.Helper) ([]httpcaddyfile.ConfigValue, error) {
	c := new(StockCounts)
	if err := c.UnmarshalCaddyfile(h.Dispenser); err != nil {
		return nil, err
	}
	route := caddyhttp.Route{HandlersRaw: []json.RawMessage{caddyconfig.JSONModuleObject(c,
		"handler", "stock_counts", nil)}}
	return []httpcaddyfile.ConfigValue{{Class: "route", Value: route}}, nil
}
