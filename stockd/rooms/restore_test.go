package rooms_test

import (
	"testing"

	"ticketrush/ledger"
)

// After a restore from an older backup, room owners get higher fences than any that edges have seen. Otherwise edges
// would ignore the new owners as stale.
func TestEdgesFollowARestoredLedger(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	r := g.enter(g.client(), "spring", slowRoom)
	e := newEdge(t, "a", r)
	g.nodes[0].Shutdown(t)
	db, err := ledger.Open(t.Context(), g.dsn, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Restored(t.Context(), "test", "test"); err != nil {
		t.Fatal(err)
	}
	e.mu.Lock()
	oldFence := e.fence
	e.mu.Unlock()
	g.start(0)
	g.settle(1)
	again := newEdge(t, "b", g.client().Room("spring")) // the first edge's client only knows the old address
	again.mu.Lock()
	fence := again.fence
	again.mu.Unlock()
	if fence < oldFence+1<<19 {
		t.Errorf("fence after the restore = %d, want at least %d + 1<<19",
			fence, oldFence)
	}
	g.nodes[1].Shutdown(t)
	g.start(0)
	g.settle(1)
	last := newEdge(t, "c", g.client().Room("spring"))
	last.mu.Lock()
	defer last.mu.Unlock()
	if last.fence <= fence || last.fence > fence+1000 { // restarts on a busy machine may use more fences
		t.Errorf("fence after a restart = %d, want slightly above %d", last.fence, fence)
	}
}
