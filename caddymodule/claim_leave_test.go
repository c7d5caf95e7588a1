package caddymodule

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
)

// The edge that ended a pass rejects it, and any copy of it, from the very next request.
func TestEndedPassIsRejectedImmediately(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	var command atomic.Value
	command.Store("")
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if c := command.Load().(string); c != "" {
			w.Header().Set("Wr-Command", c)
		}
		fmt.Fprint(w, "ok")
	}))
	defer site.Close()
	e.mustLoad("", "waiting_room demo {\n protect /buy/*\n rate 200\n}\nreverse_proxy "+strings.TrimPrefix(site.URL,
		"http://"))
	for name, end := range map[string]func(*fan){
		"leave":   func(f *fan) { f.do("POST", "/.wr/v1/demo/leave", "{}") },
		"release": func(f *fan) { command.Store("release"); f.get("/buy/"); command.Store("") },
		"revoke":  func(f *fan) { command.Store("revoke"); f.get("/buy/"); command.Store("") },
	} {
		for i := range 10 {
			f := e.fan()
			copied := "WaitingRoom " + f.enter()["pass"].(string)
			if a := e.fan().do("GET", "/buy/", "", "Authorization", copied); a.StatusCode != 200 {
				t.Fatalf("%s: a valid pass: %d", name, a.StatusCode)
			}
			e.callAdmin("GET", "/waiting_room/rooms/demo", "") // forces a sync, so that no periodic sync hides a failure
			end(f)
			if a := e.fan().do("GET", "/buy/", "", "Authorization", copied); a.StatusCode != 429 {
				t.Fatalf("%s, attempt %d: the ended pass is still accepted: %d", name, i, a.StatusCode)
			}
		}
	}
}
