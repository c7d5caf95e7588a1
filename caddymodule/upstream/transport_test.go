package upstream

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"

	"ticketrush/client"
)

// fakeNode starts a node whose API is the given handler, and returns its internal address.
func fakeNode(t *testing.T, api http.HandlerFunc) (internal string) {
	t.Helper()
	public := httptest.NewServer(api)
	t.Cleanup(public.Close)
	routes := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"version":"1","nodes":[{"node":"n1","api":%q,"internal":%q}],"routes":[]}`,
			public.Listener.Addr().String(), r.Host)
	}))
	t.Cleanup(routes.Close)
	return routes.Listener.Addr().String()
}

// Nodes trust the edge's headers, so the transport must not forward a visitor's own copies.
func TestTransportDropsForgedVisitorHeaders(t *testing.T) {
	t.Parallel()
	internal := fakeNode(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Heard", strings.TrimSpace(r.Header.Get("X-Wr-Tid")+" "+r.Header.Get("X-Forwarded-For")))
	})
	nodes, err := client.New(client.Config{Seeds: []string{internal}, InternalKey: "a shared secret"})
	if err != nil {
		t.Fatal(err)
	}
	defer nodes.Close()
	for want, vars := range map[string]map[string]any{
		"198.51.100.7":     {caddyhttp.ClientIPVarKey: "198.51.100.7"},
		"tid 198.51.100.7": {caddyhttp.ClientIPVarKey: "198.51.100.7", RoomVar: "demo"},
	} {
		ctx := context.WithValue(t.Context(), caddyhttp.VarsCtxKey, vars)
		r := httptest.NewRequestWithContext(ctx, http.MethodGet, "http://stockd/v1/events/a", nil)
		r.Header.Set("X-Wr-Tid", "tid")
		r.Header.Set("X-Forwarded-For", "203.0.113.1, 10.0.0.1")
		resp, err := (&Transport{client: nodes}).RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if got := resp.Header.Get("Heard"); got != want {
			t.Errorf("the node received %q, want %q", got, want)
		}
	}
}
