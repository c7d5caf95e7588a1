package caddymodule

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"ticketrush/room"
	"ticketrush/room/openlog"
)

// untilBoth waits until ok is true for both edges.
func (p *edgePair) untilBoth(what string, ok func(e *process) bool) {
	p.t.Helper()
	for _, e := range []*process{p.a, p.b} {
		e.until(what, func() bool { return ok(e) })
	}
}

// document returns the edge's frontier document.
func (p *process) document() map[string]any {
	p.t.Helper()
	return p.fan().get("/.wr/v1/demo/frontier").json(p.t)
}

// inDraw joins the lobby, waits until the owner has entered the place in the draw, and returns the place.
func (p *process) inDraw() (place string) {
	p.t.Helper()
	p.until("a place is in the draw", func() bool {
		a := p.fan().join()
		if a.StatusCode != http.StatusOK || a.json(p.t)["in_draw"] != true {
			return false
		}
		place = a.json(p.t)["place"].(string)
		return true
	})
	return place
}

// With `every`, the next lobby invalidates the places and passes of the previous sale at both edges. The places of the
// new lobby survive a crash of the owner.
func TestRepeatingSaleStartsNewEdition(t *testing.T) {
	t.Parallel()
	p := &edgePair{t: t, nodes: newNodes(t, 2), a: newProcess(t), b: newProcess(t)}
	p.nodes.start(0)
	p.nodes.start(1)
	opens := time.Now().Add(30 * time.Minute).UTC().Truncate(time.Millisecond)
	site := strings.Replace(shared, "rate 200", fmt.Sprintf("rate 200\nopens %s\nlobby 1h\nends %s\nevery 2h",
		opens.Format(time.RFC3339Nano), opens.Add(time.Hour).Format(time.RFC3339Nano)), 1)
	p.a.start(p.nodes.global(p.a.edge, "a"), site)
	p.b.start(p.nodes.global(p.b.edge, "b"), site)
	p.a.ready()
	p.b.ready()

	first := p.a.inDraw()
	opens = time.Now().UTC().Truncate(time.Millisecond)
	p.nodes.reschedule(p.a.edge, func(s *room.Settings) { s.OpensAt, s.EndsAt = opens, opens.Add(time.Hour) })
	p.untilBoth("the first sale is open", func(e *process) bool { return e.document()["state"] == "open" })
	next := opens.Add(2 * time.Hour).Format("2006-01-02T15:04:05")
	if d := p.b.document(); !strings.HasPrefix(fmt.Sprint(d["next_at"]), next) {
		t.Errorf("the next sale is announced for %v, want %s", d["next_at"], next)
	}
	pass := p.b.passAt(first)
	inside := func(e *process) bool { return e.fan().do("GET", "/buy/", "", bearer(pass)...).text == "the shop" }
	p.untilBoth("the pass is good", inside)
	before := p.a.document()

	// The sale is cut short, and the lobby before the next one lengthened.
	p.nodes.reschedule(p.a.edge, func(s *room.Settings) {
		s.EndsAt, s.Lobby = opens.Add(time.Millisecond), s.Every-time.Millisecond
	})
	p.untilBoth("the next lobby is open", func(e *process) bool { return e.document()["state"] == "lobby" })
	if d := p.a.document(); d["edition"] != before["edition"].(float64)+1 || d["commitment"] == before["commitment"] ||
		!strings.HasPrefix(fmt.Sprint(d["opens_at"]), next) {
		t.Errorf("the next occurrence is %v after %v", d, before)
	}
	p.untilBoth("the pass of the first sale is void", func(e *process) bool { return !inside(e) })
	p.untilBoth("the place of the first sale is void",
		func(e *process) bool { return e.claimAt(first).StatusCode == http.StatusUnauthorized })

	second := p.b.inDraw()
	p.a.until("the owner has counted the place", func() bool {
		lobby := p.b.document()["lobby"]
		return lobby != 0.0 && p.a.document()["lobby"] == lobby
	})
	owner, told := p.nodes.ownerOf(p.a.edge, "demo"), p.a.document()
	p.nodes.crash(owner)
	if p.nodes.ownerOf(p.a.edge, "demo") == owner {
		t.Fatal("the dead node owns the room")
	}
	p.untilBoth("the next owner responds", func(e *process) bool { return e.state()["ready"] == true })
	for _, e := range []*process{p.a, p.b} {
		d := e.document()
		for _, what := range []string{"state", "edition", "opens_at", "ends_at", "next_at", "commitment", "lobby"} {
			if d[what] != told[what] {
				t.Errorf("%s was %v and is %v with the next owner", what, told[what], d[what])
			}
		}
		if got := e.fan().do("GET", "/.wr/v1/demo/place", "", bearer(second)...); got.StatusCode != 200 ||
			got.json(t)["state"] != "lobby" {
			t.Errorf("the place of the second lobby: %d %s", got.StatusCode, got.text)
		}
	}
	if report := (logFiles{e: p.b.edge}).verify(openlog.KindDraw,
		openlog.Options{}); report.Kinds[openlog.KindCommit] != 2 || report.Kinds[openlog.KindEdition] != 1 {
		t.Errorf("the log has %v", report.Kinds)
	}
	if problems, err := p.nodes.reconcile(); err != nil || problems != 0 {
		t.Errorf("the ledger's check of its rooms: %d, %v", problems, err)
	}
}

// Passthrough set at one edge applies to both edges, during an outage of the owner and under the next owner, until
// enforce is called at the other edge.
func TestPassthroughAtStockd(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	through := func(e *process) bool {
		a, again := e.fan().navigate("/buy/"), e.fan().do("GET", "/buy/", "")
		return a.text == "the shop" && again.text == "the shop" && e.document()["passthrough"] == true
	}
	held := func(e *process) bool {
		return e.fan().do("GET", "/buy/", "").StatusCode == http.StatusTooManyRequests && e.document()["passthrough"] != true
	}
	passes := p.crowd(3, 3, 1) // the room is full
	p.untilBoth("visitors are queued", held)
	waits := p.a.place()
	must := func(e *process, action string) {
		t.Helper()
		if a := e.callAdmin("POST", "/waiting_room/rooms/demo/"+action,
			`{"reason":"a test"}`); a.StatusCode != http.StatusOK {
			t.Fatalf("%s: %d %s", action, a.StatusCode, a.text)
		}
	}
	must(p.a, "passthrough")
	p.untilBoth("every visitor is let through", through)
	for _, n := range p.nodes.all {
		p.nodes.crash(n)
	}
	p.untilBoth("the owner is reported unavailable", func(e *process) bool { return e.state()["ready"] == false })
	for _, e := range []*process{p.a, p.b} {
		if !through(e) {
			t.Error("passthrough ended without an owner")
		}
	}
	p.nodes.start(1)
	p.untilBoth("the next owner responds", func(e *process) bool {
		s := e.state()
		return s["ready"] == true &&
			s["passthrough"] == true
	})
	for _, e := range []*process{p.a, p.b} {
		if !through(e) {
			t.Error("passthrough ended under the next owner")
		}
	}
	// Passthrough neither takes nor frees slots.
	if s := p.b.state(); s["inside"] != 3.0 {
		t.Errorf("in passthrough: %v", s)
	}
	must(p.b, "enforce")
	p.untilBoth("visitors are queued again", held)
	p.untilBoth("a pass from before is good",
		func(e *process) bool { return e.fan().do("GET", "/buy/", "", bearer(passes[0])...).text == "the shop" })
	if a := p.a.fan().do("GET", "/.wr/v1/demo/place", "", bearer(waits)...); a.StatusCode != http.StatusOK {
		t.Errorf("a place from before: %d %s", a.StatusCode, a.text)
	}
	if report := (logFiles{e: p.a.edge}).verify(openlog.KindEnforce,
		openlog.Options{}); report.Kinds[openlog.KindPassthrough] != 1 {
		t.Errorf("the log has %v", report.Kinds)
	}
}
