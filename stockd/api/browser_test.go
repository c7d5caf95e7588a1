package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"ticketrush/internal/cors"
)

const shopOrigin = "https://www.example.com"

// TestContractCORSCoversBuyerRoutes keeps the table that the edge shares in step with the routes.
func TestContractCORSCoversBuyerRoutes(t *testing.T) {
	t.Parallel()
	paths := model(t).Model.Paths.PathItems
	var want []string
	for _, rt := range newServer(Config{}).routes() {
		needsKey := false
		for i, option := range paths.GetOrZero(rt.path).GetOperations().GetOrZero(strings.ToLower(rt.method)).Security {
			_, keyed := option.Requirements.Get("apiKey")
			needsKey = keyed && (i == 0 || needsKey)
		}
		name := rt.method + " " + rt.path
		// Without a key, the list of orders reads only cookies, as do the routes of door links.
		if strings.HasPrefix(rt.path, "/v1/") && !needsKey && name != "GET /v1/orders" &&
			name != "POST /v1/webhooks/{provider}" && !strings.HasPrefix(rt.path, "/v1/door/") {
			want = append(want, name)
		}
	}
	for _, name := range slices.Concat(want, cors.Operations) {
		if needed := slices.Contains(want, name); needed != slices.Contains(cors.Operations, name) {
			t.Errorf("%s: works without an API key: %v; update cors.Operations", name, needed)
		}
	}
}

func TestCORSAtNode(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.server.Origins = []string{shopOrigin}
	handler := w.server.handler()
	const hold = `{"best_available":{"quantity":1}}`
	preflight := func(method string) option { return header("Access-Control-Request-Method", method) }
	for _, c := range []struct {
		method, path, body string
		option             option
		status             int
		allowed            bool
	}{
		{"GET", "/v1/events/demo", "", nil, 200, true},
		{"GET", "/v1/events/demo/map", "", nil, 200, true},
		{"GET", "/v1/events/demo/availability", "", nil, 200, true},
		{"GET", "/v1/events/nothing", "", nil, 404, true},
		{"GET", "/v1/embed/map.js", "", nil, 200, true},
		{"OPTIONS", "/v1/events/demo/holds", "", preflight("POST"), 204, true},
		{"POST", "/v1/events/demo/holds", hold, nil, 403, true},
		{"POST", "/v1/events/demo/holds", hold, w.admitted(1), 201, true},
		{"OPTIONS", "/v1/events/demo/holds", "", nil, 405, false},
		{"OPTIONS", "/v1/events/demo", "", preflight("PATCH"), 405, false},
		{"OPTIONS", "/v1/keys", "", preflight("POST"), 405, false},
		{"GET", "/v1/me", "", bearerKey(opsKey), 200, false},
		{"GET", "/admin/status", "", bearerKey(opsKey), 200, false},
		{"GET", "/metrics", "", nil, 200, false},
	} {
		for _, origin := range []string{shopOrigin, shopOrigin + ".example.net", "null", ""} {
			options := []option{header("Origin", origin)}
			if c.option != nil {
				options = append(options, c.option)
			}
			status, want := c.status, ""
			if c.allowed && origin == shopOrigin {
				want = origin
			} else if c.method == http.MethodOptions {
				status = http.StatusMethodNotAllowed
			}
			got := send(t, handler, c.method, c.path, c.body, options...)
			if got.status != status || got.header.Get("Access-Control-Allow-Origin") != want ||
				got.header.Get("Access-Control-Allow-Credentials") != "" ||
				!slices.Contains(got.header.Values("Vary"), "Origin") {
				t.Errorf("%s %s from %q: status %d, want %d: %v", c.method, c.path, origin, got.status, status, got.header)
			}
		}
	}
}

func TestNoCORSWithoutOrigins(t *testing.T) {
	t.Parallel()
	got := newWorld(t).do("GET", "/v1/embed/map.js", "", header("Origin", shopOrigin)).want(t, 200, "")
	if got.header.Get("Access-Control-Allow-Origin") != "" || slices.Contains(got.header.Values("Vary"), "Origin") {
		t.Error(got.header)
	}
}
