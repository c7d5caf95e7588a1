package node

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"ticketrush/client"
	"ticketrush/pass"
)

// An edge key may read the routing table. The routes between nodes require the internal key.
func TestEdgeKeyAuthorizesOnlyEdgeRoutes(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	call := func(route, key string) (status int, body string) {
		method, path, _ := strings.Cut(route, " ")
		r, err := http.NewRequestWithContext(t.Context(), method, "http://"+g.nodes[0].cfg.InternalAddr+path,
			strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set(client.KeyHeader, key)
		resp, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		text, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		return resp.StatusCode, string(text)
	}
	internalKey := g.nodes[0].cfg.InternalKey
	if status, body := call("GET /internal/v1/routes", pass.EdgeKey(internalKey)); status != http.StatusOK {
		t.Errorf("GET routes with an edge key: %d %s, want 200", status, body)
	}
	for _, route := range []string{
		"GET /internal/v1/commands", "GET /internal/v1/holds/01a20e92-b89f-7591-93a6-818887dd89be",
		"POST /internal/v1/nudge",
		"POST /internal/v1/goodbye", "POST /internal/v1/announce", "POST /internal/v1/counts", "POST /internal/v1/catalog",
		"GET /internal/v1/boards/1", "GET /internal/v1/status", "GET /internal/v1/routes/../status", "GET /internal/v1/later",
	} {
		if status, body := call(route, pass.EdgeKey(internalKey)); status != http.StatusForbidden ||
			!strings.Contains(body, "needs the internal key") {
			t.Errorf("%s with an edge's key: %d %s", route, status, body)
		}
		if status, _ := call(route, internalKey); status == http.StatusForbidden || status == http.StatusUnauthorized {
			t.Errorf("%s with the internal key: %d", route, status)
		}
		if status, _ := call(route, pass.EdgeKey("another key")); status != http.StatusUnauthorized {
			t.Errorf("%s with another cluster's key: %d", route, status)
		}
	}
}
