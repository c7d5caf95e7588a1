package rooms_test

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"ticketrush/client"
	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/room"
)

// crowd is a set of visitors who claim through their edges until they are admitted or the test ends.
type crowd struct {
	g     *gang
	stop  context.CancelFunc
	tasks sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	granted map[room.Tid]room.Session
}

// startCrowd starts the visitors numbered first to last, spread round-robin over the edges.
func (g *gang) startCrowd(edges []*edge, first, last int) *crowd {
	ctx, stop := context.WithCancel(context.Background())
	c := &crowd{g: g, stop: stop, granted: map[room.Tid]room.Session{}}
	for n := first; n <= last; n++ {
		e := edges[n%len(edges)]
		tid, rank := e.join(n)
		c.tasks.Go(func() {
			if s, ok := e.claim(ctx, tid, rank); ok {
				c.mu.Lock()
				c.granted[tid] = s
				c.mu.Unlock()
			}
		})
	}
	g.t.Cleanup(c.end)
	return c
}

func (c *crowd) end() {
	c.stop()
	c.tasks.Wait()
}

// waitForPasses waits until n visitors have received a pass.
func (c *crowd) waitForPasses(n int) {
	c.g.t.Helper()
	testkit.Until(c.g.t, fmt.Sprintf("%d granted passes", n), func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		return len(c.granted) >= n
	})
}

// wantInside checks that every visitor who received a pass is still admitted with that pass.
func (c *crowd) wantInside(r *client.Room) {
	c.g.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	for tid, s := range c.granted {
		now, err := r.Renew(c.g.t.Context(), tid, s.Renewal, 0)
		if err != nil || now.Admitted != s.Admitted || now.Rank != s.Rank {
			c.g.t.Errorf("%v was admitted at %d, but Renew returned %+v, %v", tid, s.Admitted, now, err)
		}
	}
}

// grants returns the visitors that the ledger records as admitted, including those whose response was lost. It checks
// that no more than limit were ever inside. Call it before any pass expires, because snapshots omit expired ones.
func (g *gang) grants(name string, limit int) (granted map[room.Tid]bool) {
	g.t.Helper()
	db, err := ledger.Open(g.t.Context(), g.dsn, ledger.Options{AllowNoFsync: true})
	if err != nil {
		g.t.Fatal(err)
	}
	defer db.Close()
	state, err := db.RoomLoad(g.t.Context(), name)
	if err != nil {
		g.t.Fatal(err)
	}
	granted = map[room.Tid]bool{}
	inside := map[room.Tid]int64{} // expiry of each slot
	var before room.State
	if err := json.Unmarshal(state.Snapshot, &before); err != nil {
		g.t.Fatal(err)
	}
	for tid, s := range before.Inside {
		granted[tid], inside[tid] = true, s.Free
	}
	for _, b := range state.Batches {
		var batch room.Batch
		if err := json.Unmarshal(b.Body, &batch); err != nil {
			g.t.Fatal(err)
		}
		for tid, free := range inside {
			if free <= batch.At {
				delete(inside, tid)
			}
		}
		for _, r := range batch.Records {
			switch r.Kind {
			case room.KindGrant:
				granted[*r.Tid] = true
				inside[*r.Tid] = r.Session.Free
			case room.KindRenew, room.KindLeave:
				inside[*r.Tid] = r.Session.Free
			}
		}
		if len(inside) > limit {
			g.t.Fatalf("after batch %d: %d visitors admitted, want at most %d", b.Seq, len(inside), limit)
		}
	}
	return granted
}

const slotLimit = 60

// slowRoom configures a room that takes several seconds to fill its slots.
var slowRoom = room.Settings{Rate: 40, MaxActive: slotLimit, PassLife: 10 * time.Minute, Grace: time.Millisecond}
