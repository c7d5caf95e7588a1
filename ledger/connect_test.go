package ledger_test

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func openWith(t *testing.T, dsn string, options ledger.Options) *ledger.DB {
	t.Helper()
	options.AllowNoFsync = true
	db, err := ledger.Open(t.Context(), dsn, options)
	noError(t, err)
	t.Cleanup(func() { db.Close() })
	return db
}

// wantWarnings checks that each warning contains the corresponding text.
func wantWarnings(t *testing.T, got []string, want ...string) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("the warnings are %q, want %q", got, want)
	}
	for i := range want {
		if !strings.Contains(got[i], want[i]) {
			t.Errorf("the warning is %q, want %q in it", got[i], want[i])
		}
	}
}

// nodeUser creates a database user with a node's roles, and returns its connection string.
func nodeUser(t *testing.T, dsn, name, attributes string) string {
	t.Helper()
	_, err := openPlain(t, dsn).Exec("DROP ROLE IF EXISTS " + name + "; CREATE ROLE " + name + " LOGIN " +
		attributes + " IN ROLE ledger_stockd, ledger_checkout")
	noError(t, err)
	return dsn + " user=" + name
}

func TestUnconfirmedLedgerRunsOnlyProbe(t *testing.T) {
	t.Parallel()
	ctx, b := t.Context(), newBench(t, database(t).DSN)
	conns := b.db.Connections()
	conns.RequireConfirmation()
	_, h := b.hold(seatID(0))
	if _, err := b.lane.Flush(b.batch(h)); !errors.Is(err, ledger.ErrUnknown) {
		t.Errorf("a lane of the previous epoch returned %v", err)
	}
	var calls sync.WaitGroup
	for name, call := range map[string]func() error{
		"query":       func() error { _, err := b.db.CatalogVersion(ctx); return err },
		"transaction": func() error { _, err := b.db.Claim(ctx, b.session, "n1", []stock.PartitionID{1}); return err },
		"lane":        func() error { _, err := b.db.OpenLane(ctx); return err },
		"room lane":   func() error { _, err := b.db.OpenRoomLane(ctx); return err },
		"guest list":  func() error { _, err := b.db.GuestListClaim(ctx, uuidOf("list")); return err },
		"pool":        func() error { return b.db.SQL().PingContext(ctx) },
	} {
		calls.Go(func() {
			if err := call(); !errors.Is(err, ledger.ErrUnavailable) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
	calls.Wait()
	if alive, err := b.db.SessionRenew(ctx, b.session, time.Hour); err != nil || !alive {
		t.Fatalf("the renewal returned %t, %v", alive, err)
	}
	if _, server, err := b.db.Clock(ctx); err != nil || server != conns.State().Server.Timeline {
		t.Errorf("the clock names the server %q (%v), the group %v", server, err, conns.State().Server)
	}
	conns.Confirm(conns.State().Epoch)
	b.openLane()
	b.want(b.flush(h), applied)
}

func TestHiddenTimeline(t *testing.T) {
	t.Parallel()
	for _, function := range []string{"pg_current_wal_lsn", "pg_control_system"} {
		dsn := database(t).DSN
		_, err := openPlain(t, dsn).Exec("REVOKE EXECUTE ON FUNCTION " + function + " FROM PUBLIC")
		noError(t, err)
		db := openWith(t, nodeUser(t, dsn, "without_"+function, ""), ledger.Options{})
		if at, server, err := db.Clock(t.Context()); err != nil || at.IsZero() || server != "" {
			t.Errorf("without %s the clock is %v, %q, %v", function, at, server, err)
		}
		wantWarnings(t, db.Warnings(), "hides its timeline")
	}
}

func TestMaxConnectionsWarning(t *testing.T) {
	t.Parallel()
	ctx, db := t.Context(), openWith(t, database(t).DSN, ledger.Options{}) // max_connections is 300
	for node, ttl := range map[string]time.Duration{"a": time.Hour, "b": time.Hour, "expired": -time.Hour} {
		_, err := db.SessionOpen(ctx, node, "127.0.0.1:1", "127.0.0.1:2", ttl)
		noError(t, err)
	}
	wantWarnings(t, db.NodeWarnings(ctx, "a", 100, 2))
	wantWarnings(t, db.NodeWarnings(ctx, "c", 100, 2), "max_connections is 300, but 337 are needed (3 × 108 for nodes")
}

func TestPoolYieldsConnectionsToLane(t *testing.T) {
	t.Parallel()
	const limit = 6
	db := openWith(t, nodeUser(t, database(t).DSN, "limited", "CONNECTION LIMIT 6"), ledger.Options{})
	var conns []*sql.Conn
	for range limit {
		conn, err := db.SQL().Conn(t.Context())
		noError(t, err)
		conns = append(conns, conn)
	}
	if _, err := db.OpenLane(t.Context()); !errors.Is(err, ledger.ErrUnavailable) {
		t.Fatalf("opening a lane on a full server returned %v", err)
	}
	for _, conn := range conns {
		noError(t, conn.Close())
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	for { // the server frees a slot shortly after its connection is closed
		lane, err := db.OpenLane(ctx)
		if err == nil {
			lane.Close()
			return
		}
		if ctx.Err() != nil {
			t.Fatal(err)
		}
	}
}

func TestStatementTimeoutSparesLanesAndReconcile(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN+" statement_timeout=1h")
	// A flush writes the first table and reconcile reads the second. Both now fail under any statement_timeout.
	b.exec(`ALTER TABLE ledger.flush_batches ADD CHECK (current_setting('statement_timeout') = '0');
		ALTER TABLE ledger.flush_conflicts RENAME TO conflicts;
		CREATE VIEW ledger.flush_conflicts AS
			SELECT * FROM ledger.conflicts WHERE current_setting('statement_timeout')::int = 0`)
	_, h := b.hold(seatID(0))
	b.want(b.flush(h), applied)
	b.wantClean()
}
