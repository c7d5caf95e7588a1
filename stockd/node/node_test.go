package node

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
)

func TestAnyNodeServesAnyPartition(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	e := g.putOnSale("any", 6, 4, 10)
	for i, m := range g.nodes {
		for s := range 6 {
			cmd := newHold(e, stock.SegmentNo(s+1), 2)
			a := g.mustDo(m, cmd)
			if len(a.Hold.Seats) != 2 || a.Seq == 0 {
				t.Errorf("hold: %+v", a)
			}
			other := g.nodes[(i+1)%3]
			if again := g.mustDo(other, cmd); again.Code != stock.CodeReplay || again.Hold == nil ||
				again.Hold.Generation != a.Hold.Generation {
				t.Errorf("replay through another node: %+v", again)
			}
			view, ok, err := other.Find(t.Context(), cmd.Hold)
			if err != nil || !ok || view.State != stock.Held || len(view.Seats) != 2 {
				t.Errorf("find: %+v %v %v", view, ok, err)
			}
			if s%2 == 0 {
				g.mustDo(other, releaseOf(cmd)) // the command has the hold ID but no segment
				if _, ok, err := m.Find(t.Context(), cmd.Hold); ok || err != nil {
					t.Errorf("Find after the release = %v, %v, want false, nil", ok, err)
				}
			}
		}
	}
	if a, err := g.doWithRetry(g.nodes[0], releaseOf(newHold(e, 1, 1))); err != nil || a.Code != stock.CodeNoHold {
		t.Errorf("release of an unknown hold = %+v, %v, want CodeNoHold", a, err)
	}
	g.reconcile()
}

// A hold keeps its original deadline across two planned stops.
func TestHandOffKeepsDeadlines(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 3)
	e := g.putOnSale("deadline", 1, 1, 4)
	hold := newHold(e, 1, 2)
	deadline := g.mustDo(g.nodes[0], hold).Hold.Deadline
	for left := 2; left > 0; left-- {
		for _, m := range g.nodes {
			if !m.dead && m.Local(stock.CoordinatorOf(hold.Hold)) {
				m.stop(t)
				break
			}
		}
		g.settle(left)
		for _, m := range g.nodes {
			if m.dead {
				continue
			}
			if view, ok, err := m.Find(t.Context(), hold.Hold); !ok || err != nil || view.Deadline != deadline {
				t.Errorf("with %d nodes left: deadline = %d, want %d (found %v, error %v)", left, view.Deadline, deadline, ok, err)
			}
		}
	}
}

func TestNoDoubleHoldUnderContention(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	e := g.putOnSale("fight", 2, 2, 10) // 40 seats
	var held, taken atomic.Int64
	var seats sync.Map
	var fans sync.WaitGroup
	for i := range 120 {
		fans.Go(func() {
			cmd := newHold(e, stock.SegmentNo(1+i%2), 1)
			seat := stock.NewSeatID(cmd.Segment, int32(i/2%20))
			cmd.Ask = stock.Ask{Seats: []stock.SeatAsk{{Seat: seat}}}
			a, err := g.doWithRetry(g.nodes[i%3], cmd)
			switch {
			case err != nil:
				t.Error(err)
			case a.Code == stock.CodeOK, a.Code == stock.CodeReplay: // a replay means that an earlier attempt timed out
				held.Add(1)
				if _, twice := seats.LoadOrStore(seat, true); twice {
					t.Errorf("seat %d was held twice", seat)
				}
			case a.Code == stock.CodeSeatTaken:
				taken.Add(1)
			default:
				t.Errorf("code %d", a.Code)
			}
		})
	}
	fans.Wait()
	if held.Load() != 40 || taken.Load() != 80 {
		t.Errorf("%d held, %d rejected, want 40 and 80", held.Load(), taken.Load())
	}
	g.reconcile()
}

func TestHoldsExpire(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	e := g.putOnSale("expire", 1, 1, 4)
	cmd := newHold(e, 1, 4)
	cmd.TTL, cmd.MaxTTL = 300, 300
	g.mustDo(g.nodes[0], cmd)
	testkit.Until(t, "expiry", func() bool {
		_, ok, err := g.nodes[0].Find(t.Context(), cmd.Hold)
		return err == nil && !ok
	})
	if a, err := g.doWithRetry(g.nodes[0], releaseOf(cmd)); err != nil || a.Code != stock.CodeNoHold &&
		a.Code != stock.CodeHoldExpired {
		t.Errorf("release of an expired hold: %+v %v", a, err)
	}
	g.mustDo(g.nodes[0], newHold(e, 1, 4))
	g.reconcile()
}

func TestAvailabilityIsAggregatedAndReplicated(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 3)
	e := g.putOnSale("counts", 4, 2, 10)
	for _, m := range g.nodes { // the event node and the replicas
		testkit.Until(t, "first counts", func() bool {
			counts, _, stale := m.Counts(e.Number)
			return len(counts) == 5 && !stale && counts[1].Free == 20 && counts[5].Free == 50
		})
	}
	_, self := g.nodes[0].EventNode(e.Number)
	for _, m := range g.nodes {
		if node, _ := m.EventNode(e.Number); node.NodeID == "" {
			t.Error("no event node")
		}
	}
	t.Logf("n0 is the event's node: %v", self)
	deltas, cancel := g.nodes[0].Subscribe(e.Number, "")
	first := <-deltas
	if !first.Reset || len(first.Counts) != 5 {
		t.Errorf("first delta: %+v", first)
	}
	hold := g.mustDo(g.nodes[1], newHold(e, 2, 3))
	d := <-deltas
	if d.Counts[2].Held != 3 || len(d.Seats) != 3 || d.Seats[0].State != stock.Held {
		t.Errorf("delta: %+v", d)
	}
	cancel()
	if _, open := <-deltas; open {
		t.Error("the channel is open after cancel")
	}
	more, cancel := g.nodes[0].Subscribe(e.Number, first.ID)
	defer cancel()
	if missed := <-more; missed.Reset || missed.ID != d.ID {
		t.Errorf("missed delta = %+v, want ID %s", missed, d.ID)
	}
	states, err := g.nodes[0].SeatStates(t.Context(), e.Number, 2, 0)
	if err != nil || states[hold.Hold.Seats[0].Seat.Index()] != stock.Held {
		t.Errorf("states: %v %v", states, err)
	}
	best := g.nodes[0].BestSegments(e.Number, stock.Ask{Quantity: 4})
	if len(best) != 4 {
		t.Errorf("best segments: %v", best)
	}
	if floor := g.nodes[0].BestSegments(e.Number, stock.Ask{Quantity: 4, Categories: 2}); len(floor) != 1 ||
		floor[0] != 5 {
		t.Errorf("best segments for the area's category = %v, want [5]", floor)
	}
}

func TestCatalogChangesReachAllNodes(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 2)
	e := g.putOnSale("catalog", 1, 1, 4)
	testkit.Until(t, "the event at the other node",
		func() bool { _, ok := g.nodes[1].Catalog().BySlug("catalog"); return ok })
	other, ok := g.nodes[1].Catalog().BySlug("catalog")
	if !ok || other.Label(stock.NewSeatID(1, 0)) == "" || other.Segment(2) == nil || other.Segment(3) != nil {
		t.Fatalf("the other node's event: %+v", other)
	}
	if id, ok := other.SeatByLabel("S0-1-3"); !ok || other.Label(id) != "S0-1-3" || other.Category(id) != 0 ||
		other.Category(stock.NewSeatID(2, 7)) != 1 {
		t.Errorf("labels: %v %v", id, ok)
	}
	if price, ok := other.Price(0, 0); !ok || price.Face != 5000 {
		t.Errorf("price: %+v", price)
	}
	paused := *e
	paused.State = "paused"
	if _, err := g.nodes[1].UpdateEvent(t.Context(), &paused, ledger.EventChange{}); err != nil {
		t.Fatal(err)
	}
	testkit.Until(t, "the change at the other node", func() bool {
		again, _ := g.nodes[0].Catalog().ByID(e.ID)
		return again.State == "paused"
	})
	if _, err := g.nodes[0].UpdateEvent(t.Context(), &paused, ledger.EventChange{}); err == nil {
		t.Error("UpdateEvent accepted a stale version")
	}
	same, created, err := g.nodes[1].CreateChart(t.Context(),
		chart.Options{Format: "ticketrush", Name: "catalog"}, hall(1, 1, 4), "")
	if err != nil || created || same.ID != e.ChartID {
		t.Errorf("duplicate CreateChart = %v, %v, %v, want the existing chart", same.ID, created, err)
	}
	if _, _, err := g.nodes[0].CreateChart(t.Context(), chart.Options{Format: "ticketrush"}, []byte("{"),
		""); !errors.Is(err, ErrBadChart) {
		t.Errorf("malformed chart: got %v, want ErrBadChart", err)
	}
	if _, err := g.nodes[0].CreateEvent(t.Context(), NewEvent{ChartID: e.ChartID, Slug: "no-price", Name: "x",
		Currency: "EUR", StartsAt: time.Now(), Types: []string{"adult"}}); !errors.Is(err, ErrBadEvent) {
		t.Errorf("event without prices: got %v, want ErrBadEvent", err)
	}
	if _, err := g.nodes[0].CreateEvent(t.Context(), NewEvent{ChartID: uuid.New(), Slug: "no-chart"}); err == nil {
		t.Error("CreateEvent accepted an unknown chart")
	}
}

func TestBadConfigIsOneClearError(t *testing.T) {
	t.Parallel()
	good := (&gang{t: t, dsn: "host=127.0.0.1 port=1 sslmode=disable"}).config("n", "127.0.0.1:0", "127.0.0.1:1")
	for want, change := range map[string]func(*Config){
		"needs a key of 32 bytes":     func(c *Config) { c.GossipAddr, c.GossipKey = "0.0.0.0:7946", nil },
		"gossip key has 5 bytes":      func(c *Config) { c.GossipKey = []byte("short") },
		"needs an internal key":       func(c *Config) { c.InternalAddr, c.InternalKey = "10.0.0.1:7301", "" },
		"internal key has 3":          func(c *Config) { c.InternalKey = "abc" },
		"internal key is an edge key": func(c *Config) { c.InternalKey = pass.EdgeKey(c.InternalKey) },
		"is a wildcard":               func(c *Config) { c.APIAddr = "0.0.0.0:7101" },
		"is not host:port":            func(c *Config) { c.APIAddr = "here" },
		"connection string is empty":  func(c *Config) { c.Postgres = "" },
		"node id is empty":            func(c *Config) { c.NodeID = "" },
		"cannot be renewed":           func(c *Config) { c.SessionTTL = -1 },
	} {
		cfg := good
		change(&cfg)
		if _, err := New(cfg, nil, nil); err == nil {
			t.Errorf("%s: accepted", want)
		} else if want != "cannot be renewed" && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", want, err)
		}
	}
	n, err := New(good, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if err := n.Start(ctx); err == nil || !strings.Contains(err.Error(), "ledger") {
		t.Errorf("an unreachable Postgres: %v", err)
	}
}

// Two free seats in different rows cannot seat a pair, so BestSegments prefers the next segment.
func TestBestSegmentsSkipsSingleSeatsForPair(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 2)
	e := g.putOnSale("couples", 2, 2, 3)
	for range 2 {
		g.mustDo(g.nodes[0], newHold(e, 1, 2))
	}
	for _, m := range g.nodes {
		testkit.Until(t, "the counts include the holds in segment 1", func() bool {
			counts, _, stale := m.Counts(e.Number)
			return !stale && counts[1].Free == 2
		})
		for _, c := range []struct {
			ask  stock.Ask
			want int
		}{
			{stock.Ask{Quantity: 2, Categories: 1}, 1}, {stock.Ask{Quantity: 1, Categories: 1}, 2},
			{stock.Ask{Quantity: 2, Categories: 1, Together: stock.TogetherAny}, 2},
		} {
			if best := m.BestSegments(e.Number, c.ask); len(best) != c.want {
				t.Errorf("segments for %+v: %v, want %d", c.ask, best, c.want)
			}
		}
	}
	g.mustDo(g.nodes[1], newHold(e, 2, 2))
	g.mustDo(g.nodes[1], newHold(e, 2, 2))
	testkit.Until(t, "the counts include the holds in segment 2", func() bool {
		counts, _, _ := g.nodes[0].Counts(e.Number)
		return counts[2].Free == 2
	})
	if best := g.nodes[0].BestSegments(e.Number, stock.Ask{Quantity: 2, Categories: 1}); len(best) != 2 {
		t.Errorf("BestSegments = %v with no adjacent seats left; only an owner may reject the hold", best)
	}
}
