package host_test

import (
	"context"
	"crypto/ed25519"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/room"
	"ticketrush/room/host"
)

// memoryStore is an in-memory Store.
type memoryStore struct {
	snapshot room.State
	batches  []room.Batch
	found    bool
	lobby    room.Tids
	log      [][]byte
}

func (m *memoryStore) Load(context.Context) (room.State, []room.Batch, bool, error) {
	return m.snapshot, m.batches, m.found, nil
}

func (m *memoryStore) LoadLobby(_ context.Context, _ uint16, each func(room.Tids) error) error {
	return each(m.lobby)
}

func (m *memoryStore) Append(_ context.Context, _ uint16, batch *room.Batch) error {
	m.batches = append(m.batches, *batch)
	m.lobby = append(m.lobby, batch.Lobby...)
	m.log = append(m.log, batch.Log...)
	return nil
}

func (m *memoryStore) ReadLog(_ context.Context, from, to int64) ([][]byte, error) {
	size := int64(len(m.log))
	return m.log[min(from, size):min(to, size)], nil
}

func (m *memoryStore) Compact(_ context.Context, snapshot *room.State) error {
	m.snapshot, m.batches, m.found = *snapshot, nil, true
	return nil
}

func (m *memoryStore) Due() bool { return false }

// After a panic, callers get ErrNotReady, the lock is released, nothing further is stored, and a new host recovers from
// the Store.
func TestPanicStopsOnlyTheHost(t *testing.T) {
	t.Parallel()
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	store := &memoryStore{}
	var fail atomic.Bool
	options := host.Options{
		Name: "spring", Settings: room.Settings{}.WithDefaults(), Key: key, Store: store, Log: slog.New(slog.DiscardHandler),
		Strain: func() float64 {
			if fail.Load() {
				panic("a bug")
			}
			return 0
		},
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	run := func() (*host.Host, chan error) {
		h, ended := host.New(options), make(chan error, 1)
		go func() { ended <- h.Run(ctx) }()
		for errors.Is(h.Ban(ctx, room.Tid{9}, time.Now()), host.ErrNotReady) && ctx.Err() == nil {
		}
		return h, ended
	}
	h, ended := run()
	if err := h.Change(ctx, host.Change{Action: "pause", Reason: "test"}); err != nil {
		t.Fatal(err)
	}
	stored := len(store.batches)
	fail.Store(true)
	if err := <-ended; !errors.Is(err, host.ErrBroken) {
		t.Fatalf("Run = %v, want ErrBroken", err)
	}
	if err := h.Leave(ctx, room.Tid{1}); !errors.Is(err, host.ErrNotReady) {
		t.Errorf("a call after the panic returned %v", err)
	}
	if _, err := h.Document(); err == nil {
		t.Error("the host is ready after a panic")
	}
	if len(store.batches) != stored {
		t.Error("the host stored a batch after the panic")
	}
	fail.Store(false)
	h, ended = run()
	if d, err := h.Document(); err != nil || d.Phase != room.PhasePaused {
		t.Errorf("new host: phase %s, error %v, want paused", d.Phase, err)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
