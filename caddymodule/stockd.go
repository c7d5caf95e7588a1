package caddymodule

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig"
	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
	"github.com/caddyserver/caddy/v2/caddyconfig/httpcaddyfile"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp/reverseproxy"

	"ticketrush/caddymodule/directive"
	"ticketrush/caddymodule/internal/cors"
	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
)

func init() {
	caddy.RegisterModule(new(Gate))
	httpcaddyfile.RegisterDirective("stockd", parseStockd)
	httpcaddyfile.RegisterDirective("stock_counts", parseStockCounts)
	// Both run after the room and before the site's handlers, and the cache runs before the proxy that it caches.
	httpcaddyfile.RegisterDirectiveOrder("stock_counts", httpcaddyfile.Before, "reverse_proxy")
	httpcaddyfile.RegisterDirectiveOrder("stockd", httpcaddyfile.Before, "reverse_proxy")
}

// Gate is the handler between a waiting room and stockd's API. It requires a pass only for creating a hold without an
// API key. All other requests proceed, so buyers never have to queue again to pay. If no `waiting_room` precedes it,
// only stockd checks passes.
type Gate struct {
	// Open lets all requests through, and leaves checking passes to stockd.
	Open bool `json:"open,omitempty"`
}

// CaddyModule returns the Caddy module information.
func (*Gate) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "http.handlers.stockd_gate", New: func() caddy.Module { return new(Gate) }}
}

// ServeHTTP responds with 403 if the request needs a pass and has none. Otherwise it calls next.
func (g *Gate) ServeHTTP(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler) error {
	stripIncoming(r, request.Vars(r))
	if text, ok := caddyhttp.GetVar(r.Context(), forwardedPassVar).(string); ok {
		r.Header.Set("X-Wr-Pass", text)
	}
	name, _ := caddyhttp.GetVar(r.Context(), roomVar).(string)
	if g.Open || name == "" || request.HoldEvent(r) == "" {
		return next.ServeHTTP(w, r)
	}
	if _, unenforced := caddyhttp.GetVar(r.Context(), modeVar).(string); unenforced {
		return next.ServeHTTP(w, r) // shadow or passthrough mode
	}
	if admitted, _ := caddyhttp.GetVar(r.Context(), admittedVar(name)).(bool); admitted {
		return next.ServeHTTP(w, r)
	}
	if h, ok := caddyhttp.GetVar(r.Context(), handlerVar).(*Handler); ok && h.excludesHold(r) {
		return next.ServeHTTP(w, r) // the event has another room or none, so stockd decides
	}
	metrics.requests.WithLabelValues(name, "refused").Inc()
	problem.AdmissionRequired.WithJoin("/.wr/v1/" + name + "/join").Write(w)
	return nil
}

// forwardedPassVar is the request variable for the X-Wr-Pass that a shop sent with its API key. The edge has not
// verified that pass, so it is forwarded only to stockd, which does.
const forwardedPassVar = "stockd.forwarded_pass"

// excludesHold reports whether r requests a hold for an event that is known to be outside the room.
func (h *Handler) excludesHold(r *http.Request) bool {
	event := request.HoldEvent(r)
	return event != "" && h.events.Excludes(h.keeper.Events(), event)
}

var _ caddyhttp.MiddlewareHandler = (*Gate)(nil)

// parseStockd parses the stockd directive into a Gate and a reverse_proxy with the stockd transport:
//
//	stockd [<matcher>] [<url...>] {
//		key       <path|placeholder>
//		ca        <path>
//		admission required|stockd
//		origins   <origin...>
//	}
//
// The URLs default to those of the global option. `admission stockd` leaves checking passes to the nodes. With
// origins, a CORS handler precedes the Gate.
func parseStockd(h httpcaddyfile.Helper) ([]httpcaddyfile.ConfigValue, error) {
	h.Next()
	matcher, err := h.ExtractMatcherSet()
	if err != nil {
		return nil, err
	}
	api, gate, transport := new(cors.API), new(Gate), new(StockdTransport)
	h.Next()
	if err := parseStockdBlock(h.Dispenser, api, gate, transport); err != nil {
		return nil, err
	}
	proxy := reverseproxy.Handler{
		TransportRaw: caddyconfig.JSONModuleObject(transport, "protocol", "stockd", nil),
		// The transport selects the node, but reverse_proxy requires an upstream.
		Upstreams: reverseproxy.UpstreamPool{{Dial: "stockd:80"}},
	}
	route := caddyhttp.Route{HandlersRaw: []json.RawMessage{
		caddyconfig.JSONModuleObject(gate, "handler", "stockd_gate", nil),
		caddyconfig.JSONModuleObject(proxy, "handler", "reverse_proxy", nil),
	}}
	if len(api.Origins) > 0 {
		route.HandlersRaw = slices.Insert(route.HandlersRaw, 0,
			caddyconfig.JSONModuleObject(api, "handler", "stockd_cors", nil))
	}
	if matcher != nil {
		route.MatcherSetsRaw = []caddy.ModuleMap{matcher}
	}
	return []httpcaddyfile.ConfigValue{{Class: "route", Value: route}}, nil
}

func parseStockdBlock(d *caddyfile.Dispenser, api *cors.API, gate *Gate, t *StockdTransport) error {
	t.Nodes = d.RemainingArgs()
	return directive.Block(d, "stockd", map[string]directive.Reader{
		"key": directive.Text(&t.Key), "ca": directive.Text(&t.CA),
		"admission": directive.Parsed("required or stockd", func(text string) bool {
			gate.Open = text == "stockd"
			return gate.Open || text == "required"
		}),
		"origins": func(d *caddyfile.Dispenser) (err error) {
			api.Origins, err = cors.ParseOrigins(d)
			return err
		},
	})
}

// parseStockCounts parses the stock_counts directive. The path is not extracted as a request matcher, because the
// handler needs it to find the segment that names the event.
func parseStockCounts(h httpcaddyfile.Helper) ([]httpcaddyfile.ConfigValue, error) {
	c := new(StockCounts)
	if err := c.UnmarshalCaddyfile(h.Dispenser); err != nil {
		return nil, err
	}
	route := caddyhttp.Route{HandlersRaw: []json.RawMessage{caddyconfig.JSONModuleObject(c,
		"handler", "stock_counts", nil)}}
	return []httpcaddyfile.ConfigValue{{Class: "route", Value: route}}, nil
}
