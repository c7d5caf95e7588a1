package line

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/caddyserver/certmagic"
	"go.uber.org/zap"

	"ticketrush/room"
	"ticketrush/room/host"
)

// OwnersNow is the clock of locally owned rooms. A test replaces it to replay a recorded drand round.
var OwnersNow = time.Now

// local owns a room in this process. It keeps the journal in Caddy's storage and holds the storage lock.
type local struct {
	k    *Room
	host atomic.Pointer[host.Host] // nil until the lock is acquired and the journal is loaded
	// Not guarded by mu: the host calls it while holding its own lock, which other code takes inside mu.
	supplyFunc atomic.Pointer[func() *room.Supply]
	standby    atomic.Bool // set while waiting for the storage lock
	mu         sync.Mutex
	config     RoomConfig
	failed     error
	stopHost   context.CancelFunc // stops the current host when the storage changes
	moving     chan struct{}      // closed when a storage move has finished or failed; nil if none is in progress
}

func (*local) matches(config *RoomConfig) bool { return config.Stockd == nil }

func (*local) isLocal() bool { return true }

// minSyncInterval returns the minimum time between the edge's syncs with the owner. It is short, because an in-process
// sync is cheap, and an earlier sync admits the first visitor sooner.
func (*local) minSyncInterval() time.Duration { return 10 * time.Millisecond }

func (l *local) configure(config RoomConfig, _ *zap.Logger) {
	l.mu.Lock()
	defer l.mu.Unlock()
	moves := l.stopHost != nil && !sameFiles(l.config.Storage, config.Storage)
	l.config = config
	l.supplyFunc.Store(&config.Supply)
	if h := l.host.Load(); h != nil {
		h.Configure(config.Settings)
	}
	if moves {
		if l.moving == nil {
			l.moving = make(chan struct{})
		}
		l.stopHost()
	}
}

// sameFiles reports whether a and b are the same directory. Other storage modules never count as the same, because each
// configuration has its own client, and Caddy closes the old one.
func sameFiles(a, b certmagic.Storage) bool {
	one, ok := a.(*certmagic.FileStorage)
	other, too := b.(*certmagic.FileStorage)
	return ok && too && one.Path == other.Path
}

// storageMoveTimeout limits how long a reload waits for a room to move to the new storage.
const storageMoveTimeout = 10 * time.Second

// waitForMove blocks until the room uses the current configuration's storage.
func (l *local) waitForMove() {
	l.mu.Lock()
	moving := l.moving
	l.mu.Unlock()
	if moving == nil {
		return
	}
	select {
	case <-moving:
	case <-time.After(storageMoveTimeout):
		l.k.logger().Error("timed out moving the room to the new storage")
	}
}

// finishMove signals to waitForMove that the room's move to a new Caddy storage is over. It does nothing if a later
// storage change has cancelled the serving context.
func (l *local) finishMove(serving context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.moving != nil && serving.Err() == nil {
		close(l.moving)
		l.moving = nil
	}
}

func (l *local) lastError() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h := l.host.Load(); h != nil {
		_, err := h.Document()
		return err
	}
	return l.failed
}

// drawWaits returns the reason why a locally owned room's draw is delayed, or "".
func drawWaits(owner roomOwner) string {
	if l, here := owner.(*local); here {
		if h := l.host.Load(); h != nil {
			return h.Waits()
		}
	}
	return ""
}

// lockRetryDelay is the delay after a failure to lock or load the journal.
const lockRetryDelay = 5 * time.Second

func (l *local) run(ctx context.Context) {
	defer l.finishMove(context.Background())
	var last *Journal
	for {
		j, err := l.serve(ctx, last)
		if j != nil {
			last = j
		}
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			continue // the storage has changed
		}
		l.mu.Lock()
		l.failed = err
		l.mu.Unlock()
		l.k.logger().Error("cannot run the room at this edge; admission has stopped", zap.Error(err))
		select {
		case <-time.After(lockRetryDelay):
		case <-ctx.Done():
			return
		}
	}
}

// serve runs the room on the current storage until the storage is replaced or fails. It returns the journal that it
// used.
func (l *local) serve(ctx context.Context, last *Journal) (*Journal, error) {
	l.mu.Lock()
	config := l.config
	here, cancel := context.WithCancel(ctx)
	l.stopHost = cancel
	l.mu.Unlock()
	defer cancel()
	defer func() { l.finishMove(here) }() // covers the error returns
	log := LastingLog().With(zap.String("room", l.k.Name))
	j := NewJournal(config.Storage, l.k.Name)
	if last != nil && !last.packed {
		if err := last.pack(here, j); err != nil {
			log.Error("cannot read the previous configuration's storage; continuing with the state in the new one",
				zap.Error(err))
		}
	}
	l.standby.Store(true)
	err := j.lock(here, func() {
		log.Warn("waiting for the room's storage lock: another process holds it, or one crashed less than 10 seconds ago")
	})
	l.standby.Store(false)
	if err != nil {
		if here.Err() != nil && ctx.Err() == nil {
			return nil, nil // the storage changed again
		}
		return nil, fmt.Errorf("take the room's lock: %w", err)
	}
	defer func() {
		if err := j.unlock(); err != nil {
			log.Warn("the room's storage lock was not released", zap.Error(err))
		}
	}()
	if last != nil {
		if err := j.unpack(here, last.files); err != nil {
			return nil, fmt.Errorf("move the room's journal to the new storage: %w", err)
		}
		last.files = nil
	}
	l.finishMove(here)
	metrics.storeErrors.WithLabelValues(l.k.Name) // starts at 0, so that the first error is an increase
	h := host.New(host.Options{
		Name: l.k.Name, Settings: config.Settings, Key: host.FrontierKey(l.k.keys.Load()),
		LogKey: host.LogKey(l.k.keys.Load()),
		Store:  j, Log: LastingSlog(), Supply: l.supply,
		Now: OwnersNow, Observer: visitorMetrics.Observer(l.k.Name),
		Seconds: func(took time.Duration, err error) {
			metrics.storeSeconds.WithLabelValues(l.k.Name).Observe(took.Seconds())
			if err != nil {
				metrics.storeErrors.WithLabelValues(l.k.Name).Inc()
			}
		},
	})
	l.mu.Lock()
	h.Configure(l.config.Settings) // a reload may have changed the settings
	l.host.Store(h)
	l.failed = nil
	l.mu.Unlock()
	defer l.host.Store(nil)
	return j, h.Run(here)
}

// supply returns the remaining tickets of the room's event, from the edge's availability cache.
func (l *local) supply() *room.Supply {
	supply := l.supplyFunc.Load()
	if supply == nil || *supply == nil {
		return nil
	}
	return (*supply)()
}

// notReadyHost is never run, so all of its calls return host.ErrNotReady.
var notReadyHost = host.New(host.Options{Log: slog.New(slog.DiscardHandler)})

func (l *local) owner() host.Owner {
	if h := l.host.Load(); h != nil {
		return h
	}
	return notReadyHost
}

var _ roomOwner = (*local)(nil)
