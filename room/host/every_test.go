package host_test

import (
	"context"
	"crypto/ed25519"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
	"ticketrush/room/host"
)

// TestEachOccurrenceHasItsOwnDraw runs two occurrences of a room that opens every ten minutes. Each draw must have its
// own secret, and receipts only for its own lobby.
func TestEachOccurrenceHasItsOwnDraw(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		_, key, err := ed25519.GenerateKey(nil)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		start := time.Now()
		h := host.New(host.Options{
			Name: "often", Key: key, Store: &memoryStore{}, Log: slog.New(slog.DiscardHandler), Settings: room.Settings{
				OpensAt: start.Add(time.Minute), EndsAt: start.Add(3 * time.Minute), Lobby: time.Minute, Every: 10 * time.Minute,
			}.WithDefaults(),
		})
		ended := make(chan error, 1)
		go func() { ended <- h.Run(ctx) }()
		synctest.Wait()
		edge := room.NewEdge("a", 1, start)
		sync := func() {
			t.Helper()
			sent := time.Now()
			report := edge.Report(sent)
			answer, err := h.Sync(ctx, &report)
			if err != nil {
				t.Fatal(err)
			}
			edge.Took(sent, time.Now(), &report, answer)
		}
		upTo := func(at time.Duration) {
			t.Helper()
			for tick := time.NewTicker(room.SyncEvery); time.Since(start) < at; <-tick.C {
				if time.Since(start) > at-10*time.Second {
					sync()
				}
			}
			sync()
		}
		var secrets []draw.Secret
		for n := range 2 {
			from := time.Duration(n) * 10 * time.Minute
			upTo(from + 10*time.Second)
			tid := room.Tid{byte(n + 1)}
			if rank, err := edge.Join(time.Now(), tid, room.ClassArrival); err != nil || rank != 0 {
				t.Fatalf("occurrence %d: Join in the lobby = %d, %v, want rank 0", n, rank, err)
			}
			upTo(from + time.Minute + time.Second)
			if p := edge.Phase(time.Now()); p != room.PhaseOpen || edge.Draw() == nil || edge.Draw().Drawn == nil {
				t.Fatalf("occurrence %d: phase %s, draw %+v, want open and drawn", n, p, edge.Draw())
			}
			receipt, err := h.Receipt(ctx, tid)
			if err != nil || receipt.N != 1 || receipt.Verify(draw.Trusted{}) != nil {
				t.Fatalf("occurrence %d: Receipt = %+v, %v, want a valid one with N = 1", n, receipt, err)
			}
			if _, err := h.Receipt(ctx, room.Tid{byte(n)}); err == nil {
				t.Errorf("occurrence %d: the draw includes a visitor from another occurrence", n)
			}
			secrets = append(secrets, edge.Draw().Drawn.Secret)
		}
		if secrets[0] == secrets[1] {
			t.Error("both draws use the same secret")
		}
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}
