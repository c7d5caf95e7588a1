package caddymodule

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

// startEchoNode starts a node that responds to every API request with an empty object. It returns the node's internal
// URL, and counts the API requests.
func startEchoNode(t *testing.T, requests *atomic.Int64) string {
	t.Helper()
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Echo-Room", r.Header.Get("X-Wr-Room"))
		if r.URL.Query().Has("node-allows") {
			w.Header().Set("Access-Control-Allow-Origin", r.Header.Get("Origin"))
		}
		fmt.Fprint(w, "{}")
	}))
	t.Cleanup(api.Close)
	internal := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("since") != "" {
			<-r.Context().Done() // long poll without changes
			return
		}
		fmt.Fprintf(w, `{"version":"1","nodes":[{"node":"n1","api":%q,"internal":%q}],"routes":[]}`,
			strings.TrimPrefix(api.URL, "http://"), r.Host)
	}))
	t.Cleanup(func() { internal.CloseClientConnections(); internal.Close() })
	return internal.URL
}

func TestStockdOrigins(t *testing.T) {
	t.Parallel()
	const allowed, second, other = "https://www.example.com", "http://localhost:3000", "https://blog.example.com"
	var requests atomic.Int64
	node := startEchoNode(t, &requests)
	e := newChildEdge(t)
	e.mustLoad("", fmt.Sprintf(`
	waiting_room demo {
		protect /buy/*
	}
	stock_counts 30s
	stockd * %s {
		key %s
		origins %s %s
	}`, node, e.write("internal.key", "a shared secret\n"), allowed, second))
	withPass := []string{"Authorization", "WaitingRoom " + e.fan().enter()["pass"].(string)}
	preflight := []string{"Access-Control-Request-Method", "POST", "Access-Control-Request-Headers", "idempotency-key"}
	const holds, counts = "/v1/events/cors/holds", "/v1/events/cors/availability"
	for _, c := range []struct {
		method, path, origin string
		header               []string
		status               int
		allowed              bool
		forwarded            int64
	}{
		{"OPTIONS", holds, allowed, preflight, 204, true, 0},
		{"OPTIONS", holds, other, preflight, 200, false, 1},
		{"OPTIONS", "/v1/keys", allowed, preflight, 200, false, 1},
		{"POST", holds, allowed, nil, 403, true, 0},
		{"POST", holds, allowed, withPass, 200, true, 1},
		{"POST", holds, other, withPass, 200, false, 1},
		{"GET", "/admin/status", allowed, nil, 200, false, 1},
		{"GET", "/v1/events/cors?node-allows", allowed, nil, 200, true, 1},
		// The cache serves each origin its own headers.
		{"GET", counts, allowed, nil, 200, true, 1},
		{"GET", counts, "", nil, 200, false, 1},
		{"GET", counts, other, nil, 200, false, 1},
		{"GET", counts, second, nil, 200, true, 1},
		{"GET", counts, allowed, nil, 200, true, 0},
		{"GET", counts, "", nil, 200, false, 0},
		{"GET", counts, other, nil, 200, false, 0},
	} {
		before := requests.Load()
		a := e.fan().do(c.method, c.path, "", append([]string{"Origin", c.origin}, c.header...)...)
		var want []string
		if c.allowed {
			want = []string{c.origin}
		}
		if a.StatusCode != c.status || !slices.Equal(a.Header["Access-Control-Allow-Origin"], want) ||
			strings.Contains(a.Header.Get("Access-Control-Expose-Headers"), "Retry-After") != c.allowed ||
			a.Header.Get("Access-Control-Allow-Credentials") != "" || !slices.Contains(a.Header["Vary"], "Origin") ||
			requests.Load()-before != c.forwarded {
			t.Errorf("%+v: status %d, %d forwarded: %v", c, a.StatusCode, requests.Load()-before, a.Header)
		}
		if c.status == 204 && a.Header.Get("Access-Control-Allow-Headers") != "idempotency-key" {
			t.Errorf("preflight: %v", a.Header)
		}
	}
}

func TestStockdRejectsMalformedOrigins(t *testing.T) {
	t.Parallel()
	for typed, want := range map[string]string{
		"":                      "origins https://www.example.com",
		"https://shop.example/": "send it: https://shop.example",
		"*":                     "list each origin, such as https://www.example.com",
	} {
		_, err := new(edge).adapt("localhost\nstockd {\n\torigins " + typed + "\n}")
		if !strings.Contains(fmt.Sprint(err), want+", at Caddyfile:3") {
			t.Errorf("origins %s: %v, want %q", typed, err, want)
		}
	}
}
