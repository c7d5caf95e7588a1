package line

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/url"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/caddyserver/certmagic"
	"go.uber.org/zap"

	"ticketrush/room"
)

// localStorageTimeout bounds one access to the stored local mode.
const localStorageTimeout = 2 * time.Second

// localMode is the passthrough mode that an operator switched on at this edge alone, because the owner was unreachable.
// It is kept in Caddy's storage, so that after a restart visitors still reach the site, and the passthrough period is
// still reported to the transparency log.
type localMode struct {
	on atomic.Bool

	mu      sync.Mutex // held during storage calls; never taken while holding Room.mu
	storage certmagic.Storage
	key     string
	state   localState
}

// localState is the stored form of a localMode.
type localState struct {
	Last       room.LocalSwitch   `json:"last"`
	Unreported []room.LocalSwitch `json:"unreported,omitempty"`
}

// useStorage sets the storage in which this edge's passthrough state is persisted. The first call loads the state from
// it; later calls, on a configuration reload, write the current state to it.
func (m *localMode) useStorage(storage certmagic.Storage, edge, name string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	first := m.storage == nil
	m.storage, m.key = storage, path.Join("waiting_room_passthrough", name, url.PathEscape(edge)+".json")
	if m.state.Last.At != 0 {
		return m.store()
	}
	if !first || storage == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), localStorageTimeout)
	defer cancel()
	text, err := storage.Load(ctx, m.key)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(text, &m.state)
	}
	m.on.Store(m.state.Last.Passthrough)
	return err
}

// store writes the state. The caller holds m.mu.
func (m *localMode) store() error {
	text, err := json.Marshal(m.state)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), localStorageTimeout)
	defer cancel()
	return m.storage.Store(ctx, m.key, text)
}

// unreported returns the oldest local mode changes that the owner has not recorded.
func (m *localMode) unreported() []room.LocalSwitch {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.state.Unreported[:min(len(m.state.Unreported), room.SwitchesMax)])
}

// reported drops the n oldest local mode changes, which the owner has recorded.
func (m *localMode) reported(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state.Unreported = m.state.Unreported[n:]
	_ = m.store() // the owner ignores a switch that it receives twice
}

// LocalPassthrough reports whether passthrough mode is on at this edge only.
func (k *Room) LocalPassthrough() bool { return k.local.on.Load() }

// SwitchLocal turns the local passthrough on or off. The owner receives the change with the next sync.
func (k *Room) SwitchLocal(passthrough bool, reason string) {
	m := &k.local
	m.mu.Lock()
	var err error
	if m.on.Swap(passthrough) != passthrough {
		at := max(k.Now().UnixMilli(), m.state.Last.At+1)
		m.state.Last = room.LocalSwitch{At: at, Passthrough: passthrough, Reason: reason}
		m.state.Unreported = append(m.state.Unreported, m.state.Last)
		err = m.store()
	}
	m.mu.Unlock()
	if err != nil {
		k.logger().Warn("the local mode was not stored, and will not survive a restart", zap.Error(err))
	}
	k.RequestSync()
}

// Health describes this edge's ability to serve a room.
type Health struct {
	// OwnerReachable means that the owner has responded within ownerSilenceMax, so new visitors can enter.
	OwnerReachable bool
	// AcceptsPasses means that visitors who are inside reach the site.
	AcceptsPasses bool
}

// ownerSilenceMax is how long the owner may fail to respond before it counts as unreachable. It is longer than a
// failover to another node takes.
const ownerSilenceMax = 5 * time.Second

// Health returns the state of this edge without a call to the owner.
func (k *Room) Health() Health {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return Health{OwnerReachable: k.edge.Away(time.Now()) <= ownerSilenceMax, AcceptsPasses: !k.ownerUnavailable()}
}
