package node

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

const (
	movesEvery         = 500 * time.Millisecond
	moveTimeout        = 10 * time.Second // per move, so that one event cannot block the others
	moveVisibleTimeout = time.Second      // maximum wait for the counts to reflect a move
)

// SetAllocation creates an allocation or changes its access rule, and notifies all nodes.
func (n *Node) SetAllocation(ctx context.Context, event stock.EventID, name, access string) error {
	if err := n.store.moves.AllocationSet(ctx, event, name, access); err != nil {
		return err
	}
	_, err := n.publishEvent(ctx, event)
	return err
}

// RunMove executes an allocation move that is due, and waits briefly for this node's counts to reflect it. If it fails,
// the event node finishes the move later.
func (n *Node) RunMove(ctx context.Context, id uuid.UUID) error {
	m, err := n.store.moves.MoveBegin(ctx, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	for err = m.Run(ctx, areaWorld{n}); errors.Is(err, owner.ErrMoveBusy) || errors.Is(err, owner.ErrAreaMoves); {
		time.Sleep(retryBackoff)
		err = m.Run(ctx, areaWorld{n})
	}
	if err == nil {
		err = n.store.moves.MoveEnd(ctx, id)
	}
	if err == nil && m.Steps[0].Resize {
		_, err = n.publishEvent(ctx, m.Event)
	}
	if err != nil {
		return err
	}
	steps, err := n.store.moves.MoveSteps(ctx, id)
	ctx, cancel := context.WithTimeout(ctx, moveVisibleTimeout)
	defer cancel()
	for _, s := range steps {
		if s.N > 0 {
			n.availabilityOf(m.Event).await(ctx, s.Segment, s.Seq)
		}
	}
	return err
}

// FinishMoves completes an event's due or running allocation moves, so that a new move cannot overtake them.
func (n *Node) FinishMoves(ctx context.Context, event stock.EventID) error {
	due, err := n.store.moves.MovesDueOf(ctx, event)
	for i := 0; i < len(due) && err == nil; i++ {
		err = n.RunMove(ctx, due[i])
	}
	return err
}

// Moved returns the progress of an allocation move: the quantity moved in each segment that has completed its step. It
// implements owner.MoveWorld.
func (n areaWorld) Moved(ctx context.Context, move uuid.UUID) (map[stock.SegmentNo]int32, error) {
	steps, err := n.store.moves.MoveSteps(ctx, move)
	moved := make(map[stock.SegmentNo]int32, len(steps))
	for _, s := range steps {
		moved[s.Segment] = s.N
	}
	return moved, err
}

// runDueMoves executes the due and unfinished allocation moves of the events for which this is the event node. The
// moves of one event run in order, because a later move may depend on an earlier one.
func (n *Node) runDueMoves() {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
	defer cancel()
	due, err := n.store.moves.MovesDue(ctx)
	if err != nil {
		n.log.Debug("cannot read the due allocation moves", "error", err)
	}
	waits := map[stock.EventID]bool{}
	for _, m := range due {
		if _, self := n.EventNode(m.Event); !self || waits[m.Event] {
			continue
		}
		ctx, cancel := context.WithTimeout(n.ctx, moveTimeout)
		if err := n.RunMove(ctx, m.ID); err != nil && n.ctx.Err() == nil {
			waits[m.Event] = true
			n.log.Warn("allocation move is incomplete; will retry", "move", m.ID, "event", m.Event, "error", err)
		}
		cancel()
	}
}
