//go:build fault

package rooms_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/host"
)

// The owner crashes with claims in flight. After the takeover, all visitors with a pass are still admitted, the slot
// limit holds, and the frontier has not moved back (the edges check that).
func TestOwnerIsKilled(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	r := g.enter(g.client(), "spring", slowRoom)
	edges := []*edge{newEdge(t, "a", r), newEdge(t, "b", g.client().Room("spring"))}
	c := g.startCrowd(edges, 1, 2*slotLimit)
	c.waitForPasses(slotLimit / 3)
	dead := g.ownerOf("spring")
	dead.Crash()
	began := time.Now()
	c.waitForPasses(slotLimit - 5) // a stored grant whose response was lost is returned by the next claim
	t.Logf("%d visitors admitted %v after the owner crashed", slotLimit-5, time.Since(began).Round(time.Millisecond))
	c.waitForPasses(slotLimit)
	c.end()
	c.wantInside(r)
	if granted := g.grants("spring", slotLimit); len(granted) != slotLimit {
		t.Errorf("%d visitors were admitted, want %d", len(granted), slotLimit)
	}
	for _, e := range edges {
		if e.mu.Lock(); e.fences < 2 {
			t.Errorf("an edge saw %d owners, want at least 2", e.fences)
		}
		e.mu.Unlock()
	}
	if now := g.ownerOf("spring"); now == dead {
		t.Error("the dead node owns the room")
	}
}

// A node with an unconfirmed session serves no room requests, not even from memory, because another node may own the
// room.
func TestUnconfirmedOwnerRejectsRequests(t *testing.T) {
	t.Parallel()
	server, dsn := ownServer(t)
	g := newGang(t, dsn, 1)
	r := g.enter(g.client(), "spring", slowRoom)
	now := time.Now()
	e := room.NewEdge("a", 1, now)
	report := e.Report(now)
	if _, err := r.Sync(t.Context(), &report); err != nil {
		t.Fatal(err)
	}
	if err := server.Kill(); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the session's confirmation expires", func() bool { return !g.nodes[0].Promising() })
	ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
	defer cancel()
	if answer, err := r.Sync(ctx, &report); err == nil {
		t.Errorf("an owner without its ledger returned %+v", answer)
	}
	if err := server.Resume(t.Context()); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "a successful sync", func() bool { _, err := r.Sync(t.Context(), &report); return err == nil })
}

// Postgres restarts with claims in flight. All acknowledged claims survive, and the room keeps running.
func TestRoomSurvivesPostgresRestart(t *testing.T) {
	t.Parallel()
	server, dsn := ownServer(t)
	g := newGang(t, dsn, 2)
	r := g.enter(g.client(), "spring", slowRoom)
	edges := []*edge{newEdge(t, "a", r)}
	c := g.startCrowd(edges, 1, 2*slotLimit)
	c.waitForPasses(slotLimit / 4)
	if err := server.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	c.waitForPasses(slotLimit / 2)
	if err := errors.Join(server.Kill(), server.Resume(t.Context())); err != nil {
		t.Fatal(err)
	}
	c.waitForPasses(slotLimit)
	c.end()
	c.wantInside(r)
	if granted := g.grants("spring", slotLimit); len(granted) != slotLimit {
		t.Errorf("%d visitors were admitted, want %d", len(granted), slotLimit)
	}
}

// A visitor hands a place over to a device at another edge. The room's owner crashes after the offer, and again after
// the handover.
func TestHandoverSurvivesOwnerCrashes(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	r := g.enter(g.client(), "spring", slowRoom)
	phone, laptop := newEdge(t, "a", r), newEdge(t, "b", g.client().Room("spring"))
	tid, rank := phone.join(1)
	place, code, taker := room.Place{Tid: tid, Rank: rank, Flags: 5, Risk: 6}, room.Digest{1}, room.Digest{2}
	if left, err := phone.owner.Offer(t.Context(), place, code, false); err != nil || left <= 0 || left > room.OfferLife {
		t.Fatalf("offer: %v, %v", left, err)
	}
	g.ownerOf("spring").Crash()
	handover := func(taker room.Digest) (p room.Place, err error) {
		testkit.Until(t, "a response from an owner", func() bool {
			p, err = laptop.owner.Handover(t.Context(), code, taker)
			return !errors.Is(err, errNotReady)
		})
		return p, err
	}
	want := place
	want.Handed = 1
	if got, err := handover(taker); err != nil || got != want {
		t.Fatalf("after a crash: %+v, %v", got, err)
	}
	g.ownerOf("spring").Crash()
	if got, err := handover(taker); err != nil || got != want {
		t.Errorf("retry after another crash: %+v, %v", got, err)
	}
	if got, err := handover(room.Digest{3}); !errors.Is(err, room.ErrNoOffer) {
		t.Errorf("another device with the same code: %+v, %v", got, err)
	}
	if _, err := phone.owner.Offer(t.Context(), place, code, true); !errors.Is(err, room.ErrHandedOver) {
		t.Errorf("the old device checks its offer: %v", err)
	}
	if !phone.waitForFrontier(t.Context(), rank) {
		t.Fatal("the frontier did not reach the visitor")
	}
	claim := func(e *edge, handed uint16) (claimed host.Claimed, err error) {
		testkit.Until(t, "a grant or a rejection", func() bool {
			claimed, err = e.owner.Claim(t.Context(), room.Claim{Tid: tid, Rank: rank, Until: time.Now().Add(2 * time.Second),
				Handed: handed})
			return claimed.Granted || err != nil && !errors.Is(err, errNotReady)
		})
		return claimed, err
	}
	if claimed, err := claim(phone, 0); !errors.Is(err, room.ErrHandedOver) {
		t.Errorf("the old device claims: %+v, %v", claimed, err)
	}
	if claimed, err := claim(laptop, 1); err != nil || claimed.Session.Rank != rank {
		t.Errorf("the new device claims: %+v, %v", claimed, err)
	}
	if claimed, err := claim(phone, 0); !errors.Is(err, room.ErrHandedOver) {
		t.Errorf("the old device claims the new device's pass: %+v, %v", claimed, err)
	}
	if _, err := laptop.owner.Offer(t.Context(), want, room.Digest{4}, false); !errors.Is(err, room.ErrInside) {
		t.Errorf("offer by an admitted visitor: %v", err)
	}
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
