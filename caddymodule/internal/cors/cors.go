// Package cors implements CORS and cross-origin request protection for a room's endpoints.
package cors

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/idna"

	"ticketrush/caddymodule/internal/respond"
)

const (
	// exposedHeaders are the room's response headers that a script on another origin may read.
	exposedHeaders = "Retry-After, Etag, Wr-State, Wr-Position, Wr-Next-Poll, Wr-Frontier-Key"
	// allowedMethods includes the methods of requests that are redirected to the enter endpoint.
	allowedMethods = "GET, HEAD, POST, PUT, PATCH, DELETE"
	// maxAge is how long a browser may cache a preflight, in seconds.
	maxAge = "7200"
)

// CheckOrigin rejects a value that no browser would send as its Origin header, since it could never match.
func CheckOrigin(origin string) error {
	if strings.Contains(origin, "*") {
		return fmt.Errorf("origins %q: wildcards are not allowed, because requests carry credentials; list each origin, "+
			"such as https://www.example.com", origin)
	}
	switch canonical := canonicalOrigin(origin); canonical {
	case "":
		return fmt.Errorf("origins %q: want scheme://host[:port], such as https://www.example.com", origin)
	case origin:
		return nil
	default:
		return fmt.Errorf("origins %q: want scheme://host[:port] as browsers send it: %s", origin, canonical)
	}
}

// canonicalOrigin returns the origin of a URL as a browser serializes it, or "" if there is none. A missing scheme is
// taken to be https.
func canonicalOrigin(text string) string {
	if !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(strings.TrimSuffix(text, ","))
	if err != nil || u.Hostname() == "" || u.Host == "null" {
		return ""
	}
	host := "[" + strings.ToLower(u.Hostname()) + "]"
	if !strings.HasPrefix(u.Host, "[") {
		if host, err = idna.Lookup.ToASCII(u.Hostname()); err != nil {
			return ""
		}
	}
	defaultPort := map[string]string{"http": "80", "https": "443"}[u.Scheme]
	if port := u.Port(); port != "" && port != defaultPort {
		host += ":" + port
	}
	return u.Scheme + "://" + host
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
	respond.SetHeaders(w.Header(), "Access-Control-Allow-Methods", allowedMethods, "Access-Control-Max-Age", maxAge)
	// The origin is trusted, and its HTTP client may add headers of its own, such as those for tracing.
	if requested := r.Header.Get("Access-Control-Request-Headers"); requested != "" {
		w.Header().Set("Access-Control-Allow-Headers", requested)
	}
	w.WriteHeader(http.StatusNoContent)
	return true
}
