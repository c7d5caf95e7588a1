package ledger_test

import (
	"context"
	"database/sql"
	"slices"
	"testing"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

func TestReleasesNotifyImmediately(t *testing.T) {
	t.Parallel()
	dsn := database(t).DSN
	b := newBench(t, dsn)
	mine := b.openSession("n1", time.Minute)
	got, err := b.db.Claim(t.Context(), mine, "n1", []stock.PartitionID{30, 31, 32})
	if err != nil || len(got) != 3 {
		t.Fatal(got, err)
	}
	ctx, stop := context.WithCancel(t.Context())
	told, done := make(chan []int32, 16), make(chan error, 1)
	go func() { done <- b.db.Releases(ctx, func(parts []int32) { told <- parts }) }()
	hear := func(want ...int32) {
		t.Helper()
		select {
		case parts := <-told:
			if !slices.Equal(parts, want) {
				t.Fatalf("notified of %v, want %v", parts, want)
			}
		case <-time.After(20 * time.Second):
			t.Fatalf("no notification, want %v", want)
		}
	}
	release := func(parts ...stock.PartitionID) {
		t.Helper()
		var list []owner.PartRelease
		for _, p := range parts {
			list = append(list, owner.PartRelease{Part: p, Epoch: got[0].Epoch})
		}
		if err := b.db.ReleaseParts(t.Context(), mine, list); err != nil {
			t.Fatal(err)
		}
	}
	hear() // the listener is connected
	release(30, 31)
	hear(30, 31)
	release(30) // already released: no notification
	raw, err := sql.Open("postgres", dsn)
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	run := func(statement string) {
		t.Helper()
		if _, err := raw.ExecContext(t.Context(), statement); err != nil {
			t.Fatal(err)
		}
	}
	run(`NOTIFY ledger_part_released, 'x,-1,99999999999,7,'`)
	hear(7)
	run(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = current_database()
		AND query LIKE 'LISTEN%'`)
	hear() // reconnected: notifications may have been missed
	release(32)
	hear(32)
	stop()
	if err := <-done; err != nil {
		t.Error(err)
	}
}
