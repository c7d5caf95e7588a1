package client

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/client/transit"
)

// TLS is used for https seeds and for nodes that advertise it. Plain HTTP is disabled only if all seeds use https.
func TestTLSSelection(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name string, text []byte, err error) string {
		path := filepath.Join(dir, name)
		if err == nil {
			err = os.WriteFile(path, text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		return path
	}
	secret, public, _, err := transit.NewAuthority(time.Hour)
	authority, ca := file("ca.key", secret, err), file("ca.crt", public, err)
	text, _, err := transit.Issue(authority, []string{"127.0.0.1"}, time.Hour)
	certificate, err := transit.OpenCertificate(file("node.pem", text, err), "", slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	// Two nodes, of which the second has no certificate.
	var secure, plain atomic.Int64
	var addrs [2]string
	var listeners [2]net.Listener
	for i := range listeners {
		if listeners[i], err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
			t.Fatal(err)
		}
		addrs[i] = listeners[i].Addr().String()
	}
	listeners[0] = certificate.Listen(listeners[0])
	for _, l := range listeners {
		server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.TLS != nil {
				secure.Add(1)
			} else {
				plain.Add(1)
			}
			fmt.Fprintf(w, `{"version":"1","nodes":[{"node":"a","api":%[1]q,"internal":%[1]q,"tls":true},`+
				`{"node":"b","api":%[2]q,"internal":%[2]q}]}`, addrs[0], addrs[1])
		})}
		transit.Mark(server, false)
		go func() { _ = server.Serve(l) }()
		defer server.Close()
	}
	for _, c := range []struct {
		what          string
		config        Config
		secure, plain int64 // requests: one for the routes, and one to each node
		status        int   // of the node without a certificate
	}{
		{"https", Config{Seeds: []string{"https://" + addrs[0]}, CAFile: ca}, 2, 0, 503},
		{"http", Config{Seeds: []string{"http://" + addrs[0]}}, 0, 3, 200},
		{"either", Config{Seeds: []string{"https://" + addrs[0], "http://" + addrs[1]}, CAFile: ca}, 2, 1, 200},
	} {
		secure.Store(0)
		plain.Store(0)
		c.config.Tries = 1
		client, err := New(c.config)
		if err != nil {
			t.Fatal(err)
		}
		client.ensureRoutes(t.Context())
		for i, addr := range addrs {
			r, _ := http.NewRequestWithContext(t.Context(), "GET", "http://cluster/v1/events", nil)
			resp, _, _ := client.try(&call{req: r, idempotent: true, deadline: time.Now().Add(time.Minute)}, addr)
			status := 503
			if resp != nil {
				status = resp.StatusCode
				resp.Body.Close()
			}
			if want := []int{200, c.status}[i]; status != want {
				t.Errorf("%s: node %d returned %d, want %d", c.what, i, status, want)
			}
		}
		if secure.Load() != c.secure || plain.Load() != c.plain {
			t.Errorf("%s: %d requests by TLS and %d in the clear, want %d and %d",
				c.what, secure.Load(), plain.Load(), c.secure, c.plain)
		}
		client.Close()
	}
}
