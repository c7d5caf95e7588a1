package ledger_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"database/sql"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/pressly/goose/v3"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/ledger/pgdev"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/stock"
)

// The number of event IDs per journal volume, and the last volume, which takes all higher IDs.
const (
	volumeEvents = 1_000_000
	lastVolume   = 9
)

// volumesStep is the migration that creates the volumes.
const volumesStep = 24

// beforeVolumes returns a database with the current schema, except that its journal is still a single table.
func beforeVolumes(t *testing.T) *pgdev.Database {
	t.Helper()
	return testkit.Database(t, "before_volumes", func(ctx context.Context, dsn string) error {
		db, err := sql.Open("postgres", dsn)
		if err != nil {
			return err
		}
		defer db.Close()
		provider, err := goose.NewProvider(goose.DialectPostgres, db, os.DirFS("migrations"),
			goose.WithExcludeVersions([]int64{volumesStep}))
		if err != nil {
			return err
		}
		if _, err := provider.Up(ctx); err != nil {
			return err
		}
		functions := `ALTER TABLE ledger.seat_movements VALIDATE CONSTRAINT seat_movements_legal;
			SET check_function_bodies = off;`
		files, _ := filepath.Glob("functions/*.sql") // the only error is a bad pattern
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			functions += string(text)
		}
		_, err = db.ExecContext(ctx, functions)
		return err
	})
}

// withNewEvent returns a bench for a new event on the same partitions.
func (b *bench) withNewEvent(slug string) *bench {
	b.t.Helper()
	next := *b
	next.ver, next.holder = map[stock.SeatID]int32{}, map[stock.SeatID]uuid.UUID{}
	next.event = b.putOnSale(slug)
	return &next
}

// journalText returns all columns of all movements as text.
func journalText(t *testing.T, db *sql.DB) (text string) {
	t.Helper()
	if err := db.QueryRowContext(t.Context(), `SELECT string_agg(m::text, E'\n' ORDER BY part, seq, row_no)
		FROM ledger.seat_movements m`).Scan(&text); err != nil {
		t.Fatal(err)
	}
	return text
}

// A node keeps selling on the same connection while the journal is migrated to volumes.
func TestJournalBecomesVolumesDuringASale(t *testing.T) {
	t.Parallel()
	d := beforeVolumes(t)
	other := openPlain(t, d.DSN)
	if _, err := other.Exec(`DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET lock_timeout = ''20s''',
		current_database()); END $$`); err != nil { // a blocked lane fails instead of hanging the test
		t.Fatal(err)
	}
	b := newBench(t, d.DSN)
	buyer := uuid.New()
	oldHold, oldOrder := b.sellSeats(buyer, seatID(0))

	locked := func(lock string) *sql.Tx {
		t.Helper()
		tx, err := other.Begin()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := tx.Exec(lock); err != nil {
			t.Fatal(err)
		}
		return tx
	}
	migrate := func() error { return ledger.MigrateOnly(t.Context(), d.DSN, volumesStep) }
	backup := locked("LOCK TABLE ledger.seat_movements IN ACCESS SHARE MODE")
	if err := migrate(); err == nil || !strings.Contains(err.Error(), "retry when it has finished") {
		t.Fatalf("while a backup reads the journal: %v", err)
	}
	b.sellSeats(uuid.New(), seatID(1))
	if err := backup.Rollback(); err != nil {
		t.Fatal(err)
	}

	// simulate an interrupted migration
	b.exec(`ALTER TABLE ledger.seat_movements ADD CONSTRAINT seat_movements_volume CHECK (event < 1000000) NOT VALID`)
	done := make(chan error, 1)
	go func() { done <- migrate() }()
	for migrating := true; migrating; {
		id, h := b.hold(seatID(2))
		b.want(b.flush(h), applied)
		b.want(b.flush(b.op(release, id, held, available, seatID(2))), applied)
		select {
		case err := <-done:
			if err != nil {
				t.Fatal(err)
			}
			migrating = false
		default:
		}
	}
	b.sellSeats(uuid.New(), seatID(3))
	b.orderTo(oldOrder, "cancel", 7, 1)
	b.want(b.flush(limited(b.orderOp(refund, oldHold, oldOrder, sold, available, seatID(0)), buyer, 4)), applied)

	if n := b.queryInt(`SELECT ledger.turn_volume(0)`); n != 1 {
		t.Fatalf("the next event begins volume %d, want 1", n)
	}
	// as during a move to another tablespace
	moved := locked("LOCK TABLE ledger.seat_movements_0 IN ACCESS EXCLUSIVE MODE")
	next := b.withNewEvent("next")
	next.sellSeats(uuid.New(), seatID(0))
	if err := moved.Rollback(); err != nil {
		t.Fatal(err)
	}
	if n := b.queryInt(`SELECT count(*) FROM ledger.seat_movements_1 WHERE event = $1`, next.event); n != 3 {
		t.Errorf("volume 1 has %d movements of the new event, want 3", n)
	}
	b.wantClean()
}

// Migrating a released ledger keeps every journal row without rewriting the table, and new sales go to a new volume.
// Package order tests sales from the existing events of the same ledgers.
func TestReleasedJournalsBecomeVolumes(t *testing.T) {
	testkit.NeedPostgres(t)
	t.Parallel()
	dumps, _ := filepath.Glob("testdata/released/*.sql.gz") // the only error is a bad pattern
	if len(dumps) < 2 {
		t.Fatalf("there are the ledgers %v", dumps)
	}
	psql, err := pgdev.Tool("psql")
	if err != nil {
		t.Fatal(err)
	}
	database(t) // creates the server's roles, which a dump does not contain
	const files = `SELECT array_agg(pg_relation_filenode(x) ORDER BY x)::text FROM (
		SELECT indexrelid AS x FROM pg_index WHERE indrelid = $1::regclass UNION ALL SELECT $1::regclass) f`
	for _, path := range dumps {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			d := testkit.EmptyDatabase(t)
			packed, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			dump, err := gzip.NewReader(bytes.NewReader(packed))
			if err != nil {
				t.Fatal(err)
			}
			restore := exec.CommandContext(t.Context(), psql, "--quiet", "--no-psqlrc", "--set=ON_ERROR_STOP=1",
				"--dbname="+d.DSN)
			restore.Stdin, restore.Stdout = dump, io.Discard
			if err := restore.Run(); err != nil {
				t.Fatal(err)
			}
			db := openPlain(t, d.DSN)
			had := journalText(t, db)
			var table, before, after string
			// A release that has volumes already keeps its journal in the first.
			const journal = `SELECT coalesce(to_regclass('ledger.seat_movements_0'), 'ledger.seat_movements')::text`
			if err := db.QueryRow(journal).Scan(&table); err != nil {
				t.Fatal(err)
			}
			if err := db.QueryRow(files, table).Scan(&before); err != nil {
				t.Fatal(err)
			}
			if _, err := ledger.Migrate(t.Context(), d.DSN); err != nil {
				t.Fatal(err)
			}
			if err := db.QueryRow(files, "ledger.seat_movements_0").Scan(&after); err != nil || before != after {
				t.Errorf("the journal and its indexes were the files %s, and are %s: %v", before, after, err)
			}
			if has := journalText(t, db); has != had || strings.Count(had, "\n") < 20 {
				t.Errorf("the journal was\n%s\nand is\n%s", had, has)
			}
			b := reopened(t, d.DSN)
			for _, c := range b.reconcile(reconcile.Options{}).Checks {
				// Whether a settlement is overdue depends on today's date.
				if len(c.Breaks) > 0 && c.Name != "settlement" || c.Name == "postings" && c.Rows == 0 {
					t.Errorf("%s checks %d rows and finds %+v", c.Name, c.Rows, c.Breaks)
				}
			}
			b.epoch, b.seq, b.now = map[stock.PartitionID]int64{}, map[stock.PartitionID]int64{}, time.Now()
			b.claim("n1")
			b.exec(`SELECT ledger.turn_volume(0)`)
			next := b.withNewEvent("next")
			next.sellSeats(uuid.New(), seatID(0))
			if next.event != volumeEvents {
				t.Errorf("the new event has the number %d", next.event)
			}
			b.wantClean()
		})
	}
}

// Each volume enforces the journal's constraints, and no role can access a volume directly.
func TestEachVolumeIsGuarded(t *testing.T) {
	t.Parallel()
	b := reopened(t, database(t).DSN)
	write := func(event, seq, seat, to int) error {
		_, err := b.db.SQL().ExecContext(t.Context(),
			`INSERT INTO ledger.seat_movements(part, seq, row_no, epoch, event, seat,
			seat_ver, kind, from_state, to_state, hold, price, occurred_at)
			VALUES (0, $2, 1, 1, $1, $3, 1, 1, 0, $4, gen_random_uuid(), 0, now())`, event, seq, seat, to)
		return err
	}
	for volume := range lastVolume + 1 {
		event, seq := volume*volumeEvents+1, 10*volume+1
		if err := write(event, seq, 1, 1); err != nil {
			t.Fatal(err)
		}
		for what, err := range map[string]error{
			"duplicate key": write(event, seq, 2, 1), "duplicate key value": write(event, seq+1, 1, 1),
			"seat_movements_legal": write(event, seq+1, 2, 3),
		} {
			if err == nil || !strings.Contains(err.Error(), what) {
				t.Errorf("volume %d: %v, want %s", volume, err, what)
			}
		}
		table := fmt.Sprint("ledger.seat_movements_", volume)
		if n := b.queryInt("SELECT count(*) FROM " + table); n != 1 {
			t.Errorf("%s has %d movements, want 1", table, n)
		}
		for _, statement := range []string{"UPDATE " + table + " SET price = 1", "DELETE FROM " + table, "TRUNCATE " +
			table} {
			if _, err := b.db.SQL().Exec(statement); err == nil || !strings.Contains(err.Error(), "append-only") {
				t.Errorf("%s: %v", statement, err)
			}
		}
		for _, index := range []string{"_pkey", "_event_seat_seat_ver_key"} { // the manual uses these names
			b.exec("ALTER INDEX " + table + index + " SET TABLESPACE pg_default")
		}
		if n := b.queryInt(`SELECT count(*) FROM pg_roles r, unnest('{SELECT,INSERT,UPDATE,DELETE,TRUNCATE}'::text[]) x
			WHERE r.rolname LIKE 'ledger\_%' AND has_table_privilege(r.oid, $1, x)`, table); n > 0 {
			t.Errorf("roles have %d rights on %s itself", n, table)
		}
	}
	if err := write(1<<31-1, 1000, 1, 1); err != nil {
		t.Errorf("the last event that there can be: %v", err)
	}
}

// New events go to the next volume when the current one is full, and concurrent inserts get distinct IDs.
func TestFullVolumeRollsOver(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	turn := func(full, want int) {
		t.Helper()
		if got := b.queryInt(`SELECT ledger.turn_volume($1)`, full); got != want {
			t.Errorf("with %d bytes for a volume the next event is in volume %d, want %d", full, got, want)
		}
	}
	turn(0, 0) // it is empty
	b.sellSeats(uuid.New(), seatID(0))
	turn(1<<20, 0)
	b.exec(`DO $$ BEGIN EXECUTE replace(pg_get_functiondef('ledger.turn_volume'::regproc), '17179869184', '0'); END $$`)
	if last := b.withNewEvent("the-last-of-its-volume"); last.event >= volumeEvents {
		t.Errorf("an event that finds a full volume has the number %d", last.event)
	}
	var all sync.WaitGroup
	for i := range 8 {
		all.Go(func() {
			next := b.withNewEvent(fmt.Sprint("next-", i))
			if next.event/volumeEvents != 1 {
				t.Errorf("an event after it has the number %d", next.event)
			}
		})
	}
	all.Wait()
	changing, err := b.db.SQL().Begin()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := changing.Exec(`SELECT 1 FROM ledger.catalog_version FOR UPDATE`); err != nil {
		t.Fatal(err)
	}
	if _, err := openPlain(t, b.dsn).Exec(`SET lock_timeout = 1; SELECT ledger.turn_volume(0)`); err == nil {
		t.Error("two may turn a volume at once")
	}
	if err := changing.Rollback(); err != nil {
		t.Fatal(err)
	}
	for volume := 1; volume <= lastVolume; volume++ {
		b.exec(`INSERT INTO ledger.seat_movements(part, seq, row_no, epoch, event, seat, seat_ver, kind, from_state, to_state,
			hold, price, occurred_at) VALUES (0, $1, 1, 1, $2, 1, 1, 1, 0, 1, gen_random_uuid(), 0, now())`, volume,
			volume*volumeEvents)
		turn(0, min(volume+1, lastVolume))
	}
}

// A journal query by key costs one lookup per volume, regardless of the volumes' size.
func TestVolumesAreReadByKey(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	_, order := b.sellSeats(uuid.New(), seatID(0))
	b.exec(`INSERT INTO ledger.seat_movements(part, seq, row_no, epoch, event, seat, seat_ver, kind, from_state, to_state,
			hold, price, occurred_at)
		SELECT 100 + i % 100, i, 1, 1, v * 1000000 + 2, i, 1, 1, 0, 1, gen_random_uuid(), 0, now()
		  FROM generate_series(0, 2) v, generate_series(1, 20000) i`)
	const bound = 150 // blocks; each volume that is filled has several hundred
	for _, analysed := range []bool{false, true} {
		if analysed {
			b.exec("ANALYZE ledger.seat_movements")
		}
		for name, q := range map[string]struct {
			sql  string
			args []any
		}{
			"MovementPage":    {db.MovementPage, []any{150, 1000, 150, 1500}},
			"DetailMovements": {db.DetailMovements, []any{order}},
		} {
			b.blocks(q.sql, q.args...) // warms the system catalog cache
			if blocks := b.blocks(q.sql, q.args...); blocks > bound {
				t.Errorf("%s reads %d blocks, at most %d are expected (analysed: %v)", name, blocks, bound, analysed)
			}
		}
	}
}
