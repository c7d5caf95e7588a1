package rush

import (
	"context"
	"net/http"
	"strings"
)

// fewClaims keeps claims from taking all connections that fans share. The edge lets a claim wait for a free slot, and
// the fans inside need connections to free one.
type fewClaims struct {
	next  http.RoundTripper
	turns chan struct{} // a place in it is a claim that may be sent
}

func (c fewClaims) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/claim") {
		select {
		case c.turns <- struct{}{}:
			defer func() { <-c.turns }()
		case <-r.Context().Done():
			if r.Body != nil {
				r.Body.Close()
			}
			return nil, context.Cause(r.Context())
		}
	}
	return c.next.RoundTrip(r)
}
