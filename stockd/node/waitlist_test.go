package node

import (
	"testing"

	"github.com/google/uuid"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/returns"
	"ticketrush/stockd/stock"
)

// All nodes share one waitlist, and the event node tracks stock that other nodes own.
func TestWaitlistAcrossThreeNodes(t *testing.T) {
	t.Parallel()
	g := newStableGang(t, database(t), 3)
	e := g.putOnSale("returns", 1, 1, 6)
	var holds []stock.Command
	for range 3 {
		holds = append(holds, newHold(e, 1, 2))
		g.mustDo(g.nodes[0], holds[len(holds)-1])
	}
	send := func(m *member, rank uint64, kind returns.MessageKind, hold uuid.UUID) (turn returns.Turn) {
		t.Helper()
		request := returns.Request{Categories: 1, Quantity: 2, Together: true}
		msg := returns.Message{Say: kind, Hold: hold, Asker: returns.Asker{
			Tid: uuid.UUID{15: byte(rank)}, Edition: 1, Rank: rank, Wish: request,
		}}
		testkit.Until(t, "a response from the event node", func() (known bool) { // the request has a short timeout
			turn, known = m.Turn(t.Context(), e.Number, msg)
			return known
		})
		return turn
	}
	for _, m := range g.nodes {
		if m.Awaited(e.Number) != 0 {
			t.Error("Awaited != 0 with an empty waitlist")
		}
	}
	send(g.nodes[0], 2, returns.Refused, uuid.Nil)
	if turn := send(g.nodes[1], 1, returns.Refused, uuid.Nil); turn.Position != 1 || turn.NextAsk != 5 || turn.Allowed {
		t.Errorf("rank 1: got %+v, want position 1, not allowed", turn)
	}
	for _, m := range g.nodes {
		testkit.Until(t, "all nodes know the awaited category", func() bool { return m.Awaited(e.Number) == 1 })
	}
	g.mustDo(g.nodes[1], releaseOf(holds[0]))
	if turn := send(g.nodes[2], 2, returns.Asks, uuid.Nil); turn.Allowed || turn.Position != 2 {
		t.Errorf("rank 2: got %+v, want position 2, not allowed", turn)
	}
	if turn := send(g.nodes[0], 1, returns.Asks, uuid.Nil); !turn.Allowed {
		t.Errorf("rank 1 after the release: got %+v, want allowed", turn)
	}
	mine := newHold(e, 1, 2)
	g.mustDo(g.nodes[0], mine)
	send(g.nodes[0], 1, returns.Got, mine.Hold)
	g.mustDo(g.nodes[2], releaseOf(mine)) // unpaid
	if turn := send(g.nodes[1], 1, returns.Asks, uuid.Nil); turn.Allowed || turn.Position != 2 {
		t.Errorf("a visitor who did not pay is not last: %+v", turn)
	}
	testkit.Until(t,
		"the next visitor may hold the seats", func() bool { return send(g.nodes[2], 2, returns.Asks, uuid.Nil).Allowed })
}
