package caddymodule

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"ticketrush/pass"
)

// TestStockdDirective sends requests through the edge to two fake nodes that implement routing, ownership and passes.
func TestStockdDirective(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	key := e.write("internal.key", "a shared secret\n")
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.URL.Query().Has("crash") {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusCreated)
		_ = json.NewEncoder(w).Encode(map[string]string{
			"path": r.URL.Path, "pass": r.Header.Get("X-Wr-Pass"), "tid": r.Header.Get("X-Wr-Tid"), "body": string(body),
			"internal":  r.Header.Get("X-Stockd-Internal-Key"),
			"forwarded": strings.Join(r.Header.Values("X-Forwarded-For"), " "),
			"vouched":   strconv.FormatBool(pass.Vouched("a shared secret", r.Header, time.Now())),
		})
	}))
	defer api.Close()
	internal := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Stockd-Internal-Key") != "a shared secret" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		if r.URL.Query().Get("since") != "" {
			<-r.Context().Done() // long poll without changes
			return
		}
		fmt.Fprintf(w, `{"version":"1","nodes":[{"node":"n1","api":%q,"internal":%q}],"routes":[]}`,
			strings.TrimPrefix(api.URL, "http://"), r.Host)
	}))
	defer func() { internal.CloseClientConnections(); internal.Close() }()
	// The nodes are listed only in the site, so this edge owns its room.
	e.mustLoad("servers {\ntrusted_proxies static 127.0.0.1/32\n}", `
	waiting_room demo {
		protect /buy/*
		rate 200
	}
	stockd /v1/* `+internal.URL+` {
		key `+key+`
	}
	respond /other "site"
`)
	f := e.fan()
	if a := f.do("POST", "/v1/events/arena/holds", "{}"); a.StatusCode != 403 || a.json(t)["join"] != "/.wr/v1/demo/join" {
		t.Errorf("a hold without a pass: %d %s", a.StatusCode, a.text)
	}
	if a := f.do("POST", "/v1/webhooks/sandbox", "{}"); a.StatusCode != 201 ||
		a.json(t)["path"] != "/v1/webhooks/sandbox" {
		t.Errorf("a webhook: %d %s", a.StatusCode, a.text)
	}
	if a := f.do("POST", "/v1/events/arena/holds", "{}", "Authorization", "Bearer key"); a.StatusCode != 201 {
		t.Errorf("a hold with an API key: %d %s", a.StatusCode, a.text)
	}
	if a := f.do("POST", "/v1/events/arena/holds", "{}", "Authorization", "Bearer key", "X-Wr-Pass", "a visitor's",
		"X-Wr-Tid", "lie"); a.json(t)["pass"] != "a visitor's" || a.json(t)["tid"] != "" {
		t.Errorf("a hold with an API key and a pass for stockd to verify: %d %s", a.StatusCode, a.text)
	}
	passed := f.enter()["pass"]
	a := f.do("POST", "/v1/events/arena/holds", `{"a":1}`, "X-Stockd-Internal-Key", "lie", "X-Wr-Pass", "lie")
	if m := a.json(t); a.StatusCode != 201 || m["pass"] != passed || m["body"] != `{"a":1}` || m["internal"] != "" ||
		m["forwarded"] != "127.0.0.1" || m["vouched"] != "true" {
		t.Errorf("a hold with a pass: %d %s", a.StatusCode, a.text)
	}
	a = f.do("POST", "/v1/events/arena/holds", "{}", "X-Forwarded-For", "198.51.100.7")
	if m := a.json(t); m["forwarded"] != "198.51.100.7" || m["vouched"] != "true" {
		t.Errorf("behind a proxy that Caddy trusts: %s", a.text)
	}
	if a := f.do("POST", "/v1/events/arena/holds", strings.Repeat("x", 70_000)); a.StatusCode != 413 {
		t.Errorf("a large body: %d %s", a.StatusCode, a.text)
	}
	if a := f.get("/other"); a.text != "site" {
		t.Errorf("the site: %q", a.text)
	}
	if a := f.do("POST", "/v1/events/arena/holds?crash", "{}"); a.StatusCode != 503 ||
		a.Header.Get("Content-Type") != "application/problem+json" {
		t.Errorf("when the node drops the connection: %d %s", a.StatusCode, a.text)
	}
}
