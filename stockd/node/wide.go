package node

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

const (
	wideEvery   = time.Second
	freeTimeout = 300 * time.Millisecond
	wideMax     = 256 // abandoned holds read per scan
)

// HoldWide atomically creates a multi-segment hold. legs holds the command for each sub-hold, sorted by segment.
// HoldWide returns after the commit.
//
// Any node can coordinate the hold. If the coordinator crashes, the owner of a sub-hold or of the hold's partition
// drops the hold within seconds. A retry with the same idempotency key, on any node, either returns CodeReplay without
// the hold or makes a new attempt.
func (n *Node) HoldWide(ctx context.Context, hold stock.WideHold, legs []stock.Command, ttl,
	maxTTL time.Duration) (stock.Answer, error) {
	if err := n.saleBlocked(stock.KindHold); err != nil {
		return stock.Answer{}, err
	}
	wide := &owner.Wide{Hold: hold, Legs: legs}
	for {
		step := wide.Next()
		switch {
		case step.Begin:
			code, err := n.store.wide.WideBegin(ctx, &hold, owner.WideTry, n.Now())
			n.logWideError(hold.ID, err)
			wide.Begun(code, err == nil)
		case step.Leg != nil:
			wide.Took(n.holdLeg(ctx, step))
		case step.Commit:
			now := n.Now()
			ends, last := now.Add(ttl), now.Add(max(ttl, maxTTL))
			step.View.Deadline, step.View.MaxExpires = ends.UnixMilli(), last.UnixMilli()
			seats := make([]stock.SeatID, 0, len(step.View.Seats))
			for _, s := range step.View.Seats {
				seats = append(seats, s.Seat)
			}
			outcome, err := n.store.wide.WideCommit(ctx, hold.ID, step.Try, seats, time.UnixMilli(step.View.Deadline),
				time.UnixMilli(step.View.MaxExpires), hold.Request, now)
			n.logWideError(hold.ID, err)
			wide.Committed(outcome, err == nil)
		case step.Drop:
			// Use the node's context, so that the seats are freed promptly even if the client has disconnected.
			short, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
			_, err := n.store.wide.WideDrop(short, hold.ID, step.Try, false, n.Now())
			cancel()
			n.logWideError(hold.ID, err)
			wide.Dropped()
		default:
			n.sendUnlegs(step.Free)
			return step.Answer, problemError(step.Problem, retryBackoff)
		}
	}
}

func (n *Node) logWideError(hold uuid.UUID, err error) {
	if err != nil {
		n.log.Debug("cannot write the row of a multi-segment hold", "hold", hold, "error", err)
	}
}

// holdLeg sends the command for one segment of a multi-segment hold to that segment's owner. In a sharded area the
// command targets the first (primary) segment. If that has too few free units, holdLeg gathers units there from the
// area's other segments and retries.
func (n *Node) holdLeg(ctx context.Context, step owner.WideStep) (stock.Answer, owner.Problem) {
	cmd := *step.Leg
	if step.Wait > 0 {
		select {
		case <-time.After(step.Wait):
		case <-ctx.Done():
			return stock.Answer{}, owner.ProblemMoving
		}
	}
	a, err := n.Do(ctx, cmd)
	if err == nil && a.Code == stock.CodeAllHeld && cmd.Kind == stock.KindLeg {
		if e, ok := n.eventByNumber(ctx, cmd.Event); ok && e.Segment(cmd.Segment) != nil &&
			len(e.Segment(cmd.Segment).Shares) > 0 {
			a, err = n.area(e, e.Segment(cmd.Segment)).HoldAtHome(ctx, cmd, a)
		}
	}
	if err != nil {
		n.log.Debug("sub-hold failed", "hold", cmd.Hold, "segment", cmd.Segment, "error", err)
		return stock.Answer{}, problemOf(err)
	}
	return a, owner.ProblemNone
}

// sendUnlegs releases sub-holds in parallel, waiting at most freeTimeout. An owner that misses its command frees the
// sub-hold by itself later.
func (n *Node) sendUnlegs(cmds []stock.Command) {
	ctx, cancel := context.WithTimeout(n.ctx, freeTimeout)
	defer cancel()
	var all sync.WaitGroup
	for _, cmd := range cmds {
		all.Go(func() {
			if _, err := n.Do(ctx, cmd); err != nil {
				n.log.Debug("cannot release a sub-hold; its owner will free it",
					"hold", cmd.Hold, "segment", cmd.Segment, "error", err)
			}
		})
	}
	all.Wait()
}

// freeLegs releases the sub-holds of a multi-segment hold that has ended.
func (n *Node) freeLegs(event stock.EventID, hold uuid.UUID, segments []stock.SegmentNo) {
	var cmds []stock.Command
	for _, no := range segments {
		cmds = append(cmds, stock.Command{Kind: stock.KindUnleg, Event: event, Segment: no, Hold: hold})
	}
	n.sendUnlegs(cmds)
}

// ExtendWide extends a multi-segment hold to ttl from now, but not beyond its maximum expiry.
func (n *Node) ExtendWide(ctx context.Context, view stock.HoldView, req stock.Request,
	ttl time.Duration) (stock.Answer, error) {
	now := n.Now()
	outcome, err := n.store.wide.WideExtend(ctx, view.ID, now.Add(ttl), req, now)
	if err != nil {
		return stock.Answer{}, fmt.Errorf("%w: %w", ErrLedgerAway, err)
	}
	a := stock.Answer{Code: outcome.WideCode()}
	if a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
		return a, nil
	}
	after, found, err := n.findInLedger(ctx, view.ID)
	if err == nil && found {
		a.Hold = &after
	}
	return a, err
}

// EndWide releases a multi-segment hold.
func (n *Node) EndWide(ctx context.Context, view stock.HoldView, req stock.Request) (stock.Answer, error) {
	outcome, err := n.store.wide.WideEnd(ctx, view.ID, uuid.Nil, false, req, n.Now())
	if err != nil {
		return stock.Answer{}, fmt.Errorf("%w: %w", ErrLedgerAway, err)
	}
	if outcome == stock.OutcomeApplied {
		n.freeLegs(view.Event, view.ID, view.Segments())
	}
	return stock.Answer{Code: outcome.WideCode()}, nil
}

// followLegs reads the state of the multi-segment holds that have sub-holds on this node, and passes it to the core.
func (n *Node) followLegs(e owner.FollowLegs) {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
	defer cancel()
	ids := make([]uuid.UUID, 0, len(e.Legs))
	for _, leg := range e.Legs {
		ids = append(ids, leg.Hold)
	}
	rows, err := n.store.wide.WideFollow(ctx, ids, n.Now())
	if err != nil {
		n.log.Debug("cannot read the state of sub-holds; will retry", "legs", len(ids), "error", err)
		return
	}
	n.post(owner.LegsFollowed{Legs: e.Legs, Rows: rows})
}

// dropAbandonedHolds drops the multi-segment holds in this node's partitions whose coordinator failed before it created
// a sub-hold.
func (n *Node) dropAbandonedHolds() {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
	defer cancel()
	lost, err := n.store.wide.WideLost(ctx, wideMax)
	if err != nil {
		n.log.Debug("cannot read the abandoned multi-segment holds", "error", err)
		return
	}
	var mine []uuid.UUID
	for _, id := range lost {
		if n.Local(stock.CoordinatorOf(id)) {
			mine = append(mine, id)
		}
	}
	if len(mine) == 0 {
		return
	}
	n.log.Info("dropping abandoned multi-segment holds", "holds", len(mine))
	if _, err := n.store.wide.WideFollow(ctx, mine, n.Now()); err != nil {
		n.log.Debug("cannot drop the abandoned multi-segment holds; will retry", "error", err)
	}
}
