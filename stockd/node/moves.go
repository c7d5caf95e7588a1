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
	moveTimeout        = 10 * time.Second // for one move, before those of other events are looked at
	moveVisibleTimeout = time.Second      // the longest wait for the counts to show a move
)

// SetAllocation makes an allocation of an event, or changes its access, and tells all nodes.
func (n *Node) SetAllocation(ctx context.Context, event stock.EventID, name, access string) error {
	if err := n.store.moves.AllocationSet(ctx, event, name, access); err != nil {
		return err
	}
	_, err := n.publishEvent(ctx, event)
	return err
}

// RunMove carries out a move that is due, and returns when this node's counts show it. After an error the event's node
// finishes the move.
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

// FinishMoves carries out the moves of an event that are due or running, so that a new one does not overtake them.
func (n *Node) FinishMoves(ctx context.Context, event stock.EventID) error {
	due, err := n.store.moves.MovesDueOf(ctx, event)
	for i := 0; i < len(due) && err == nil; i++ {
		err = n.RunMove(ctx, due[i])
	}
	return err
}

// Moved implements owner.MoveWorld.
func (n areaWorld) Moved(ctx context.Context, move uuid.UUID) (map[stock.SegmentNo]int32, error) {
	steps, err := n.store.moves.MoveSteps(ctx, move)
	moved := make(map[stock.SegmentNo]int32, len(steps))
	for _, s := range steps {
		moved[s.Segment] = s.N
	}
	return moved, err
}

// runDueMoves carries out the moves that are due or were left, of the events whose counts this node gathers. Those of
// one event go in order: a later one may need what an earlier one brings.
func (n *Node) runDueMoves() {
	ctx, cancel := context.WithTimeout(n.ctx, n.cfg.QueueWait)
	defer cancel()
	due, err := n.store.moves.MovesDue(ctx)
	if err != nil {
		n.log.Debug("the moves that are due could not be read", "error", err)
	}
	waits := map[stock.EventID]bool{}
	for _, m := range due {
		if _, self := n.EventNode(m.Event); !self || waits[m.Event] {
			continue
		}
		ctx, cancel := context.WithTimeout(n.ctx, moveTimeout)
		if err := n.RunMove(ctx, m.ID); err != nil && n.ctx.Err() == nil {
			waits[m.Event] = true
			n.log.Warn("a move is not finished: it is tried again", "move", m.ID, "event", m.Event, "error", err)
		}
		cancel()
	}
}
