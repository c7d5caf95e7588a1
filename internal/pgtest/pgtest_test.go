//go:build fault

package pgtest

import (
	"database/sql"
	"testing"

	"ticketrush/internal/testkit"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func startPrimary(t *testing.T) *Server {
	t.Helper()
	testkit.NeedPostgres(t)
	s, err := Start(t.Context())
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	must(t, s.Exec(t.Context(), "postgres", "CREATE TABLE sales AS SELECT 1 AS seat"))
	return s
}

func startStandby(t *testing.T, primary *Server, mode Mode) *Server {
	t.Helper()
	s, err := primary.NewStandby(t.Context(), mode)
	must(t, err)
	t.Cleanup(func() { must(t, s.Close()) })
	return s
}

// wantSales checks the row count on the first of the servers that is a primary.
func wantSales(t *testing.T, want int, addrs ...string) {
	t.Helper()
	db, err := sql.Open("postgres", DSN("postgres", addrs...)+" target_session_attrs=read-write")
	must(t, err)
	defer db.Close()
	var got int
	must(t, db.QueryRowContext(t.Context(), "SELECT count(*) FROM sales").Scan(&got))
	if got != want {
		t.Errorf("got %d rows, want %d", got, want)
	}
}

const insert = "INSERT INTO sales VALUES (2)"

func TestLaggingStandbyLosesCommits(t *testing.T) {
	t.Parallel()
	ctx, primary := t.Context(), startPrimary(t)
	standby := startStandby(t, primary, Asynchronous)
	must(t, primary.Exec(ctx, "postgres", insert))
	must(t, standby.CatchUp(ctx, primary))
	must(t, standby.StopReplication(ctx))
	must(t, primary.Exec(ctx, "postgres", insert))
	must(t, primary.Crash())
	must(t, standby.Promote(ctx))
	wantSales(t, 2, primary.Addr(), standby.Addr())
}

func TestSynchronousCommitWaitsAndSurvivesSwitchover(t *testing.T) {
	t.Parallel()
	ctx, primary := t.Context(), startPrimary(t)
	standby := startStandby(t, primary, Synchronous)
	must(t, standby.StopReplication(ctx))
	committed := make(chan error, 1)
	go func() { committed <- primary.Exec(ctx, "postgres", insert) }()
	must(t, primary.Await(ctx, "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep')"))
	must(t, standby.Follow(ctx, primary))
	must(t, <-committed)

	must(t, primary.Stop())
	must(t, standby.Promote(ctx))
	must(t, primary.ResumeAsStandby(ctx))
	must(t, primary.Follow(ctx, standby))
	must(t, standby.Exec(ctx, "postgres", insert))
	wantSales(t, 3, primary.Addr(), standby.Addr())
}

func TestRestoreRollsBackOnSameTimeline(t *testing.T) {
	t.Parallel()
	ctx, s := t.Context(), startPrimary(t)
	snapshot, err := s.Snapshot(ctx)
	must(t, err)
	must(t, s.Exec(ctx, "postgres", insert))
	must(t, s.Restore(ctx, snapshot))
	wantSales(t, 1, s.Addr())
	var timeline int
	must(t, s.queryValue(ctx, &timeline, "SELECT timeline_id FROM pg_control_checkpoint()"))
	if timeline != 1 {
		t.Errorf("timeline is %d, want 1", timeline)
	}
}
