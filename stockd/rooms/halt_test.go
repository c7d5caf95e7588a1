package rooms_test

import (
	"context"
	"testing"
	"time"

	"ticketrush/client"
	"ticketrush/internal/testkit"
	"ticketrush/room"
	"ticketrush/room/host"
)

const (
	beginHalt = `UPDATE ledger.identity SET halted_at = now(), halt_reason = 'flush 7 is missing';`
	endHalt   = `UPDATE ledger.identity SET halted_at = NULL, generation = generation + 1;`
)

func (g *gang) execSQL(statements string) {
	g.t.Helper()
	if _, err := g.nodes[0].Ledger().SQL().ExecContext(g.t.Context(), statements); err != nil {
		g.t.Fatal(err)
	}
}

func (e *edge) waitPhase(want room.Phase) {
	e.t.Helper()
	testkit.Until(e.t, "the edge sees the phase "+string(want), func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		return e.edge.Phase(time.Now()) == want
	})
}

func (e *edge) knownFence() uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.fence
}

// wantAdmission waits until a place gets its pass.
func (e *edge) wantAdmission(tid room.Tid, rank uint64) {
	e.t.Helper()
	ctx, cancel := context.WithTimeout(e.t.Context(), time.Minute)
	defer cancel()
	if _, ok := e.claim(ctx, tid, rank); !ok {
		e.t.Fatal("the visitor was not admitted")
	}
}

func TestHaltSuspendsAdmission(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	r := g.enter(g.client(), "spring", slowRoom)
	e := newEdge(t, "a", r)
	called, calledRank := e.join(1)
	e.waitForFrontier(t.Context(), calledRank)

	g.execSQL(beginHalt)
	e.waitPhase(room.PhasePaused)
	waiting, waitingRank := e.join(2)
	testkit.Until(t, "a claim and a direct admission are rejected", func() bool {
		claimed, claimErr := r.Claim(t.Context(), room.Claim{Tid: called, Rank: calledRank,
			Until: time.Now().Add(time.Second)})
		entered, admitErr := r.Admit(t.Context(), room.Entry{Tid: visitor(3), Presented: true})
		if claimed.Granted || entered.Outcome == room.OutcomeAdmitted {
			t.Fatalf("admitted during the halt: %+v, %+v", claimed, entered)
		}
		return claimErr == nil && admitErr == nil
	})

	g.execSQL(endHalt)
	e.wantAdmission(called, calledRank)
	e.wantAdmission(waiting, waitingRank)
}

// reopen makes the room's owner write until the edge sees a higher fence. The write fails if the ledger's fence
// differs, and the owner then reopens the room.
func reopen(t *testing.T, r *client.Room, e *edge) {
	t.Helper()
	known := e.knownFence()
	testkit.Until(t, "the edge follows a new owner", func() bool {
		_ = r.Change(t.Context(), host.Change{Action: "rate", Rate: 41, Reason: "test"})
		return e.knownFence() > known
	})
}

func TestEdgesFollowARolledBackRoom(t *testing.T) {
	t.Parallel()
	g := newGang(t, database(t), 1)
	r := g.enter(g.client(), "spring", slowRoom)
	e := newEdge(t, "a", r)
	g.execSQL(`CREATE TABLE public.backup AS SELECT * FROM ledger.rooms;
		UPDATE ledger.rooms SET fence = fence + 500`)
	reopen(t, r, e)

	g.execSQL(beginHalt + `
		UPDATE ledger.rooms r SET fence = b.fence, seq = b.seq, digest = b.digest, entries = b.entries FROM public.backup b;
		SET LOCAL session_replication_role = replica;
		DELETE FROM ledger.room_batches WHERE seq > (SELECT seq FROM public.backup);
		DELETE FROM ledger.room_log WHERE n >= (SELECT entries FROM public.backup)`)
	reopen(t, r, e)
	e.waitPhase(room.PhasePaused)
	tid, rank := e.join(1)
	g.execSQL(endHalt)
	e.wantAdmission(tid, rank)
}
