package rooms_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/internal/testkit"
	"ticketrush/room"
	"ticketrush/room/host"
)

// The room admits visitors in order of arrival, regardless of their edge, and never exceeds its slots.
func TestTwoEdgesShareAQueue(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 3)
	r := g.enter(g.client(), "spring", room.Settings{Rate: 200, MaxActive: 6, PassLife: time.Minute,
		Grace: time.Millisecond})
	edges := []*edge{newEdge(t, "a", r), newEdge(t, "b", g.client().Room("spring"))}
	type place struct {
		tid  room.Tid
		rank uint64
		at   *edge
	}
	var queue []place
	for i := range 12 {
		e := edges[i%2]
		tid, rank := e.join(i)
		queue = append(queue, place{tid, rank, e})
		e.wait(2 * time.Millisecond) // fixes the order of arrival
	}
	inside := map[room.Tid]room.Session{}
	for _, p := range queue[:6] {
		s, ok := p.at.claim(t.Context(), p.tid, p.rank)
		if !ok || s.Rank != p.rank {
			t.Fatalf("claim of %v: %+v, %v", p.tid, s, ok)
		}
		inside[p.tid] = s
	}
	for _, p := range queue[6:] {
		claimed, err := p.at.owner.Claim(t.Context(), room.Claim{Tid: p.tid, Rank: p.rank,
			Until: time.Now().Add(50 * time.Millisecond)})
		if err != nil || claimed.Granted {
			t.Errorf("claim with all 6 slots taken = %+v, %v, want no grant", claimed, err)
		}
	}
	// A visitor claims again at the other edge, renews and leaves. The next visitor gets the slot.
	first := queue[0]
	again, err := edges[1].owner.Claim(t.Context(), room.Claim{Tid: first.tid, Rank: first.rank,
		Until: time.Now().Add(time.Second)})
	same := inside[first.tid]
	same.TurnEnds = again.Session.TurnEnds // depends on other visitors
	if err != nil || !again.Granted || again.Session != same {
		t.Errorf("the same claim at another edge: %+v, %v", again, err)
	}
	renewed, err := r.Renew(t.Context(), first.tid, 0, 0)
	if err != nil || renewed.Renewal != 1 {
		t.Errorf("renew: %+v, %v", renewed, err)
	}
	more, err := r.MoreTime(t.Context(), first.tid, renewed.Renewal)
	soonest := same.Admitted + room.MoreTime.Milliseconds()
	if err != nil || more.Renewal != 2 || !more.More || more.TurnEnds != 0 && more.TurnEnds < soonest {
		t.Errorf("more time: %+v, %v", more, err)
	}
	if err := r.Leave(t.Context(), first.tid); err != nil {
		t.Error(err)
	}
	if _, err := r.Renew(t.Context(), first.tid, 1, 0); !errors.Is(err, room.ErrNotInside) {
		t.Errorf("Renew after Leave = %v, want ErrNotInside", err)
	}
	if _, ok := queue[6].at.claim(t.Context(), queue[6].tid, queue[6].rank); !ok {
		t.Error("the next visitor did not get the freed slot")
	}
	g.wantRooms("spring", 6)
}

// wait sleeps while the edge keeps syncing.
func (e *edge) wait(d time.Duration) {
	select {
	case <-time.After(d):
	case <-e.t.Context().Done():
	}
}

// wantRooms checks that every node lists the room with its owner's state.
func (g *gang) wantRooms(name string, inside int) {
	g.t.Helper()
	owner := g.ownerOf(name)
	for _, m := range g.alive() {
		testkit.Until(g.t, "the room list on "+m.ID(), func() bool {
			all, err := m.Rooms.List(g.t.Context())
			return err == nil && len(all) == 1 && all[0].Room == name && all[0].Owner == owner.ID() && all[0].Inside == inside &&
				all[0].NotReady == "" && len(all[0].Edges) == 2
		})
	}
}

func TestEnterReportsDifferingSettings(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	c := g.client()
	if _, err := c.Room("spring").Describe(t.Context()); !errors.Is(err, client.ErrNoRoom) {
		t.Errorf("a room that was never created: %v", err)
	}
	first := room.Settings{Rate: 5, MaxActive: 10, OpensAt: time.Now().Add(time.Hour).Truncate(time.Second)}
	entered, err := c.Room("spring").Enter(t.Context(), first)
	if err != nil || !entered.Created || len(entered.Differences) != 0 || entered.Number == 0 {
		t.Fatalf("entered: %+v, %v", entered, err)
	}
	other := first
	// grace is set explicitly to its default
	other.Rate, other.Grace, other.OpensAt = 6, 5*time.Second, first.OpensAt.In(time.FixedZone("elsewhere", 7200))
	entered, err = c.Room("spring").Enter(t.Context(), other)
	want := client.RoomDifference{Setting: "rate", Asked: "6", InForce: "5"}
	if err != nil || entered.Created || len(entered.Differences) != 1 || entered.Differences[0] != want ||
		entered.Settings.Rate != 5 {
		t.Errorf("second Enter = %+v, %v; want the difference %+v", entered, err, want)
	}
	for what, wrong := range map[string]room.Settings{"negative rate": {Rate: -1},
		"pass TTL over a day": {PassLife: 25 * time.Hour}} {
		if _, err := c.Room("summer").Enter(t.Context(), wrong); !errors.Is(err, client.ErrRoomSettings) {
			t.Errorf("%s: %v", what, err)
		}
	}
	if _, err := c.Room("not a name").Enter(t.Context(), first); !errors.Is(err, client.ErrRoomRequest) {
		t.Errorf("invalid room name: %v", err)
	}
	if _, err := c.Room("summer").Sync(t.Context(), &room.Report{Edge: "a"}); !errors.Is(err, client.ErrNoRoom) {
		t.Errorf("sync with an unknown room: %v", err)
	}
}

// Every error of a room reaches the client as the same Go error.
func TestErrorsRoundTripToClient(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	r := g.enter(g.client(), "spring", room.Settings{Rate: 100})
	e := newEdge(t, "a", r)
	tid, rank := e.join(1)
	if _, ok := e.claim(t.Context(), tid, rank); !ok {
		t.Fatal("no pass")
	}
	ctx := t.Context()
	if _, err := r.Sync(ctx, &room.Report{Edge: "a", Incarnation: 1}); !errors.Is(err, room.ErrEdgeTwice) {
		t.Errorf("another process with the edge's name: %v", err)
	}
	if _, err := r.Sync(ctx, &room.Report{Edge: ""}); !errors.Is(err, room.ErrReport) {
		t.Errorf("a report without a name: %v", err)
	}
	if _, err := r.Renew(ctx, visitor(2), 0, 0); !errors.Is(err, room.ErrNotInside) {
		t.Errorf("renewal for a visitor who is not admitted: %v", err)
	}
	if _, err := r.Renew(ctx, tid, 7, 0); !errors.Is(err, room.ErrOldPass) {
		t.Errorf("renewal with a wrong renewal number: %v", err)
	}
	if err := r.Ban(ctx, tid, time.Now().Add(time.Hour)); err != nil {
		t.Error(err)
	}
	if _, err := r.Claim(ctx, room.Claim{Tid: tid, Rank: rank, Until: time.Now().Add(time.Second)}); !errors.Is(err,
		room.ErrBanned) {
		t.Errorf("claim by a removed visitor: %v", err)
	}
	if _, err := r.Redeem(ctx, tid, 9, 1); !errors.Is(err, room.ErrCodeUnknown) {
		t.Errorf("a code that was never issued: %v", err)
	}
	if first, err := r.IssueCodes(ctx, 3, "guests"); err != nil || first != 1 {
		t.Errorf("codes: %d, %v", first, err)
	}
	place, err := r.Redeem(ctx, tid, 1, 1)
	if again, err2 := r.Redeem(ctx, tid, 1, 1); err != nil || err2 != nil || place == 0 || again != place {
		t.Errorf("Redeem twice = %d and %d (errors %v, %v), want the same rank", place, again, err, err2)
	}
	if _, err := r.Redeem(ctx, visitor(3), 1, 1); !errors.Is(err, room.ErrCodeUsed) {
		t.Errorf("a code that was used: %v", err)
	}
	if _, err := r.Receipt(ctx, tid); !errors.Is(err, host.ErrNoDraw) {
		t.Errorf("a receipt without a draw: %v", err)
	}
	if err := r.Drawn(ctx, &failingWriter{t}); !errors.Is(err, host.ErrNoDraw) {
		t.Errorf("Drawn without a draw: %v", err)
	}
	var change *host.InvalidChange
	if err := r.Change(ctx, host.Change{Action: "dance", Reason: "test"}); !errors.As(err, &change) || !change.Unknown {
		t.Errorf("unknown action: %v", err)
	}
	if err := r.Change(ctx, host.Change{Action: "pause"}); !errors.As(err, &change) || change.Unknown {
		t.Errorf("action without a reason: %v", err)
	}
	if err := r.Change(ctx, host.Change{Action: "pause", Reason: "test"}); err != nil {
		t.Error(err)
	}
	testkit.Until(t, "a pause", func() bool {
		state, err := r.Describe(ctx)
		return err == nil &&
			state.Phase == room.PhasePaused
	})
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	if err := r.Leave(cancelled, tid); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled request: %v", err)
	}
}

// failingWriter fails the test if anything is written to it.
type failingWriter struct{ t *testing.T }

func (f *failingWriter) Write([]byte) (int, error) {
	f.t.Error("unexpected write")
	return 0, errors.New("no")
}
