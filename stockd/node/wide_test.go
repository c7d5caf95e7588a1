package node

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// newWide returns a multi-segment hold by a new buyer for one specific seat in each segment. Each seat has an identity
// document with a limit of two tickets, shared by all holds for that seat, so a leaked counter shows up as a later
// rejection.
func newWide(e *Event, index int32, segments ...stock.SegmentNo) owner.Wide {
	r := stock.Request{Scope: uuid.New(), Key: uuid.New(), Fingerprint: uuid.New()}
	w := owner.Wide{Hold: stock.WideHold{Event: e.Number, Segments: segments, Quantity: int32(len(segments)), Request: r}}
	w.Hold.ID = stock.NewCoordinatedID(stock.PartitionOf(e.Number, segments[0]), r.Scope, r.Key, "legs")
	for _, no := range segments {
		seat := stock.NewSeatID(no, index)
		ask := stock.Ask{Seats: []stock.SeatAsk{{Seat: seat}}}
		document := stock.Quota{Dimension: stock.DimensionDocument,
			Key: uuid.NewSHA1(uuid.NameSpaceOID, fmt.Append(nil, seat)), Limit: 2}
		w.Legs = append(w.Legs, stock.Command{Kind: stock.KindLeg, Event: e.Number, Segment: no, Hold: w.Hold.ID, Ask: ask,
			Quotas: []stock.Quota{document}})
		w.Hold.Quotas = append(w.Hold.Quotas, document)
	}
	return w
}

// quotaTotal returns the sum of all purchase-limit counters.
func (g *gang) quotaTotal() (n int) {
	g.t.Helper()
	if err := g.nodes[len(g.nodes)-1].Ledger().SQL().QueryRowContext(g.t.Context(),
		`SELECT coalesce(sum(n), 0) FROM ledger.quota`).Scan(&n); err != nil {
		g.t.Fatal(err)
	}
	return n
}

// holdWide creates a multi-segment hold, and retries while partitions move.
func (g *gang) holdWide(m *member, w owner.Wide) stock.Answer {
	g.t.Helper()
	var a stock.Answer
	testkit.Until(g.t, "a result for a multi-segment hold", func() bool {
		var err error
		a, err = m.HoldWide(g.t.Context(), w.Hold, w.Legs, time.Minute, time.Hour)
		return err == nil && a.Code != stock.CodeBusy && a.Code != stock.CodeKeyInFlight && a.Code != stock.CodeLimitBusy
	})
	return a
}

// runWideSteps runs the first n steps of a coordinator and then abandons it.
func (m *member) runWideSteps(t *testing.T, w *owner.Wide, n int) {
	t.Helper()
	for range n {
		step := w.Next()
		switch {
		case step.Begin:
			code, err := m.Ledger().WideBegin(t.Context(), &w.Hold, owner.WideTry, m.Now())
			w.Begun(code, err == nil)
		case step.Leg != nil:
			var a stock.Answer
			problem := owner.ProblemNone
			testkit.Until(t, "a result for a sub-hold", func() bool { // partitions may still move
				a, problem = m.holdLeg(t.Context(), step)
				return problem != owner.ProblemMoving
			})
			w.Took(a, problem)
		case step.Commit:
			var seats []stock.SeatID
			for _, s := range step.View.Seats {
				seats = append(seats, s.Seat)
			}
			now := m.Now()
			code, err := m.Ledger().WideCommit(t.Context(), w.Hold.ID, step.Try, seats, now.Add(time.Hour), now.Add(time.Hour),
				w.Hold.Request, now)
			w.Committed(code, err == nil)
		default:
			t.Fatalf("unexpected coordinator step %+v", step)
		}
	}
}

// Many buyers request overlapping seats in several segments through all nodes. Each gets all of their seats or none,
// and purchase limits apply across segments.
func TestWideHoldsAreAtomicUnderContention(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 3)
	e := g.putOnSale("fight", 6, 1, 6)
	buyer := []stock.Quota{{Dimension: stock.DimensionTid, Key: uuid.New(), Limit: 6}}
	var mu sync.Mutex
	seats, limited, mine := map[stock.SeatID]int{}, 0, int32(0)
	var wg sync.WaitGroup
	for i := range 60 {
		segments := [][]stock.SegmentNo{{1, 2}, {2, 3, 4}, {1, 4}}[i%3]
		w := newWide(e, int32(i/3%6), segments...)
		if i%2 == 0 {
			w.Hold.Quotas = append(w.Hold.Quotas, buyer...)
		}
		wg.Go(func() {
			a := g.holdWide(g.nodes[i%3], w)
			mu.Lock()
			defer mu.Unlock()
			switch a.Code {
			case stock.CodeOK:
				for _, s := range a.Hold.Seats {
					seats[s.Seat]++
				}
				if len(a.Hold.Seats) != len(segments) {
					t.Errorf("a hold has %d of %d seats", len(a.Hold.Seats), len(segments))
				}
				if i%2 == 0 {
					mine += w.Hold.Quantity
				}
			case stock.CodeLimitReached:
				limited++
			case stock.CodeSeatTaken:
			default:
				t.Errorf("%+v", a)
			}
		})
	}
	wg.Wait()
	for seat, n := range seats {
		if n > 1 {
			t.Errorf("seat %d was held %d times", seat, n)
		}
	}
	for i := int32(0); i < 6 && limited == 0; i++ { // these seats are uncontended
		w := newWide(e, i, 5, 6)
		w.Hold.Quotas = append(w.Hold.Quotas, buyer...)
		switch a := g.holdWide(g.nodes[i%3], w); a.Code {
		case stock.CodeOK:
			mine += 2
			seats[stock.NewSeatID(5, i)]++
			seats[stock.NewSeatID(6, i)]++
		case stock.CodeLimitReached:
			limited++
		default:
			t.Errorf("%+v", a)
		}
	}
	if mine > 6 || limited == 0 {
		t.Errorf("one buyer has %d seats with a limit of 6; %d holds were rejected by the limit", mine, limited)
	}
	testkit.Until(t, "the seats of rejected holds are free", func() bool {
		held := int32(0)
		for no := stock.SegmentNo(1); no <= 6; no++ {
			a, err := g.nodes[0].Ledger().LoadSegments(t.Context(), e.Number, []stock.SegmentNo{no})
			if err != nil {
				t.Fatal(err)
			}
			held += a[0].Held
		}
		return int(held) == len(seats)
	})
	g.reconcile()
}
