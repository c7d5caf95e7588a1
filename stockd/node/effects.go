package node

import (
	"context"
	"time"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

func (n *Node) claim(e owner.ClaimParts) {
	ctx, cancel := context.WithTimeout(n.ctx, 10*time.Second)
	defer cancel()
	begin := time.Now()
	claimed, err := n.store.partitions.Claim(ctx, e.Session, n.cfg.NodeID, e.Parts)
	if err != nil {
		n.log.Warn("claim failed", "partitions", len(e.Parts), "error", err)
		n.post(owner.ClaimFailed{Asked: e.Parts})
		return
	}
	if len(claimed) > 0 {
		n.log.Info("partitions claimed", "claimed", len(claimed), "asked", len(e.Parts), "took",
			time.Since(begin).Round(time.Millisecond))
	}
	n.post(owner.Claimed{Session: e.Session, Asked: e.Parts, Got: claimed})
}

func (n *Node) load(e owner.Load) {
	ctx, cancel := context.WithTimeout(n.ctx, 30*time.Second)
	defer cancel()
	parts := make([]stock.PartitionID, 0, len(e.Parts))
	for _, pe := range e.Parts {
		parts = append(parts, pe.Part)
	}
	begin := time.Now()
	loaded, err := n.store.partitions.Load(ctx, parts)
	if err != nil {
		n.log.Warn("load failed", "partitions", len(parts), "error", err)
		n.post(owner.LoadFailed{Parts: e.Parts})
		return
	}
	read := time.Since(begin)
	built := n.buildEngines(ctx, e.Parts, loaded)
	if len(loaded) > 0 {
		seats, holds := 0, 0
		for i := range loaded {
			seats, holds = seats+len(loaded[i].Seats), holds+len(loaded[i].Holds)
		}
		n.log.Info("stock loaded", "partitions", len(parts), "segments", len(loaded), "seats", seats, "holds", holds,
			"read", read.Round(time.Millisecond), "took", time.Since(begin).Round(time.Millisecond))
	}
	n.post(owner.Loaded{Parts: built})
}

// loadSegments loads additional segments from the ledger into partitions that this node already serves. It is needed
// when an event is created, and when a request concerns a past event that is no longer in memory.
func (n *Node) loadSegments(e owner.LoadSegments) {
	ctx, cancel := context.WithTimeout(n.ctx, 30*time.Second)
	defer cancel()
	wanted := map[stock.EventID][]stock.SegmentNo{}
	for _, ref := range e.Segments {
		wanted[ref.Event] = append(wanted[ref.Event], ref.Segment)
	}
	var all []owner.StoredSegment
	for event, segments := range wanted {
		loaded, err := n.store.partitions.LoadSegments(ctx, event, segments)
		if err != nil {
			n.log.Warn("load of new segments failed", "event", event, "error", err)
			n.post(owner.LoadFailed{Parts: e.Parts, Added: true, No: e.No})
			time.AfterFunc(time.Second, func() { n.postSegments() }) // triggers a retry
			return
		}
		all = append(all, loaded...)
	}
	n.post(owner.Loaded{Parts: n.buildEngines(ctx, e.Parts, all), Added: true, No: e.No})
}

// emptyDelay is how long a stopping node keeps its empty partitions after it has released the others. They are the
// majority, and moving them would take CPU time from the owners that are loading stock.
const emptyDelay = 150 * time.Millisecond

func (n *Node) startRelease(e owner.Release) {
	if !e.Empty || !n.stopping.Load() || !n.hasStock() || len(n.routes.others()) == 0 {
		n.goWithPermit(func() { n.release(e) })
		return
	}
	n.tasks.Go(func() {
		if sleep(n.ctx, emptyDelay) {
			n.goWithPermit(func() { n.release(e) })
		}
	})
}

func (n *Node) release(e owner.Release) {
	ctx, cancel := context.WithTimeout(n.ctx, 10*time.Second)
	defer cancel()
	out := owner.Released{}
	for _, p := range e.Parts {
		out.Parts = append(out.Parts, owner.PartEpoch{Part: p.Part, Epoch: p.Epoch})
	}
	begin := time.Now()
	if n.tenant != nil {
		n.tenant.LetGo(ctx, out.Parts)
	}
	tenant := time.Since(begin)
	if err := n.store.partitions.ReleaseParts(ctx, e.Session, e.Parts); err != nil {
		n.log.Warn("hand-off failed", "partitions", len(e.Parts), "error", err)
		out.Failed = true
	} else {
		n.log.Info("partitions released", "partitions", len(e.Parts), "rooms", tenant.Round(time.Millisecond),
			"took", time.Since(begin).Round(time.Millisecond))
	}
	n.post(out)
}

func (n *Node) nudge(e owner.Nudge) {
	if err := n.peers.post(n.ctx, n.routes.member(e.Node), "/internal/v1/nudge", nudgeDoc{Parts: e.Parts}, nil,
		300*time.Millisecond); err != nil {
		n.log.Debug("nudge failed; the peer's next claim will find the partitions", "to", e.Node, "error", err)
	}
}

// followReleases listens for the ledger's notifications of released partitions, so that this node can claim them
// promptly even if the old owner did not notify it directly.
func (n *Node) followReleases() {
	err := n.store.partitions.Releases(n.ctx, func(released []int32) {
		parts := make([]stock.PartitionID, 0, len(released))
		for _, p := range released {
			if p < stock.Partitions {
				parts = append(parts, stock.PartitionID(p))
			}
		}
		n.post(owner.Nudged{Parts: parts})
	})
	if err != nil {
		n.log.Warn("cannot listen for partition releases; relying on periodic claims", "error", err)
	}
}
