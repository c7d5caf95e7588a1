package ledger_test

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/stock"
)

const (
	leg, unleg           = 13, 14
	notTrying, legStays  = 60, 61
	wideTry              = time.Hour
	wideSeat1, wideSeat2 = 20, 21 // of the segment of seats
)

func (b *bench) request() stock.Request {
	return stock.Request{Scope: uuid.New(), Key: uuid.New(), Fingerprint: uuid.New()}
}

// begin starts a try of a hold across both segments.
func (b *bench) begin(id uuid.UUID, quantity int32, quotas ...stock.Quota) int32 {
	b.t.Helper()
	w := &stock.WideHold{ID: id, Event: b.event, Segments: []stock.SegmentNo{testSegment, areaSegment},
		Quantity: quantity, Quotas: quotas, Request: b.request()}
	try, err := b.db.WideBegin(b.t.Context(), w, wideTry, b.now)
	if err != nil {
		b.t.Fatal(err)
	}
	return try
}

// legOp builds an operation on a sub-hold.
func (b *bench) legOp(kind stock.Kind, id uuid.UUID, try int32, from, to stock.State,
	seats ...stock.SeatID) stock.Op {
	o := b.op(kind, id, from, to, seats...)
	o.Leg, o.Generation = true, try
	return o
}

func (b *bench) commit(id uuid.UUID, try int32, seats ...stock.SeatID) stock.Outcome {
	b.t.Helper()
	code, err := b.db.WideCommit(b.t.Context(), id, try, seats, b.now.Add(time.Hour),
		b.now.Add(2*time.Hour), b.request(), b.now)
	if err != nil {
		b.t.Fatal(err)
	}
	return code
}

// wideHeld commits a hold across both segments, and returns it with its seats.
func (b *bench) wideHeld() (uuid.UUID, []stock.SeatID) {
	b.t.Helper()
	id, unit := uuid.New(), unitID(50)
	try := b.begin(id, 3, stock.Quota{Dimension: 1, Key: uuid.New(), Limit: 4})
	b.want(b.flush(b.legOp(leg, id, try, available, held, seatID(wideSeat1), seatID(wideSeat2))), applied)
	b.want(b.flush(b.legOp(leg, id, try, available, held, unit)), applied)
	seats := []stock.SeatID{seatID(wideSeat1), seatID(wideSeat2), unit}
	if code := b.commit(id, try, seats...); code != stock.OutcomeApplied {
		b.t.Fatalf("the commit returned %d", code)
	}
	return id, seats
}

func (b *bench) end(id, orderID uuid.UUID) stock.Outcome {
	b.t.Helper()
	code, err := b.db.WideEnd(b.t.Context(), id, orderID, false, stock.Request{}, b.now)
	if err != nil {
		b.t.Fatal(err)
	}
	return code
}

// A sub-hold takes seats only during its own try, and frees them only when the hold no longer needs them. The ledger
// reconciles after each step.
func TestLegsFollowTheirRow(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	id := uuid.New()
	one := b.begin(id, 2, stock.Quota{Dimension: 1, Key: uuid.New(), Limit: 2})
	if one != 1 || b.begin(id, 2) != 0 {
		t.Fatalf("the first try is %d", one)
	}
	b.want(b.flush(b.legOp(leg, id, 2, available, held, seatID(0))), notTrying)
	b.want(b.flush(b.legOp(leg, id, one, available, held, seatID(0))), applied)
	b.want(b.flush(b.legOp(unleg, id, one, held, available, seatID(0))), legStays)
	if code := b.commit(id, one, seatID(0)); code != stock.OutcomeLacking {
		t.Fatalf("the commit with missing seats returned %d", code)
	}
	b.wantClean()
	if dropped, err := b.db.WideDrop(t.Context(), id, one, true, b.now); err != nil || dropped {
		t.Fatalf("the try was dropped before its deadline: %v", err)
	}
	if dropped, err := b.db.WideDrop(t.Context(), id, one, false, b.now); err != nil || !dropped {
		t.Fatalf("it was not dropped: %v", err)
	}
	b.wantClean()
	b.want(b.flush(b.legOp(leg, id, one, available, held, seatID(1))), notTrying)
	two := b.begin(id, 2)
	if two != 2 {
		t.Fatalf("the try after one that was dropped is %d", two)
	}
	b.want(b.flush(b.legOp(unleg, id, one, held, available, seatID(0))), applied)
	b.want(b.flush(b.legOp(leg, id, two, available, held, seatID(0), seatID(1))), applied)
	if code := b.commit(id, one, seatID(0), seatID(1)); code != stock.OutcomeNotTrying {
		t.Fatalf("the late commit of the first try returned %d", code)
	}
	if code := b.commit(id, two, seatID(0), seatID(0)); code != stock.OutcomeLacking {
		t.Fatalf("the commit with one seat twice returned %d", code)
	}
	if code := b.commit(id, two, seatID(0), seatID(1)); code != stock.OutcomeApplied {
		t.Fatalf("the commit returned %d", code)
	}
	b.want(b.flush(b.legOp(unleg, id, two, held, available, seatID(0), seatID(1))), legStays)
	b.wantClean()
	if code := b.end(id, uuid.Nil); code != stock.OutcomeApplied {
		t.Fatalf("WideEnd returned %d", code)
	}
	b.wantClean() // its seats are not freed yet
	b.want(b.flush(b.legOp(unleg, id, two, held, available, seatID(0), seatID(1))), applied)
	b.wantClean()
}

// A multi-segment hold is sold one partition at a time, and its order may be cancelled in between. Refunded seats stop
// counting against limits at once, and the rest when the hold ends.
func TestLimitsOfAWideSaleThatIsUndone(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	id, seats := b.wideHeld()
	orderID := uuid.New()
	open := &stock.NewOrder{ID: orderID, Currency: "EUR"}
	for _, s := range seats {
		open.Lines = append(open.Lines, stock.OrderLine{Seat: s, Face: 5000})
	}
	if code, err := b.db.WideOrder(t.Context(), id, open, b.request(), b.now); err != nil || code != stock.OutcomeApplied {
		t.Fatalf("opening its order returned %d: %v", code, err)
	}
	b.orderTo(orderID, "pay_start", 2, 1)
	asLeg := func(o stock.Op) stock.Op { o.Leg = true; return o }
	b.want(b.flush(asLeg(b.orderOp(pin, id, orderID, held, paying, seats[:2]...))), applied)
	b.want(b.flush(asLeg(b.orderOp(pin, id, orderID, held, paying, seats[2]))), applied)
	b.orderTo(orderID, "pay_ok", 3, 1)
	b.want(b.flush(asLeg(b.orderOp(sell, id, orderID, paying, sold, seats[:2]...))), applied)
	b.orderTo(orderID, "cancel", 7, 1)
	var key uuid.UUID
	if err := b.db.SQL().QueryRowContext(t.Context(), `SELECT key FROM ledger.quota`).Scan(&key); err != nil {
		t.Fatal(err)
	}
	back := asLeg(b.orderOp(refund, id, orderID, sold, available, seats[0]))
	back.Quotas = []stock.Quota{{Dimension: 1, Key: key, Limit: 4}}
	b.want(b.flush(back), applied)
	if n := b.queryInt(`SELECT n FROM ledger.quota`); n != 2 {
		t.Errorf("with one of three seats refunded the counter is %d", n)
	}
	b.wantClean()
}

// A hold across two partitions ends exactly when its last seat is sold, and a refund subtracts it from the limits.
func TestWideSale(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	id, seats := b.wideHeld()
	orderID := uuid.New()
	open := &stock.NewOrder{ID: orderID, Currency: "EUR"}
	for _, s := range seats {
		open.Lines = append(open.Lines, stock.OrderLine{Seat: s, Face: 5000})
	}
	r := b.request()
	for _, want := range []stock.Outcome{stock.OutcomeApplied, stock.OutcomeReplay} {
		if code, err := b.db.WideOrder(t.Context(), id, open, r, b.now); err != nil || code != want {
			t.Fatalf("opening its order returned %d, want %d: %v", code, want, err)
		}
	}
	b.orderTo(orderID, "pay_start", 2, 1)
	if code := b.end(id, orderID); code != stock.OutcomeOrderNo {
		t.Fatalf("ending a hold that is being paid returned %d", code)
	}
	asLeg := func(o stock.Op) stock.Op { o.Leg = true; return o }
	b.want(b.flush(asLeg(b.orderOp(pin, id, orderID, held, paying, seats[:2]...))), applied)
	other := asLeg(b.orderOp(pin, uuid.New(), orderID, held, paying, seats[2]))
	b.want(b.flush(other), orderNo) // an order can pin only the seats of its own hold
	b.want(b.flush(asLeg(b.orderOp(pin, id, orderID, held, paying, seats[2]))), applied)
	b.wantClean()
	b.orderTo(orderID, "pay_ok", 3, 1)
	state := func() int { return b.queryInt(`SELECT state FROM ledger.holds WHERE id = $1`, id) }
	b.want(b.flush(asLeg(b.orderOp(sell, id, orderID, paying, sold, seats[:2]...))), applied)
	if state() != int(stock.HoldHeld) {
		t.Fatal("it has ended before its last seat was sold")
	}
	b.wantClean()
	b.want(b.flush(asLeg(b.orderOp(sell, id, orderID, paying, sold, seats[2]))), applied)
	if state() != int(stock.HoldEnded) {
		t.Fatal("it has not ended with its last seat")
	}
	b.wantClean()
}

// Of a concurrent commit and drop, exactly one succeeds. A concurrent sub-hold is either included or rejected.
func TestCommitOrDrop(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	held1, dropped1 := 0, 0
	for i := range 20 {
		id := uuid.New()
		try := b.begin(id, 1)
		b.want(b.flush(b.legOp(leg, id, try, available, held, seatID(i))), applied)
		late := b.batch(b.legOp(leg, id, try, available, held, seatID(i+20)))
		var code stock.Outcome
		var dropped bool
		var lateOut []stock.Outcome
		var all sync.WaitGroup
		all.Go(func() { code = b.commit(id, try, seatID(i)) })
		all.Go(func() { dropped, _ = b.db.WideDrop(t.Context(), id, try, false, b.now) })
		all.Go(func() { lateOut = b.send(late) })
		all.Wait()
		if (code == stock.OutcomeApplied) == dropped {
			t.Fatalf("the commit returned %d, and dropped is %v", code, dropped)
		}
		if code == stock.OutcomeApplied {
			held1++
			continue // a coordinator never requests a second sub-hold in one segment
		}
		dropped1++
		if lateOut[0] == applied {
			b.want(b.flush(b.legOp(unleg, id, try, held, available, seatID(i+20))), applied)
		}
	}
	t.Logf("%d held, %d dropped", held1, dropped1)
}

// Reconcile detects manual changes to multi-segment holds.
func TestReconcileFindsBrokenWideHolds(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	id, _ := b.wideHeld()
	b.wantClean()
	for name, c := range map[string]struct{ sql, undo, want string }{
		"a seat too few": {`quantity = 4`, `quantity = 3`, "it is held with 4 seats, but 3"},
		"dropped long ago": {`state = 2, decided_at = clock_timestamp() - interval '2 minutes'`,
			`state = 1`, "3 seats are still held"},
		"ended long ago": {`state = 3, decided_at = clock_timestamp() - interval '2 minutes'`,
			`state = 1`, "3 seats are still held"},
		"tried for too long": {`state = 0, deadline = clock_timestamp() - interval '2 minutes'`,
			`state = 1, deadline = clock_timestamp() + interval '1 hour'`, "longer than it may"},
		"a leg somewhere else": {`legs = '{1}'`, `legs = '{1,2}'`, "in segments that are not its"},
		"a leg of an earlier try": {`try = 2, decided_at = clock_timestamp() - interval '2 minutes'`, `try = 1`,
			"3 seats are still kept for earlier tries"},
		"dropped a moment ago": {`state = 2, decided_at = clock_timestamp()`, `state = 1`, ""},
		"being tried for a moment": {`state = 0, deadline = clock_timestamp()`,
			`state = 1, deadline = clock_timestamp() + interval '1 hour'`, ""},
		"ended, and about to follow": {`state = 3, decided_at = clock_timestamp()`, `state = 1`, ""},
	} {
		b.exec(`UPDATE ledger.holds SET `+c.sql+` WHERE id = $1`, id)
		found := ""
		for _, broken := range brokenStock(b.reconcile(reconcile.Options{}))["holds"] {
			found += broken.Row + ": " + broken.Text + "\n"
		}
		if !strings.Contains(found, c.want) || (found == "") != (c.want == "") {
			t.Errorf("%s: found %q, want %q", name, found, c.want)
		}
		b.exec(`UPDATE ledger.holds SET `+c.undo+` WHERE id = $1`, id)
	}
	b.wantClean()
}
