package owner

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Move takes free stock to another allocation, or changes the capacity of an area. Its row in the ledger decides, and
// segments follow, each in one step that the ledger takes once. So any node may run it, and several at a time.
type Move struct {
	ID       uuid.UUID
	Event    stock.EventID
	Quantity int32 // the most that all steps move together; 0: all
	Steps    []MoveStep
}

// MoveStep is what a move asks of one segment. The ledger stores it as JSON.
type MoveStep struct {
	Segment stock.SegmentNo   `json:"segment"`
	Shares  []stock.SegmentNo `json:"shares,omitempty"` // of an area with several segments: all, the home first
	stock.Allot
}

// MoveWorld is the cluster, as a Move asks it.
type MoveWorld interface {
	AreaWorld
	// Moved reads how many places each segment has moved that has taken its step.
	Moved(ctx context.Context, move uuid.UUID) (map[stock.SegmentNo]int32, error)
}

// moveGathers is how often an area is gathered before a step takes less than it wants. One gathering misses places that
// two other segments pass between them meanwhile.
const moveGathers = 3

// ErrMoveBusy means that somebody else was at work on a segment: run the move again.
var ErrMoveBusy = errors.New("a segment is busy with a move")

// Run takes the steps that are missing. It takes them in order, so that all who run the move agree on what is left for
// each, and so that no flush is long. After an error it has to be run again.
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
			if n, err = m.take(ctx, w, step); err != nil {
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

// take asks one segment. The home of an area gathers the free places first when it has too few.
func (m *Move) take(ctx context.Context, w MoveWorld, step MoveStep) (moved int32, err error) {
	command := func(gather bool) stock.Command {
		allot := step.Allot
		allot.Gather = gather
		return stock.Command{Kind: stock.KindAllot, Event: m.Event, Segment: step.Segment, Hold: m.ID, Allot: &allot}
	}
	answer, err := w.Do(ctx, command(len(step.Shares) > 0))
	for i := 0; i < moveGathers && err == nil && answer.Code == stock.CodeAllHeld; i++ {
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
	return 0, fmt.Errorf("segment %d refuses its step of move %s with code %d", step.Segment, m.ID, answer.Code)
}
