package owner

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// balance starts handing over the partitions that other nodes should own. Empty partitions move all at once after
// Config.EmptyAfter. Partitions with stock or a waiting room are rate limited and wait for Config.BalanceAfter, so that
// a node that repeatedly joins and leaves does not cause handovers.
func (c *Core) balance() {
	if c.closing || c.table == nil || !c.leaseValid() {
		return
	}
	stable := c.now.Mono - c.viewAt
	if stable < c.cfg.EmptyAfter {
		return
	}
	spacing := time.Second * time.Duration(len(c.members)) / movesPerSecond
	for p := range c.parts {
		part := &c.parts[p]
		if part.state != serving || c.wanted(stock.PartitionID(p)) {
			continue
		}
		if len(part.tenure.segments) == 0 && !part.room {
			c.startDrain(stock.PartitionID(p))
			continue
		}
		if c.frozen || stable < c.cfg.BalanceAfter || c.handovers >= c.cfg.BalanceMax || c.now.Mono < c.moved+spacing ||
			c.now.Mono < part.tenure.since+c.cfg.MoveCooldown ||
			part.tenure.rate.exempt(c.now.Mono, c.cfg.HotRate, c.cfg.HotStay) {
			continue
		}
		c.moved = max(c.moved+spacing, c.now.Mono-housekeepEvery)
		c.startDrain(stock.PartitionID(p))
	}
}

// startDrain begins a handover. Applied operations run to completion; all other requests are queued.
func (c *Core) startDrain(p stock.PartitionID) {
	part := &c.parts[p]
	t := part.tenure
	part.state = draining
	c.draining++
	if len(t.segments) > 0 || part.room {
		t.counted = true
		c.handovers++
	}
	for _, hold := range slices.SortedFunc(maps.Keys(t.holdQueues),
		func(a, b uuid.UUID) int { return bytes.Compare(a[:], b[:]) }) {
		for _, r := range t.holdQueues[hold] {
			c.enqueue(r)
		}
	}
	clear(t.holdQueues)
	for _, r := range t.takeLoadWaiters() {
		c.enqueue(r)
	}
}

// drain begins the shutdown by handing over all partitions.
func (c *Core) drain() {
	if c.closing {
		return
	}
	c.closing = true
	c.propose(slices.DeleteFunc(slices.Clone(c.members), func(m string) bool { return m == c.cfg.Node }))
	for p := range c.parts {
		switch c.parts[p].state {
		case serving:
			c.startDrain(stock.PartitionID(p))
		case loading:
			// Nothing was served under this claim, and ending the session releases it.
			c.drop(stock.PartitionID(p), c.now.Mono)
		case idle:
			c.rejectQueued(stock.PartitionID(p), ProblemMoving)
		case claiming, draining, releasing:
		}
	}
}

// releaseDrained releases the draining partitions whose operations have all completed. During shutdown it delays the
// empty partitions, so that partitions in use reach the ledger and their next owners first.
func (c *Core) releaseDrained() {
	if c.draining == 0 {
		return
	}
	var stocked, rooms, empty []PartRelease
	for p := range c.parts {
		part := &c.parts[p]
		if part.state != draining || part.tenure.unsettled > 0 {
			continue
		}
		t := part.tenure
		if c.closing && c.handovers > 0 && !t.counted {
			continue
		}
		release := PartRelease{Part: t.part, Epoch: t.epoch}
		if !c.callEngine(t, func() {
			for _, s := range t.segments {
				release.Lives = append(release.Lives, s.engine.Lives(c.now.Wall)...)
			}
		}) {
			continue
		}
		part.state = releasing
		c.draining--
		switch {
		case len(t.segments) > 0:
			stocked = append(stocked, release)
		case t.counted:
			rooms = append(rooms, release)
		default:
			empty = append(empty, release)
		}
	}
	for i, parts := range [][]PartRelease{stocked, rooms, empty} { // most urgent first
		for len(parts) > 0 {
			n, lives := 0, 0
			for n < min(len(parts), releaseChunk) && lives < releaseLives {
				lives += len(parts[n].Lives)
				n++
			}
			c.emit(Release{Session: c.session.id, Parts: parts[:n:n], Empty: i == 2})
			parts = parts[n:]
		}
	}
}

// handleReleased ends the tenures of released partitions and notifies their next owners. After a failed release, the
// partition may still belong to this node, so it is dropped and claimed again.
func (c *Core) handleReleased(in Released) {
	free := map[string][]stock.PartitionID{}
	for _, pe := range in.Parts {
		part := &c.parts[pe.Part]
		if part.state != releasing || part.tenure.epoch != pe.Epoch {
			continue
		}
		part.ours = in.Failed
		c.drop(pe.Part, c.now.Mono)
		c.rejectQueued(pe.Part, ProblemMoving)
		if c.table != nil && c.table[pe.Part] != c.cfg.Node && !in.Failed {
			free[c.table[pe.Part]] = append(free[c.table[pe.Part]], pe.Part)
		}
	}
	for _, node := range slices.SortedFunc(maps.Keys(free), cmp.Compare[string]) {
		c.emit(Nudge{Node: node, Parts: free[node]})
	}
}

// stopIfDrained ends the session once shutdown has handed over all partitions and resolved all batches.
func (c *Core) stopIfDrained() {
	if !c.closing || c.stopped || c.claiming {
		return
	}
	for p := range c.parts {
		if c.parts[p].state != idle {
			return
		}
	}
	for i := range c.lanes {
		if c.lanes[i].inFlight != nil || len(c.lanes[i].pending) > 0 {
			return
		}
	}
	c.stopped = true
	if c.session.id != 0 {
		c.emit(EndSession{Session: c.session.id})
	}
	c.emit(Stopped{})
}
