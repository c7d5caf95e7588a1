package host

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"time"

	"ticketrush/room"
	"ticketrush/room/draw"
	"ticketrush/room/openlog"
)

// Options configures a Host.
type Options struct {
	Name     string             // of the room
	Settings room.Settings      // validated, with defaults applied
	Key      ed25519.PrivateKey // signs the frontier document
	LogKey   ed25519.PrivateKey // signs the log's checkpoints
	Store    Store
	Log      *slog.Logger
	// Now returns the room's time. All processes that may own the room must use the same clock. Timeouts use the local
	// clock. If nil, time.Now is used.
	Now func() time.Time
	// Supply returns the ticket availability of the room's event, or nil if it is unknown. It may be nil.
	Supply func() *room.Supply
	// Strain returns the site's load as measured by the owner, from 0 (idle) to 1 (saturated). It may be nil.
	Strain func() float64
	// Suspended reports whether admissions must stop for now; see room.Room.Suspend. It may be nil.
	Suspended func() bool
	// Seconds is called with the duration and error of each attempt to store a batch. It may be nil.
	Seconds func(took time.Duration, err error)
	// Observer receives the room's visitor statistics. It may be nil.
	Observer room.Observer
}

// Host is the owner of one room. Create it with New, and call Run in its own goroutine.
type Host struct {
	opt Options
	log *slog.Logger

	mu      sync.Mutex
	room    *room.Room // nil until recovered
	stored  uint64     // the last batch that is durable
	changed chan struct{}
	waiters map[room.Tid][]chan room.Decision
	failed  error // why the host is not ready, or nil
	broken  error // set by a panic; the room's state is then undefined
	body    []byte
	tag     string
	shown   room.Document
	shownAt time.Time

	draw      drawState
	logWriter logWriter
	tiles     *openlog.Tiles
	work      sync.WaitGroup // draw workers
	entered   chan draw.Beacon
	wake      chan struct{}
	done      chan struct{}
}

// New returns a Host. Its calls return ErrNotReady until Run has loaded the room.
func New(opt Options) *Host {
	if opt.Now == nil {
		opt.Now = time.Now
	}
	return &Host{
		tiles: openlog.NewTiles(storedLog{opt.Store}),
		opt:   opt, log: opt.Log.With("room", opt.Name), changed: make(chan struct{}),
		waiters: map[room.Tid][]chan room.Decision{},
		failed:  ErrNotReady, wake: make(chan struct{}, 1), entered: make(chan draw.Beacon, 1), done: make(chan struct{}),
	}
}

func (h *Host) now() time.Time { return h.opt.Now() }

// Configure applies new settings after a configuration reload.
func (h *Host) Configure(set room.Settings) {
	_ = h.withLock(func() { // after a panic, the replacement host gets the settings
		h.opt.Settings = set
		if h.room != nil {
			h.room.Configure(set)
		}
	})
	h.wakeLoop()
}

// Done returns a channel that is closed when Run returns.
func (h *Host) Done() <-chan struct{} { return h.done }

// wakeLoop makes Run store the pending changes without waiting for the next tick.
func (h *Host) wakeLoop() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// Run loads the room and drives it until ctx is done, the Store returns ErrLost, or the room panics. When ctx is done,
// it stores the remaining changes before returning.
func (h *Host) Run(ctx context.Context) error {
	defer close(h.done)
	if err := h.recover(ctx); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	defer h.work.Wait()
	defer stop()
	ticker := time.NewTicker(room.TickEvery)
	defer ticker.Stop()
	if err := h.publish(h.now()); err != nil {
		return err
	}
	for {
		tick := false
		select {
		case <-ticker.C:
			tick = true
		case <-h.wake:
		case <-ctx.Done():
			return h.shutdown(nil)
		}
		if err := h.runOnce(ctx, tick); err != nil {
			return h.shutdown(err)
		}
	}
}

// withLock calls f with h.mu held. If f panics, withLock returns ErrBroken and the host stops; its replacement restores
// the room from the Store.
func (h *Host) withLock(f func()) (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	defer h.recoverPanic(&err)
	if h.broken != nil {
		return h.broken
	}
	f()
	return nil
}

// recoverPanic turns a panic into ErrBroken. It must be deferred while h.mu is held.
func (h *Host) recoverPanic(err *error) {
	if cause := recover(); cause != nil {
		h.broken = fmt.Errorf("%w: %v\n%s", ErrBroken, cause, debug.Stack())
		h.failed = ErrNotReady
		*err = h.broken
		h.wakeLoop()
	}
}

// goWorker runs f in a new goroutine. A panic in f stops the host.
func (h *Host) goWorker(f func()) {
	h.work.Go(func() {
		defer func() {
			if cause := recover(); cause != nil {
				_ = h.withLock(func() { panic(cause) })
			}
		}()
		f()
	})
}

// recover loads or creates the room, and stores the new owner's first batch.
func (h *Host) recover(ctx context.Context) error {
	snapshot, batches, found, err := h.opt.Store.Load(ctx)
	if err != nil {
		return err
	}
	h.mu.Lock()
	set := h.opt.Settings
	h.mu.Unlock()
	now := h.now()
	var r *room.Room
	if found {
		r, err = room.Restore(set, snapshot, batches, now)
	} else {
		r, err = room.New(set, now)
	}
	if err != nil {
		return err
	}
	if err := h.loadDraw(ctx, r); err != nil {
		return err
	}
	if err := h.loadLog(ctx, r); err != nil {
		return err
	}
	if !found {
		// Restore needs an initial snapshot. The transparency log starts with the next batch.
		r.Take(now)
		r.Stored()
		state, err := r.Snapshot()
		if err == nil {
			err = h.opt.Store.Compact(ctx, &state)
		}
		if err != nil {
			return err
		}
	}
	if !r.Committed() {
		secret, err := newSecret()
		if err != nil {
			return err
		}
		r.Commit(secret)
	}
	if h.logWriter.log.Size() == 0 {
		r.Restate("the room begins")
	}
	first, _ := r.Take(now)
	if err := h.writeLogEntries(r, &first, set); err != nil {
		return err
	}
	if err := h.opt.Store.Append(ctx, r.Edition(), &first); err != nil {
		return err
	}
	r.Stored()
	h.mu.Lock()
	defer h.mu.Unlock()
	r.Suspend(h.suspended())
	r.Observer = h.opt.Observer
	h.room, h.stored, h.failed = r, first.Seq, nil
	h.markLogStored()
	if h.opt.Settings != set {
		r.Configure(h.opt.Settings)
	}
	d := r.Document(now)
	h.log.Info("took ownership of the room", "recovered", found, "batches", len(batches),
		"seq", first.Seq, "inside", d.Inside)
	return nil
}

func (h *Host) suspended() bool { return h.opt.Suspended != nil && h.opt.Suspended() }

// runOnce runs one iteration of the main loop: it ticks the room, stores a batch, and notifies callers. An error stops
// the host.
func (h *Host) runOnce(ctx context.Context, tick bool) error {
	now := h.now()
	var decided []room.Decision
	var edition uint16
	var batch room.Batch
	var ok bool
	var unwritten error
	err := h.withLock(func() {
		if h.opt.Strain != nil {
			h.room.Pressure(h.opt.Strain())
		}
		if h.opt.Supply != nil {
			h.room.Supply(h.opt.Supply())
		}
		h.room.Suspend(h.suspended())
		if tick {
			decided = h.room.Tick(now)
			h.stepDraw(ctx, now)
		}
		edition = h.room.Edition()
		if batch, ok = h.room.Take(now); ok {
			unwritten = h.writeLogEntries(h.room, &batch, h.opt.Settings)
		}
	})
	if err = cmp.Or(err, unwritten); err != nil {
		return err
	}
	if ok {
		if err := h.persist(ctx, edition, &batch); err != nil {
			return err
		}
	}
	if ok || now.Sub(h.shownAt) >= time.Second { // only this goroutine sets it
		if err := h.publish(now); err != nil {
			return err
		}
	}
	h.notifyWaiters(batch.Seq, decided)
	if h.opt.Store.Due() {
		h.compact(ctx)
	}
	return nil
}

// notifyWaiters wakes the callers that wait for batch seq, and delivers the claim decisions. The batch must be stored
// and the document published.
func (h *Host) notifyWaiters(seq uint64, decided []room.Decision) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if seq > h.stored {
		h.stored = seq
		close(h.changed)
		h.changed = make(chan struct{})
	}
	for _, d := range decided {
		for _, w := range h.waiters[d.Tid] {
			w <- d // buffered, so this does not block
		}
		delete(h.waiters, d.Tid)
	}
}

// persist stores a batch, retrying with backoff until it succeeds, the room is lost or ctx is done. Meanwhile no pass
// is granted and no document is published.
func (h *Host) persist(ctx context.Context, edition uint16, batch *room.Batch) error {
	for pause := 50 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		began := time.Now()
		err := h.opt.Store.Append(ctx, edition, batch)
		if h.opt.Seconds != nil {
			h.opt.Seconds(time.Since(began), err)
		}
		if broken := h.withLock(func() {
			h.failed = err
			if err == nil {
				h.room.Stored()
				h.markLogStored()
				h.addLobbyBatch(edition, batch)
			}
		}); broken != nil {
			return broken
		}
		if err == nil || errors.Is(err, ErrLost) {
			return err
		}
		h.log.Error("storing the room's journal failed; admissions are stopped until a retry succeeds",
			"batch", batch.Seq, "error", err)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return &unstoredError{edition, batch}
		}
	}
}

// unstoredError carries a batch that was taken but not stored when the host was stopped.
type unstoredError struct {
	edition uint16
	batch   *room.Batch
}

func (*unstoredError) Error() string { return "stopped before the last changes were stored" }

// stopTimeout is how long a stopping host waits for its Store.
const stopTimeout = 5 * time.Second

// shutdown makes further calls fail, and stores the remaining changes unless the room was lost or has panicked.
func (h *Host) shutdown(cause error) error {
	h.mu.Lock()
	h.failed = ErrNotReady
	h.mu.Unlock()
	if errors.Is(cause, ErrLost) || errors.Is(cause, ErrBroken) {
		return cause
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	var rest *unstoredError
	if errors.As(cause, &rest) {
		if cause = h.persist(ctx, rest.edition, rest.batch); cause != nil {
			return cause
		}
	}
	now := h.now()
	var edition uint16
	var batch room.Batch
	var ok bool
	var unwritten error
	if err := h.withLock(func() {
		h.room.Mark(now)
		edition = h.room.Edition()
		if batch, ok = h.room.Take(now); ok {
			unwritten = h.writeLogEntries(h.room, &batch, h.opt.Settings)
		}
	}); err != nil {
		return err
	}
	if unwritten != nil {
		return unwritten
	}
	if ok {
		cause = h.persist(ctx, edition, &batch)
	}
	if cause == nil {
		h.compact(ctx)
	}
	h.mu.Lock()
	h.failed = ErrNotReady
	h.mu.Unlock()
	return cause
}

// compact replaces the journal with a snapshot. After a failure the journal just keeps growing.
func (h *Host) compact(ctx context.Context) {
	var snapshot room.State
	var err error
	if broken := h.withLock(func() { snapshot, err = h.room.Snapshot() }); broken != nil || err != nil {
		return // there are unstored changes; retry in the next iteration
	}
	if err := h.opt.Store.Compact(ctx, &snapshot); err != nil {
		h.log.Warn("storing the room's snapshot failed; its journal keeps growing", "error", err)
	}
}

// publish signs and caches the current document. Only Run's goroutine calls it, so documents are published in order.
func (h *Host) publish(now time.Time) error {
	var d room.Document
	if err := h.withLock(func() { d = h.room.Document(now) }); err != nil {
		return err
	}
	d.Room = h.opt.Name
	body, tag, err := d.Encode(h.opt.Key)
	if err != nil {
		h.log.Error("encode the frontier document", "error", err)
		return nil
	}
	return h.withLock(func() { h.body, h.tag, h.shown, h.shownAt = body, tag, d, now })
}

// Document returns the last published document, and an error if the host is not ready.
func (h *Host) Document() (d room.Document, ready error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.shown, h.failed
}
