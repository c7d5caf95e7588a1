package caddymodule

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

func TestSiteCommandSelectsItsRoom(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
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

func TestHoldsOfOtherEventsNeedNoPassAtTheEdge(t *testing.T) {
	t.Parallel()
	c, e := newNodes(t, 1), newChildEdge(t)
	c.start(0)
	api := "\n}\nstockd /v1/* " + startEchoNode(t, new(atomic.Int64)) + " {\nkey " + e.write("api.key", "secret") + "\n}"
	hold := func(event string) int { return e.fan().do("POST", "/v1/events/"+event+"/holds", "{}").StatusCode }
	const room = "waiting_room demo {\nprotect /buy/*\nevent arena"
	e.mustLoad(c.global(e, "a"), room+"\nevent_path /buy/demo/*"+api)
	e.until("the hold of another event reaches the node", func() bool { return hold("club") == http.StatusOK })
	if got := hold("ARENA"); got != http.StatusForbidden {
		t.Errorf("a hold of the room's event: status %d", got)
	}
	e.mustLoad(c.global(e, "a"), room+api)
	if got := hold("club"); got != http.StatusForbidden {
		t.Errorf("without event_path: status %d", got)
	}
}

func TestHoldCarriesThePassOfItsEventsRoom(t *testing.T) {
	t.Parallel()
	c, e := newNodes(t, 1), newChildEdge(t)
	c.start(0)
	e.mustLoad(c.global(e, "a"), "route {\n"+
		"waiting_room demo {\nprotect /buy/*\nrate 200\nevent arena\nevent_path /buy/demo/*\n}\n"+
		"waiting_room other {\nprotect /other/*\nrate 200\nevent club\nevent_path /other/*\n}\n"+
		"stockd /v1/* "+startEchoNode(t, new(atomic.Int64))+" {\nkey "+e.write("api.key", "secret")+"\n}\nrespond ok\n}")
	f := e.fan()
	roomOf := func(event string) string {
		return f.do("POST", "/v1/events/"+event+"/holds", "{}").Header.Get("Echo-Room")
	}
	f.enter()
	f.do("POST", "/.wr/v1/other/join", "{}")
	e.until("the fan is inside both rooms", func() bool {
		return f.do("POST", "/.wr/v1/other/claim", "{}").StatusCode == http.StatusCreated
	})
	if got := roomOf("arena") + " " + roomOf("club"); got != "demo other" {
		t.Errorf("the holds have the passes of the rooms %q", got)
	}
}
