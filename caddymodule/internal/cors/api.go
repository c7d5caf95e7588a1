package cors

import (
	"net/http"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/internal/cors"
)

func init() {
	caddy.RegisterModule(new(API))
}

// API lets pages on other origins call the buyers' operations of stockd's API, without cookies. It responds to
// preflight requests itself, so they need no pass and do not reach a node.
type API struct {
	// Origins lists the allowed origins as browsers send them, such as https://www.example.com.
	Origins []string `json:"origins,omitempty"`
}

// CaddyModule returns the Caddy module information.
func (*API) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "http.handlers.stockd_cors", New: func() caddy.Module { return new(API) }}
}

// Validate checks the origins.
func (a *API) Validate() error {
	for _, origin := range a.Origins {
		if err := CheckOrigin(origin); err != nil {
			return err
		}
	}
	return nil
}

// ServeHTTP responds to an allowed preflight request, and adds CORS headers to the responses of next.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request, next caddyhttp.Handler) error {
	if w = cors.HandleAPI(a.Origins, w, r); w == nil {
		return nil
	}
	return next.ServeHTTP(w, r)
}

var (
	_ caddy.Validator             = (*API)(nil)
	_ caddyhttp.MiddlewareHandler = (*API)(nil)
)
