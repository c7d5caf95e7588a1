package ledger_test

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/ledger"
	"ticketrush/ledger/pgdev"
	"ticketrush/stockd/stock"
)

// BenchmarkFlushBesideARoom measures single-operation flushes, first alone and then while a room in the same partition
// appends continuously, faster than any real room. x/alone is the slowdown from the room's lock on the partition.
func BenchmarkFlushBesideARoom(b *testing.B) {
	server := testkit.StartPostgres(b, pgdev.Options{Durable: true})
	if err := server.Exec(b.Context(), "postgres", "CREATE DATABASE bench"); err != nil {
		b.Fatal(err)
	}
	dsn := server.DSN("bench")
	if err := migrated(b.Context(), dsn); err != nil {
		b.Fatal(err)
	}
	g := newRoomBench(b, dsn)
	alone := 0.0
	for _, part := range []int32{0, areaPart, testPart} {
		name := map[int32]string{0: "room=none", areaPart: "room=elsewhere", testPart: "room=same-partition"}[part]
		b.Run(name, func(b *testing.B) {
			if part != 0 {
				b.Cleanup(g.appendContinuously(b, part))
			}
			var took []time.Duration
			for b.Loop() {
				_, h := g.hold(seatID(0))
				start := time.Now()
				g.want(g.flush(h), applied)
				took = append(took, time.Since(start))
				g.want(g.flush(g.op(release, h.Hold, held, available, seatID(0))), applied)
			}
			slices.Sort(took)
			if part == 0 {
				alone = millis(took, 50)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(millis(took, 50), "p50-ms")
			b.ReportMetric(millis(took, 99), "p99-ms")
			b.ReportMetric(millis(took, 50)/alone, "x/alone")
		})
	}
}

// appendContinuously makes a room append batches until the returned function is called.
func (g *roomBench) appendContinuously(b *testing.B, part int32) func() {
	b.Helper()
	name := fmt.Sprint("busy-", part)
	if _, _, err := g.db.RoomEnter(b.Context(), ledger.Room{Name: name, Number: uint32(part), Part: part,
		Settings: []byte("{}")}); err != nil {
		b.Fatal(err)
	}
	o, err := g.db.RoomOpen(b.Context(), ledger.RoomOwner{Room: name, Part: part, Session: g.session,
		Epoch: g.epoch[stock.PartitionID(part)]})
	if err != nil {
		b.Fatal(err)
	}
	row, err := g.db.RoomByName(b.Context(), name)
	if err != nil {
		b.Fatal(err)
	}
	lane, err := g.db.OpenRoomLane(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	var stop atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		body := make([]byte, 400)
		for seq := row.Seq + 1; !stop.Load(); seq++ {
			if err := lane.Append(o, &ledger.RoomBatch{Seq: seq, Body: body, Edition: 1, Now: g.now}); err != nil {
				b.Error(err)
				return
			}
		}
	}()
	return func() {
		stop.Store(true)
		<-done
		lane.Close()
	}
}
