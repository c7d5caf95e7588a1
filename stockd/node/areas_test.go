package node

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/chart"
	"ticketrush/stockd/stock"
)

// putAreaOnSale creates an event with one area, split into segments of share units.
func (g *gang) putAreaOnSale(slug string, capacity int, share int32) (*Event, *Segment) {
	g.t.Helper()
	c := chart.Chart{
		Format: chart.Format, Name: slug, Width: 100, Height: 100, Focal: chart.Point{X: 50},
		Categories: []chart.Category{{Name: "A", Color: "#aa0000"}},
		Areas: []chart.Area{{ID: "field", Name: "Field", Category: "A", Capacity: capacity,
			Polygon: [][2]float64{{0, 0}, {100, 0}, {100, 50}}}},
	}
	text, err := c.Encode()
	if err != nil {
		g.t.Fatal(err)
	}
	n := g.alive()[0]
	info, _, err := n.CreateChart(g.t.Context(), chart.Options{Name: slug}, text, "")
	if err != nil {
		g.t.Fatal(err)
	}
	e, err := n.CreateEvent(g.t.Context(), NewEvent{
		ChartID: info.ID, Slug: slug, Name: "A concert", StartsAt: time.Now().Add(24 * time.Hour), Currency: "EUR",
		OnSale: true, AreaShare: share,
		Types: []string{"adult"}, Tiers: []Tier{{Face: 3000, Fee: 200}}, HoldTTL: time.Hour,
	})
	if err != nil {
		g.t.Fatal(err)
	}
	home := e.Segment(1)
	opened := int32(0)
	for _, no := range home.Shares {
		opened += e.Segment(no).Capacity
	}
	if int(opened) != capacity || len(home.Shares) < 2 {
		g.t.Fatalf("the area of %d was split into %v with %d units", capacity, home.Shares, opened)
	}
	return e, home
}

// holdInArea holds units of an area as the API does, and retries transient errors.
func (g *gang) holdInArea(m *member, e *Event, quantity int32) stock.Answer {
	request := stock.Request{Scope: uuid.New(), Key: uuid.New(), Fingerprint: uuid.New()}
	command := func(no stock.SegmentNo) stock.Command {
		cmd := newHold(e, no, quantity)
		cmd.Request = request
		cmd.Hold = stock.NewCoordinatedID(stock.PartitionOf(e.Number, no), request.Scope, request.Key, "hold")
		return cmd
	}
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); {
		if a, err := m.DoInArea(g.t.Context(), e.Number, 1, command); err == nil && a.Code != stock.CodeKeyInFlight {
			return a
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-g.t.Context().Done():
		}
	}
	g.t.Errorf("%s: no result before the timeout", m.ID())
	return stock.Answer{Code: stock.CodeBusy}
}

// holdConcurrently sends concurrent holds through all nodes. It returns the number of results by code, and the holds
// that succeeded.
func (g *gang) holdConcurrently(e *Event, buyers int,
	quantity int32) (codes map[stock.Code]int, holds []stock.HoldView) {
	codes = map[stock.Code]int{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for i := range buyers {
		all.Go(func() {
			a := g.holdInArea(g.nodes[i%len(g.nodes)], e, quantity)
			mu.Lock()
			defer mu.Unlock()
			codes[a.Code]++
			if a.Code == stock.CodeOK {
				holds = append(holds, *a.Hold)
			}
		})
	}
	all.Wait()
	return codes, holds
}

func (g *gang) exec(sql string, args ...any) {
	g.t.Helper()
	if _, err := g.alive()[0].Ledger().SQL().ExecContext(g.t.Context(), sql, args...); err != nil {
		g.t.Fatal(err)
	}
}

// sell sells a hold, moving its order through the same states as the order service does.
func (g *gang) sell(hold *stock.HoldView) stock.Command {
	g.t.Helper()
	m := g.nodes[0]
	id := uuid.New()
	lines := make([]stock.OrderLine, 0, len(hold.Seats))
	for _, s := range hold.Seats {
		lines = append(lines, stock.OrderLine{Seat: s.Seat, Face: 3000, Fee: 200})
	}
	cmd := stock.Command{Kind: stock.KindOrder, Event: hold.Event, Segment: hold.Segment, Hold: hold.ID,
		NewOrder: &stock.NewOrder{ID: id, Buyer: "b", Currency: "EUR", Lines: lines}}
	g.mustDo(m, cmd)
	cmd.NewOrder, cmd.Order, cmd.Attempt = nil, id, 1
	g.setOrderState(id, "pay_start", 2)
	cmd.Kind = stock.KindPin
	g.mustDo(m, cmd)
	g.setOrderState(id, "pay_ok", 3)
	cmd.Kind = stock.KindSell
	g.mustDo(m, cmd)
	return cmd
}

func (g *gang) setOrderState(id uuid.UUID, event string, state int) {
	g.t.Helper()
	g.exec(`WITH o AS (SELECT * FROM ledger.orders WHERE id = $1), e AS (
		INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, at) SELECT id, ver+1,
			ver, state, $2, $3, 1, now() FROM o)
		UPDATE ledger.orders x SET state = $2, ver = x.ver+1, attempt = 1 FROM o WHERE x.id = o.id`, id, state, event)
}

// reconcileAreas fails the test if the ledger's checks of segments and capacity transfers find a discrepancy.
func (g *gang) reconcileAreas() {
	g.t.Helper()
	report, err := reconcile.Run(g.t.Context(), g.alive()[0].Ledger(), reconcile.Options{})
	if err != nil {
		g.t.Fatal(err)
	}
	for _, c := range report.Checks {
		if (c.Name == "segments" || c.Name == "grants") && len(c.Breaks) > 0 {
			g.t.Errorf("%s: %+v", c.Name, c.Breaks)
		}
	}
}

// An area of 100,000 units in 16 segments has one unit left, and buyers request it on all nodes at once. It is sold
// exactly once. Buyers get "sold out" only after that sale, and can hold the unit again once it is returned.
func TestLastUnitOfAreaIsSoldOnce(t *testing.T) {
	t.Parallel()
	dsn := database(t)
	first := newStableGang(t, dsn, 1)
	e, home := first.putAreaOnSale("last", 100_000, 512)
	if len(home.Shares) != stock.SharesMax {
		t.Fatalf("%d segments", len(home.Shares))
	}
	// Sell each segment to one order, leaving one unit in the seventh.
	first.exec(`INSERT INTO ledger.seats(event, seat, segment, label, category, state, ver, hold, generation,
		order_id, attempt)
		SELECT s.event, s.segment::bigint << 24 | u, s.segment, s.name || '#' || u, 0, 3, 3, md5('h' || s.segment)::uuid, 1,
			md5('o' || s.segment)::uuid, 1
		  FROM ledger.segments s, generate_series(1, s.capacity - (s.segment = 7)::int) u WHERE s.event = $1`, e.Number)
	first.exec(`UPDATE ledger.segments SET sold = capacity - (segment = 7)::int WHERE event = $1`, e.Number)
	first.nodes[0].stop(t)
	g := newStableGang(t, dsn, 3)
	codes, holds := g.holdConcurrently(e, 90, 1)
	if codes[stock.CodeOK] != 1 || codes[stock.CodeAllHeld] != 89 {
		t.Fatalf("results by code: %v", codes)
	}
	if codes, _ = g.holdConcurrently(e, 30, 1); codes[stock.CodeAllHeld] != 30 { // the hold may still be released
		t.Errorf("while the unit is held: codes %v, want 30 CodeAllHeld", codes)
	}
	sale := g.sell(&holds[0])
	if codes, _ = g.holdConcurrently(e, 30, 1); codes[stock.CodeSoldOut] != 30 {
		t.Errorf("after the sale: codes %v, want 30 CodeSoldOut", codes)
	}
	g.reconcileAreas()
	g.setOrderState(sale.Order, "capture_fail", 6)
	sale.Kind = stock.KindRefund
	g.mustDo(g.nodes[0], sale)
	if codes, _ = g.holdConcurrently(e, 30, 1); codes[stock.CodeOK] != 1 || codes[stock.CodeAllHeld] != 29 {
		t.Errorf("after the refund: codes %v, want 1 CodeOK and 29 CodeAllHeld", codes)
	}
	g.reconcileAreas()
}

// A hold for six units succeeds although each segment has only two.
func TestAreaHoldConsolidatesScatteredUnits(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 3)
	e, home := g.putAreaOnSale("apart", 30, 10)
	for _, no := range home.Shares {
		g.mustDo(g.nodes[0], newHold(e, no, 8))
	}
	codes, holds := g.holdConcurrently(e, 9, 6)
	if codes[stock.CodeOK] != 1 || codes[stock.CodeAllHeld] != 8 {
		t.Errorf("nine holds of six units, with six units free: %v", codes)
	}
	if len(holds) == 1 && len(holds[0].Seats) != 6 {
		t.Errorf("the hold has %d units, want 6", len(holds[0].Seats))
	}
	g.reconcileAreas()
	g.reconcile()
}

// freeUnits returns the free units of each segment of an area, from the node's counts.
func freeUnits(m *member, e *Event, home *Segment) []int32 {
	counts, _, _ := m.Counts(e.Number)
	var list []int32
	for _, no := range home.Shares {
		list = append(list, counts[no].Free)
	}
	return list
}

// A segment that runs low receives units from the fullest one. When few are left, they all move to the primary segment,
// as do units freed later. A transfer that its initiator abandons is still completed.
func TestAreaSegmentsAreRebalanced(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 3)
	e, home := g.putAreaOnSale("balance", 3000, 1000)
	low := home.Shares[1]
	for range 15 {
		g.mustDo(g.nodes[0], newHold(e, low, 64))
	}
	testkit.Until(t,
		"the low segment has at least 500 free units", func() bool { return freeUnits(g.nodes[0], e, home)[1] >= 500 })
	abandoned := stock.Command{Kind: stock.KindGrantOut, Event: e.Number, Segment: home.No, Hold: uuid.New(),
		Other: home.Shares[2], Ask: stock.Ask{Quantity: 7}}
	if a := g.mustDo(g.nodes[1], abandoned); a.Granted != 7 {
		t.Errorf("%+v", a)
	}
	if a := g.mustDo(g.nodes[2], abandoned); a.Code != stock.CodeReplay { // a retry must not transfer twice
		t.Errorf("%+v", a)
	}
	testkit.Until(t, "the abandoned transfer is completed", func() bool {
		untaken, err := g.nodes[0].Ledger().GrantsUntaken(t.Context(), 10)
		return err == nil && len(untaken) == 0
	})
	var held []stock.HoldView
	total := int32(3000 - 15*64)
	for ; total > 150; total -= 30 {
		a := g.holdInArea(g.nodes[total%3], e, 30)
		if a.Code != stock.CodeOK {
			t.Fatalf("%d units are free, but a hold of 30 was rejected: %+v", total, a)
		}
		held = append(held, *a.Hold)
	}
	// Wait for the full amount: during a transfer, units are in neither segment.
	atHome := func(n int32) func() bool {
		return func() bool { f := freeUnits(g.nodes[0], e, home); return f[0] == n && f[1] == 0 && f[2] == 0 }
	}
	testkit.Until(t, "the remaining units are in the primary segment", atHome(total))
	at := slices.IndexFunc(held, func(h stock.HoldView) bool { return h.Segment != home.No })
	if at < 0 {
		t.Fatal("all holds are in the primary segment")
	}
	g.mustDo(g.nodes[0], stock.Command{Kind: stock.KindRelease, Hold: held[at].ID})
	testkit.Until(t, "freed units move to the primary segment", atHome(total+30))
	g.reconcileAreas()
	g.reconcile()
}
