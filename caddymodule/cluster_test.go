package caddymodule

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
)

const shared = `
	waiting_room demo {
		protect /buy/*
		rate 200
		max_active 3
		pass 10m
		grace 1s
	}
	root * DIR/site
	file_server
`

// edgePair is two edges that share a room owned by stockd.
type edgePair struct {
	t     *testing.T
	nodes *nodes
	a, b  *process
}

func newPair(t *testing.T) *edgePair {
	t.Helper()
	p := &edgePair{t: t, nodes: newNodes(t, 2), a: newProcess(t), b: newProcess(t)}
	p.nodes.start(0)
	p.nodes.start(1)
	p.a.start(p.nodes.global(p.a.edge, "a"), shared)
	p.a.ready()
	p.b.start(p.nodes.global(p.b.edge, "b"), strings.Replace(shared, "rate 200", "rate 7", 1))
	p.b.ready()
	return p
}

// bearer returns the Authorization header with which an app sends a place or a pass.
func bearer(token any) []string {
	return []string{"Authorization", "WaitingRoom " + token.(string)}
}

// claimAt sends one claim to this edge, with a place from any edge.
func (p *process) claimAt(place string) response {
	p.t.Helper()
	return p.fan().do("POST", "/.wr/v1/demo/claim", "{}", bearer(place)...)
}

// passAt claims until the place is admitted, and returns the pass.
func (p *process) passAt(place string) (pass string) {
	p.t.Helper()
	p.until("the place is inside", func() bool {
		a := p.claimAt(place)
		if a.StatusCode == http.StatusCreated {
			pass = a.json(p.t)["pass"].(string)
		}
		return pass != ""
	})
	return pass
}

func (p *process) place() string {
	p.t.Helper()
	var text string
	p.until("a place is given", func() bool {
		a := p.fan().join()
		if a.StatusCode == http.StatusOK {
			text = a.json(p.t)["place"].(string)
		}
		return text != ""
	})
	return text
}

func (p *process) state() map[string]any {
	p.t.Helper()
	return p.demoRoom()
}

// crowd lets n visitors join and claim at alternating edges, until limit are admitted and each of the others has been
// queued the given number of times. It returns the passes.
func (p *edgePair) crowd(n, limit, times int) (passes []string) {
	p.t.Helper()
	edges := []*process{p.a, p.b}
	var mu sync.Mutex
	var work sync.WaitGroup
	for i := range n {
		work.Go(func() {
			place := edges[i%2].place()
			refused := 0
			p.a.until("the visitor is admitted, or the room is full", func() bool {
				a := edges[(i+refused)%2].claimAt(place)
				mu.Lock()
				defer mu.Unlock()
				if a.StatusCode == http.StatusCreated {
					passes = append(passes, a.json(p.t)["pass"].(string))
					return true
				}
				if len(passes) >= limit {
					refused++
				}
				return refused == times
			})
		})
	}
	work.Wait()
	return passes
}

// TestEdgesShareOneQueue runs a room's lifecycle on two edges and two nodes.
func TestEdgesShareOneQueue(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	a, b := p.a, p.b
	differs := func() int { return b.logged("different value", `"setting":"rate"`, `"here":"7"`, `"in_force":"200"`) }
	b.until("the setting that differs is in the log", func() bool { return differs() > 0 })
	if n := differs(); n != 1 {
		t.Errorf("the setting that differs is in the log %d times", n)
	}
	if n := a.logged("different value"); n != 0 {
		t.Errorf("%d settings differ at the edge that created the room", n)
	}

	// max_active applies to both edges together.
	passes := p.crowd(10, 3, 2)
	if len(passes) != 3 {
		t.Fatalf("%d visitors are admitted with 3 slots", len(passes))
	}
	for _, pass := range passes {
		for _, edge := range []*process{a, b} {
			if got := edge.fan().do("GET", "/buy/", "", bearer(pass)...); got.StatusCode != 200 || got.text != "the shop" {
				t.Errorf("a pass at an edge: %d %s", got.StatusCode, got.text)
			}
		}
	}
	// After a leave at one edge, the other edge rejects the pass, and the slot is reused.
	if got := a.fan().do("POST", "/.wr/v1/demo/leave", "{}",
		bearer(passes[0])...); got.StatusCode != http.StatusNoContent {
		t.Fatalf("leave: %d %s", got.StatusCode, got.text)
	}
	b.until("the other edge rejects the pass", func() bool {
		return b.fan().do("GET", "/buy/", "", bearer(passes[0])...).StatusCode == http.StatusTooManyRequests
	})
	// Join at one edge and claim at the other.
	early := a.place()
	if got := a.callAdmin("POST", "/waiting_room/rooms/demo/frontier",
		`{"open":20,"reason":"seven before this one have gone"}`); got.StatusCode != 200 {
		t.Fatalf("open: %d %s", got.StatusCode, got.text)
	}
	b.passAt(early)
	if got := a.state(); got["owner"] != "stockd" || got["edge"] != "a" || got["inside"] != 3.0 || got["ready"] != true {
		t.Errorf("the room: %v", got)
	}
	for name, edge := range map[string]*process{"a": a, "b": b} {
		text := edge.callAdmin("GET", "/metrics", "").text
		if strings.Contains(text, `ticketrush_room_inside{`) || !strings.Contains(text, `ticketrush_room_requests_total{`) {
			t.Errorf("edge %s exports the owner's metric of admitted visitors, or lacks its request metric", name)
		}
	}

	checkAdminChangesPropagate(t, p)
	checkFrontierPropagates(t, p)
	checkEdgeRestart(t, p)
}

// checkAdminChangesPropagate changes the room at one edge and observes it at the other.
func checkAdminChangesPropagate(t *testing.T, p *edgePair) {
	a, b := p.a, p.b
	must := func(e *process, action, body string, want int) response {
		t.Helper()
		got := e.callAdmin("POST", "/waiting_room/rooms/demo/"+action, body)
		if got.StatusCode != want {
			t.Fatalf("%s: %d %s", action, got.StatusCode, got.text)
		}
		return got
	}
	must(a, "pause", `{"reason":"a test"}`, 200)
	b.until("the other edge has paused", func() bool { return b.state()["state"] == "paused" })
	must(b, "resume", `{"reason":"a test"}`, 200)
	a.until("the other edge has resumed", func() bool { return a.state()["state"] == "open" })
	must(b, "rate", `{"rate":150,"max_active":4,"reason":"a test"}`, 200)
	a.until("the other edge knows the rate", func() bool {
		s := a.state()
		return s["rate"] == 150.0 &&
			s["max_active"] == 4.0
	})
	must(a, "rate", `{"reason":"nothing"}`, 400)
	must(a, "dance", `{"reason":"unknown"}`, 404)
	must(a, "beacon", `{"beacon":"7","reason":"no draw here"}`, 400)

	codes := must(a, "codes", `{"count":2,"reason":"a test"}`, 200).json(t)["codes"].([]any)
	used := b.fan().do("POST", "/.wr/v1/demo/join", fmt.Sprintf(`{"code":%q}`, codes[0]))
	if used.StatusCode != 200 || used.json(t)["class"] != 0.0 {
		t.Errorf("a code of the other edge: %d %s", used.StatusCode, used.text)
	}
	if again := a.fan().do("POST", "/.wr/v1/demo/join", fmt.Sprintf(`{"code":%q}`, codes[0])); again.StatusCode != 403 {
		t.Errorf("a code that was used at the other edge: %d %s", again.StatusCode, again.text)
	}
	must(b, "revoke_code", fmt.Sprintf(`{"code":%q,"reason":"a test"}`, codes[1]), 200)
	if revoked := a.fan().do("POST", "/.wr/v1/demo/join",
		fmt.Sprintf(`{"code":%q}`, codes[1])); revoked.StatusCode != 403 {
		t.Errorf("a code that was revoked at the other edge: %d %s", revoked.StatusCode, revoked.text)
	}

	place := a.place()
	must(b, "edition", `{"reason":"a test"}`, 200)
	a.until("a place of the edition before is void",
		func() bool { return a.claimAt(place).StatusCode == http.StatusUnauthorized })
}

// checkFrontierPropagates advances the frontier manually at one edge, and observes it at both.
func checkFrontierPropagates(t *testing.T, p *edgePair) {
	passes := p.crowd(4, 4, 1) // the room is full, so only the admin API moves the frontier
	if len(passes) != 4 {
		t.Fatalf("%d of 4 are inside", len(passes))
	}
	for range 20 {
		p.a.place()
	}
	p.a.until("the owner knows of them", func() bool { return p.a.state()["waiting"] == 20.0 })
	frontier := func(e *process) any {
		return e.fan().get("/.wr/v1/demo/frontier").json(t)["frontier"].(map[string]any)["main"]
	}
	for range 4 {
		var before any
		p.b.until("the edges agree on the frontier before", func() bool {
			before = frontier(p.a)
			return frontier(p.b) == before
		})
		wantStatus(t, p.a.callAdmin("POST", "/waiting_room/rooms/demo/frontier", `{"open":3,"reason":"a test"}`), 200)
		p.untilBoth("the edge shows the move", func(e *process) bool { return frontier(e) != before })
	}
}

// checkEdgeRestart kills an edge and restarts it under the same name.
func checkEdgeRestart(t *testing.T, p *edgePair) {
	joined := func() float64 { return p.b.state()["joined"].(float64) }
	before := p.a.place()
	n := joined()
	p.a.until("the owner has counted all places", func() bool { last := n; n = joined(); return n == last && n > 0 })
	p.a.kill()
	p.a.start(p.nodes.global(p.a.edge, "a"), shared)
	p.a.ready()
	place := func(e *process, text string) map[string]any {
		t.Helper()
		got := e.fan().do("GET", "/.wr/v1/demo/place", "", bearer(text)...)
		if got.StatusCode != 200 {
			t.Fatalf("a place: %d %s", got.StatusCode, got.text)
		}
		return got.json(t)
	}
	after := p.a.place()
	if was, is := place(p.a, before)["rank"].(string), place(p.a, after)["rank"].(string); len(was) > len(is) ||
		len(was) == len(is) && was >= is {
		t.Errorf("after the restart rank %s was given, before it %s", is, was)
	}
	p.a.until("the owner counts the new process's places with those of the one before",
		func() bool { return joined() >= n+1 })
	p.a.until("the restarted edge is ready", func() bool { return p.a.state()["ready"] == true })
}

// TestRoomSurvivesOwnerFailure kills the room's owner, and then all nodes, behind two edges.
func TestRoomSurvivesOwnerFailure(t *testing.T) {
	t.Parallel()
	p := newPair(t)
	a, b := p.a, p.b
	passes := p.crowd(6, 3, 1)
	if len(passes) != 3 {
		t.Fatalf("%d visitors are admitted with 3 slots", len(passes))
	}
	waiting := a.place()
	// the manual frontier move below must cover all places
	known := func() bool { return a.state()["joined"].(float64) >= 7 }
	a.until("the owner knows seven places", known)
	owner := p.nodes.ownerOf(a.edge, "demo")
	p.nodes.crash(owner)
	// The page and the frontier document are served without an owner.
	for _, e := range []*process{a, b} {
		if got := e.fan().navigate("/buy/"); got.StatusCode != 202 && got.StatusCode != 503 ||
			!strings.Contains(got.text, "<html") {
			t.Errorf("the page without an owner: %d", got.StatusCode)
		}
		if got := e.fan().get("/.wr/v1/demo/frontier"); got.StatusCode != 200 {
			t.Errorf("the frontier without an owner: %d", got.StatusCode)
		}
		if got := e.fan().do("GET", "/buy/", "", bearer(passes[0])...); got.text != "the shop" {
			t.Errorf("a pass without an owner: %d", got.StatusCode)
		}
	}
	if next := p.nodes.ownerOf(a.edge, "demo"); next == owner {
		t.Fatal("the dead node owns the room")
	}
	a.until("the other node responds", func() bool {
		s := a.state()
		return s["ready"] == true && s["inside"] == 3.0
	})
	a.until("it knows the places, too", known)
	for range 3 {
		if got := b.claimAt(waiting); got.StatusCode == http.StatusCreated {
			t.Fatal("the new owner has lost the admitted visitors")
		}
	}
	b.until("a pass is left", func() bool {
		return b.fan().do("POST", "/.wr/v1/demo/leave", "{}", bearer(passes[1])...).StatusCode == http.StatusNoContent
	})
	if got := b.callAdmin("POST", "/waiting_room/rooms/demo/frontier",
		`{"open":20,"reason":"three before this one have gone"}`); got.StatusCode != 200 {
		t.Fatalf("open: %d %s", got.StatusCode, got.text)
	}
	a.passAt(waiting)

	// With all nodes down, no pass is granted, but existing passes still work.
	last := b.place()
	p.nodes.crash(p.nodes.ownerOf(a.edge, "demo"))
	var change sync.WaitGroup // it waits for its timeout, meanwhile the test continues
	defer change.Wait()
	change.Go(func() {
		if got := a.callAdmin("POST", "/waiting_room/rooms/demo/pause",
			`{"reason":"nobody hears it"}`); got.StatusCode != http.StatusServiceUnavailable {
			t.Errorf("a change with all nodes down: %d %s", got.StatusCode, got.text)
		}
	})
	if got := b.claimAt(last); got.StatusCode != http.StatusServiceUnavailable {
		t.Errorf("a claim with all nodes down: %d %s", got.StatusCode, got.text)
	}
	if got := a.fan().do("GET", "/buy/", "", bearer(passes[2])...); got.text != "the shop" {
		t.Errorf("a pass with all nodes down: %d", got.StatusCode)
	}
	a.until("the admin API reports the error",
		func() bool { s := a.state(); return s["ready"] == false && s["error"] != "" })
	a.until("the outage is logged", func() bool { return a.logged("the room's owner is unreachable") > 0 })
	if got := a.fan().get("/.wr/v1/demo/frontier"); got.StatusCode != 200 {
		t.Errorf("the frontier with all nodes down: %d", got.StatusCode)
	}
}

// An edge that starts before stockd serves the site, and becomes ready once an owner is available.
func TestEdgeStartsBeforeOwner(t *testing.T) {
	t.Parallel()
	c := newNodes(t, 1)
	p := newProcess(t)
	p.start(c.global(p.edge, "early"), shared)
	if got := p.fan().navigate("/buy/"); got.StatusCode != 503 || !strings.Contains(got.text, "<html") {
		t.Errorf("the page before there is an owner: %d", got.StatusCode)
	}
	if got := p.fan().get("/"); got.text != "the front page" {
		t.Errorf("the site: %d %s", got.StatusCode, got.text)
	}
	if got := p.fan().join(); got.StatusCode != 503 {
		t.Errorf("a join before there is an owner: %d %s", got.StatusCode, got.text)
	}
	p.until("the admin API reports the error", func() bool {
		s := p.state()
		return s["ready"] == false && strings.Contains(fmt.Sprint(s["error"]), "stockd")
	})
	c.start(0)
	p.ready()
	p.passAt(p.place())
}

// A reload moves a room from a standalone edge to stockd, and reloads with invalid stockd settings are rejected.
func TestReloadMovesRoomToStockd(t *testing.T) {
	t.Parallel()
	c := newNodes(t, 1)
	c.start(0)
	e := newChildEdge(t)
	keys := e.write("room.keys", string(c.keys))
	e.mustLoad("waiting_room {\n keys "+keys+"\n }", shared)
	e.fan().enter()
	if got := e.demoRoom(); got["owner"] != "edge" {
		t.Errorf("alone: %v", got)
	}
	e.mustLoad(c.global(e, "moved"), shared)
	e.until("stockd owns the room", func() bool {
		s := e.demoRoom()
		return s["owner"] == "stockd" && s["ready"] == true
	})
	f := e.fan()
	f.enter()
	e.mustLoad(c.global(e, "moved"), shared) // the room stays where it is
	if got := e.demoRoom(); got["inside"] != 1.0 {
		t.Errorf("after a reload: %v", got)
	}
	if got := f.get("/buy/"); got.text != "the shop" {
		t.Errorf("a pass after a reload: %d", got.StatusCode)
	}
	if err := e.load(strings.Replace(c.global(e, "moved"), "keys "+keys, "", 1), shared); err == nil ||
		!strings.Contains(err.Error(), "room_keys_file") {
		t.Errorf("without keys: %v", err)
	}
	if err := e.load(strings.Replace(c.global(e, "moved"), "edge moved", "edge "+strings.Repeat("x", 65), 1),
		shared); err == nil || !strings.Contains(err.Error(), "edge") {
		t.Errorf("with a long name: %v", err)
	}
}

// An edge whose keys differ from stockd's reports the mismatch.
func TestKeyMismatchIsReported(t *testing.T) {
	t.Parallel()
	c, other := newNodes(t, 1), newNodes(t, 0)
	c.start(0)
	p := newProcess(t)
	global := c.global(p.edge, "foreign")
	p.write("room.keys", string(other.keys))
	p.start(global, shared)
	p.until("the admin API reports the error",
		func() bool { return strings.Contains(fmt.Sprint(p.state()["error"]), "different keys") })
	if got := p.fan().join(); got.StatusCode != 503 {
		t.Errorf("a join: %d %s", got.StatusCode, got.text)
	}
}
