package caddymodule

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"ticketrush/room/openlog"
)

func (e *edge) awaitHealth(query string, status int) {
	e.t.Helper()
	e.until("health is "+http.StatusText(status), func() bool {
		return e.fan().get("/.wr/v1/demo/health"+query).StatusCode == status
	})
}

func TestLocalPassthroughWhileOwnerIsUnreachable(t *testing.T) {
	t.Parallel()
	c, p := newNodes(t, 2), newProcess(t)
	s := anySiteBehind(p.edge)
	c.start(0)
	global, config := c.global(p.edge, "edge"), s.config("queue when_full")
	p.start(global, config)
	p.awaitHealth("", http.StatusOK)
	inside := s.inside()

	c.crash(c.ownerOf(p.edge, "demo"))
	p.awaitHealth("", http.StatusServiceUnavailable)
	p.awaitHealth("?owner=optional", http.StatusOK)
	wantSite(t, inside.get("/buy/"))
	wantStatus(t, s.browser().get("/buy/"), http.StatusTooManyRequests)

	change := func(action, reason string) response {
		return p.callAdmin("POST", "/waiting_room/rooms/demo/"+action, `{"reason":"`+reason+`"}`)
	}
	wantStatus(t, change("enforce", "nothing to end"), http.StatusServiceUnavailable)
	wantStatus(t, change("passthrough", strings.Repeat("x", 301)), http.StatusBadRequest)
	if got := wantStatus(t, change("passthrough", "first outage"), http.StatusOK).json(t); got["passthrough"] != true ||
		got["local_passthrough"] != true {
		t.Errorf("the room: %v", got)
	}
	wantSite(t, s.browser().get("/buy/"))
	frontier := s.browser().get("/.wr/v1/demo/frontier").Header
	if frontier.Get("Wr-Local-Passthrough") != "true" {
		t.Errorf("open waiting pages do not learn of it: %v", frontier)
	}
	if a := s.browser().do("POST", "/.wr/v1/demo/join", "{}", "Wr-Include", "frontier"); a.json(t)["frontier"] != nil {
		t.Errorf("new waiting pages do not learn of it: %s", a.text)
	}
	wantStatus(t, change("enforce", "too early"), http.StatusOK)
	wantStatus(t, s.browser().do("GET", "/.wr/v1/demo/frontier", "", "If-None-Match", frontier.Get("Etag")), http.StatusOK)
	wantStatus(t, s.browser().get("/buy/"), http.StatusTooManyRequests)
	wantStatus(t, change("passthrough", "second outage"), http.StatusOK)

	p.kill()
	p.start(global, config)
	p.awaitHealth("", http.StatusOK)
	wantSite(t, s.browser().get("/buy/"))

	c.start(1)
	p.ready()
	if a := wantSite(t, s.browser().get("/buy/")); a.Header.Get("Site-Tid") != "" {
		t.Error("the local passthrough ended when the owner returned")
	}
	wantStatus(t, change("enforce", "the nodes are back"), http.StatusOK)
	var entries string
	log := logFiles{e: p.edge, change: func(_ string, text []byte) []byte { entries += string(text); return text }}
	p.until("the log has both periods", func() bool {
		kinds := log.verify(openlog.KindEnforce, openlog.Options{}).Kinds
		return kinds[openlog.KindPassthrough] == 2 && kinds[openlog.KindEnforce] == 3 // includes the room-wide enforce
	})
	if !strings.Contains(entries, `"why":"second outage","edge":1,"since":"`) {
		t.Errorf("the log does not name the edge and the time: %q", entries)
	}
}

func TestStandbyEdgeTakesOver(t *testing.T) {
	t.Parallel()
	active, standby := newProcess(t), newProcess(t)
	s := anySiteBehind(active.edge)
	config := s.config("queue when_full;renew auto")
	active.start("", config)
	active.awaitHealth("", http.StatusOK)
	f := s.inside()
	tid := f.get("/buy/").Header.Get("Site-Tid")

	if err := os.Symlink(filepath.Join(active.dir, "storage"), filepath.Join(standby.dir, "storage")); err != nil {
		t.Fatal(err)
	}
	standby.start("", config)
	wantStatus(t, standby.fan().get("/.wr/v1/demo/health?owner=optional"), http.StatusServiceUnavailable)
	awaitGauge := func(value string) {
		standby.until("the standby gauge is "+value, func() bool {
			return strings.Contains(standby.callAdmin("GET", "/metrics", "").text,
				`ticketrush_room_standby{room="demo"} `+value)
		})
	}
	awaitGauge("1")
	standby.until("the wait is logged", func() bool { return standby.logged("waiting for the room's storage lock") > 0 })
	active.kill()
	// Caddy's file storage takes over a lock that has not been refreshed for ten seconds.
	const lock, longAgo = "storage/locks/waiting_room_demo.lock", "2020-01-01T00:00:00Z"
	if err := os.Rename(active.write("stale.lock", `{"created":"`+longAgo+`","updated":"`+longAgo+`"}`),
		filepath.Join(active.dir, lock)); err != nil {
		t.Fatal(err)
	}
	standby.awaitHealth("", http.StatusOK)
	awaitGauge("0")
	f.edge = standby.edge // cookies do not depend on the port
	if a := wantSite(t, f.get("/buy/")); a.Header.Get("Site-Tid") != tid || standby.room("granted") != 1.0 {
		t.Errorf("at the standby the visitor is %s, and was %s", a.Header.Get("Site-Tid"), tid)
	}
}
