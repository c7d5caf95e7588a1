package rooms_test

import (
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// pass returns the token that an edge would issue for a session.
func (e *edge) pass(tid room.Tid, s room.Session) *pass.Token {
	e.mu.Lock()
	defer e.mu.Unlock()
	return &pass.Token{Type: pass.Pass, Tid: tid, Edition: e.edition, Renewal: s.Renewal}
}

// countAccepting returns how many nodes accept a pass, and how many reject it.
func (g *gang) countAccepting(name string, p *pass.Token) (yes, no int) {
	for _, m := range g.alive() {
		if m.Rooms.Admits(g.t.Context(), name, p) {
			yes++
		} else {
			no++
		}
	}
	return yes, no
}

// Every node rejects a pass once its visitor leaves or is removed, or the room starts a new edition.
func TestRevokedPassIsRejectedByAllNodes(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	r := g.enter(g.client(), "spring", room.Settings{Rate: 500, MaxActive: 100, PassLife: time.Minute})
	e := newEdge(t, "a", r)
	var inside [4]*pass.Token
	for i := range inside {
		tid, rank := e.join(i)
		s, ok := e.claim(t.Context(), tid, rank)
		if !ok {
			t.Fatal("no pass")
		}
		inside[i] = e.pass(tid, s)
	}
	left, banned, renewed, stays := inside[0], inside[1], inside[2], inside[3]
	want := func(what string, p *pass.Token, want bool) {
		t.Helper()
		yes, no := g.countAccepting("spring", p)
		if want && no > 0 || !want && yes > 0 {
			t.Errorf("%s: accepted by %d nodes, rejected by %d", what, yes, no)
		}
	}
	for _, p := range inside {
		want("an admitted visitor", p, true)
	}
	if err := r.Leave(t.Context(), left.Tid); err != nil {
		t.Fatal(err)
	}
	if err := r.Ban(t.Context(), banned.Tid, time.Now().Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	s, err := r.Renew(t.Context(), renewed.Tid, 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	want("a visitor who left", left, false)
	want("a removed visitor", banned, false)
	want("an unexpired pass from before a renewal", renewed, true)
	want("a renewed pass", e.pass(renewed.Tid, s), true)
	want("a visitor who stays", stays, true)
	want("a visitor who was never admitted", e.pass(visitor(99), room.Session{}), false)
	if yes, no := g.countAccepting("summer", left); no > 0 {
		t.Errorf("room unknown to the cluster: accepted by %d nodes, rejected by %d, want no rejection", yes, no)
	}

	// A new owner also rejects the pass.
	g.ownerOf("spring").Crash()
	g.settle(2)
	testkit.Until(t,
		"the new owner rejects the pass", func() bool { yes, _ := g.countAccepting("spring", left); return yes == 0 })
	want("an admitted visitor, after a crash", stays, true)
	if err := r.Change(t.Context(), host.Change{Action: "edition", Reason: "test"}); err != nil {
		t.Fatal(err)
	}
	want("a pass of the previous edition", stays, false)
}

// While the room's owner is down, nodes accept valid passes. The new owner rejects visitors who are not admitted.
func TestPassesAreAcceptedWhileOwnerIsDown(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 2)
	r := g.enter(g.client(), "spring", room.Settings{Rate: 500, MaxActive: 100, PassLife: time.Minute})
	e := newEdge(t, "a", r)
	tid, rank := e.join(1)
	s, ok := e.claim(t.Context(), tid, rank)
	if !ok {
		t.Fatal("no pass")
	}
	p := e.pass(tid, s)
	g.ownerOf("spring").Crash()
	stranger := e.pass(visitor(2), s)
	if yes, _ := g.countAccepting("spring", stranger); yes != 1 {
		t.Error("a pass was rejected although no owner reported its end")
	}
	testkit.Until(t, "the new owner rejects the pass", func() bool {
		if yes, no := g.countAccepting("spring", p); yes != 1 {
			t.Fatalf("an admitted visitor is rejected: %d, %d", yes, no)
		}
		_, no := g.countAccepting("spring", stranger)
		return no == 1
	})
}
