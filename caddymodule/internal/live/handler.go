package live

import (
	"crypto/subtle"
	"encoding/json"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"

	"ticketrush/stockd/web/admin"
)

// bodyBytesMax limits the body of a change.
const bodyBytesMax = 16 << 10

// changePath matches the admin API's actions that the page may call.
var changePath = regexp.MustCompile(`^/waiting_room/rooms/[a-z0-9-]+/(pause|resume|rate|passthrough|enforce)$`)

// newHandler serves the page's static files, and forwards the page's calls to the edge. A call must carry the secret,
// which keeps out other web sites and other users of the machine.
func newHandler(edge *adminClient, secret string) http.Handler {
	page, crossOrigin := admin.EdgeHandler(), http.NewCrossOriginProtection()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isRead := r.Method == http.MethodGet && r.URL.Path == livePath
		isChange := r.Method == http.MethodPost && changePath.MatchString(r.URL.Path)
		switch {
		case !isLoopback((&url.URL{Host: r.Host}).Hostname()): // DNS rebinding; a tunnel may change the port
			writeError(w, http.StatusForbidden, "Open this page at 127.0.0.1 or localhost.")
		case crossOrigin.Check(r) != nil:
			writeError(w, http.StatusForbidden, "Requests from other sites are not allowed.")
		case !isRead && !isChange:
			page.ServeHTTP(w, r)
		case subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+secret)) != 1:
			writeError(w, http.StatusUnauthorized,
				"This link is incomplete or has expired. Open the link that the waiting-room-live command printed last.")
		default:
			forward(edge, w, r)
		}
	})
}

// forward sends a call to the admin API, without any of the browser's headers.
func forward(edge *adminClient, w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, bodyBytesMax))
	if err != nil {
		writeError(w, http.StatusBadRequest, "The request body is truncated or larger than 16 kB.")
		return
	}
	uri := url.URL{Path: r.URL.Path, RawQuery: r.URL.Query().Encode()}
	status, text, err := edge.call(r.Context(), r.Method, uri.String(), body)
	if err != nil {
		writeError(w, http.StatusBadGateway, "The edge does not respond: "+err.Error()+".")
		return
	}
	writeJSON(w, status, text)
}

// writeError responds with an error in the format of Caddy's admin API.
func writeError(w http.ResponseWriter, status int, message string) {
	text, _ := json.Marshal(map[string]string{"error": message}) // cannot fail for strings
	writeJSON(w, status, text)
}

func writeJSON(w http.ResponseWriter, status int, text []byte) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_, _ = w.Write(text) // fails only if the client disconnected
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}
