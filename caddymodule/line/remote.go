package line

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"ticketrush/caddymodule/upstream"
	"ticketrush/client"
	"ticketrush/room"
	"ticketrush/room/host"
)

// remote connects to a room that stockd owns; client.Room routes calls to the owning node. The configuration only
// creates the room. After that, the settings in the ledger apply, and differences are logged as warnings.
type remote struct {
	*client.Room
	k             *Room
	cluster       *upstream.Cluster
	register      chan struct{} // triggers a registration of the room
	verifiedFence atomic.Uint64 // fence of the last owner that was verified to share the edge's keys

	mu          sync.Mutex // guards the fields below
	config      RoomConfig
	log         *zap.Logger
	failed      error  // error of the last registration
	loggedError string // last error that was logged
}

var (
	// errKeys is returned if the edge and stockd share no signing key.
	errKeys = errors.New("stockd and this edge have different keys: use the same file for the edge's `keys` and the " +
		"nodes' room_keys_file")
	// errNotRegistered is the room's status until stockd has responded.
	errNotRegistered = errors.New("stockd has not responded yet; retrying")
)

func newRemote(k *Room, at *upstream.Cluster) *remote {
	return &remote{Room: at.Room(k.Name), k: k, cluster: at, register: make(chan struct{}, 1), failed: errNotRegistered}
}

func (r *remote) matches(config *RoomConfig) bool {
	return config.Stockd != nil && config.Stockd.ID == r.cluster.ID
}

func (r *remote) owner() host.Owner { return r }

func (*remote) isLocal() bool { return false }

// minSyncInterval returns the minimum time between the edge's syncs with stockd. It coalesces the syncs that visitors
// trigger, so that they do not cost the owner a commit per visitor.
func (*remote) minSyncInterval() time.Duration { return 100 * time.Millisecond }

func (r *remote) configure(config RoomConfig, log *zap.Logger) {
	r.mu.Lock()
	same := r.config.Stockd != nil && r.config.Settings == config.Settings && r.config.Given == config.Given
	r.config, r.log = config, log
	r.mu.Unlock()
	if !same {
		r.requestRegistration()
	}
}

func (r *remote) lastError() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failed != nil && r.cluster.KeyRejected() {
		return client.ErrKeyRejected
	}
	return r.failed
}

func (r *remote) requestRegistration() {
	select {
	case r.register <- struct{}{}:
	default:
	}
}

// Bounds of the backoff between registration attempts.
const (
	registerBackoffMin = 250 * time.Millisecond
	registerBackoffMax = 5 * time.Second
)

// run registers the room with stockd whenever requestRegistration is called, and retries with backoff until the
// registration succeeds.
func (r *remote) run(ctx context.Context) {
	for {
		select {
		case <-r.register:
		case <-ctx.Done():
			return
		}
		for pause := registerBackoffMin; !r.tryRegister(ctx); pause = min(2*pause, registerBackoffMax) {
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return
			}
		}
	}
}

// tryRegister creates the room in stockd if necessary, and logs each setting whose stored value differs.
func (r *remote) tryRegister(ctx context.Context) (ok bool) {
	r.mu.Lock()
	config, log := r.config, r.log
	r.mu.Unlock()
	entered, err := r.Enter(ctx, config.Settings)
	if ctx.Err() != nil {
		return false
	}
	text := r.recordResult(err)
	if err == nil {
		r.k.RequestSync()
	} else if text != "" {
		log.Error("the room is not registered with stockd yet; admission has not started", zap.String("why", text))
	}
	if err != nil {
		return false
	}
	if entered.Created {
		log.Info("created the room in stockd")
	}
	for _, d := range entered.Differences {
		if config.Given {
			log.Warn("stockd has a different value for a setting of this room; using stockd's value",
				zap.String("setting", d.Setting), zap.String("here", d.Asked), zap.String("in_force", d.InForce))
		}
	}
	return true
}

// recordResult stores the result of a registration. It returns the error's text if that has not been logged yet.
func (r *remote) recordResult(err error) (news string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if errors.Is(err, host.ErrNotReady) {
		if err = errNotRegistered; r.cluster.KeyRejected() {
			err = client.ErrKeyRejected
		}
	}
	if r.failed = err; err != nil {
		news = err.Error()
	}
	if news == r.loggedError {
		return ""
	}
	r.loggedError = news
	return news
}

func (r *remote) Sync(ctx context.Context, report *room.Report) (*room.Answer, error) {
	answer, err := r.Room.Sync(ctx, report)
	if errors.Is(err, client.ErrNoRoom) {
		r.requestRegistration() // the room was never registered, or the ledger was restored
	}
	if err != nil {
		return nil, err
	}
	if answer.Tag != "" && r.verifiedFence.Load() != answer.Fence {
		if keys := r.k.keys.Load(); keys == nil || !keys.Shares(answer.Keys) {
			return nil, errKeys
		}
		r.verifiedFence.Store(answer.Fence)
	}
	return answer, nil
}

// IsIncompatible reports whether err means that stockd cannot serve this edge's configuration. Visitors see such a room
// as not ready.
func IsIncompatible(err error) bool {
	for _, target := range []error{client.ErrNoRoom, client.ErrRoomSettings, client.ErrRoomKeys,
		client.ErrRoomRequest, errKeys} {
		if errors.Is(err, target) {
			return true
		}
	}
	return false
}

var _ roomOwner = (*remote)(nil)
