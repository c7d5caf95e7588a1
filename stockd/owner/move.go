package owner

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Move is an allocation move: it reassigns free stock to another allocation, or resizes an area. The ledger stores the
// move and applies each segment's step at most once, so any number of nodes can run it concurrently.
type Move struct {
	ID       uuid.UUID
	Event    stock.EventID
	Quantity int32 // maximum total over all steps; 0 means all
	Steps    []MoveStep
}

// MoveStep describes the stock that a Move reassigns to another allocation, or the capacity that it changes, in one
// segment. The ledger stores it as JSON.
type MoveStep struct {
	Segment stock.SegmentNo   `json:"segment"`
	Shares  []stock.SegmentNo `json:"shares,omitempty"` // all segments of a sharded area, primary first
	stock.Allot
}

// MoveWorld provides the cluster operations that a Move needs.
type MoveWorld interface {
	AreaWorld
	// Moved returns the quantity moved by each segment that has completed its step.
	Moved(ctx context.Context, move uuid.UUID) (map[stock.SegmentNo]int32, error)
}

// moveConsolidations is how often a Move collects a sharded area's free units in one segment before it moves fewer
// units than requested. A single attempt can miss units that are in transfer between two other segments.
const moveConsolidations = 3

// ErrMoveBusy is returned when a segment is executing a concurrent step. The caller should run the move again.
var ErrMoveBusy = errors.New("a segment is busy with a move")

// Run executes the outstanding steps. It runs them sequentially, so that concurrent runs agree on the remaining
// quantity and flushes stay short. After an error, call Run again to resume.
func (m *Move) Run(ctx context.Context, w MoveWorld) error {
	moved, err := w.Moved(ctx, m.ID)
	if err != nil {
		return err
	}
	left := m.Quantity
	for _, step := range m.Steps {
		n, taken := moved[step.Segment]
		if !taken {
			step.Quantity = left
			if n, err = m.runStep(ctx, w, step); err != nil {
				return err
			}
		}
		if m.Quantity > 0 {
			if left -= n; left <= 0 {
				break
			}
		}
	}
	return nil
}

// runStep executes one step and returns the quantity moved. It consolidates a sharded area if the primary segment has
// too few free units.
func (m *Move) runStep(ctx context.Context, w MoveWorld, step MoveStep) (moved int32, err error) {
	command := func(gather bool) stock.Command {
		allot := step.Allot
		allot.Gather = gather
		return stock.Command{Kind: stock.KindAllot, Event: m.Event, Segment: step.Segment, Hold: m.ID, Allot: &allot}
	}
	answer, err := w.Do(ctx, command(len(step.Shares) > 0))
	for i := 0; i < moveConsolidations && err == nil && answer.Code == stock.CodeAllHeld; i++ {
		answer, err = Area{w, m.Event, step.Shares}.HoldAtHome(ctx, command(true), answer)
	}
	if err == nil && answer.Code == stock.CodeAllHeld {
		answer, err = w.Do(ctx, command(false))
	}
	switch {
	case err != nil:
		return 0, err
	case answer.Code == stock.CodeOK:
		return answer.Granted, nil
	case answer.Code == stock.CodeBusy, answer.Code == stock.CodeReplay:
		return 0, ErrMoveBusy
	}
	return 0, fmt.Errorf("segment %d rejected its step of move %s with code %d", step.Segment, m.ID, answer.Code)
}
