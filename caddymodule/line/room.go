package line

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/certmagic"
	"go.uber.org/zap"

	"ticketrush/caddymodule/botfilter"
	"ticketrush/caddymodule/internal/history"
	"ticketrush/caddymodule/internal/roomevents"
	"ticketrush/caddymodule/page"
	"ticketrush/caddymodule/upstream"
	"ticketrush/pass"
	"ticketrush/room"
	"ticketrush/room/draw"
	"ticketrush/room/host"
)

// Rooms holds this process's rooms by name, so that they survive configuration reloads.
var Rooms = caddy.NewUsagePool()

// Room is this edge's state of one waiting room. It issues places and checks passes locally, syncs with the owner four
// times a second, and forwards all other decisions to it. The owner is this process or a stockd node.
type Room struct {
	Name     string              // the room's name
	EdgeName string              // this edge's name, unique within the room
	Number   uint32              // identifies the room in tokens
	Streams  atomic.Int64        // open event streams, counted by their handlers
	Networks *botfilter.Networks // place counts per network; nil before Start

	keys         atomic.Pointer[pass.Keyring] // nil before Start
	doc          servedFrontier               // nil before the first successful sync
	passthrough  atomic.Bool                  // set by an operator
	unsettled    unsettledCounter
	latency      latency                     // the site's response times at this edge
	shadowClaims atomic.Int64                // background claims in flight
	clockOffset  atomic.Int64                // the owner's clock minus the local clock, in nanoseconds
	ranker       atomic.Pointer[lobbyRanker] // ranks the places of the lobby; nil before the draw
	event        atomic.Pointer[page.Event]
	eventList    atomic.Pointer[roomevents.List]

	mu           sync.RWMutex
	edge         *room.Edge
	log          *zap.Logger
	synced       chan struct{}      // closed and replaced after each successful sync
	syncsStarted uint64             // number of syncs started
	lastSync     uint64             // number of the last successful sync
	syncErr      error              // error of the last sync, for the admin API
	outageLogged bool               // the current outage of the owner has been logged
	owner        roomOwner          // nil before Start
	stopOwner    context.CancelFunc // stops the current owner
	stop         context.CancelFunc
	done         chan struct{} // nil before Start

	turnsEnded uint64     // value in the last document
	about      room.About // value in the last sync response

	sessions *sessions
	local    localMode
	history  history.Log

	events    eventQueue
	wake      chan struct{}
	publicLog *publicLogCache
	draws     chan struct{}  // semaphore
	owners    sync.WaitGroup // waits for the current owner, replaced owners that are still flushing, and the event queue
}

// servedFrontier holds the frontier document and records whether visitors have polled it. The owner uses that to detect
// an outage between the visitors and this edge.
type servedFrontier struct {
	atomic.Pointer[Frontier]
	polled atomic.Bool // since the last sync
}

// Load returns the frontier document, and records that a visitor has polled it.
func (s *servedFrontier) Load() *Frontier {
	if !s.polled.Load() {
		s.polled.Store(true)
	}
	return s.Pointer.Load()
}

// RoomConfig is the configuration of a Room.
type RoomConfig struct {
	Settings room.Settings
	Given    bool              // Settings were configured explicitly, rather than being defaults
	Stockd   *upstream.Cluster // the cluster that owns the room; nil if this edge does
	Storage  certmagic.Storage
	Supply   func() *room.Supply // returns the event's remaining tickets; nil if no event is configured
}

// owner creates the local or remote owner that the configuration selects.
func (config *RoomConfig) owner(k *Room) roomOwner {
	if config.Stockd != nil {
		return newRemote(k, config.Stockd)
	}
	return &local{k: k}
}

// lobbyRanker computes the ranks of a draw from its seed.
type lobbyRanker struct {
	seed draw.Hash
	*draw.Ranker
}

// roomOwner manages the connection to a room's owner, which is local or remote.
type roomOwner interface {
	// owner returns the current host.Owner, which may change between calls.
	owner() host.Owner
	// matches reports whether this owner can be kept for a new configuration.
	matches(u *RoomConfig) bool
	// isLocal reports whether this process owns the room.
	isLocal() bool
	// minSyncInterval returns the minimum time between syncs, during which sync requests are coalesced.
	minSyncInterval() time.Duration
	// configure applies a new configuration.
	configure(u RoomConfig, log *zap.Logger)
	// lastError returns the reason why the owner is not working, or nil.
	lastError() error
	// run blocks until ctx is done.
	run(ctx context.Context)
}

// New returns a Room with the given room name and edge name. The current time becomes the edge's incarnation number,
// which distinguishes restarts.
func New(name, edge string) *Room {
	now := time.Now()
	return &Room{
		Name: name, EdgeName: edge, Number: pass.RoomNumber(name), edge: room.NewEdge(edge, uint64(now.UnixNano()), now),
		synced: make(chan struct{}),
		wake:   make(chan struct{}, 1), log: zap.NewNop(), publicLog: newPublicLogCache(),
		draws:  make(chan struct{}, drawStreamsMax),
		events: eventQueue{queue: make(chan queuedEvent, eventQueueMax)}, sessions: newSessions(),
	}
}

// Start starts syncing the room. If it is already started, Start applies the new configuration.
func (k *Room) Start(config RoomConfig, keys *pass.Keyring, log *zap.Logger) {
	if err := k.local.useStorage(config.Storage, k.EdgeName, k.Name); err != nil {
		log.Warn("the stored local mode is unavailable", zap.String("room", k.Name), zap.Error(err))
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.log = log.With(zap.String("room", k.Name))
	if k.Networks == nil {
		k.Networks = botfilter.NewNetworks(keys.Lasting("networks/"+k.Name, 32))
	}
	k.keys.Store(keys) // before the owner starts, because it needs them
	if k.owner == nil || !k.owner.matches(&config) {
		next := config.owner(k)
		next.configure(config, k.log)
		k.setOwner(next)
	} else {
		k.owner.configure(config, k.log)
	}
	if k.done != nil {
		k.RequestSync()
		return
	}
	var ctx context.Context
	ctx, k.stop = context.WithCancel(context.Background())
	k.done = make(chan struct{})
	go k.run(ctx)
}

// Now returns the current time by the owner's clock, which all of the room's tokens use.
func (k *Room) Now() time.Time { return time.Now().Add(time.Duration(k.clockOffset.Load())) }

// Until returns the duration until the given time, which is in Unix milliseconds by the owner's clock.
func (k *Room) Until(moment int64) time.Duration {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return time.Duration(moment-k.edge.Time(time.Now())) * time.Millisecond
}

// AcceptsPasses reports whether this edge has synced recently enough to accept passes.
func (k *Room) AcceptsPasses() bool {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return !k.ownerUnavailable()
}

// ownerUnavailable is the negation of AcceptsPasses. The caller holds the lock.
func (k *Room) ownerUnavailable() bool {
	now := time.Now()
	issued := time.UnixMilli(k.edge.Time(now))
	return errors.Is(k.edge.Alive(now, room.Tid{}, issued, issued.Add(time.Hour)), room.ErrAway)
}

// Started reports whether Start has been called.
func (k *Room) Started() bool {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.done != nil
}

// WaitForStorageMove blocks until a locally owned room has stopped using the previous configuration's storage.
func (k *Room) WaitForStorageMove() {
	k.mu.RLock()
	owner := k.owner
	k.mu.RUnlock()
	if l, here := owner.(*local); here {
		l.waitForMove()
	}
}

// setOwner stops the current owner and starts the given one, which must already be configured. The caller holds the
// lock.
func (k *Room) setOwner(next roomOwner) {
	if last := k.owner; last != nil {
		k.stopOwner()
		if last.isLocal() != next.isLocal() {
			// Local and remote owners share no state, so start over.
			now := time.Now()
			k.edge = room.NewEdge(k.EdgeName, uint64(now.UnixNano()), now)
			k.doc.Store(nil)
			k.ranker.Store(nil)
			k.passthrough.Store(false)
			k.events.last = eventState{}
			k.publicLog.tiles.Purge()
			k.deleteGauges()
			k.log.Warn("the room has a new owner, which has none of its places or admissions; start a new edition to " +
				"invalidate the old ones")
		}
	}
	var ctx context.Context
	ctx, k.stopOwner = context.WithCancel(context.Background())
	k.owner = next
	k.owners.Go(func() { next.run(ctx) })
}

// Owner returns the room's owner, or nil before Start.
func (k *Room) Owner() host.Owner {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if k.owner == nil {
		return nil
	}
	return k.owner.owner()
}

// Destruct stops the room and flushes its state. Caddy calls it when no configuration uses the room. Requests that are
// still in flight get host.ErrNotReady.
func (k *Room) Destruct() error {
	k.mu.Lock()
	stop, done := k.stop, k.done
	k.mu.Unlock()
	if done == nil {
		return nil
	}
	stop()
	select {
	case <-done:
		return nil
	case <-time.After(10 * time.Second):
		return errors.New("waiting room " + k.Name + ": the last changes were not stored in time")
	}
}

// logger returns the current configuration's logger.
func (k *Room) logger() *zap.Logger {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.log
}

// RequestSync triggers a sync as soon as the minimum interval allows. It does not block.
func (k *Room) RequestSync() {
	select {
	case k.wake <- struct{}{}:
	default:
	}
}

const syncTimeout = 3 * time.Second

func (k *Room) run(ctx context.Context) {
	defer close(k.done)
	defer k.deleteAllGauges()
	defer k.owners.Wait()
	defer k.stopCurrentOwner() // after the last sync
	k.owners.Go(func() { k.events.run(ctx) })
	k.owners.Go(func() { k.recordHistory(ctx) })
	timer := time.NewTimer(0)
	defer timer.Stop()
	pause := time.NewTimer(0)
	defer pause.Stop()
	for {
		select {
		case <-timer.C:
		case <-k.wake:
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.Background(), time.Second)
			k.sync(last)
			cancel()
			return
		}
		k.sync(ctx)
		next, gather := k.nextSync()
		timer.Reset(next)
		pause.Reset(gather)
		select {
		case <-pause.C:
		case <-ctx.Done():
		}
	}
}

// nextSync returns the time until the next regular sync, and the minimum time until a requested one.
func (k *Room) nextSync() (next, gather time.Duration) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return k.edge.NextSync(time.Now()), k.owner.minSyncInterval()
}

func (k *Room) stopCurrentOwner() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.stopOwner()
}

// sync sends this edge's report to the owner and applies the response.
func (k *Room) sync(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	k.Networks.Forget(k.Now())
	k.mu.Lock()
	k.syncsStarted++
	round, sent := k.syncsStarted, time.Now()
	p99 := k.latency.p99(sent)
	k.edge.Answered(p99)
	metrics.siteP99.WithLabelValues(k.Name).Set(p99.Seconds())
	metrics.open.WithLabelValues(k.Name).Set(float64(k.OpenPlaces()))
	if k.doc.polled.Swap(false) {
		k.edge.NoteVisit(sent)
	}
	report, owner := k.edge.Report(sent), k.owner
	k.mu.Unlock()
	report.Switches, report.EventsTag = k.local.unreported(), k.Events().Tag()
	answer, err := owner.owner().Sync(ctx, &report)
	received := time.Now()
	if err == nil && len(report.Switches) > 0 {
		k.local.reported(len(report.Switches))
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if owner != k.owner {
		return // the owner was replaced during the call
	}
	k.recordSyncResult(err, received)
	if err != nil {
		k.emitChanges(received, true)
		return
	}
	if answer.Fence != report.Fence {
		k.publicLog.tiles.Purge() // the log may have diverged, if the ledger was restored to an earlier time
	}
	k.edge.Took(sent, received, &report, answer)
	k.clockOffset.Store(int64(time.UnixMilli(k.edge.Time(received)).Sub(received)))
	k.passthrough.Store(k.edge.Through())
	k.rankLobby()
	k.setEvent(answer.About)
	k.eventList.Store(k.Events().Update(answer))
	k.lastSync = round
	close(k.synced)
	k.synced = make(chan struct{})
	body, tag := k.edge.Body()
	if doc := k.doc.Pointer.Load(); tag != "" && (doc == nil || doc.tag != tag) {
		k.publish(body, tag)
	}
	k.emitChanges(received, false)
}

// rankLobby updates the ranker when the draw's seed changes. The caller holds the lock.
func (k *Room) rankLobby() {
	d, known := k.edge.Draw(), k.ranker.Load()
	switch {
	case d == nil || d.Drawn == nil:
		k.ranker.Store(nil)
	case known == nil || known.seed != d.Drawn.Seed:
		k.ranker.Store(&lobbyRanker{d.Drawn.Seed, draw.NewRanker(d.Drawn.Seed)})
	}
}

// recordSyncResult updates the sync metrics, and logs the start and end of an owner's outage.
func (k *Room) recordSyncResult(err error, now time.Time) {
	k.updateSyncMetrics(err, now)
	if err != nil {
		// ErrNotReady is normal while the owner starts.
		if !k.outageLogged && (k.edge.Ready() || !errors.Is(err, host.ErrNotReady)) {
			k.log.Error("the room's owner is unreachable; admission has stopped",
				zap.String("edge", k.EdgeName), zap.Error(err))
			k.outageLogged = true
		}
	} else if k.outageLogged {
		k.log.Info("the room's owner is reachable again")
		k.outageLogged = false
	}
	k.syncErr = err
}

// whenSynced requests syncs until the ok callback returns true. It returns false if ctx is done or the room stops
// first.
func (k *Room) whenSynced(ctx context.Context, ok func(*room.Edge) bool) bool {
	for {
		k.mu.RLock()
		done, synced, ended := ok(k.edge), k.synced, k.done
		k.mu.RUnlock()
		if ended == nil {
			return false // not started
		}
		if done {
			return true
		}
		k.RequestSync()
		select {
		case <-synced:
		case <-ctx.Done():
			return false
		case <-ended:
			return false
		}
	}
}

// Refresh blocks until a sync that starts after this call has succeeded, or ctx is done.
func (k *Room) Refresh(ctx context.Context) {
	k.mu.RLock()
	begun := k.syncsStarted
	k.mu.RUnlock()
	k.whenSynced(ctx, func(*room.Edge) bool { return k.lastSync > begun })
}

// publish encodes and stores a new frontier document. The caller holds the lock.
func (k *Room) publish(body []byte, tag string) {
	doc, err := newFrontier(body, tag, host.FrontierSigner(k.keys.Load(), body), k.edge.Document())
	if err != nil {
		k.log.Error("compress the frontier document", zap.Error(err))
		return
	}
	k.doc.Store(doc)
	k.updateGauges(doc.Room)
}
