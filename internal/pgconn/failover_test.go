//go:build fault

package pgconn

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/pgtest"
	"ticketrush/test/freeport"
)

func TestStalledCommitStaysInvisible(t *testing.T) {
	t.Parallel()
	server, dsn := primary(t)
	must(t, server.SetMode(t.Context(), pgtest.Synchronous))
	g, observer := NewGroup(), plain(t, dsn)
	cancellable, cancel := context.WithCancel(t.Context())
	defer cancel()
	expired, cancelled := make(chan error), make(chan error)
	for _, write := range writes {
		first, second := open(t, g, dsn, Options{}), open(t, g, dsn, Options{})
		must(t, errors.Join(first.Ping(), second.Ping()))
		withDeadline := write(within(t, 2*time.Second), t, first)
		go func() { expired <- withDeadline() }()
		withCancel := write(cancellable, t, second)
		go func() { cancelled <- withCancel() }()
	}
	awaitBackends(t, observer, 2*len(writes), "wait_event = 'SyncRep'")
	cancel()
	for range writes {
		wantErrors(t, <-cancelled, ErrUnavailable, context.Canceled)
		wantErrors(t, <-expired, ErrUnavailable, context.DeadlineExceeded)
	}

	// The server aborts an abandoned read. By then it has had the time to notice the writers' closed sockets too.
	reader := open(t, g, dsn, Options{})
	go reader.Exec("SELECT pg_sleep(3600)")
	awaitBackends(t, observer, 1, "wait_event = 'PgSleep'")
	must(t, reader.Close())
	awaitBackends(t, observer, 0, "wait_event = 'PgSleep'")

	if n := number(t, observer, "SELECT count(*) FROM t"); n != 0 {
		t.Errorf("%d unreplicated rows are visible", n)
	}
	wantEpoch(t, g, 1)
}

func TestProbeLeavesOneWaitingBackend(t *testing.T) {
	t.Parallel()
	server, dsn := primary(t)
	must(t, server.SetMode(t.Context(), pgtest.Synchronous))
	g, observer := NewGroup(), plain(t, dsn)
	probe := open(t, g, dsn, Options{Probe: true})
	must(t, probe.Ping())
	for range 3 {
		_, err := probe.ExecContext(within(t, time.Second), "INSERT INTO t VALUES (1)")
		wantErrors(t, err, ErrUnavailable, context.DeadlineExceeded)
		awaitBackends(t, observer, 1, "wait_event = 'SyncRep'")
	}
	wantEpoch(t, g, 2)
	must(t, server.SetMode(t.Context(), pgtest.Asynchronous))
	exec(t, probe, "INSERT INTO t VALUES (1)")
	if n := number(t, observer, "SELECT count(*) FROM t"); n != 2 {
		t.Errorf("%d writes were sent, want the stalled one and the last one", n)
	}
}

func TestFailover(t *testing.T) {
	t.Parallel()
	old, oldDSN := primary(t)
	standby, err := old.NewStandby(t.Context(), pgtest.Asynchronous)
	must(t, err)
	defer standby.Close()
	standbyDSN, both := pgtest.DSN("postgres", standby.Addr()), pgtest.DSN("postgres", old.Addr(), standby.Addr())
	timeline := func(pool *sql.DB) int {
		return number(t, pool, "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)::int")
	}

	t.Run("a standby is unavailable", func(t *testing.T) {
		for _, dsn := range []string{standbyDSN, standbyDSN + " target_session_attrs=read-write",
			pgtest.DSN("postgres", freeport.Addr(), standby.Addr())} {
			g := NewGroup()
			err := open(t, g, dsn, Options{Probe: true}).Ping()
			wantErrors(t, err, ErrUnavailable, ErrStandby)
			if err != nil && strings.Contains(err.Error(), "\n") {
				t.Errorf("the error has several lines: %q", err)
			}
			wantEpoch(t, g, 1)
		}
		exec(t, open(t, NewGroup(), pgtest.DSN("postgres", standby.Addr(), old.Addr()), Options{}), "DELETE FROM t")
	})

	g := NewGroup()
	pool, probe := open(t, g, both, Options{}), open(t, g, both, Options{Probe: true})
	must(t, errors.Join(pool.Ping(), probe.Ping()))
	must(t, standby.Promote(t.Context()))

	t.Run("the epoch's server is preferred to a second primary", func(t *testing.T) {
		for range 5 {
			if got := timeline(open(t, g, pgtest.DSN("postgres", standby.Addr(), old.Addr()), Options{})); got != 1 {
				t.Errorf("a new connection is on timeline %d", got)
			}
		}
		wantEpoch(t, g, 1)
	})

	t.Run("another server resets the group", func(t *testing.T) {
		g := NewGroup()
		must(t, open(t, g, oldDSN, Options{}).Ping())
		must(t, open(t, g, standbyDSN, Options{}).Ping())
		wantEpoch(t, g, 2)
		if server := g.State().Server; !strings.HasSuffix(server.Timeline, "/00000002") {
			t.Errorf("the server is %v", server)
		}
	})

	must(t, old.Freeze())

	t.Run("the handshake obeys the deadline", func(t *testing.T) {
		err := open(t, NewGroup(), oldDSN, Options{}).PingContext(within(t, 50*time.Millisecond))
		wantErrors(t, err, ErrUnavailable, context.DeadlineExceeded)
	})

	t.Run("a silent primary is replaced", func(t *testing.T) {
		done := make(chan error)
		conn, err := pool.Conn(t.Context())
		must(t, err)
		go func() {
			defer conn.Close()
			done <- conn.PingContext(within(t, patience))
		}()
		wantErrors(t, probe.PingContext(within(t, 500*time.Millisecond)), ErrUnavailable, context.DeadlineExceeded)
		wantErrors(t, <-done, ErrUnavailable)
		if got := timeline(pool); got != 2 { // the first host is frozen, and there is no connect_timeout
			t.Errorf("the pool is on timeline %d", got)
		}
		wantEpoch(t, g, 2)
	})
}
