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
	wideMax     = 256 // holds whose coordinator has ended, at a time
)

// HoldWide makes a hold over several segments, all or none: legs are the commands for each of them, in order of
// segment. Any node may do it, and needs no memory: when it ends on the way, the hold is dropped within a few seconds
// by whoever owns one of its legs, or its partition. The answer comes after the commit; a repetition under the same
// key, anywhere, finds the hold (CodeReplay, without the hold), or tries it anew.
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
			// Also for a client that has gone: what is dropped now is free now.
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
		n.log.Debug("the row of a hold over several segments could not be written", "hold", hold, "error", err)
	}
}

// holdLeg asks the owner of a leg. In an area with several segments the leg is at the home; when that has not enough, what
// is free elsewhere is brought there.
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
		n.log.Debug("a leg was not had", "hold", cmd.Hold, "segment", cmd.Segment, "error", err)
		return stock.Answer{}, problemOf(err)
	}
	return a, owner.ProblemNone
}

// sendUnlegs asks the owners of legs to free them, all at once. It does not wait for long: what is late or lost on the way
// they do by themselves.
func (n *Node) sendUnlegs(cmds []stock.Command) {
	ctx, cancel := context.WithTimeout(n.ctx, freeTimeout)
	defer cancel()
	var all sync.WaitGroup
	for _, cmd := range cmds {
		all.Go(func() {
			if _, err := n.Do(ctx, cmd); err != nil {
				n.log.Debug("a leg could not be freed: its owner does it", "hold", cmd.Hold, "segment", cmd.Segment, "error", err)
			}
		})
	}
	all.Wait()
}

// freeLegs frees what a hold over several segments had, once that has ended.
func (n *Node) freeLegs(event stock.EventID, hold uuid.UUID, segments []stock.SegmentNo) {
	var cmds []stock.Command
	for _, no := range segments {
		cmds = append(cmds, stock.Command{Kind: stock.KindUnleg, Event: event, Segment: no, Hold: hold})
	}
	n.sendUnlegs(cmds)
}

// ExtendWide gives a hold over several segments more time, up to its maximum.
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

// EndWide releases a hold over several segments.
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

// followLegs asks the ledger what became of the holds of this node's legs.
func (n *Node) followLegs(e owner.FollowLegs) {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
	defer cancel()
	ids := make([]uuid.UUID, 0, len(e.Legs))
	for _, leg := range e.Legs {
		ids = append(ids, leg.Hold)
	}
	rows, err := n.store.wide.WideFollow(ctx, ids, n.Now())
	if err != nil {
		n.log.Debug("legs could not be followed: they are looked at again", "legs", len(ids), "error", err)
		return
	}
	n.post(owner.LegsFollowed{Legs: e.Legs, Rows: rows})
}

// dropAbandonedHolds drops the holds that this node's partitions coordinate and whose coordinator has ended before it took a leg.
func (n *Node) dropAbandonedHolds() {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
	defer cancel()
	lost, err := n.store.wide.WideLost(ctx, wideMax)
	if err != nil {
		n.log.Debug("the holds that are being tried could not be read", "error", err)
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
	n.log.Info("holds over several segments are dropped: nobody is trying them any more", "holds", len(mine))
	if _, err := n.store.wide.WideFollow(ctx, mine, n.Now()); err != nil {
		n.log.Debug("they could not be dropped: they are looked at again", "error", err)
	}
}
