package feed

import (
	"context"
	"database/sql"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
)

// fixture is a ledger with the feed enabled. Its service runs no workers unless the test starts them.
type fixture struct {
	*Service
	t  testing.TB
	db *ledger.DB
}

func newFixture(t testing.TB, endpoints ...Endpoint) *fixture {
	t.Helper()
	db, err := ledger.Open(t.Context(), ledgertest.Database(t).DSN, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = db.Close() })
	f := &fixture{t: t, db: db}
	f.Service = f.open(endpoints...)
	return f
}

// open returns the service of another node.
func (f *fixture) open(endpoints ...Endpoint) *Service {
	f.t.Helper()
	s, err := Open(f.t.Context(), Config{Ledger: f.db.Queries, Enable: true, Endpoints: endpoints, Keep: time.Hour,
		Now: time.Now, Log: slog.New(slog.DiscardHandler), Registry: prometheus.NewRegistry()})
	f.must(err)
	return s
}

// start runs a service's workers until stop is called or the test ends.
func (f *fixture) start(s *Service) (stop func()) {
	ctx, cancel := context.WithCancel(f.t.Context())
	var running sync.WaitGroup
	running.Go(func() { s.Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	f.t.Cleanup(stop)
	return stop
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) execute(statement string, args ...any) {
	f.t.Helper()
	_, err := f.db.SQL().ExecContext(f.t.Context(), statement, args...)
	f.must(err)
}

// stageExpiries stages $2 expiries for the event $1, whose number is also their timestamp.
const stageExpiries = `SELECT ledger.feed_stage_expiry($1, gen_random_uuid(), to_timestamp($1::int))
	FROM generate_series(1, $2::int)`

// add adds n entries to the feed.
func (f *fixture) add(n int) {
	f.t.Helper()
	f.execute(stageExpiries, 1, n)
	f.number()
}

func (f *fixture) number() {
	f.t.Helper()
	_, err := f.db.FeedSequence(f.t.Context(), 100_000)
	f.must(err)
}

func (f *fixture) read(after Cursor) Page {
	f.t.Helper()
	page, err := f.Read(f.t.Context(), Query{After: after, Limit: 1000})
	f.must(err)
	return page
}

func (f *fixture) wantError(after Cursor, want error) {
	f.t.Helper()
	if _, err := f.Read(f.t.Context(), Query{After: after, Limit: 1}); !errors.Is(err, want) {
		f.t.Errorf("reading after %#v: %v, want %v", after, err, want)
	}
}

func (f *fixture) begin(marker int) *sql.Tx {
	f.t.Helper()
	tx, err := f.db.SQL().BeginTx(f.t.Context(), nil)
	f.must(err)
	_, err = tx.ExecContext(f.t.Context(), stageExpiries, marker, 1)
	f.must(err)
	return tx
}

func TestLateCommitFollowsTheCursor(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	late, aborted := f.begin(7), f.begin(8)
	f.add(2)
	first := f.read(Oldest)
	if len(first.Entries) != 2 {
		t.Fatalf("open transactions delay or add entries: %+v", first)
	}
	f.must(errors.Join(late.Commit(), aborted.Rollback()))
	f.number()
	if got := f.read(first.Next).Entries; len(got) != 1 || got[0].Sequence != 3 || got[0].Timestamp.Unix() != 7 {
		t.Errorf("after the cursor: %+v, want the late commit with the number 3", got)
	}
}

func TestConcurrentWritersAndSequencersLeaveNoGap(t *testing.T) {
	t.Parallel()
	const writers, commits = 6, 50
	f := newFixture(t)
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	for writer := range writers {
		running.Go(func() {
			for i := range commits {
				_, err := f.db.SQL().ExecContext(t.Context(), stageExpiries, writer*commits+i, 1)
				_, errSequence := f.db.FeedSequence(t.Context(), 3)
				if err = errors.Join(err, errSequence); err != nil {
					t.Error(err)
				}
			}
		})
	}
	running.Go(func() { f.Run(ctx) })
	var next [writers]int64
	cursor, seen := f.read(Oldest).Next, int64(0)
	cursor.Seq, cursor.Stamp = 0, 0
	testkit.Until(t, "all entries are read", func() bool {
		page := f.read(cursor)
		for _, e := range page.Entries {
			writer, i := e.Timestamp.Unix()/commits, e.Timestamp.Unix()%commits
			if seen++; e.Sequence != seen || i != next[writer] {
				t.Fatalf("entry %d has the number %d, and is commit %d of its writer, want %d", seen, e.Sequence, i, next[writer])
			}
			next[writer]++
		}
		cursor = page.Next
		return seen == writers*commits
	})
}

func TestLastStockEntryIsCurrent(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	tx, err := f.db.SQL().BeginTx(t.Context(), nil)
	f.must(err)
	_, err = tx.ExecContext(t.Context(), `SET LOCAL session_replication_role = replica; -- the event has no row
		INSERT INTO ledger.segments(event, segment, part, section, name, area, score, home, opened, capacity, category)
		VALUES (1, 1, 0, 'floor', 'Floor', true, 0, 1, 1, 1, 0)`)
	f.must(errors.Join(err, tx.Commit()))
	const setSold = `WITH changed AS (UPDATE ledger.segments SET sold = $1)
		SELECT ledger.feed_stage_flush('{0}', ARRAY[ledger.kind('sell')], '{1}', '{NULL}', now())`
	want := func(types ...string) {
		t.Helper()
		f.number()
		page, err := f.Read(t.Context(), Query{After: Oldest, Limit: 10, Types: MatchTypes("area.*")})
		if err != nil || !slices.EqualFunc(page.Entries, types, func(e Entry, s string) bool { return e.Type == s }) {
			t.Fatalf("the feed has %+v, %v; want %v", page.Entries, err, types)
		}
	}
	f.execute(setSold, 1)
	f.execute(setSold, 0)
	want()

	// The restocking commits after the sequencer has read the sell-out.
	f.execute(setSold, 1)
	tx, err = f.db.SQL().BeginTx(t.Context(), nil)
	f.must(err)
	_, err = tx.ExecContext(t.Context(), setSold, 0)
	f.must(err)
	want("area.sold_out")
	f.must(tx.Commit())
	want("area.sold_out", "area.restocked")
}

func TestFilteredReadIsBounded(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.add(scanMax + 1)
	f.execute(stageExpiries, 2, 1)
	f.number()
	q := Query{After: Oldest, Limit: 10, Event: 2}
	page, err := f.Read(t.Context(), q)
	if err != nil || len(page.Entries) != 0 || !page.More || page.Next.Seq != scanMax {
		t.Fatalf("first page: %+v, %v", page, err)
	}
	q.After = page.Next
	if page, err = f.Read(t.Context(), q); err != nil || len(page.Entries) != 1 || page.More {
		t.Errorf("second page: %+v, %v", page, err)
	}
}

func TestCursorsThatWouldSkipEntriesAreRejected(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	start := f.read(Newest).Next
	f.add(2)
	second := f.read(start).Next
	other := newFixture(t)
	other.execute(`UPDATE ledger.identity SET id = gen_random_uuid()`) // both are copies of one template
	f.wantError(other.read(Newest).Next, ErrForeign)

	// A failover loses the last entry without a halt, and its number is assigned again.
	f.execute(`DELETE FROM ledger.feed WHERE seq = 2`)
	f.wantError(second, ErrReset)
	f.add(1)
	f.wantError(second, ErrReset)

	second = f.read(start).Next
	cutoff := time.UnixMicro(second.Stamp + 1)
	f.add(1)
	for more := true; more; {
		var err error
		more, err = f.db.FeedTrim(t.Context(), cutoff, 1)
		f.must(err)
	}
	f.wantError(start, ErrExpired)
	if a, b := f.read(second), f.read(Oldest); len(a.Entries) != 1 || len(b.Entries) != 1 {
		t.Errorf("after the deletion of two of three entries: %+v and %+v", a, b)
	}

	f.must(f.db.GenerationStart(t.Context()))
	f.wantError(second, ErrReset)

	newest := f.read(Newest).Next
	f.must(f.db.FeedDisable(t.Context()))
	f.wantError(newest, ErrDisabled)
	f.add(1)
	f.open()
	f.number()
	f.wantError(newest, ErrExpired)
	if page := f.read(Oldest); len(page.Entries) > 0 {
		t.Errorf("a disabled feed has recorded %+v", page.Entries)
	}
}

func TestParseCursor(t *testing.T) {
	t.Parallel()
	want := Cursor{Ledger: 1, Generation: 2, Seq: 3, Stamp: 4}
	text := want.String()
	if got, err := ParseCursor(text); got != want || err != nil {
		t.Errorf("ParseCursor(%q) = %#v, %v", text, got, err)
	}
	bad := []string{"", "3", text[len(cursorPrefix):], text[:len(text)-1], text + "A", text + "\n", Newest.String()}
	for i := range text {
		changed := []byte(text)
		changed[i] ^= 2
		bad = append(bad, string(changed))
	}
	for _, text := range bad {
		if _, err := ParseCursor(text); !errors.Is(err, ErrMalformed) {
			t.Errorf("ParseCursor(%q): %v", text, err)
		}
	}
}

func TestEveryOrderStateIsAType(t *testing.T) {
	t.Parallel()
	rows, err := newFixture(t).db.SQL().QueryContext(t.Context(), `SELECT name FROM ledger.order_states WHERE state > 0`)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for rows.Next() {
		var state string
		if err := rows.Scan(&state); err != nil || !slices.Contains(Types, "order."+state) {
			t.Errorf("Types lacks order.%s (%v)", state, err)
		}
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
}
