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

// Config sets up the rooms of a node.
type Config struct {
	// Node is the node, opened and not yet started. Required.
	Node *node.Node
	// Keys is the keyring of the edges; it also signs the frontier documents. Nil: this node runs no rooms and
	// rejects requests for them with the reason.
	Keys *pass.Keyring
	// Strain returns the node's load without its ledger's, from 0 to 1. Nil: 0.
	Strain func() float64
	// GiveUp is the timeout of an append. The node then closes the connection and sends the same batch again.
	// Default 5 s.
	GiveUp time.Duration
	// Log and Registry may be nil.
	Log      *slog.Logger
	Registry prometheus.Registerer
}

// Rooms runs the rooms of a node. It is the node's Tenant.
type Rooms struct {
	cfg       Config
	node      *node.Node
	log       *slog.Logger
	key       ed25519.PrivateKey // nil: no rooms
	logKey    ed25519.PrivateKey
	keyMarks  []string // of the keys, for edges
	directory roomDirectory
	loader    roomLoader
	lanes     *lanePool
	metrics   *metrics
	forward   *http.Transport // to other nodes
	checkers  passCheckers

	mu     sync.Mutex                      // guards what follows
	parts  map[stock.PartitionID]ownership // that the node serves
	all    map[string]*runner              // rooms of those partitions, by name
	closed bool

	ctx   context.Context // ends with Close
	stop  context.CancelFunc
	tasks sync.WaitGroup
	wake  chan struct{}
}

// ownership is one ownership of a partition.
type ownership struct{ session, epoch int64 }

var _ node.Tenant = (*Rooms)(nil)

// scanEvery is how often the node looks in the ledger for rooms that it should run. Known changes start a scan
// at once.
const (
	scanEvery   = 5 * time.Second
	scanRetry   = 200 * time.Millisecond // after a failure
	scanTimeout = 3 * time.Second
)

// New makes the rooms of a node and starts those that it owns. Attach them to the node.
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

func (r *Rooms) Begin(session int64, parts []owner.PartEpoch) {
	r.mu.Lock()
	for _, pe := range parts {
		r.parts[pe.Part] = ownership{session, pe.Epoch}
	}
	r.mu.Unlock()
	r.scanNow()
}

// End stops the rooms of lost partitions. The ledger rejects what their hosts still send.
func (r *Rooms) End(parts []owner.PartEpoch) {
	for _, t := range r.forgetParts(parts) {
		t.cancel()
	}
}

// LetGo stops the rooms of partitions that the node hands off, and returns when they have stored everything.
func (r *Rooms) LetGo(ctx context.Context, parts []owner.PartEpoch) {
	ending := r.forgetParts(parts)
	for _, t := range ending {
		t.cancel()
	}
	for _, t := range ending {
		select {
		case <-t.done:
		case <-ctx.Done():
			r.log.Warn("a room was handed off with unstored changes; no client got an answer for them", "room",
				t.name)
		}
	}
}

// forgetParts forgets partitions under these epochs, and returns the rooms that ran there.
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

func (r *Rooms) Path() string { return client.RoomsPath }

// scanNow starts a scan.
func (r *Rooms) scanNow() {
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

// run scans until Close.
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

// scan reads the rooms from the ledger, tells the node their partitions, and starts those that it owns.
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

// startRoom starts a room if this node serves its partition and does not run it yet.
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
		old.cancel() // the node has lost the partition and got it back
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

// runnerOf returns the room of a name if this node serves its partition; nil when it does not run, or does not
// exist. served reports whether this node is the one to ask.
func (r *Rooms) runnerOf(name string, part stock.PartitionID) (t *runner, served bool) {
	if !r.node.Promising() {
		return nil, false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	_, served = r.parts[part]
	return r.all[name], served
}

// localRunners returns the rooms of this node, unordered.
func (r *Rooms) localRunners() []*runner {
	r.mu.Lock()
	defer r.mu.Unlock()
	all := make([]*runner, 0, len(r.all))
	for _, t := range r.all {
		all = append(all, t)
	}
	return all
}

// strain is the load of this node, from 0 to 1.
func (r *Rooms) strain() float64 {
	s := r.node.Strain()
	if r.cfg.Strain != nil {
		s = max(s, r.cfg.Strain())
	}
	return s
}
