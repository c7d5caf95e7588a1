package admission

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

func cluster(size int) []*Memory {
	nodes := make([]*Memory, size)
	for i := range nodes {
		nodes[i] = &Memory{Share: func(_ context.Context, scans []Scan) (results [][]Scan) {
			for j, peer := range nodes {
				if j != i {
					results = append(results, peer.Add(scans))
				}
			}
			return append(results, nil) // a peer that did not respond
		}}
	}
	return nodes
}

func entry(seat stock.SeatID) Scan {
	return Scan{ID: uuid.New(), Seat: seat, Ticket: uuid.New(), At: time.Now()}
}

// lacks reports whether a node learns more than the ledger's history h of one seat.
func lacks(t *testing.T, m *Memory, h ...Scan) bool {
	return m.exchange(t.Context(), map[stock.SeatID]History{h[0].Seat: h})
}

func TestAtMostOneConcurrentScanSeesNoOther(t *testing.T) {
	nodes := cluster(3)
	for seat := range stock.SeatID(500) {
		var alone atomic.Int32
		var scans sync.WaitGroup
		for _, m := range nodes {
			scans.Go(func() {
				if !lacks(t, m, entry(seat)) {
					alone.Add(1)
				}
			})
		}
		if scans.Wait(); alone.Load() > 1 {
			t.Fatalf("seat %d was green %d times", seat, alone.Load())
		}
	}
}

func TestUndoSurvivesOnOneNode(t *testing.T) {
	nodes, first := cluster(3), entry(1)
	undone := first
	undone.Undone = true
	if lacks(t, nodes[0], first) || lacks(t, nodes[1], undone) {
		t.Fatal("a complete history lacks something")
	}
	for _, restarted := range nodes[:2] {
		if restarted.expire(time.Now().Add(time.Hour)); !restarted.empty() {
			t.Fatal("an expired scan remains")
		}
	}
	if !lacks(t, nodes[0], first) || nodes[0].history(0, 1).Last() != nil {
		t.Errorf("the lost undo was not learned: %+v", nodes[0].history(0, 1))
	}
}

func TestMemoryKeepsOnlyLatestScans(t *testing.T) {
	var m Memory
	var h History
	for i := range 3 * rememberedScans {
		scan := entry(1)
		scan.At = time.Unix(int64(i), 0)
		if h = append(h, scan); lacks(t, &m, h...) {
			t.Fatalf("the history lacks something after %d scans", len(h))
		}
	}
	if kept := m.all(); len(kept) != rememberedScans || kept[len(kept)-1].ID != h.Last().ID {
		t.Errorf("kept %+v", kept)
	}
}
