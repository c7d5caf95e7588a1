package caddymodule

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestSiteCommandSelectsItsRoom(t *testing.T) {
	e := newEdge(t)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if room := r.URL.Query().Get("room"); room != "" {
			w.Header().Set("Wr-Command", "release")
			w.Header().Set("Wr-Room", room)
		}
	}))
	defer site.Close()
	e.mustLoad("", "route {\nwaiting_room demo {\nprotect /buy/*\nrate 200\n}\n"+
		"waiting_room other {\nprotect /other/*\n}\nreverse_proxy "+site.URL+"\n}")
	f := e.fan()
	f.enter()
	for _, c := range []struct {
		room     string
		admitted bool
	}{{"other", true}, {"unknown", true}, {"demo", false}} {
		if a := f.get("/release?room=" + c.room); a.Header.Get("Wr-Room")+a.Header.Get("Wr-Command") != "" {
			t.Errorf("the visitor sees %v", a.Header)
		}
		if a := f.get("/buy/"); (a.StatusCode == http.StatusOK) != c.admitted {
			t.Errorf("after a release in %s: status %d", c.room, a.StatusCode)
		}
	}
}
