package rooms

import (
	"context"
	"crypto/ed25519"
	"errors"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"ticketrush/client"
	"ticketrush/ledger"
	"ticketrush/pass"
	"ticketrush/room/host"
	"ticketrush/stockd/node"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Config configures the rooms of a node.
type Config struct {
	// Node must be opened but not yet started. Required.
	Node *node.Node
	// Keys is the keyring shared with the edges. It also signs the frontier documents. If it is nil, the node runs no
	// rooms and rejects requests for them with client.ErrRoomKeys.
	Keys *pass.Keyring
	// Strain returns the node's load apart from the ledger, from 0 to 1. Optional.
	Strain func() float64
	// GiveUp is the timeout of an append. The node then closes the connection and resends the batch. Default 5 s.
	GiveUp time.Duration
	// Log and Registry may be nil.
	Log      *slog.Logger
	Registry prometheus.Registerer
}

// Rooms runs the waiting rooms of a node. It implements node.Tenant.
type Rooms struct {
	cfg       Config
	node      *node.Node
	log       *slog.Logger
	key       ed25519.PrivateKey // nil if rooms are disabled
	logKey    ed25519.PrivateKey
	keyMarks  []string // key fingerprints, sent to edges
	directory roomDirectory
	loader    roomLoader
	lanes     *lanePool
	metrics   *metrics
	forward   *http.Transport // for proxying to other nodes
	checkers  passCheckers

	mu     sync.Mutex                      // guards the fields below
	parts  map[stock.PartitionID]ownership // partitions that the node serves
	all    map[string]*runner              // their rooms, by name
	closed bool

	ctx   context.Context // cancelled by Close
	stop  context.CancelFunc
	tasks sync.WaitGroup
	wake  chan struct{}
}

// ownership identifies one period in which this node owns a partition.
type ownership struct{ session, epoch int64 }

var _ node.Tenant = (*Rooms)(nil)

// scanEvery is the interval for polling the ledger for rooms to run. A known change triggers a scan immediately.
const (
	scanEvery   = 5 * time.Second
	scanRetry   = 200 * time.Millisecond // delay after a failed scan
	scanTimeout = 3 * time.Second
)

// New returns the rooms of a node and starts scanning for those that it owns. Pass the result to Node.Attach.
func New(cfg Config) (*Rooms, error) {
	if cfg.GiveUp == 0 {
		cfg.GiveUp = 5 * time.Second
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	r := &Rooms{
		cfg: cfg, node: cfg.Node, log: cfg.Log, lanes: newLanePool(cfg.Node.Ledger(), cfg.GiveUp),
		directory: cfg.Node.Ledger(), loader: cfg.Node.Ledger(),
		parts: map[stock.PartitionID]ownership{}, all: map[string]*runner{},
		wake: make(chan struct{}, 1), checkers: passCheckers{all: map[string]*passChecker{}},
		forward: &http.Transport{
			DialContext:         cfg.Node.Dialer(200 * time.Millisecond).DialContext,
			MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute, ResponseHeaderTimeout: client.RoomWaitMax + 2*claimGrace,
		},
	}
	if cfg.Keys != nil {
		r.key, r.logKey, r.keyMarks = host.FrontierKey(cfg.Keys), host.LogKey(cfg.Keys), cfg.Keys.Marks()
	}
	r.metrics = newMetrics(cfg.Registry, r)
	r.ctx, r.stop = context.WithCancel(context.Background())
	r.scanNow()
	r.tasks.Go(r.run)
	return r, nil
}

// Begin records the partitions that the node now serves, and triggers a scan for their rooms.
func (r *Rooms) Begin(session int64, parts []owner.PartEpoch) {
	r.mu.Lock()
	for _, pe := range parts {
		r.parts[pe.Part] = ownership{session, pe.Epoch}
	}
	r.mu.Unlock()
	r.scanNow()
}

// End stops the rooms of lost partitions. The ledger rejects any further writes from their hosts.
func (r *Rooms) End(parts []owner.PartEpoch) {
	for _, t := range r.forgetParts(parts) {
		t.cancel()
	}
}

// LetGo drains the rooms of partitions that the node is handing over. It stops them and waits until they have committed
// their pending changes or ctx is done.
func (r *Rooms) LetGo(ctx context.Context, parts []owner.PartEpoch) {
	ending := r.forgetParts(parts)
	for _, t := range ending {
		t.cancel()
	}
	for _, t := range ending {
		select {
		case <-t.done:
		case <-ctx.Done():
			r.log.Warn("a room was handed off with unstored changes, none of which were acknowledged", "room",
				t.name)
		}
	}
}

// forgetParts removes the partitions whose epochs match, and returns the runners of their rooms.
func (r *Rooms) forgetParts(parts []owner.PartEpoch) (ending []*runner) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, pe := range parts {
		if r.parts[pe.Part].epoch == pe.Epoch {
			delete(r.parts, pe.Part)
		}
	}
	for name, t := range r.all {
		if _, owned := r.parts[t.part]; !owned {
			ending = append(ending, t)
			delete(r.all, name)
		}
	}
	return ending
}

// Close stops all rooms immediately and waits for their goroutines.
func (r *Rooms) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.lanes.close()
	r.stop()
	r.forward.CloseIdleConnections()
	r.tasks.Wait()
	r.checkers.wait()
}

// Path returns the path prefix of the room routes on the internal listener.
func (r *Rooms) Path() string { return client.RoomsPath }

// scanNow triggers a scan without waiting for it.
func (r *Rooms) scanNow() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// run scans for rooms until Close is called.
func (r *Rooms) run() {
	timer := time.NewTimer(scanEvery)
	defer timer.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-r.wake:
		case <-timer.C:
		}
		next := scanEvery
		if err := r.scan(); err != nil && r.ctx.Err() == nil {
			r.log.Warn("the rooms could not be read from the ledger", "error", err)
			next = scanRetry
		}
		timer.Reset(next)
	}
}

// scan reads all rooms from the ledger, reports their partitions to the node, and starts those that it owns.
func (r *Rooms) scan() error {
	if r.key == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(r.ctx, scanTimeout)
	defer cancel()
	rows, err := r.directory.Rooms(ctx)
	if err != nil {
		return err
	}
	parts := make([]stock.PartitionID, len(rows))
	for i, row := range rows {
		parts[i] = stock.PartitionID(row.Part)
		err = errors.Join(err, r.startRoom(row))
	}
	r.node.Rooms(parts)
	return err
}

// startRoom starts a room if this node serves its partition and is not already running it.
func (r *Rooms) startRoom(row ledger.Room) error {
	part := stock.PartitionID(row.Part)
	r.mu.Lock()
	defer r.mu.Unlock()
	held, owned := r.parts[part]
	if !owned || r.closed || r.key == nil {
		return nil
	}
	if old := r.all[row.Name]; old != nil {
		if old.ownership == held {
			return nil
		}
		old.cancel() // the node lost the partition and regained it
	}
	t, err := newRunner(r, row, held)
	if err != nil {
		return err
	}
	r.all[row.Name] = t
	r.tasks.Go(t.run)
	r.tasks.Go(t.watch)
	return nil
}

// runnerOf returns the runner of a room, or nil if the room is not running here. The boolean reports whether this node
// is the confirmed owner of the partition.
func (r *Rooms) runnerOf(name string, part stock.PartitionID) (t *runner, served bool) {
	if !r.node.Promising() {
		return nil, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_, served = r.parts[part]
	return r.all[name], served
}

// localRunners returns the runners of this node's rooms in no particular order.
func (r *Rooms) localRunners() []*runner {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]*runner, 0, len(r.all))
	for _, t := range r.all {
		all = append(all, t)
	}
	return all
}

// strain returns this node's load, from 0 to 1.
func (r *Rooms) strain() float64 {
	s := r.node.Strain()
	if r.cfg.Strain != nil {
		s = max(s, r.cfg.Strain())
	}
	return s
}
