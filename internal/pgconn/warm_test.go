package pgconn

import (
	"context"
	"database/sql"
	"errors"
	"testing"
	"time"
)

// newWarmer returns a warmer for a new pool, and the backends that it has warmed, in order.
func newWarmer(t *testing.T, g *Group, size int) (*Warmer, *[]int) {
	t.Helper()
	pool, warmed := g.Open(Options{Config: configOf(t, database(t))}, size), new([]int)
	t.Cleanup(func() { pool.Close() })
	return &Warmer{Pool: pool, Connections: 3, Lifetime: time.Hour, Warm: func(ctx context.Context, c *sql.Conn) error {
		var pid int
		err := c.QueryRowContext(ctx, "SELECT pg_backend_pid()").Scan(&pid)
		*warmed = append(*warmed, pid)
		return err
	}}, warmed
}

func TestWarmerReplacesOneConnectionAtATime(t *testing.T) {
	t.Parallel()
	g := NewGroup()
	w, warmed := newWarmer(t, g, 24)
	want := func(n int) {
		t.Helper()
		if stats := w.Pool.Stats(); len(*warmed) != n || stats.Idle != 3 || stats.InUse != 0 {
			t.Fatalf("warmed the backends %v, want %d; %d idle and %d in use, want 3 and 0", *warmed, n, stats.Idle,
				stats.InUse)
		}
	}
	begin := time.Now()
	must(t, w.Fill(t.Context()))
	want(3)
	must(t, w.Refresh(t.Context(), begin.Add(w.Lifetime/2-time.Second)))
	want(3)
	for n := 4; n <= 6; n++ {
		must(t, w.Refresh(t.Context(), time.Now().Add(w.Lifetime*9/10)))
		want(n)
	}
	wantEpoch(t, g, 1)
}

func TestWarmerLeavesTheReserve(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]int{1: 1, 4: 2} {
		w, warmed := newWarmer(t, NewGroup(), size)
		w.Reserve = 2
		if must(t, w.Fill(t.Context())); len(*warmed) != want {
			t.Errorf("warmed %d of %d connections, want %d", len(*warmed), size, want)
		}
	}
}

func TestWarmerWaitsForConfirmation(t *testing.T) {
	t.Parallel()
	g := NewGroup()
	w, warmed := newWarmer(t, g, 24)
	must(t, w.Fill(t.Context()))
	g.RequireConfirmation()
	wantErrors(t, w.Refresh(within(t, 50*time.Millisecond), time.Now()), ErrUnavailable)
	g.Confirm(g.State().Epoch)
	if must(t, w.Fill(t.Context())); len(*warmed) != 6 {
		t.Errorf("warmed the backends %v, want three before the reset and three after it", *warmed)
	}
}

func TestWarmerKeepsConnectionAfterFailure(t *testing.T) {
	t.Parallel()
	w, _ := newWarmer(t, NewGroup(), 1)
	failure := errors.New("permission denied")
	w.Warm = func(context.Context, *sql.Conn) error { return failure }
	before := backend(t, w.Pool)
	wantErrors(t, w.Fill(t.Context()), failure)
	must(t, w.Refresh(t.Context(), time.Now())) // does not try again
	if after := backend(t, w.Pool); after != before {
		t.Errorf("backend %d was replaced by %d", before, after)
	}
}
