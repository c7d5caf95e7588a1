//go:build fault

package node

import (
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// A capacity transfer is applied exactly once, even if its source or destination node stops.
func TestCapacityTransfersSurviveCrashes(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	e, home := g.putAreaOnSale("outlive", 300, 100)
	for i, m := range []*member{g.nodes[1], g.nodes[2]} {
		var all sync.WaitGroup
		for round := range 20 {
			all.Go(func() {
				from, to := home.Shares[round%3], home.Shares[(round+1)%3]
				_, _ = g.doWithRetry(m, stock.Command{Kind: stock.KindGrantOut, Event: e.Number, Segment: from,
					Hold: uuid.New(), Other: to,
					Ask: stock.Ask{Quantity: 3}})
			})
		}
		if i == 0 {
			m.kill()
		} else {
			m.stop(t)
		}
		all.Wait()
	}
	g.settle(1)
	testkit.Until(t, "all capacity transfers are completed", func() bool {
		untaken, err := g.nodes[0].Ledger().GrantsUntaken(t.Context(), 10)
		return err == nil && len(untaken) == 0
	})
	testkit.Until(t, "the counts include all units", func() bool {
		sum, known := e.Area(home.No, func() map[stock.SegmentNo]stock.Counts {
			c, _,
				_ := g.nodes[0].Counts(e.Number)
			return c
		}())
		return known && sum.Free == 300
	})
	total := int32(0)
	for a := (stock.Answer{}); a.Code == stock.CodeOK; {
		if a = g.holdInArea(g.nodes[0], e, 60); a.Code == stock.CodeOK {
			total += 60
		}
	}
	if total != 300 {
		t.Errorf("holds of 60 got %d of 300 units", total)
	}
	g.reconcileAreas()
	g.reconcile()
}

// While part of an area is unreachable, holds get a retryable error instead of CodeAllHeld. Eventually the whole
// area is held.
func TestUnreachableAreaSegmentIsNotReportedAsHeld(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	e, home := g.putAreaOnSale("put-off", 60, 5)
	testkit.Until(t, "the counts are known", func() bool {
		sum, known := e.Area(home.No, func() map[stock.SegmentNo]stock.Counts {
			c, _,
				_ := g.nodes[0].Counts(e.Number)
			return c
		}())
		return known && sum.Free == 60
	})
	var owner, gone *member
	for _, m := range g.nodes {
		if m.Local(home.Part) {
			owner = m
		} else if slices.ContainsFunc(home.Shares, func(no stock.SegmentNo) bool { return m.Local(e.Segment(no).Part) }) {
			gone = m
		}
	}
	if owner == nil || gone == nil {
		t.Fatal("one node owns the whole area, or its primary segment has no owner")
	}
	gone.kill()
	testkit.Until(t, "the crash is detected", func() bool { return len(owner.routes.ids()) == 2 })
	for i := range 12 {
		if a := g.holdInArea(owner, e, 5); a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
			t.Fatalf("hold %d of 12: code %v, want CodeOK", i+1, a.Code)
		}
	}
	if a := g.holdInArea(owner, e, 1); a.Code != stock.CodeAllHeld {
		t.Errorf("with all units held: code %v, want CodeAllHeld", a.Code)
	}
	g.settle(2)
	g.reconcileAreas()
	g.reconcile()
}

// While a crashed node's segments are unavailable, holds use the area's other segments without waiting.
func TestAreaSellsWhileOneOwnerIsDown(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	e, home := g.putAreaOnSale("away", 300, 20)
	m := g.nodes[0]
	testkit.Until(t, "the counts are known", func() bool {
		sum, known := e.Area(home.No, func() map[stock.SegmentNo]stock.Counts { c, _, _ := m.Counts(e.Number); return c }())
		return known && sum.Free == 300
	})
	g.nodes[2].kill()
	testkit.Until(t, "the crash is detected", func() bool { return len(m.routes.ids()) == 2 })
	unreachable := 0
	for _, no := range home.Shares {
		if !(areaWorld{m.Node}).Reachable(e.Segment(no).Part) {
			unreachable++
		}
	}
	if unreachable == 0 {
		t.Error("no segment is unreachable: the killed node owned none, or was replaced before its session expired")
	}
	for range 20 {
		request := stock.Request{Scope: uuid.New(), Key: uuid.New(), Fingerprint: uuid.New()}
		command := func(no stock.SegmentNo) stock.Command {
			cmd := newHold(e, no, 1)
			cmd.Request = request
			cmd.Hold = stock.NewCoordinatedID(stock.PartitionOf(e.Number, no), request.Scope, request.Key, "hold")
			return cmd
		}
		var a stock.Answer
		var err error
		// A slow commit is retried, as clients do. An unavailable segment would return ErrMoving instead.
		testkit.Until(t, "the ledger responds", func() bool {
			a, err = m.DoInArea(t.Context(), e.Number, home.No, command)
			return !errors.Is(err, ErrLedgerAway) && a.Code != stock.CodeKeyInFlight
		})
		if err != nil || a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
			t.Fatalf("with %d of %d segments unavailable: %+v, %v", unreachable, len(home.Shares), a, err)
		}
	}
	g.settle(2)
	g.reconcileAreas()
	g.reconcile()
}

func TestStopHandsOffAndKillIsTakenOver(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	e := g.putOnSale("moves", 12, 4, 10)
	seats := map[stock.SeatID]bool{}
	var holds []stock.Command
	take := func(m *member) {
		for s := range 12 {
			cmd := newHold(e, stock.SegmentNo(s+1), 3)
			for _, seat := range g.mustDo(m, cmd).Hold.Seats {
				if seats[seat.Seat] {
					t.Errorf("seat %d was held twice", seat.Seat)
				}
				seats[seat.Seat] = true
			}
			holds = append(holds, cmd)
		}
	}
	find := func(m *member) {
		t.Helper()
		for _, h := range holds {
			if view, ok, err := m.Find(t.Context(), h.Hold); !ok || err != nil || view.State != stock.Held {
				t.Errorf("hold %v: %v %v", h.Hold, ok, err)
			}
		}
	}
	take(g.nodes[0])
	g.nodes[1].stop(t)
	take(g.nodes[0]) // no need to wait: the command blocks until the new owner is ready
	find(g.nodes[2])
	g.settle(2)
	g.nodes[2].kill()
	g.settle(1)
	take(g.nodes[0])
	find(g.nodes[0])
	again := g.start("n2", g.seeds[2])
	g.settle(2)
	take(again)
	find(again)
	g.reconcile()
}

// After a coordinator crashes, an uncommitted hold is freed. A committed hold remains, even if its response was lost.
func TestCoordinatorDiesAtEachStep(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	e := g.putOnSale("wide", 3, 1, 20)
	one, other := g.nodes[0], g.nodes[1]
	const held = 5 // begin, three sub-holds, commit
	var wides []owner.Wide
	for n := range held {
		w := newWide(e, int32(3*n), 1, 2, 3)
		first := w
		one.runWideSteps(t, &w, n+1)
		wides = append(wides, first)
	}
	one.kill()
	for n, w := range wides[:held-1] {
		testkit.Until(t, "the seats of a hold whose coordinator has died are free", func() bool {
			again := newWide(e, int32(3*n), 1, 2, 3)
			return g.holdWide(other, again).Code == stock.CodeOK
		})
		if a := g.holdWide(other, w); a.Code != stock.CodeSeatTaken {
			t.Errorf("after %d steps: a retry returned %+v", n+1, a)
		}
	}
	w := wides[held-1]
	if a := g.holdWide(other, w); a.Code != stock.CodeReplay {
		t.Errorf("the retry of a committed hold returned %+v", a)
	}
	view, found, err := other.Find(t.Context(), w.Hold.ID)
	if err != nil || !found || len(view.Seats) != 3 || !view.Wide() || view.State != stock.Held {
		t.Fatalf("%+v %v %v", view, found, err)
	}
	g.settle(2) // the other nodes have taken over its partitions and sub-holds
	if a, err := other.EndWide(t.Context(), view, stock.Request{}); err != nil || a.Code != stock.CodeOK {
		t.Fatalf("%+v %v", a, err)
	}
	testkit.Until(t, "the seats that were released are free", func() bool {
		return g.holdWide(g.nodes[2], newWide(e, 3*(held-1), 1, 2, 3)).Code == stock.CodeOK
	})
	if n := g.quotaTotal(); n != held*3 { // one live hold for each step
		t.Errorf("document counters sum to %d, want %d", n, held*3)
	}
	g.reconcile()
}
