package rooms_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/nodetest"
	"ticketrush/ledger"
	"ticketrush/room"
	"ticketrush/room/host"
)

// A stopping node stores the room's state before the hand-off, and the next owner takes over promptly.
func TestOwnerIsStopped(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	r := g.enter(g.client(), "spring", slowRoom)
	edges := []*edge{newEdge(t, "a", r), newEdge(t, "b", g.client().Room("spring"))}
	c := g.startCrowd(edges, 1, 2*slotLimit)
	c.waitForPasses(slotLimit / 3)
	g.ownerOf("spring").Shutdown(t)
	c.waitForPasses(slotLimit)
	c.end()
	for _, e := range edges {
		e.mu.Lock()
		t.Logf("longest gap between successful syncs: %v; %d failed; sync interval %v",
			e.gap.Round(time.Millisecond), e.missed, syncEvery)
		e.mu.Unlock()
	}
	c.wantInside(r)
	state, err := r.Describe(t.Context())
	if err != nil || state.Inside != slotLimit || state.Joined != 2*slotLimit || state.Granted != slotLimit {
		t.Errorf("the next owner returned %+v, %v", state, err)
	}
}

// waitBlocked waits until a room's statement is blocked on a lock in the ledger.
func (g *gang) waitBlocked() {
	g.t.Helper()
	testkit.Until(g.t, "a batch is blocked on the lock", func() bool {
		var n int
		err := g.alive()[0].Ledger().SQL().QueryRow(
			`SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'
				AND query LIKE '%room_%'`).Scan(&n)
		return err == nil && n > 0
	})
}

// A node hands off a partition only after its room has stored everything. The test delays the write with a lock.
func TestRoomIsStoredBeforeHandOff(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 2)
	r := g.enter(g.client(), "spring", slowRoom)
	owner := g.ownerOf("spring")
	var other *nodetest.Node
	for _, m := range g.nodes {
		if m != owner {
			other = m
		}
	}
	if err := r.Change(t.Context(), host.Change{Action: "pause", Reason: "test"}); err != nil {
		t.Fatal(err)
	}
	db := other.Ledger().SQL()
	tx, err := db.BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`SELECT 1 FROM ledger.rooms WHERE room = 'spring' FOR UPDATE`); err != nil {
		t.Fatal(err)
	}
	stopped := make(chan struct{})
	go func() { owner.Shutdown(t); close(stopped) }()
	g.waitBlocked()
	for range 20 {
		var session int64
		if err := db.QueryRow(`SELECT session FROM ledger.part WHERE part = $1`,
			client.PartitionOfRoom("spring")).Scan(&session); err != nil || session == 0 {
			t.Fatalf("the partition was released (session %d, %v) before its room was stored", session, err)
		}
		<-time.After(10 * time.Millisecond)
	}
	if err := tx.Rollback(); err != nil {
		t.Fatal(err)
	}
	<-stopped
	testkit.Until(t, "the next owner", func() bool {
		state, err := r.Describe(t.Context())
		return err == nil && state.NotReady == "" && state.Owner == other.ID() && state.Phase == room.PhasePaused
	})
}

// A claim returns only after its batch is committed. The test delays the write with a lock.
func TestClaimRespondsAfterCommit(t *testing.T) {
	t.Parallel()
	g := newSteadyNode(t)
	r := g.enter(g.client(), "spring", slowRoom)
	e := newEdge(t, "a", r)
	tid, rank := e.join(1)
	if !e.waitForFrontier(t.Context(), rank) {
		t.Fatal("the frontier did not reach the visitor")
	}
	tx, err := g.nodes[0].Ledger().SQL().BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`SELECT 1 FROM ledger.rooms WHERE room = 'spring' FOR UPDATE`); err != nil {
		t.Fatal(err)
	}
	answered := make(chan host.Claimed, 1)
	go func() {
		claimed, err := r.Claim(t.Context(), room.Claim{Tid: tid, Rank: rank, Until: time.Now().Add(10 * time.Second)})
		if err != nil {
			t.Error(err)
		}
		answered <- claimed
	}()
	g.waitBlocked()
	select {
	case claimed := <-answered:
		t.Fatalf("responded before the commit: %+v", claimed)
	case <-time.After(100 * time.Millisecond):
	}
	if err := tx.Rollback(); err != nil {
		t.Fatal(err)
	}
	if claimed := <-answered; !claimed.Granted {
		t.Errorf("claim after the commit = %+v, want a grant", claimed)
	}
}

// Another node claims the partition and opens the room while the owner is paused. The old owner must not grant a pass.
func TestAPausedOwnerGrantsNothing(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	r := g.enter(g.client(), "spring", slowRoom)
	e := newEdge(t, "a", r)
	c := g.startCrowd([]*edge{e}, 1, 5)
	c.waitForPasses(5)
	tid, rank := e.join(6)
	if !e.waitForFrontier(t.Context(), rank) {
		t.Fatal("the frontier did not reach the visitor")
	}

	db := g.nodes[0].Ledger()
	part := int32(client.PartitionOfRoom("spring"))
	thief, err := db.SessionOpen(t.Context(), "thief", "127.0.0.1:9", "127.0.0.1:9", time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.SQL().Exec(`UPDATE ledger.part SET session = $1, epoch = epoch + 1 WHERE part = $2`, thief,
		part); err != nil {
		t.Fatal(err)
	}
	var epoch int64
	if err := db.SQL().QueryRow(`SELECT epoch FROM ledger.part WHERE part = $1`, part).Scan(&epoch); err != nil {
		t.Fatal(err)
	}
	if _, err := db.RoomOpen(t.Context(),
		ledger.RoomOwner{Room: "spring", Part: part, Session: thief, Epoch: epoch}); err != nil {
		t.Fatal(err)
	}
	row, err := db.RoomByName(t.Context(), "spring")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
	defer cancel()
	if claimed, err := r.Claim(ctx, room.Claim{Tid: tid, Rank: rank, Until: time.Now().Add(time.Second)}); err == nil &&
		claimed.Granted {
		t.Errorf("a replaced owner admitted a visitor: %+v", claimed)
	}
	if err := r.Leave(ctx, visitor(1)); err == nil {
		t.Error("a replaced owner revoked a pass")
	}
	if after, err := db.RoomByName(t.Context(), "spring"); err != nil || after.Seq != row.Seq || after.Fence != row.Fence {
		t.Errorf("a replaced owner changed the room's row: got %+v, want %+v; error %v", after, row, err)
	}

	// The other node ends its session, and the original owner regains the partition with all its state.
	if err := db.SessionEnd(t.Context(), thief); err != nil {
		t.Fatal(err)
	}
	if _, ok := e.claim(t.Context(), tid, rank); !ok {
		t.Error("the visitor was not admitted after the node regained the room")
	}
	c.wantInside(r)
	g.grants("spring", slotLimit)
}

// A room that fails to load does not affect the others, and starts as soon as it can be loaded.
func TestRoomFailureIsIsolated(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	c := g.client()
	broken, healthy := g.enter(c, "broken", slowRoom), g.enter(c, "sound", slowRoom)
	db := g.nodes[0].Ledger().SQL()
	if _, err := db.Exec(`UPDATE ledger.room_snapshots SET body = 'not JSON' WHERE room = 'broken'`); err != nil {
		t.Fatal(err)
	}
	// the ledger rejects the host's next batch
	if _, err := db.Exec(`UPDATE ledger.rooms SET fence = fence + 1 WHERE room = 'broken'`); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if err := broken.Change(ctx, host.Change{Action: "pause", Reason: "test"}); err == nil {
		t.Error("Change succeeded on a fenced room")
	}
	testkit.Until(t, "the room reports the bad snapshot", func() bool {
		state, err := broken.Describe(t.Context())
		return err == nil && strings.Contains(state.NotReady, "snapshot")
	})
	if err := healthy.Change(t.Context(), host.Change{Action: "pause", Reason: "test"}); err != nil {
		t.Errorf("the other room: %v", err)
	}
	if _, err := db.Exec(`DELETE FROM ledger.room_snapshots WHERE room = 'broken'; DELETE FROM ledger.room_batches
		WHERE room = 'broken'; UPDATE ledger.rooms SET seq = 0 WHERE room = 'broken'`); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the room recovers", func() bool {
		state, err := broken.Describe(t.Context())
		return err == nil && state.NotReady == "" && state.Phase == room.PhaseOpen
	})
}

// A node that does not own the room returns the owner's address to direct clients, and forwards other requests.
// Requests without the key get 401.
func TestNonOwnerRedirectsOrForwards(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	g.enter(g.client(), "spring", slowRoom)
	owner := g.ownerOf("spring")
	for _, m := range g.alive() {
		for _, direct := range []bool{false, true} {
			req, err := http.NewRequestWithContext(t.Context(), http.MethodGet,
				"http://"+m.InternalAddr+client.RoomsPath+"/spring", nil)
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set(client.KeyHeader, internalKey)
			if direct {
				req.Header.Set("X-Stockd-Direct", "1")
			}
			resp, err := http.DefaultClient.Do(req)
			if err != nil {
				t.Fatal(err)
			}
			resp.Body.Close()
			switch {
			case m == owner || !direct:
				if resp.StatusCode != http.StatusOK {
					t.Errorf("%s, direct %v: %s", m.ID(), direct, resp.Status)
				}
			case resp.StatusCode != http.StatusMisdirectedRequest || resp.Header.Get("X-Stockd-Owner") != owner.InternalAddr ||
				resp.Header.Get("X-Stockd-Epoch") == "":
				t.Errorf("%s: %s %v", m.ID(), resp.Status, resp.Header)
			}
		}
	}
	resp, err := http.Get("http://" + owner.InternalAddr + client.RoomsPath + "/spring")
	if err != nil {
		t.Fatal(err)
	}
	if resp.Body.Close(); resp.StatusCode != http.StatusUnauthorized {
		t.Errorf("without the key: %s", resp.Status)
	}
}
