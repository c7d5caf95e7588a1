//go:build fault

package ledger_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/pgtest"
	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// The server is killed with SIGKILL during flushes, several times, and the owner resends each batch with an unknown
// outcome. Every acknowledged batch must be stored exactly once, and the ledger must reconcile.
func TestServerKilledInTheMiddleOfFlushes(t *testing.T) {
	t.Parallel()
	server := ledgertest.StartServer(t)
	dsn := server.DSN("postgres")
	b := newBench(t, dsn)
	const kills = 5
	acked := map[int64]bool{}
	for round := range kills {
		killed := make(chan error, 1)
		f, unknown := b.holdAndRelease(acked, func(i int) {
			if i == 15 {
				go func() { killed <- server.Kill() }()
			}
		})
		if err := <-killed; err != nil {
			t.Fatal(err)
		}
		if err := server.Resume(t.Context()); err != nil {
			t.Fatal(err)
		}
		b.openLane()
		results, err := b.lane.Flush(f)
		if err != nil || results[0].Fenced {
			t.Fatalf("after %v the batch is sent again and gives %+v, %v", unknown, results, err)
		}
		t.Logf("kill %d at sequence %d (%v); applied before: %v", round+1, f.Works[0].Seq, unknown, results[0].Resent)
		b.accept(f, results[0], acked)
		if n := b.queryInt(`SELECT count(*) FROM ledger.flush_batches WHERE part = $1`, testPart); n != len(acked) {
			t.Fatalf("%d batches in the ledger, %d were acknowledged", n, len(acked))
		}
	}
	b.wantClean()
}

// holdAndRelease flushes until the server is gone, and returns the batch whose outcome is unknown. It calls before with
// each batch's number.
func (b *bench) holdAndRelease(acked map[int64]bool, before func(i int)) (*owner.Batch, error) {
	b.t.Helper()
	for i := 0; ; i++ {
		before(i)
		seat := seatID(i % testSeats)
		var f *owner.Batch
		if b.ver[seat]%2 == 0 {
			_, h := b.hold(seat)
			f = b.batch(keyed(h))
		} else {
			f = b.batch(b.op(release, b.holder[seat], held, available, seat))
		}
		results, err := b.lane.Flush(f)
		if errors.Is(err, ledger.ErrUnknown) {
			return f, err
		}
		if err != nil || results[0].Fenced || results[0].Resent {
			b.t.Fatalf("%+v, %v", results, err)
		}
		b.accept(f, results[0], acked)
	}
}

// accept records the result of a single-operation flush in the fixture.
func (b *bench) accept(f *owner.Batch, r owner.WorkResult, acked map[int64]bool) {
	b.t.Helper()
	w := f.Works[0]
	b.want(r.Outcomes, applied)
	if acked[w.Seq] {
		b.t.Fatalf("sequence %d is acknowledged twice", w.Seq)
	}
	acked[w.Seq] = true
	b.seq[w.Part] = w.Seq
	for _, m := range w.Ops[0].Moves {
		b.ver[m.Seat], b.holder[m.Seat] = m.Ver, w.Ops[0].Hold
	}
}

// After a server restart, a flush on the broken lane returns ErrUnknown.
func TestServerRestarts(t *testing.T) {
	t.Parallel()
	server := ledgertest.StartServer(t)
	dsn := server.DSN("postgres")
	b := newBench(t, dsn)
	_, first := b.hold(seatID(0))
	b.want(b.flush(first), applied)
	if err := server.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	_, h := b.hold(seatID(1))
	f := b.batch(h)
	if _, err := b.lane.Flush(f); !errors.Is(err, ledger.ErrUnknown) {
		t.Fatalf("a flush on a broken lane gives %v, want ErrUnknown", err)
	}
	b.openLane()
	b.want(b.send(f), applied)
	b.wantClean()
}

// While the server is down, every call returns ErrUnavailable and none hangs.
func TestUnavailable(t *testing.T) {
	t.Parallel()
	server := ledgertest.StartServer(t)
	dsn := server.DSN("postgres")
	b := newBench(t, dsn)
	if err := server.Kill(); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	if _, err := b.db.Events(ctx); !errors.Is(err, ledger.ErrUnavailable) {
		t.Errorf("events: %v", err)
	}
	if _, err := b.db.Claim(ctx, b.session, "n1", []stock.PartitionID{1}); !errors.Is(err, ledger.ErrUnavailable) {
		t.Errorf("claim: %v", err)
	}
	if _, err := b.db.SessionRenew(ctx, b.session, time.Minute); !errors.Is(err, ledger.ErrUnavailable) {
		t.Errorf("renew: %v", err)
	}
	if _, err := b.db.CatalogVersion(ctx); !errors.Is(err, ledger.ErrUnavailable) {
		t.Errorf("a query of one row: %v", err)
	}
	if err := b.db.CatalogBump(ctx); !errors.Is(err, ledger.ErrUnavailable) {
		t.Errorf("a statement without rows: %v", err)
	}
	if _, err := b.db.OpenLane(ctx); !errors.Is(err, ledger.ErrUnavailable) {
		t.Errorf("open a lane: %v", err)
	}
	if _, err := reconcile.Run(ctx, b.db, reconcile.Options{}); !errors.Is(err, ledger.ErrUnavailable) {
		t.Errorf("reconcile: %v", err)
	}
	if err := server.Resume(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, err := b.db.Events(ctx); err != nil {
		t.Errorf("after the return: %v", err)
	}
}

// The server is killed during appends, several times. Every acknowledged batch is stored once, and the room resumes
// with the batch whose outcome was unknown.
func TestServerKilledInTheMiddleOfRoomAppends(t *testing.T) {
	t.Parallel()
	server := ledgertest.StartServer(t)
	dsn := server.DSN("postgres")
	b := newRoomBench(t, dsn)
	resent := 0
	for range 4 {
		killed := make(chan error, 1)
		var batch *ledger.RoomBatch
		var unknown error
		for i := 0; unknown == nil; i++ {
			if i == 15 {
				go func() { killed <- server.Kill() }()
			}
			batch = b.next()
			if unknown = b.lane.Append(b.owner, batch); unknown == nil {
				b.seq++
			}
		}
		if !errors.Is(unknown, ledger.ErrUnknown) {
			t.Fatal(unknown)
		}
		if err := errors.Join(<-killed, server.Resume(context.WithoutCancel(t.Context()))); err != nil {
			t.Fatal(err)
		}
		if b.queryInt(`SELECT count(*) FROM ledger.room_batches`) > int(b.seq) {
			resent++
		}
		b.openRoomLane()
		if err := b.lane.Append(b.owner, batch); err != nil {
			t.Fatalf("after %v the batch is sent again and gives %v", unknown, err)
		}
		b.seq++
		b.wantBatches(0, b.seq)
	}
	t.Logf("%d batches; %d of 4 unknown ones were written", b.seq, resent)
}

func TestLedgerWithStandby(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	testkit.NeedPostgres(t)
	primary, err := pgtest.Start(ctx)
	noError(t, err)
	defer primary.Close()
	dsn := pgtest.DSN("postgres", primary.Addr())
	noError(t, migrated(ctx, dsn))
	node := nodeUser(t, dsn, "node", "")
	wantWarnings(t, openWith(t, node, ledger.Options{}).Warnings())
	standby, err := primary.NewStandby(ctx, pgtest.Asynchronous)
	noError(t, err)
	defer standby.Close()

	t.Run("warnings", func(t *testing.T) {
		db := openWith(t, node, ledger.Options{})
		wantWarnings(t, db.Warnings(), "asynchronous")
		noError(t, primary.SetMode(ctx, pgtest.Synchronous))
		warnings, err := db.ReplicationWarnings(ctx)
		noError(t, err)
		wantWarnings(t, warnings)
		for _, weak := range []string{"local", "remote_write"} {
			wantWarnings(t, openWith(t, node+" synchronous_commit="+weak, ledger.Options{}).Warnings(), weak)
		}
	})

	t.Run("Open rejects a standby", func(t *testing.T) {
		// With several hosts a promotion may follow, so a node waits.
		for dsn, waits := range map[string]bool{
			pgtest.DSN("postgres", standby.Addr()):                 false,
			pgtest.DSN("postgres", standby.Addr(), standby.Addr()): true,
		} {
			_, err := ledger.Open(ctx, dsn, ledger.Options{AllowNoFsync: true})
			if err == nil || !strings.Contains(err.Error(), "is a standby") || errors.Is(err, ledger.ErrUnavailable) != waits {
				t.Errorf("%s: %v", dsn, err)
			}
		}
	})

	t.Run("a resent batch leaves no waiting backend", func(t *testing.T) {
		noError(t, primary.SetMode(ctx, pgtest.Synchronous))
		b := newBench(t, dsn)
		noError(t, standby.StopReplication(ctx))
		_, h := b.hold(seatID(0))
		batch, stalled, done := b.batch(h), b.lane, make(chan error)
		go func() {
			_, err := stalled.Flush(batch)
			done <- err
		}()
		noError(t, primary.Await(ctx, "SELECT count(*) = 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'"))
		noError(t, stalled.Close())
		if err := <-done; !errors.Is(err, ledger.ErrUnknown) {
			t.Fatalf("the stalled flush returned %v", err)
		}
		b.openLane()
		defer time.AfterFunc(30*time.Second, func() { b.lane.Close() }).Stop()
		if _, err := b.lane.Flush(batch); !errors.Is(err, ledger.ErrUnknown) || !strings.Contains(err.Error(), "55P03") {
			t.Fatalf("the resent flush returned %v, want a lock timeout", err)
		}
		noError(t, standby.Follow(ctx, primary))
		if results, err := b.lane.Flush(batch); err != nil || !results[0].Resent {
			t.Fatalf("after the standby's return: %+v, %v", results, err)
		}
	})
}
