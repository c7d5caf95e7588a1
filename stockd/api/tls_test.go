package api

import (
	"crypto/tls"
	"net/http/httptest"
	"slices"
	"testing"

	"ticketrush/pass"
)

// restart stops a node gracefully and starts it with additional environment variables.
func (c *cluster) restart(node int, environ ...string) {
	c.t.Helper()
	old := c.runs[node]
	if err := old.stop(); err != nil {
		c.t.Fatal(err)
	}
	c.runs[node] = c.start(old.cmd.Path, append(slices.Clone(old.cmd.Env), environ...)...)
}

const internalKey = "0123456789abcdef"

// For a request from an edge, X-Forwarded-Proto takes precedence over the edge's own connection.
func TestIsSecureReflectsVisitorConnection(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for _, c := range []struct {
		tls, edge bool
		proto     string
		want      bool
	}{
		{true, true, "https", true}, {true, true, "http", false}, {false, true, "https", true}, {true, true, "", true},
		{true, false, "http", true}, {false, false, "https", false},
	} {
		r := httptest.NewRequest("GET", "/", nil)
		r.RemoteAddr, r.TLS = "203.0.113.9:1", nil
		if c.tls {
			r.TLS = new(tls.ConnectionState)
		}
		if c.proto != "" {
			r.Header.Set("X-Forwarded-Proto", c.proto)
		}
		if c.edge {
			pass.Vouch("the internal key", r.Header, w.now)
		}
		if got := w.server.IsSecure(r); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
