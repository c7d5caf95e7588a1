package owner

import (
	"slices"

	"ticketrush/stockd/stock"
)

// claimWanted claims the partitions that this node should own but does not, with one claim in flight at a time.
// Partitions that are in use (with stock or a waiting room) are claimed first. Empty partitions follow once the in-use
// ones are served, or after 10*ClaimEvery if another node keeps an in-use partition, for example during a traffic
// burst.
func (c *Core) claimWanted() {
	if c.claiming || c.closing || !c.leaseValid() || c.now.Mono < c.claimAt {
		return
	}
	var inUse, empty []stock.PartitionID
	loadingInUse, blocked := false, false // an in-use partition is loading; one is still unclaimed
	next := c.now.Mono + c.claimGap
	for p := range c.parts {
		part, id := &c.parts[p], stock.PartitionID(p)
		loadingInUse = loadingInUse || part.state == loading && part.inUse()
		if part.state != idle || !part.ours && !c.wanted(id) {
			continue
		}
		blocked = blocked || part.inUse()
		switch {
		case part.retryAt > c.now.Mono:
			next = min(next, part.retryAt)
		case part.inUse():
			inUse = append(inUse, id)
		default:
			empty = append(empty, id)
		}
	}
	if !blocked {
		c.blockedSince = 0
	} else if c.blockedSince == 0 {
		c.blockedSince = c.now.Mono
	}
	parts := inUse
	switch waitUntil := c.blockedSince + 10*c.cfg.ClaimEvery; {
	case len(empty) == 0 || loadingInUse:
	case blocked && c.now.Mono < waitUntil:
		next = min(next, waitUntil)
	case len(inUse) == 0:
		parts = empty
	default:
		next = c.now.Mono // claim the empty ones as soon as this claim completes
	}
	c.claimAt = next
	if len(parts) > 0 {
		for _, p := range parts {
			c.parts[p].state, c.parts[p].freed = claiming, false
		}
		c.claiming = true
		c.emit(ClaimParts{Session: c.session.id, Parts: parts})
	}
}

func (c *Core) handleClaimed(in Claimed) {
	c.claiming = false
	if in.Session != c.session.id || c.closing { // ending the session releases these claims
		c.unclaim(in.Asked)
		return
	}
	var load []PartEpoch
	for _, p := range in.Asked {
		c.parts[p].ours = false
	}
	for _, claim := range in.Got {
		part := &c.parts[claim.Part]
		part.ours = true
		if part.state != claiming {
			continue // dropped meanwhile; a node can always reclaim its own partition
		}
		part.state, part.tenure = loading, newTenure(claim, c.now.Mono)
		load = append(load, PartEpoch{claim.Part, claim.Epoch})
	}
	if len(load) < len(in.Asked) {
		c.claimGap = min(c.claimGap*5/4, 10*c.cfg.ClaimEvery)
	}
	for _, p := range in.Asked { // back off per partition, so that free ones are not delayed
		if part := &c.parts[p]; part.state == claiming && !part.freed {
			part.retryAt = max(part.retryAt, c.now.Mono+c.claimGap)
		}
	}
	c.unclaim(in.Asked)
	c.claimAt = min(c.claimAt, c.now.Mono+c.claimGap)
	for chunk := range slices.Chunk(load, loadChunk) {
		c.emit(Load{Parts: chunk})
	}
}

func (c *Core) handleClaimFailed(in ClaimFailed) {
	c.claiming = false
	for _, p := range in.Asked {
		c.parts[p].ours = c.parts[p].ours || c.parts[p].state == claiming
	}
	c.unclaim(in.Asked)
	c.claimAt = c.now.Mono + c.cfg.ClaimEvery
}

// unclaim marks partitions as idle again after a claim did not obtain them. If this node should no longer own such a
// partition, unclaim also rejects its queued requests.
func (c *Core) unclaim(parts []stock.PartitionID) {
	for _, p := range parts {
		if c.parts[p].state == claiming {
			c.parts[p].state = idle
			if !c.wanted(p) {
				c.rejectQueued(p, ProblemMoving)
			}
		}
	}
}

// handleNudged handles the notification that partitions were released. It cancels the claim backoff for those that this
// node should own.
func (c *Core) handleNudged(in Nudged) {
	for _, p := range in.Parts {
		if int(p) >= len(c.parts) || !c.wanted(p) {
			continue
		}
		if part := &c.parts[p]; part.state == idle || part.state == claiming {
			part.retryAt, part.freed = min(part.retryAt, c.now.Mono), part.state == claiming
			c.claimGap, c.claimAt, c.blockedSince = c.cfg.ClaimEvery, c.now.Mono, 0
		}
	}
}

// handleOvertaken drops partitions that were claimed under a newer epoch. It delays the next claim, so that two
// processes with the same node ID do not keep taking the partitions from each other.
func (c *Core) handleOvertaken(in Overtaken) {
	for _, pe := range in.Parts {
		if int(pe.Part) < len(c.parts) {
			if t := c.parts[pe.Part].tenure; t != nil && t.epoch < pe.Epoch {
				c.drop(pe.Part, c.now.Mono+10*c.cfg.ClaimEvery)
			}
		}
	}
}

// handleNamed recovers partitions that the ledger shows as owned by this node's session although the node does not
// serve them, as after a lost claim response. It schedules a new claim, so that they are served or handed over. The
// claim is delayed because the report may be stale: the node may have handed the partitions over since.
func (c *Core) handleNamed(in Named) {
	if in.Session != c.session.id {
		return
	}
	for _, p := range in.Parts {
		if int(p) < len(c.parts) && c.parts[p].state == idle && !c.parts[p].ours {
			c.parts[p].ours = true
			c.parts[p].retryAt = max(c.parts[p].retryAt, c.now.Mono+5*c.cfg.ClaimEvery)
			c.claimAt = min(c.claimAt, c.parts[p].retryAt)
		}
	}
}

func (c *Core) handleLoaded(in Loaded) {
	var on []PartEpoch
	var started []stock.PartitionID
	for _, l := range in.Parts {
		part := &c.parts[l.Part]
		t := part.tenure
		if t == nil || t.epoch != l.Epoch {
			continue
		}
		if l.Err != nil {
			c.dropAndReload(t, "load", l.Err.Error())
			continue
		}
		if in.Added {
			c.finishSegmentLoad(t, in.No, l.Segments)
			continue
		}
		if part.state == loading {
			t.add(l.Segments)
			part.state = serving
			on = append(on, PartEpoch{l.Part, l.Epoch})
			started = append(started, l.Part)
		}
	}
	if len(on) > 0 {
		c.claimAt = c.now.Mono // empty partitions may have been waiting for this load
		c.emit(Serving{Parts: on, On: true, Session: c.session.id})
	}
	if !in.Added {
		c.loadMissing(started)
	}
	for _, l := range in.Parts {
		c.applyQueued(l.Part)
	}
}

func (c *Core) handleLoadFailed(in LoadFailed) {
	for _, pe := range in.Parts {
		t := c.parts[pe.Part].tenure
		switch {
		case t == nil || t.epoch != pe.Epoch:
		case in.Added: // retried on the next catalog update or command
			c.finishSegmentLoad(t, in.No, nil)
		default:
			c.drop(pe.Part, c.now.Mono+c.cfg.ClaimEvery)
		}
	}
}
