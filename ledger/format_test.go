package ledger_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/stock"
)

func (b *bench) setFormat(level int) {
	b.t.Helper()
	b.exec(`UPDATE ledger.identity SET format_level = $1`, level)
}

// openOldSession is the statement with which the last release opens a session.
const openOldSession = `INSERT INTO ledger.sess(node, api_addr, internal_addr, allots, expires_at)
	VALUES ($1, '', '', true, now() + interval '1 hour')`

func TestFinalizeExcludesOldNodes(t *testing.T) {
	t.Parallel()
	ctx, b := t.Context(), newBench(t, database(t).DSN)
	wantFormat := func(level int, old ...string) {
		t.Helper()
		if f, err := b.db.Format(ctx); err != nil || f.Level != level || !slices.Equal(f.OldNodes, old) {
			t.Fatalf("format %+v, %v; want level %d and the old nodes %v", f, err, level, old)
		}
	}
	wantFormat(ledger.FormatLevel)
	b.setFormat(1)
	if _, err := ledger.Migrate(ctx, b.dsn); err != nil {
		t.Fatal(err)
	}
	wantFormat(1)

	// Finalize waits for a session that is being opened.
	tx, err := b.db.SQL().BeginTx(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.ExecContext(ctx, openOldSession, "old"); err != nil {
		t.Fatal(err)
	}
	result := make(chan error, 1)
	go func() {
		_, err := ledger.Finalize(ctx, b.dsn)
		result <- err
	}()
	b.waitBlocked(1)
	if err := tx.Commit(); err != nil {
		t.Fatal(err)
	}
	if err := <-result; !errors.Is(err, ledger.ErrOldNodes) {
		t.Fatalf("got %v, want ErrOldNodes", err)
	}
	wantFormat(1, "old")

	b.exec(`UPDATE ledger.sess SET expires_at = now() WHERE node = 'old'`)
	for _, want := range []bool{true, false} {
		if raised, err := ledger.Finalize(ctx, b.dsn); err != nil || raised != want {
			t.Fatalf("raised %v, %v; want %v", raised, err, want)
		}
	}
	wantFormat(ledger.FormatLevel)
	_, err = b.db.SQL().ExecContext(ctx, openOldSession, "old")
	if err == nil || !strings.Contains(err.Error(), "upgrade stockd") {
		t.Errorf("session of an old node: got %v, want an error with the remedy", err)
	}
	b.claim("n1")
}

// Two writers use one key. The first is paused before its commit, and the second must wait and find its result.
func TestKeyHasOneResultInARace(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	next := 0
	// A writer returns a function that is safe to run concurrently, and that reports whether the key was new.
	flush := func(op stock.Op, r stock.Request) func() (bool, error) {
		b.openLane()
		op.Request = r
		lane, f := b.lane, b.batch(op)
		b.seq[f.Works[0].Part]++
		return func() (bool, error) {
			defer lane.Close()
			results, err := lane.Flush(f)
			return err == nil && results[0].Outcomes[0] != replay, err
		}
	}
	holdOf := func(seat func(int) stock.SeatID) func(stock.Request) func() (bool, error) {
		return func(r stock.Request) func() (bool, error) {
			next++
			_, op := b.hold(seat(next))
			return flush(op, r)
		}
	}
	writers := map[string]func(stock.Request) func() (bool, error){
		"seat": holdOf(seatID), "unit": holdOf(unitID),
		"note": func(r stock.Request) func() (bool, error) {
			op := b.op(note, uuid.New(), 0, 0)
			op.Refused = stock.CodeNoHold
			return flush(op, r)
		},
		"wide": func(r stock.Request) func() (bool, error) { // over its limit, which is a final result
			h := &stock.WideHold{ID: uuid.New(), Event: b.event, Segments: []stock.SegmentNo{testSegment, areaSegment},
				Quantity: 2, Quotas: []stock.Quota{{Dimension: 1, Key: uuid.New(), Limit: 1}}, Request: r}
			return func() (bool, error) {
				try, err := b.db.WideBegin(t.Context(), h, time.Hour, b.now)
				return try != -int32(replay), err
			}
		},
	}
	for _, levels := range [][2]int{{1, 1}, {1, 2}, {2, 2}} {
		for _, pair := range [][2]string{{"unit", "seat"}, {"unit", "note"}, {"note", "unit"}, {"unit", "wide"},
			{"wide", "unit"}} {
			r := b.request()
			if fresh := b.raceWriters(levels, writers[pair[0]](r), writers[pair[1]](r)); fresh != [2]bool{true, false} {
				t.Errorf("%v at the levels %v: the key was new for %v, want only the first", pair, levels, fresh)
			}
			b.wantCount(1, `(SELECT key FROM ledger.idempotency UNION ALL SELECT request_key FROM ledger.holds) k
				WHERE key = $1`, r.Key)
		}
	}
}

// raceWriters starts each writer at its format level, lets neither commit until both wait, and returns their results.
func (b *bench) raceWriters(levels [2]int, writers ...func() (bool, error)) (results [2]bool) {
	b.t.Helper()
	tx, err := b.db.SQL().BeginTx(b.t.Context(), nil)
	if err != nil {
		b.t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`LOCK TABLE ledger.flush_batches, ledger.quota IN SHARE MODE`); err != nil {
		b.t.Fatal(err)
	}
	errs := make(chan error, len(writers))
	for i, write := range writers {
		b.setFormat(levels[i])
		go func() {
			var err error
			results[i], err = write()
			errs <- err
		}()
		b.waitBlocked(i + 1)
	}
	if err := errors.Join(tx.Rollback(), <-errs, <-errs); err != nil {
		b.t.Fatal(err)
	}
	return results
}

func TestKeyInHoldRowOutlivesHoldAndRetention(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	id, granted := b.hold(seatID(1))
	_, rejected := b.hold(seatID(2), seatID(3))
	granted, rejected = keyed(granted), keyed(limited(rejected, uuid.New(), 1))
	outcomes := b.flush(granted, rejected)
	b.wantCount(1, `ledger.idempotency`)
	r, err := b.db.Replayed(t.Context(), rejected.Request.Scope, rejected.Request.Key)
	if err != nil || r.Outcome == applied || r.Outcome != outcomes[1] {
		t.Errorf("the rejection is replayed as %+v, %v; want outcome %d", r, err, outcomes[1])
	}
	b.want(b.flush(b.op(release, id, held, available, seatID(1))), applied)
	if _, err := b.db.Retain(t.Context(), ledger.Retention{}, 100, b.now.Add(48*time.Hour)); err != nil {
		t.Fatal(err)
	}
	b.wantCount(0, `ledger.idempotency`)
	r, err = b.db.Replayed(t.Context(), granted.Request.Scope, granted.Request.Key)
	if want := (ledger.Replay{Fingerprint: granted.Request.Fingerprint, Kind: hold, Hold: id}); err != nil || r != want {
		t.Errorf("the hold is replayed as %+v, %v; want %+v", r, err, want)
	}
	_, again := b.hold(seatID(4))
	again.Request = granted.Request
	b.want(b.flush(again), replay)
	again.Request.Fingerprint = uuid.New()
	b.want(b.flush(again), keyReused)
}

// unitHistory takes holds of units through each state, changes the format level halfway, and returns what the readers
// of units report.
func unitHistory(t *testing.T, before, after int) (b *bench, report string) {
	ctx := t.Context()
	b = newBench(t, database(t).DSN)
	b.now = time.Unix(4e9, 0)
	b.setFormat(before)
	if err := b.db.AllocationSet(ctx, b.event, "sponsor", "key"); err != nil {
		t.Fatal(err)
	}
	b.want(b.flush(b.allot(0, 1, 10)), applied)
	ops := make([]stock.Op, 5)
	on := func(i int, kind stock.Kind, from, to stock.State) stock.Op {
		op := b.orderOp(kind, ops[i].Hold, ops[i].Hold, from, to, unitRange(2*i+1, 2)...)
		op.Moves[1].Type, op.Moves[1].Allocation = 3, 1
		return op
	}
	for i := range ops { // a hold and its order share their ID
		ops[i].Hold = uuidOf(itoa(i))
		b.want(b.flush(on(i, hold, available, held)), applied)
		b.want(b.flush(b.openOrderOp(ops[i].Hold, ops[i].Hold, unitRange(2*i+1, 2)...)), applied)
	}
	b.setFormat(after)
	for i := range 3 {
		b.orderTo(ops[i].Hold, "pay_start", 2, 1)
	}
	b.want(b.flush(on(0, pin, held, paying), on(1, pin, held, paying), on(2, pin, held, paying),
		on(4, release, held, available)), applied, applied, applied, applied)
	b.orderTo(ops[0].Hold, "pay_ok", 3, 1)
	b.orderTo(ops[1].Hold, "pay_fail", 1, 1)
	b.want(b.flush(on(0, sell, paying, sold), on(1, unpin, paying, held)), applied, applied)
	b.wantClean()

	add := func(v any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		report += fmt.Sprintf("%+v\n", v)
	}
	add(b.db.Load(ctx, []stock.PartitionID{areaPart}))
	add(b.db.TariffSales(ctx, b.event))
	add(b.db.AllocationSales(ctx, b.event))
	add(b.db.StockOfSegments(ctx, true, b.event, []int32{areaSegment}))
	for _, op := range ops {
		_, seats, err := b.db.HoldByID(ctx, op.Hold)
		add(seats, err)
		o, err := b.db.OrderGet(ctx, op.Hold)
		add(o.Lines, err)
		add(b.db.LateAllocations(ctx, op.Hold))
		add(b.db.LateCategories(ctx, op.Hold))
		add(b.db.SeatsLeft(ctx, op.Hold))
		add(b.db.DetailSeats(ctx, op.Hold))
		add(b.db.DetailMovements(ctx, op.Hold))
	}
	add(b.queryInt(`SELECT count(DISTINCT label) FROM (`+db.ExportMovements+`) m`,
		"2096-01-01", "2097-01-01", 0, ""), nil)
	add(b.db.TicketsOutside(ctx, make([]uuid.UUID, 3), slices.Repeat([]uuid.UUID{b.eventUID()}, 3),
		[]int64{int64(unitID(7)), int64(unitID(9)), int64(unitID(11))}))
	return b, report
}

func TestUnitsReadAlikeAtAllLevels(t *testing.T) {
	t.Parallel()
	_, want := unitHistory(t, 1, 1)
	for before, rows := range map[int]int{1: 10, 2: 6} {
		b, got := unitHistory(t, before, 2)
		if got != want {
			t.Errorf("held at level %d:\n%s\nwant\n%s", before, got, want)
		}
		b.wantCount(rows, `ledger.seats WHERE segment = $1`, areaSegment)
	}
	if !strings.Contains(want, "NextUnit:11 ") {
		t.Errorf("the numbers of freed units would be reused:\n%s", want)
	}
}

func TestFlushRejectsWrongListedUnits(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	spent, h := b.hold(unitID(1))
	b.want(b.flush(h), applied)
	b.want(b.flush(b.op(release, spent, held, available, unitID(1))), applied)
	id, orderID := b.checkout(unitID(2), unitID(3))
	other, _ := b.checkout(unitID(4))
	changed := func(op stock.Op, change func(*stock.Op)) stock.Op { change(&op); return op }
	pinOp := func(units ...stock.SeatID) stock.Op { return b.orderOp(pin, id, orderID, held, paying, units...) }
	holdOp := func(seat stock.SeatID) stock.Op { _, op := b.hold(seat); return op }
	b.exec(`UPDATE ledger.holds SET order_id = NULL WHERE id = $1`, other)
	for name, op := range map[string]stock.Op{
		"a spent number":              changed(holdOp(unitID(1)), func(op *stock.Op) { op.Moves[0].Ver = 1 }),
		"a spent number, continued":   holdOp(unitID(1)),
		"a held number":               changed(holdOp(unitID(2)), func(op *stock.Op) { op.Moves[0].Ver = 1 }),
		"a seat as a unit":            changed(holdOp(seatID(1)), func(op *stock.Op) { op.Area = true }),
		"a unit of another segment":   changed(holdOp(unitID(9)), func(op *stock.Op) { op.Moves[0].Seat = seatID(1) }),
		"a pin of another's unit":     pinOp(unitID(2), unitID(4)),
		"a pin of some units":         pinOp(unitID(2)),
		"a pin of another generation": changed(pinOp(unitID(2), unitID(3)), func(op *stock.Op) { op.Generation++ }),
		"a pin that skips a version":  changed(pinOp(unitID(2), unitID(3)), func(op *stock.Op) { op.Moves[1].Ver++ }),
		"a release of another's unit": b.op(release, other, held, available, unitID(2)),
	} {
		// A rejected operation in the batch selects the general way of counting.
		for _, ops := range [][]stock.Op{{op}, {op, b.op(extend, uuid.New(), 0, 0)}} {
			var rejected *ledger.ConstraintError
			if _, err := b.lane.Flush(b.batch(ops...)); !errors.As(err, &rejected) || rejected.Code[:2] != "23" {
				t.Errorf("%s, in a batch of %d: got %v, want a constraint violation", name, len(ops), err)
			}
		}
	}
}

func TestReconcileChecksListedUnits(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]string{
		"another unit":           `UPDATE ledger.holds SET units[1] = units[1] + 20 WHERE state = 1`,
		"no units":               `UPDATE ledger.holds SET units = NULL WHERE state = 1`,
		"no row of a pinned one": `DELETE FROM ledger.seats WHERE label = 'floor#5'`,
	} {
		b, _ := unitHistory(t, 2, 2)
		if b.exec(change); len(brokenStock(b.reconcile(reconcile.Options{}))["seats"]) == 0 {
			t.Errorf("%s: the replay of the journal found nothing", name)
		}
	}
}

func TestLatePaymentAdoptsListedUnits(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	_, orderID := b.checkout(unitID(1))
	id, h := b.hold(unitID(2))
	b.want(b.flush(h), applied)
	for _, unit := range []stock.SeatID{unitID(1), unitID(2)} {
		if _, err := b.db.LateAdopt(t.Context(), orderID, 1, id, []stock.SeatID{unit}, b.now); err != nil {
			t.Fatal(err)
		}
	}
	b.wantCount(1, `ledger.orders o JOIN ledger.order_lines l ON l.order_id = o.id WHERE o.hold = $1 AND l.seat = $2`,
		id, unitID(2))
}

// The loss took the pin of one hold, and the sale of a unit whose earlier hold had ended.
func TestRecoveryHandlesListedUnits(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.splitArea()
	survivor, paid := b.checkout(unitID(1), unitID(2))
	b.lose(survivor, paid, unitID(1), unitID(2))
	ended, h := b.hold(unitID(3))
	b.want(b.flush(h), applied)
	b.want(b.flush(b.op(release, ended, held, available, unitID(3))), applied)
	_, h = b.hold(unitID(4), unitID(5))
	b.want(b.flush(h), applied)
	const room = `SELECT sum(ledger.quarantine_room(event, segment, 1::smallint)) FROM ledger.segments WHERE area`
	want := b.queryInt(room)
	b.recoverLoss()
	if got := b.queryInt(room); got != want {
		t.Errorf("%d units are free, want %d: a quarantined unit whose hold survived counts once", got, want)
	}
	b.adopted(b.adopter().Payment(t.Context(), b.lostSale(paid, unitID(1), unitID(2))))
	b.adopted(b.adopter().Payment(t.Context(), b.lostSale(uuid.New(), unitID(3), unitID(4))))
	b.wantCount(4, `ledger.tickets`)
	b.wantCount(0, `ledger.v_seats WHERE state = 1`)
}
