package node

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// areaState tracks this node's transfers of free capacity between the segments of large general admission areas, which
// are sharded so that several nodes can sell them.
type areaState struct {
	mu             sync.Mutex
	consolidations map[segmentKey]*consolidation // by primary segment
	// The remaining fields are used only by balanceAreas.
	pausedUntil map[segmentKey]time.Time // end of each segment's transfer cooldown
	seen        map[uuid.UUID]bool       // transfers that were incomplete at the last scan
	lastScan    time.Time
}

// consolidation tracks the gathering of a sharded area's free units in its first (primary) segment, for requests that
// need them in one segment. mu is held while the transfers run.
type consolidation struct {
	mu       sync.Mutex
	began    time.Time
	complete bool // whether the last run left no free units in other segments
}

const (
	areaBalanceEvery  = 100 * time.Millisecond
	untakenEvery      = time.Second
	untakenMax        = 256                    // incomplete transfers read per scan
	transferCooldown  = 500 * time.Millisecond // lets the counts reflect a transfer before the next one
	consolidateEvery  = 20 * time.Millisecond  // minimum interval per area
	areaCandidatesMax = 3                      // segments tried for a hold before the area is consolidated
)

// balanceAreas rebalances free units between the segments of split areas, and completes capacity transfers that a crash
// interrupted.
func (n *Node) balanceAreas() {
	divided := false
	for _, e := range n.Catalog().Events() {
		over := e.Over(n.Now())
		for i := range e.Segments {
			if len(e.Segments[i].Shares) > 0 {
				divided = true
				if !over {
					n.balanceArea(e, &e.Segments[i])
				}
			}
		}
	}
	if divided && time.Since(n.areas.lastScan) >= untakenEvery {
		n.areas.lastScan = time.Now()
		n.finishAbandonedTransfers()
	}
}

// balanceArea starts the capacity transfers that this node's segments of an area need.
func (n *Node) balanceArea(e *Event, home *Segment) {
	mine := slices.DeleteFunc(slices.Clone(home.Shares),
		func(no stock.SegmentNo) bool { return !n.Local(e.Segment(no).Part) })
	if len(mine) == 0 {
		return
	}
	counts, _, stale := n.CountsIn(e.Number, stock.Public.Mask())
	if stale {
		return
	}
	known, opened := make([]stock.Share, 0, len(home.Shares)), int32(0)
	for _, no := range home.Shares {
		known = append(known, stock.Share{No: no, Free: counts[no].Free})
		opened += e.Segment(no).Capacity
	}
	now := time.Now()
	for _, no := range mine {
		key := segmentKey{e.Number, no}
		if now.Before(n.areas.pausedUntil[key]) {
			continue
		}
		if g, ok := stock.Balance(no, known, opened); ok {
			n.areas.pausedUntil[key] = now.Add(transferCooldown)
			n.tasks.Go(func() {
				ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
				defer cancel()
				n.area(e, home).Grant(ctx, g)
			})
		}
	}
}

// finishAbandonedTransfers completes the capacity transfers to this node's segments that were pending in two
// consecutive scans, since their initiator has probably failed.
func (n *Node) finishAbandonedTransfers() {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
	defer cancel()
	left, err := areaWorld{n}.GrantsUntaken(ctx)
	if err != nil {
		return
	}
	before := n.areas.seen
	n.areas.seen = make(map[uuid.UUID]bool, len(left))
	for _, g := range left {
		n.areas.seen[g.ID] = true
		if before[g.ID] && n.Local(stock.PartitionOf(g.Event, g.To)) {
			n.log.Info("completing an abandoned capacity transfer", "grant", g.ID, "event", g.Event,
				"segment", g.To, "places", g.Quantity)
			owner.Take(ctx, areaWorld{n}, g)
		}
	}
}

// areaWorld adapts a Node to the interfaces through which owner.Area (holds in sharded areas) and owner.Move (moves
// between allocations) reach other nodes and the ledger.
type areaWorld struct{ *Node }

func (n *Node) area(e *Event, home *Segment) owner.Area {
	return owner.Area{World: areaWorld{n}, Event: e.Number, Segments: home.Shares}
}

func (n areaWorld) Do(ctx context.Context, cmd stock.Command) (stock.Answer, error) {
	a, err := n.Node.Do(ctx, cmd)
	switch {
	case err != nil:
		n.log.Debug("command to an area segment failed", "event", cmd.Event, "segment", cmd.Segment, "error", err)
	case cmd.Kind == stock.KindGrantIn && a.Code == stock.CodeOK:
		n.metrics.granted.Add(float64(a.Granted))
	}
	return a, err
}

func (n areaWorld) GrantsUntaken(ctx context.Context) ([]stock.Untaken, error) {
	left, err := n.store.stock.GrantsUntaken(ctx, untakenMax)
	if err != nil {
		n.log.Debug("cannot read the pending capacity transfers", "error", err)
	}
	return left, err
}

func (areaWorld) NewGrant() uuid.UUID { return uuid.New() }

func (areaWorld) Together(ctx context.Context, calls int, call func(context.Context, int)) {
	var all sync.WaitGroup
	for i := range calls {
		all.Go(func() { call(ctx, i) })
	}
	all.Wait()
}

func (n areaWorld) Gather(_ context.Context, a owner.Area) (whole bool) {
	n.areas.mu.Lock()
	if n.areas.consolidations == nil {
		n.areas.consolidations = map[segmentKey]*consolidation{}
	}
	key := segmentKey{a.Event, a.Segments[0]}
	g := n.areas.consolidations[key]
	if g == nil {
		g = &consolidation{}
		n.areas.consolidations[key] = g
	}
	n.areas.mu.Unlock()
	requested := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.began.After(requested) {
		return g.complete
	}
	select {
	case <-time.After(time.Until(g.began.Add(consolidateEvery))):
	case <-n.ctx.Done():
		return false
	}
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
	defer cancel()
	g.began, g.complete = time.Now(), a.Bring(ctx)
	n.metrics.gathered.Inc()
	return g.complete
}

// AreaOf returns the primary segment of the area that a segment belongs to. It returns false for numbered seats.
func (n *Node) AreaOf(event stock.EventID, no stock.SegmentNo) (primary stock.SegmentNo, ok bool) {
	if e, ok := n.eventByNumber(n.ctx, event); ok && e.Segment(no) != nil && e.Segment(no).Area {
		return e.Segment(no).Home, true
	}
	return 0, false
}

// DoInArea creates a hold in a general admission area that may be sharded over several segments; see owner.Area. The
// home parameter is the area's first segment, and command builds the hold command for whichever segment is tried. While
// part of the area is unreachable, DoInArea returns *ErrMoving instead of reporting that nothing is free.
func (n *Node) DoInArea(ctx context.Context, event stock.EventID, home stock.SegmentNo,
	command func(stock.SegmentNo) stock.Command) (stock.Answer, error) {
	e, ok := n.eventByNumber(ctx, event)
	if !ok || e.Segment(home) == nil || len(e.Segment(home).Shares) == 0 {
		return n.Do(ctx, command(home))
	}
	cmd := command(home)
	if !stock.Public.In(cmd.Ask.Allocations) {
		return n.Do(ctx, cmd) // named allocations exist only in the primary segment
	}
	likely := n.candidateSegments(e, e.Segment(home), cmd.Ask)
	a, err := n.area(e, e.Segment(home)).Hold(ctx, likely, command)
	if errors.Is(err, owner.ErrAreaMoves) {
		err = &ErrMoving{RetryAfter: retryBackoffMax}
	}
	return a, err
}

// Reachable reports whether a partition has a live owner. While it has none, holds go to the area's other segments.
func (n areaWorld) Reachable(part stock.PartitionID) bool {
	return n.Local(part) || n.routes.ownerAlive(part)
}

// candidateSegments returns up to areaCandidatesMax segments of an area that probably have enough free units. Local
// segments come first, then those with the most free units.
func (n *Node) candidateSegments(e *Event, home *Segment, ask stock.Ask) []stock.SegmentNo {
	type option struct {
		no    stock.SegmentNo
		order int64 // sort key: free units, plus a bonus if the segment is local
	}
	best := make([]option, 0, areaCandidatesMax)
	counts, _, _ := n.CountsIn(e.Number, ask.Allocations)
	for _, no := range home.Shares {
		c, known := counts[no]
		part := e.Segment(no).Part
		if known && c.Free < ask.Quantity || !(areaWorld{n}).Reachable(part) {
			continue
		}
		o := option{no, int64(c.Free)}
		if n.Local(part) {
			o.order += math.MaxInt32
		}
		if no == home.No && ask.Allocations > stock.Public.Mask() {
			if named, _, _ := n.CountsIn(e.Number, ask.Allocations&^stock.Public.Mask()); named[no].Free > 0 {
				o.order = math.MaxInt64 // use named allocations before public units
			}
		}
		at := len(best)
		for at > 0 && best[at-1].order < o.order {
			at--
		}
		if at < areaCandidatesMax {
			best = slices.Insert(best[:min(len(best), areaCandidatesMax-1)], at, o)
		}
	}
	list := make([]stock.SegmentNo, len(best))
	for i, o := range best {
		list[i] = o.no
	}
	return list
}
