package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/client"
	"ticketrush/internal/admission"
	"ticketrush/ledger"
	"ticketrush/stockd/cluster"
	"ticketrush/stockd/internal/catalog"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Node is one stockd node. Its methods are safe for concurrent use once Start has returned.
type Node struct {
	cfg     Config
	log     *slog.Logger
	self    client.Node
	metrics *metrics
	started time.Time
	clock   *owner.Clock
	core    *owner.Core // used only by the loop goroutine

	store        stores
	open         bool // whether the ledger is open
	gossip       *cluster.Cluster
	routes       *routeTable
	catalog      catalog.Cache
	availability availabilityCache
	areas        areaState
	past         pastCache
	peers        *peers
	peerConns    *peerConns
	alarms       alarms

	run       uuid.UUID // identifies this process in sessions and marks
	probe     ledger.Probe
	marks     marks
	stateFile stateFile
	loss      lossState
	evidence  evidence

	admissions admission.Memory

	catalogWake chan struct{} // requests a catalog refresh
	stocked     chan struct{} // closed by markStocked, when the catalog first has segments to sell
	markStocked func()

	inbox        chan message
	lanes        []chan owner.SendFlush
	sessions     chan owner.Effect
	claims       chan struct{} // semaphore for claims, loads and releases
	changes      pendingReports
	announce     announcements
	local        [stock.Partitions]atomic.Int64 // epoch of each partition served here; 0 for the others
	requests     atomic.Uint64
	promiseUntil atomic.Int64 // when the session's confirmation expires, in ns since started; set by the loop
	oldest       atomic.Int64 // age of the oldest pending request in ns; set by the loop
	tenant       Tenant       // optional; set before Start
	stopping     atomic.Bool
	halted       atomic.Bool
	warming      atomic.Bool   // whether the first warming of the connections is still running
	balanced     atomic.Bool   // whether the node has had its share of partitions at any time
	trusting     atomic.Bool   // whether the session has been confirmed for trustAfter, so that peers' Away flags apply
	formatLevel  atomic.Int64  // of the ledger, as last read
	membersStale chan struct{} // signals a change of trusting or formatLevel
	ownersStale  chan struct{} // requests a read of the owners

	ctx     context.Context // cancelled when the node stops
	cancel  context.CancelFunc
	tasks   sync.WaitGroup
	stopped chan struct{}   // closed when the core has handed off all partitions
	polling context.Context // cancelled by HandOff, so that long-polling clients switch to another node
	pollEnd context.CancelFunc
}

// ErrStopped is returned by a node that has stopped.
var ErrStopped = errors.New("the node has stopped")

// drainGrace is how long HandOff waits for late requests after the last partition is handed off.
const drainGrace = 150 * time.Millisecond

// claimPermits is the maximum number of concurrent claims, loads and releases.
const claimPermits = 4

// New returns a node that is not yet connected; see Open and Start. log and reg may be nil.
func New(cfg Config, log *slog.Logger, reg prometheus.Registerer) (*Node, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	core, err := owner.New(cfg.owner())
	if err != nil {
		return nil, err
	}
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	n := &Node{
		cfg: cfg, log: log.With("node", cfg.NodeID), self: cfg.self(), core: core,
		inbox: make(chan message, 1024), sessions: make(chan owner.Effect, 16), claims: make(chan struct{}, claimPermits),
		stopped: make(chan struct{}), membersStale: make(chan struct{}, 1), ownersStale: make(chan struct{}, 1),
	}
	if err := n.initMarks(); err != nil {
		return nil, err
	}
	n.loss.sessionOpened, n.evidence.wake = make(chan struct{}, 1), make(chan struct{}, 1)
	n.catalogWake, n.stocked = make(chan struct{}, 1), make(chan struct{})
	n.markStocked = sync.OnceFunc(func() { close(n.stocked) })
	n.routes = newRouteTable(n.self)
	n.peers = newPeers(cfg.InternalKey, n.Dialer(200*time.Millisecond))
	n.peerConns = newPeerConns(n.peers)
	n.availability.all, n.areas.pausedUntil = map[stock.EventID]*availability{}, map[segmentKey]time.Time{}
	n.changes.wake, n.announce.wake = make(chan struct{}, 1), make(chan struct{}, 1)
	n.catalog.Store(&Catalog{})
	n.metrics = newMetrics(reg, n)
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.polling, n.pollEnd = context.WithCancel(n.ctx)
	return n, nil
}

// Open connects to the ledger and reads the catalog, the partition owners and the clock. This can be slow, so open the
// listeners between Open and Start to keep clients from waiting on a node that cannot respond yet. ctx applies only to
// this call.
func (n *Node) Open(ctx context.Context) (err error) {
	options := ledger.Options{Connections: n.cfg.PostgresConnections, Handover: n.cfg.Warm,
		AllowNoFsync: n.cfg.AllowNoFsync}
	db, err := ledger.Open(ctx, n.cfg.Postgres, options)
	if err != nil {
		return fmt.Errorf("open the ledger: %w", err)
	}
	n.store = stores{server: db, partitions: db, stock: db, wide: db, moves: db, events: db}
	n.catalog.SetStore(db)
	n.open, n.probe = true, n.store.server.Probe(n.run)
	for _, w := range n.store.server.NodeWarnings(ctx, n.cfg.NodeID, n.cfg.PostgresConnections, n.cfg.Lanes) {
		n.log.Warn(w)
	}
	n.started = time.Now()
	n.clock = owner.NewClock(n.started.Round(0))
	var reads sync.WaitGroup // in parallel, because each read has to open a connection
	var catalogErr, clock error
	reads.Go(func() { catalogErr = n.refreshCatalog(ctx) })
	reads.Go(func() { clock = n.readClock(ctx) })
	reads.Go(func() { n.readOwners(ctx) })
	reads.Wait()
	// One unreadable event must not keep the others from being sold.
	if catalogErr != nil && len(n.Catalog().Events()) > 0 {
		n.log.Error("cannot read part of the catalog", "error", catalogErr)
		catalogErr = nil
	}
	if catalogErr != nil {
		catalogErr = fmt.Errorf("read the catalog: %w", catalogErr)
	}
	if clock != nil {
		clock = fmt.Errorf("read the ledger's clock: %w", clock)
	}
	if err := errors.Join(catalogErr, clock); err != nil {
		return errors.Join(err, n.Close())
	}
	return nil
}

// Close releases the resources of a node that was opened but will not be started.
func (n *Node) Close() error {
	n.open = false
	return n.store.server.Close() // a tenant that still uses the ledger gets errors
}

// Start joins the cluster and starts claiming partitions, calling Open first if necessary. It returns before the node
// owns any partition; see Ready. ctx applies only to this call.
func (n *Node) Start(ctx context.Context) (err error) {
	if !n.open {
		if err := n.Open(ctx); err != nil {
			return err
		}
	}
	if err := n.stateFile.write(n.marks.all()); err != nil {
		return errors.Join(err, n.Close())
	}
	gossip := n.cfg.cluster()
	gossip.Log = n.log
	if n.gossip, err = cluster.Start(gossip); err != nil {
		return errors.Join(err, n.Close())
	}
	n.admissions.Share = n.shareAdmissions
	n.store.server.Connections().RequireConfirmation()
	n.startLanes()
	n.tasks.Go(n.loop)
	n.tasks.Go(n.runSessions)
	n.tasks.Go(n.runBarrier)
	n.tasks.Go(n.runEvidence)
	n.tasks.Go(n.followMembers)
	n.tasks.Go(n.followHealth)
	n.tasks.Go(n.followCatalog)
	n.tasks.Go(n.followReleases)
	n.tasks.Go(n.followOwners)
	n.tasks.Go(n.pushChanges)
	n.tasks.Go(n.pushAnnouncements)
	// a slow peer must not delay the next round
	n.every(marksEvery, func() { n.tasks.Go(func() { n.sendMarks(time.Second) }) })
	n.every(marksEvery, n.saveMarks)
	n.every(areaBalanceEvery, n.balanceAreas)
	n.every(wideEvery, n.dropAbandonedHolds)
	n.every(movesEvery, n.runDueMoves)
	return nil
}

// every starts a goroutine that calls work at a fixed interval until the node stops.
func (n *Node) every(pace time.Duration, work func()) {
	n.tasks.Go(func() {
		tick := time.NewTicker(pace)
		defer tick.Stop()
		for {
			select {
			case <-n.ctx.Done():
				return
			case <-tick.C:
				work()
			}
		}
	})
}

// HandOff leaves the cluster and hands off all partitions in parallel. Until Stop, the node still forwards requests to
// the new owners and serves reads from the ledger. HandOff may be called more than once.
//
// If ctx ends first, Stop abandons the remaining partitions as a crash would. No data is lost, but their stock is
// unavailable until the session expires.
func (n *Node) HandOff(ctx context.Context) error {
	if n.stopping.Swap(true) {
		return nil
	}
	defer n.pollEnd()
	begin := time.Now()
	n.announceLeave()
	notified := time.Since(begin)
	n.post(owner.Drain{})
	if err := n.gossip.Leave(2 * time.Second); err != nil {
		n.log.Warn("peers may not have received the leave notification", "error", err)
	}
	select {
	case <-n.stopped:
		n.log.Info("partitions handed off", "notified", notified.Round(time.Millisecond),
			"took", time.Since(begin).Round(time.Millisecond))
		select {
		case <-time.After(drainGrace):
		case <-ctx.Done():
		}
	case <-ctx.Done():
		return fmt.Errorf("hand-off was interrupted: %w", context.Cause(ctx))
	case <-n.ctx.Done():
	}
	return nil
}

// Stop calls HandOff, ends the session and shuts the node down. The node cannot serve requests afterwards, so close its
// listeners first.
func (n *Node) Stop(ctx context.Context) error {
	err := n.HandOff(ctx)
	if n.halted.Swap(true) {
		<-n.ctx.Done()
		return nil
	}
	n.sendMarks(leaveTimeout)
	n.halt()
	n.saveMarks()
	return err
}

// Kill stops the node immediately, as a crash would, without handing off or notifying peers.
func (n *Node) Kill() {
	n.stopping.Store(true)
	if !n.halted.Swap(true) {
		n.halt()
	}
}

func (n *Node) halt() {
	n.cancel()
	if n.tenant != nil {
		n.tenant.Close()
	}
	n.gossip.Close()
	n.tasks.Wait()
	if err := n.store.server.Close(); err != nil {
		n.log.Warn("the ledger did not close cleanly", "error", err)
	}
	n.peerConns.close()
	n.peers.close()
}

// Ledger returns the node's ledger, or nil before Open.
func (n *Node) Ledger() *ledger.DB {
	db, _ := n.store.server.(*ledger.DB)
	return db
}

// ID returns Config.NodeID.
func (n *Node) ID() string { return n.cfg.NodeID }
