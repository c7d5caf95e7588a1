package ledger_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// allot stores an allocation move and returns its step, for the given seats or else for n units of the area.
func (b *bench) allot(from, to stock.Allocation, n int32, seats ...stock.SeatID) stock.Op {
	b.t.Helper()
	op := b.op(stock.KindAllot, uuid.New(), available, available, seats...)
	if op.Source, op.Target, op.Quantity = from, to, n; len(seats) == 0 {
		op.Segment, op.Area = areaSegment, true
	}
	steps := []owner.MoveStep{{Segment: op.Segment, Allot: stock.Allot{To: max(to, 0), Resize: min(from, to) < 0}}}
	if err := b.db.MoveInsert(b.t.Context(), ledger.Move{ID: op.Hold, State: ledger.MoveRunning, Request: []byte("{}"),
		DueAt: b.now}, owner.Move{Event: b.event, Quantity: n, Steps: steps}); err != nil {
		b.t.Fatal(err)
	}
	return op
}

func (b *bench) holdFrom(a stock.Allocation, seats ...stock.SeatID) stock.Op {
	_, op := b.hold(seats...)
	for i := range op.Moves {
		op.Moves[i].Allocation = a
	}
	return op
}

// newAllocationBench returns a ledger with seat 0 in allocation 1, seat 1 held, and an area of three units: one public,
// and two in allocation 1, of which one is held. node has only a node's privileges.
func newAllocationBench(t *testing.T) (node, admin *bench) {
	t.Helper()
	d := database(t)
	admin = newBench(t, d.DSN)
	b := *admin
	b.db = loginAs(t, d, "ledger_stockd")
	b.claim("n1")
	if err := b.db.AllocationSet(t.Context(), b.event, "sponsor", "key"); err != nil {
		t.Fatal(err)
	}
	once := b.allot(0, 1, 2)
	for _, op := range []stock.Op{b.allot(0, 1, 1, seatID(0)), once, b.allot(0, stock.Outside, areaPlaces-3)} {
		b.want(b.flush(op), applied)
		if err := b.db.MoveEnd(t.Context(), op.Hold); err != nil {
			t.Fatal(err)
		}
	}
	b.want(b.flush(once, b.holdFrom(1, unitID(1))), replay, applied)
	b.want(b.flush(b.holdFrom(0, seatID(1))), applied)
	return &b, admin
}

// Database constraints protect allocations even if an owner's memory is wrong.
func TestConstraintsProtectAllocations(t *testing.T) {
	t.Parallel()
	b, _ := newAllocationBench(t)
	unasked, tooMany := b.allot(0, 1, 1), b.allot(0, 1, 1, seatID(2), seatID(3))
	unasked.Hold, tooMany.Quantity = uuid.New(), 2
	for name, op := range map[string]stock.Op{
		"a held-back seat as a public one":   b.holdFrom(0, seatID(0)),
		"more public units than exist":       b.holdFrom(0, unitID(2), unitID(3)),
		"more units than an allocation has":  b.holdFrom(1, unitID(2), unitID(3)),
		"a unit of an empty allocation":      b.holdFrom(2, unitID(2)),
		"a move of a held seat":              b.allot(0, 1, 1, seatID(1)),
		"a move of a held unit":              b.allot(1, 0, 2),
		"a capacity below what is held back": b.allot(0, stock.Outside, 2),
		"a step without a move":              unasked,
		"a step beyond its move's quantity":  tooMany,
	} {
		var refused *ledger.ConstraintError
		if _, err := b.lane.Flush(b.batch(op)); !errors.As(err, &refused) || refused.Code[:2] != "23" {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestReconcileFindsWrongAllocations(t *testing.T) {
	t.Parallel()
	_, b := newAllocationBench(t)
	for _, change := range []string{
		`seats SET allocation = allocation - $1 WHERE label = 'A-1-00'`,
		`seats SET allocation = allocation + $1 WHERE label = 'A-1-09'`,
		`holds SET unit_types[1] = unit_types[1] - 256 * $1 WHERE units IS NOT NULL`,
		`area_allocations SET capacity = capacity + $1`,
		`segments SET kept = kept - $1 WHERE area`,
		`segments SET added = added + $1, capacity = capacity + $1 WHERE area`,
		`moves SET target = target + $1`,
		`moves SET quantity = quantity + $1, steps = CASE $1 WHEN 1 THEN steps || steps ELSE steps - 1 END`,
	} {
		for _, by := range []int{1, -1} {
			b.exec("UPDATE ledger."+change, by)
			r := b.reconcile(reconcile.Options{Event: b.event})
			found := slices.ContainsFunc(r.Checks, func(c reconcile.Check) bool {
				return c.Name == "allocations" && len(c.Breaks) > 0
			})
			if found != (by == 1) || r.OK == found {
				t.Errorf("%s with %d: found %v, OK %v", change, by, found, r.OK)
			}
		}
	}
}
