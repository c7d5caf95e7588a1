package upstream

import (
	"maps"
	"net/http"
)

// credentialHeaders lists the request headers that carry a credential and that Caddy does not redact itself. The edge's
// key and signature are not among them, because the client adds those to its own copy of the request.
var credentialHeaders = []string{"X-Wr-Pass", "X-Hold-Token", "X-Order-Token", "X-Ticket-Token", AccountHeader,
	"X-Sale-Code"}

// redactForLog hides the credentials in the request that reverse_proxy passes to its transport and logs afterwards.
// That request is a shallow copy for one attempt, so the header map is replaced: a retry shares the original map.
func redactForLog(r *http.Request) {
	r.Header = maps.Clone(r.Header)
	for _, name := range credentialHeaders {
		if r.Header[name] != nil {
			r.Header[name] = []string{"REDACTED"}
		}
	}
}
