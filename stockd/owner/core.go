package owner

import (
	"fmt"
	"slices"
	"time"

	"ticketrush/stockd/stock"
)

// Core is the state machine for one node's partition ownership. It is not safe for concurrent use.
type Core struct {
	cfg Config
	now Now // time of the current step
	out []Effect

	session session
	members []string
	table   []string // proposed owner of each partition
	mine    []bool   // per partition, whether table names this node
	viewAt  time.Duration
	frozen  bool
	closing bool
	stopped bool

	parts    [stock.Partitions]partition
	lanes    []lane
	catalog  map[stock.PartitionID][]SegmentRef
	claiming bool // a claim is in flight
	claimAt  time.Duration
	claimGap time.Duration
	// blockedSince is when this node began waiting for an in-use partition that it wants but cannot claim, or 0.
	blockedSince time.Duration

	arrivals   []*request // requests in arrival order; answered ones are removed lazily
	open       int        // number of unanswered requests
	arrived    uint64
	waiting    map[stock.PartitionID]struct{} // partitions with queued requests
	suspects   map[suspect]struct{}
	keys       map[requestKey]struct{} // idempotency keys of in-flight operations
	batches    uint64
	lastLoadNo uint64 // number of the latest LoadSegments
	draining   int    // number of draining partitions
	handovers  int    // number of in-use partitions being handed over
	moved      time.Duration

	housekeepAt time.Duration
	changedAt   time.Duration
	sweptIn     int64 // Unix second of the last sweep
	sweepDone   bool  // the last sweep left no work, and no segment was loaded since
}

// partition is this node's local state for one partition.
type partition struct {
	state    partState
	tenure   *tenure // nil in the states idle and claiming
	queue    []*request
	retryAt  time.Duration // earliest time of the next claim
	failures int           // consecutive failures, for the reload backoff
	previous *tenure       // ended tenure with a batch still in flight; its requests take precedence
	// The ours flag is set if the ledger may list this node's session as the owner. Such a partition is reclaimed and
	// handed over even if it is no longer wanted, because no other node can claim it while the session is valid.
	ours    bool
	stocked bool // the catalog lists segments in it
	room    bool // it hosts a waiting room
	freed   bool // it was released during an in-flight claim, which may have missed it
}

// inUse reports whether the partition has stock or a waiting room.
func (p *partition) inUse() bool { return p.stocked || p.room }

type partState int8

const (
	idle partState = iota
	claiming
	loading
	serving
	draining
	releasing
)

// New returns a Core that owns no partitions. It returns an error if cfg is invalid.
func New(cfg Config) (*Core, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("owner: %w", err)
	}
	c := &Core{
		cfg: cfg, lanes: make([]lane, cfg.Lanes), claimGap: cfg.ClaimEvery, catalog: map[stock.PartitionID][]SegmentRef{},
		waiting: map[stock.PartitionID]struct{}{}, suspects: map[suspect]struct{}{}, keys: map[requestKey]struct{}{},
	}
	for i := range c.lanes {
		c.lanes[i].no = i
	}
	return c, nil
}

// Step processes one input and returns the effects that the caller must execute. It panics if now.Mono decreases.
func (c *Core) Step(now Now, in Input) []Effect {
	if now.Mono < c.now.Mono {
		panic(fmt.Sprintf("owner: time went backwards from %v to %v", c.now.Mono, now.Mono))
	}
	c.now = now
	c.dispatch(in)
	if now.Mono >= c.housekeepAt {
		c.housekeep()
	}
	c.claimWanted()
	c.releaseDrained()
	c.sendFlushes()
	c.stopIfDrained()
	out := c.out // includes effects of engine panics in queries since the last step
	c.out = nil
	return out
}

func (c *Core) dispatch(in Input) {
	switch in := in.(type) {
	case Tick:
	case Request:
		c.handleRequest(in)
	case Flushed:
		c.handleFlushed(in)
	case FlushUnknown:
		c.handleFlushUnknown(in)
	case FlushRefused:
		c.handleFlushRefused(in)
	case View:
		c.updateView(in)
	case Segments:
		c.updateCatalog(in)
	case Rooms:
		c.updateRooms(in)
	case SessionOpened:
		c.handleSessionOpened(in)
	case SessionFailed:
		c.session.opening = false
		c.session.retryAt = c.now.Mono + retryUnavailable/2
	case Renewed:
		c.handleRenewed(in)
	case RenewFailed:
		c.handleRenewFailed(in)
	case Claimed:
		c.handleClaimed(in)
	case ClaimFailed:
		c.handleClaimFailed(in)
	case Loaded:
		c.sweepDone = false
		c.handleLoaded(in)
	case LoadFailed:
		c.handleLoadFailed(in)
	case Released:
		c.handleReleased(in)
	case Nudged:
		c.handleNudged(in)
	case Overtaken:
		c.handleOvertaken(in)
	case Named:
		c.handleNamed(in)
	case LegsFollowed:
		c.handleLegsFollowed(in)
	case Freeze:
		c.frozen = in.On
	case Drain:
		c.drain()
	case Reset:
		c.alarm(0, "reset", in.Cause)
		c.resetSession()
	default:
		panic(fmt.Sprintf("owner: unknown input %T", in))
	}
}

// housekeep runs the periodic tasks, once per housekeepEvery.
func (c *Core) housekeep() {
	c.housekeepAt = c.now.Mono + housekeepEvery
	c.maintainSession()
	c.expireRequests()
	c.sweep()
	c.balance()
	c.applyAllQueued()
	if c.now.Mono >= c.changedAt {
		c.changedAt = c.now.Mono + c.cfg.ChangedEvery
		c.reportChanged()
	}
}

// NextWake returns the monotonic time at which the next Tick is due.
func (c *Core) NextWake() time.Duration {
	at := c.housekeepAt
	for i := range c.lanes {
		if due, ok := c.lanes[i].due(c.cfg.BatchMax); ok {
			at = min(at, due)
		}
	}
	return at
}

func (c *Core) emit(e Effect) { c.out = append(c.out, e) }

func (c *Core) alarm(part stock.PartitionID, kind, text string) {
	c.emit(Alarm{Part: part, Kind: kind, Text: text})
}

// updateView applies a membership change. This node always counts as a member unless it is shutting down.
func (c *Core) updateView(in View) {
	members := slices.Clone(in.Members)
	if c.closing {
		members = slices.DeleteFunc(members, func(m string) bool { return m == c.cfg.Node })
	} else if !slices.Contains(members, c.cfg.Node) {
		members = append(members, c.cfg.Node)
	}
	slices.Sort(members)
	members = slices.Compact(members)
	if slices.Equal(members, c.members) {
		return
	}
	c.propose(members)
	c.viewAt = c.now.Mono
	c.claimGap, c.claimAt, c.blockedSince = c.cfg.ClaimEvery, c.now.Mono, 0
	c.markAllChanged()
}

// propose recomputes the proposed owner of each partition for members.
func (c *Core) propose(members []string) {
	c.members, c.table = members, Propose(members)
	c.mine = make([]bool, len(c.table))
	for p, node := range c.table {
		c.mine[p] = node == c.cfg.Node
	}
}

// wanted reports whether this node should own partition p.
func (c *Core) wanted(p stock.PartitionID) bool { return !c.closing && c.table != nil && c.mine[p] }

func (c *Core) lane(p stock.PartitionID) *lane { return &c.lanes[int(p)%len(c.lanes)] }
