// Package cors implements CORS and cross-origin request protection for a room's endpoints, and the Caddy handler that
// adds CORS to stockd's API.
package cors

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"

	"ticketrush/caddymodule/internal/respond"
	"ticketrush/internal/cors"
)

const (
	// exposedHeaders are the room's response headers that a script on another origin may read.
	exposedHeaders = "Retry-After, Etag, Wr-State, Wr-Position, Wr-Next-Poll, Wr-Frontier-Key, Wr-Local-Passthrough, " +
		"Wr-Event"
	// allowedMethods includes the methods of requests that are redirected to the enter endpoint.
	allowedMethods = "GET, HEAD, POST, PUT, PATCH, DELETE"
)

// CheckOrigin validates one value of an origins option.
func CheckOrigin(origin string) error {
	if err := cors.CheckOrigin(origin); err != nil {
		return fmt.Errorf("origins %w", err)
	}
	return nil
}

// ParseOrigins parses the arguments of `origins <origin...>`.
func ParseOrigins(d *caddyfile.Dispenser) ([]string, error) {
	origins := d.RemainingArgs()
	if len(origins) == 0 {
		return nil, d.Err("origins takes one or more origins: origins https://www.example.com")
	}
	for _, origin := range origins {
		if err := CheckOrigin(origin); err != nil {
			return nil, d.Errf("%v", err)
		}
	}
	return origins, nil
}

// NewProtection validates origins and returns a CSRF check that trusts them.
func NewProtection(origins []string) (*http.CrossOriginProtection, error) {
	protection := http.NewCrossOriginProtection()
	for _, origin := range origins {
		if err := CheckOrigin(origin); err != nil {
			return nil, err
		}
		if err := protection.AddTrustedOrigin(origin); err != nil {
			return nil, fmt.Errorf("origins: %w", err)
		}
	}
	return protection, nil
}

// Allow reports whether the request's origin is in origins, and if so sets the CORS headers. Use it only for responses
// that the room writes; the site sets its own headers.
func Allow(origins []string, w http.ResponseWriter, r *http.Request) bool {
	if len(origins) == 0 {
		return false
	}
	w.Header().Add("Vary", "Origin") // even without a match, because shared caches store the frontier
	origin := r.Header.Get("Origin")
	if !slices.Contains(origins, origin) {
		return false
	}
	respond.SetHeaders(w.Header(),
		"Access-Control-Allow-Origin", origin,
		"Access-Control-Allow-Credentials", "true",
		"Access-Control-Expose-Headers", exposedHeaders,
	)
	return true
}

// Handle sets the CORS headers for one of the room's endpoints. If r is a preflight request from an allowed origin, it
// also responds and returns true.
func Handle(origins []string, w http.ResponseWriter, r *http.Request) bool {
	if !Allow(origins, w, r) || r.Method != http.MethodOptions || r.Header.Get("Access-Control-Request-Method") == "" {
		return false
	}
	respond.SetHeaders(w.Header(), "Access-Control-Allow-Methods", allowedMethods, "Access-Control-Max-Age", cors.MaxAge)
	// The origin is trusted, and its HTTP client may add headers of its own, such as those for tracing.
	if requested := r.Header.Get("Access-Control-Request-Headers"); requested != "" {
		w.Header().Set("Access-Control-Allow-Headers", requested)
	}
	w.WriteHeader(http.StatusNoContent)
	return true
}
