package owner

import (
	"context"
	"errors"
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Area sells a general admission area whose capacity is sharded across several segments. It finds a segment with enough
// free units and transfers capacity between segments. If no segment has enough, it consolidates the free units in the
// area's first (primary) segment. Any node can use it.
type Area struct {
	World AreaWorld
	Event stock.EventID
	// Segments lists all segments of the area, primary first.
	Segments []stock.SegmentNo
}

// AreaWorld provides the cluster operations that an Area needs.
type AreaWorld interface {
	// Do executes a command on the node that owns its segment.
	Do(ctx context.Context, cmd stock.Command) (stock.Answer, error)
	// GrantsUntaken returns the capacity transfers that were sent but not yet received.
	GrantsUntaken(ctx context.Context) ([]stock.Untaken, error)
	// NewGrant returns a new capacity transfer ID.
	NewGrant() uuid.UUID
	// Reachable reports whether the partition is known to have a live owner.
	Reachable(part stock.PartitionID) bool
	// Together runs n calls concurrently and waits for all of them.
	Together(ctx context.Context, n int, call func(ctx context.Context, i int))
	// Gather calls Area.Bring, coalescing concurrent callers. Callers that arrive while Bring is running share the next
	// call of Bring, so a result never predates the request for it.
	Gather(ctx context.Context, a Area) (complete bool)
}

// ErrAreaMoves is returned when part of an area is unreachable or in transfer, so its availability is unknown.
var ErrAreaMoves = errors.New("part of the area is moving between nodes")

// consolidateTries is the maximum number of consolidation attempts per request.
const consolidateTries = 3

// Hold tries to create a hold in each of the given candidate segments, then falls back to HoldAtHome. A request
// therefore does not fail just because the free units are spread over several segments, and only the primary segment
// reports "sold out". The command function builds the hold command for a segment.
func (a Area) Hold(ctx context.Context, likely []stock.SegmentNo,
	command func(stock.SegmentNo) stock.Command) (stock.Answer, error) {
	worst := stock.Answer{Code: stock.CodeAllHeld}
	for _, no := range likely {
		answer, err := a.World.Do(ctx, command(no))
		if err != nil || answer.Code != stock.CodeAllHeld {
			return answer, err
		}
		worst = sooner(worst, answer)
	}
	return a.HoldAtHome(ctx, command(a.Segments[0]), worst)
}

// HoldAtHome moves all of the area's free units to its first (primary) segment and executes cmd there. The worst
// parameter is the rejection from the caller's earlier attempts; if all units are held, the result is whichever
// rejection expects free units sooner. HoldAtHome returns ErrAreaMoves if every attempt to move the units may have
// missed some.
func (a Area) HoldAtHome(ctx context.Context, cmd stock.Command, worst stock.Answer) (stock.Answer, error) {
	for range consolidateTries {
		complete := a.World.Gather(ctx, a)
		answer, err := a.World.Do(ctx, cmd)
		if err != nil || answer.Code != stock.CodeAllHeld {
			return answer, err
		}
		if worst = sooner(worst, answer); complete && !answer.Moving {
			return worst, nil
		}
	}
	return stock.Answer{}, ErrAreaMoves
}

// sooner returns whichever of two rejections expects held stock to become free earlier. A FreeEstimate of zero counts
// as no estimate.
func sooner(a, b stock.Answer) stock.Answer {
	if a.FreeEstimate == 0 || b.FreeEstimate > 0 && b.FreeEstimate < a.FreeEstimate {
		return b
	}
	return a
}

// Grant transfers free units from segment g.From to segment g.To in two commits: a debit, then a credit. An interrupted
// transfer needs no retry, because any node can complete it with Take. Grant returns true if the units arrived or
// g.From had none to give.
func (a Area) Grant(ctx context.Context, g stock.Grant) (done bool) {
	id := a.World.NewGrant()
	answer, err := a.World.Do(ctx, stock.Command{Kind: stock.KindGrantOut, Event: a.Event, Segment: g.From, Hold: id,
		Other: g.To, Ask: stock.Ask{Quantity: g.Quantity}})
	if err != nil || answer.Code != stock.CodeOK {
		return err == nil && answer.Code == stock.CodeAllHeld && !answer.Moving
	}
	g.Quantity = answer.Granted
	return Take(ctx, a.World, stock.Untaken{ID: id, Event: a.Event, Grant: g})
}

// Take credits a pending capacity transfer to its receiver and reports whether the transfer is now complete.
func Take(ctx context.Context, w AreaWorld, g stock.Untaken) bool {
	answer, err := w.Do(ctx, stock.Command{Kind: stock.KindGrantIn, Event: g.Event, Segment: g.To, Hold: g.ID,
		Other: g.From, Ask: stock.Ask{Quantity: g.Quantity}})
	return err == nil && answer.Code != stock.CodeBusy
}

// Bring consolidates the area's free units: it transfers them from all other segments to the primary segment, and
// completes pending transfers to that segment. It returns false if it may have missed units, because a segment was
// unreachable or a transfer between two other segments was in flight.
func (a Area) Bring(ctx context.Context) (complete bool) {
	_, stable := a.pendingGrants(ctx)
	others := a.Segments[1:]
	done := make([]bool, len(others))
	a.World.Together(ctx, len(others), func(ctx context.Context, i int) {
		// Skip unreachable segments; their units are transferred once they have an owner again.
		done[i] = a.World.Reachable(stock.PartitionOf(a.Event, others[i])) &&
			a.Grant(ctx, stock.Grant{From: others[i], To: a.Segments[0], Quantity: stock.All})
	})
	incoming, stableAfter := a.pendingGrants(ctx)
	arrived := make([]bool, len(incoming)) // pending transfers that other nodes started
	a.World.Together(ctx, len(incoming), func(ctx context.Context, i int) { arrived[i] = Take(ctx, a.World, incoming[i]) })
	return stable && stableAfter && !slices.Contains(done, false) && !slices.Contains(arrived, false)
}

// pendingGrants returns the pending transfers to the primary segment. stable is true if the query succeeded and no
// transfer to another segment is pending.
func (a Area) pendingGrants(ctx context.Context) (incoming []stock.Untaken, stable bool) {
	left, err := a.World.GrantsUntaken(ctx)
	stable = err == nil
	for _, g := range left {
		switch {
		case g.Event != a.Event:
		case g.To == a.Segments[0]:
			incoming = append(incoming, g)
		case slices.Contains(a.Segments, g.To):
			stable = false
		}
	}
	return incoming, stable
}
