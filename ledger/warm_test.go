package ledger_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// warmLane opens a lane and warms it completely.
func warmLane(t *testing.T, db *ledger.DB) (*ledger.Lane, error) {
	t.Helper()
	lane, err := db.OpenLane(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { lane.Close() })
	for done := false; !done && err == nil; {
		done, err = lane.Warm()
	}
	return lane, err
}

// rowVersions describes the size of each table, and the transactions that wrote or locked its rows. It changes even if
// a transaction is rolled back.
func (b *bench) rowVersions() (all string) {
	b.t.Helper()
	if err := b.db.SQL().QueryRowContext(b.t.Context(), `SELECT string_agg(c.relname || ' ' || pg_relation_size(c.oid)
		|| ' ' || md5(query_to_xml(format('SELECT ctid, xmin, xmax FROM %s ORDER BY 1', c.oid::regclass), true, true,
		'')::text), E'\n' ORDER BY c.relname)
		FROM pg_class c WHERE c.relnamespace = 'ledger'::regnamespace AND c.relkind = 'r'`).Scan(&all); err != nil {
		b.t.Fatal(err)
	}
	return all
}

func TestWarmingWritesAndLocksNothing(t *testing.T) {
	t.Parallel()
	d := ledgertest.Database(t)
	b := newBench(t, d.DSN)
	// The warm-up batches name these partitions.
	if _, err := b.db.Claim(t.Context(), b.session, "n1", []stock.PartitionID{0, 1}); err != nil {
		t.Fatal(err)
	}
	for _, state := range []string{"format_level = 1", "format_level = 2",
		"halted_at = now(), halt_reason = 'test', recovered_at = now()"} {
		b.exec("UPDATE ledger.identity SET " + state)
		db, before := loginAs(t, d, "ledger_stockd, ledger_checkout"), b.rowVersions()
		if _, err := warmLane(t, db); err != nil {
			t.Errorf("%s: %v", state, err)
		}
		if err := db.WarmPool(t.Context()); err != nil {
			t.Errorf("%s: %v", state, err)
		}
		if after := b.rowVersions(); after != before {
			t.Errorf("%s: warming changed the tables from\n%s\nto\n%s", state, before, after)
		}
	}
}

// Postgres checks the privileges of a statement when it starts it, which shows that the warm-up reaches the statement.
func TestWarmingStartsTheStatementsOfAPurchase(t *testing.T) {
	t.Parallel()
	d := ledgertest.Database(t)
	b, db := newBench(t, d.DSN), loginAs(t, d, "ledger_stockd")
	for _, table := range []string{"quota", "holds", "seat_movements", "orders", "sales", "idempotency"} {
		b.exec("REVOKE INSERT ON ledger." + table + " FROM ledger_stockd")
		if _, err := warmLane(t, db); err == nil || !strings.Contains(err.Error(), "denied for table "+table) {
			t.Errorf("the warm-up has no INSERT into %s: %v", table, err)
		}
		b.exec("GRANT INSERT ON ledger." + table + " TO ledger_stockd")
	}
}

// occupy takes n connections from the pool until the test ends.
func occupy(t *testing.T, db *ledger.DB, n int) {
	t.Helper()
	for range n {
		conn, err := db.SQL().Conn(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
	}
}

func TestHandoverDoesNotWaitForThePool(t *testing.T) {
	t.Parallel()
	b := newBench(t, ledgertest.Database(t).DSN)
	db, err := ledger.Open(t.Context(), b.dsn, ledger.Options{AllowNoFsync: true, Connections: 8, Handover: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if size := db.SQL().Stats().MaxOpenConnections; size != 6 {
		t.Fatalf("requests may use %d of 8 connections, want 6", size)
	}
	occupy(t, db, 6)
	ctx, cancel := context.WithTimeout(t.Context(), testkit.Timeout)
	defer cancel()
	parts := []stock.PartitionID{testPart, areaPart}
	released := db.ReleaseParts(ctx, b.session, []owner.PartRelease{{Part: testPart, Epoch: b.epoch[testPart]}})
	claims, claimed := db.Claim(ctx, b.session, "n1", parts)
	segments, loaded := db.Load(ctx, parts)
	if err := errors.Join(released, claimed, loaded); err != nil || len(claims) != 2 || len(segments) != 2 {
		t.Errorf("%d claims and %d segments, want 2 of each; error %v", len(claims), len(segments), err)
	}
}

func TestPacedPoolGrowsByOneAndShrinksAtReset(t *testing.T) {
	t.Parallel()
	db := newBench(t, ledgertest.Database(t).DSN).db
	ctx, cancel := context.WithCancel(t.Context())
	var pacing sync.WaitGroup
	defer pacing.Wait()
	defer cancel()
	pacing.Go(func() { db.PacePool(ctx) })
	awaitSize := func(n int) {
		t.Helper()
		testkit.Until(t, "the pool's size", func() bool { return db.SQL().Stats().MaxOpenConnections == n })
	}
	awaitSize(4)
	occupy(t, db, 4)
	awaitSize(6) // one spare connection is open, and another is allowed
	var callers sync.WaitGroup
	for range 5 { // most of them wait, and no further caller arrives
		callers.Go(func() { occupy(t, db, 1) })
	}
	callers.Wait()
	awaitSize(11)
	db.Connections().RequireConfirmation()
	awaitSize(4)
}
