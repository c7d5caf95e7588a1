package node

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"ticketrush/client"
	"ticketrush/pass"
)

// The test calls every internal route with every key.
func TestEdgeKeyAuthorizesOnlyEdgeRoutes(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	ask := func(route, key string) (status int, says string) {
		method, path, _ := strings.Cut(route, " ")
		r, err := http.NewRequestWithContext(t.Context(), method, "http://"+g.nodes[0].cfg.InternalAddr+path,
			strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set(client.KeyHeader, key)
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, string(text)
	}
	internalKey := g.nodes[0].cfg.InternalKey
	if status, says := ask("GET /internal/v1/routes", pass.EdgeKey(internalKey)); status != http.StatusOK {
		t.Errorf("the routes: %d %s", status, says)
	}
	for _, route := range []string{
		"POST /internal/v1/commands", "GET /internal/v1/holds/01a20e92-b89f-7591-93a6-818887dd89be",
		"POST /internal/v1/nudge",
		"POST /internal/v1/goodbye", "POST /internal/v1/announce", "POST /internal/v1/counts", "POST /internal/v1/catalog",
		"GET /internal/v1/boards/1", "GET /internal/v1/status", "GET /internal/v1/routes/../status", "GET /internal/v1/later",
	} {
		if status, says := ask(route, pass.EdgeKey(internalKey)); status != http.StatusForbidden ||
			!strings.Contains(says, "needs the internal key") {
			t.Errorf("%s with an edge's key: %d %s", route, status, says)
		}
		if status, _ := ask(route, internalKey); status == http.StatusForbidden || status == http.StatusUnauthorized {
			t.Errorf("%s with the internal key: %d", route, status)
		}
		if status, _ := ask(route, pass.EdgeKey("another key")); status != http.StatusUnauthorized {
			t.Errorf("%s with another cluster's key: %d", route, status)
		}
	}
}
