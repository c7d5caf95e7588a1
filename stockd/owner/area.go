package owner

import (
	"context"
	"errors"
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Area is an area with several segments, as any node sells it: it finds a segment with enough places, moves capacity
// between segments, and gathers what is free at the home.
type Area struct {
	World AreaWorld
	Event stock.EventID
	// Segments are all of the area, the home first.
	Segments []stock.SegmentNo
}

// AreaWorld is the cluster, as an Area asks it.
type AreaWorld interface {
	// Do runs a command at its owner.
	Do(ctx context.Context, cmd stock.Command) (stock.Answer, error)
	// GrantsUntaken reads the grants that nobody has taken.
	GrantsUntaken(ctx context.Context) ([]stock.Untaken, error)
	// NewGrant returns the id of a new grant.
	NewGrant() uuid.UUID
	// Reachable reports whether a partition has an owner that is alive, as far as this node has heard.
	Reachable(part stock.PartitionID) bool
	// Together makes n calls at once, and returns when all have returned.
	Together(ctx context.Context, n int, call func(ctx context.Context, i int))
	// Gather calls Area.Bring. Whoever asks while one gathering is under way waits for the next one, so that it began
	// after what they have seen, and shares it with all who came since.
	Gather(ctx context.Context, a Area) (whole bool)
}

// ErrAreaMoves means that a part of an area could not be asked, so nobody can say that nothing is free.
var ErrAreaMoves = errors.New("a part of the area is moving between nodes")

// gatherTries is how often an area is gathered for one wish, while something was not brought.
const gatherTries = 3

// Hold makes a hold: in one of the likely segments, or else at the home, once all that is free was brought there. So a
// party is not refused while its places lie apart, and "sold out" comes from the home alone, where the ledger has
// looked at all segments. command makes the command for a segment.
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

// HoldAtHome asks the home for what no segment has alone. worst is the refusal so far.
func (a Area) HoldAtHome(ctx context.Context, cmd stock.Command, worst stock.Answer) (stock.Answer, error) {
	for range gatherTries {
		whole := a.World.Gather(ctx, a)
		answer, err := a.World.Do(ctx, cmd)
		if err != nil || answer.Code != stock.CodeAllHeld {
			return answer, err
		}
		if worst = sooner(worst, answer); whole && !answer.Moving {
			return worst, nil
		}
	}
	return stock.Answer{}, ErrAreaMoves
}

// sooner is the refusal whose end is nearer.
func sooner(a, b stock.Answer) stock.Answer {
	if a.FreeEstimate == 0 || b.FreeEstimate > 0 && b.FreeEstimate < a.FreeEstimate {
		return b
	}
	return a
}

// Grant moves capacity: one owner gives it, another takes it. When that breaks off in between, whoever looks for what
// was left takes it; so nothing of it has to be tried again. done is whether the giver had nothing, or what it gave has
// arrived.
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

// Take credits a grant at the segment that it is for, and says whether it is there.
func Take(ctx context.Context, w AreaWorld, g stock.Untaken) bool {
	answer, err := w.Do(ctx, stock.Command{Kind: stock.KindGrantIn, Event: g.Event, Segment: g.To, Hold: g.ID,
		Other: g.From, Ask: stock.Ask{Quantity: g.Quantity}})
	return err == nil && answer.Code != stock.CodeBusy
}

// Bring is one gathering: it brings what is free in the other segments, or on its way from them, to the home. It is not
// whole when a segment could not be asked, nor when something was on its way between two others: that may have arrived
// behind our question.
func (a Area) Bring(ctx context.Context) (whole bool) {
	_, still := a.underWay(ctx)
	others := a.Segments[1:]
	done := make([]bool, len(others))
	a.World.Together(ctx, len(others), func(ctx context.Context, i int) {
		// what an unreachable one has free is not lost: it comes home when it has an owner again
		done[i] = a.World.Reachable(stock.PartitionOf(a.Event, others[i])) &&
			a.Grant(ctx, stock.Grant{From: others[i], To: a.Segments[0], Quantity: stock.All})
	})
	ours, after := a.underWay(ctx)
	arrived := make([]bool, len(ours)) // another node's, still on their way
	a.World.Together(ctx, len(ours), func(ctx context.Context, i int) { arrived[i] = Take(ctx, a.World, ours[i]) })
	return still && after && !slices.Contains(done, false) && !slices.Contains(arrived, false)
}

// underWay reads the grants for the home that are given and not taken; still is whether there are none for the other
// segments.
func (a Area) underWay(ctx context.Context) (ours []stock.Untaken, still bool) {
	left, err := a.World.GrantsUntaken(ctx)
	still = err == nil
	for _, g := range left {
		switch {
		case g.Event != a.Event:
		case g.To == a.Segments[0]:
			ours = append(ours, g)
		case slices.Contains(a.Segments, g.To):
			still = false
		}
	}
	return ours, still
}
