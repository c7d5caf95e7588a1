package rooms_test

import (
	"errors"
	"testing"
	"time"

	"ticketrush/room"
)

// Neither the new device nor the old one learns of a handover before it is committed.
func TestHandoverIsReportedAfterCommit(t *testing.T) {
	t.Parallel()
	g := newSteadyNode(t)
	r := g.enter(g.client(), "spring", slowRoom)
	e := newEdge(t, "a", r)
	tid, rank := e.join(1)
	if _, err := r.Offer(t.Context(), room.Place{Tid: tid, Rank: rank}, room.Digest{1}, false); err != nil {
		t.Fatal(err)
	}
	tx, err := g.nodes[0].Ledger().SQL().BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`SELECT 1 FROM ledger.rooms WHERE room = 'spring' FOR UPDATE`); err != nil {
		t.Fatal(err)
	}
	taken, rejected := make(chan error, 1), make(chan error, 1)
	go func() {
		_, err := r.Handover(t.Context(), room.Digest{1}, room.Digest{2})
		taken <- err
	}()
	g.waitBlocked()
	go func() {
		_, err := r.Claim(t.Context(), room.Claim{Tid: tid, Rank: rank, Until: time.Now().Add(time.Minute)})
		rejected <- err
	}()
	select {
	case err := <-taken:
		t.Fatalf("handed over before it was stored: %v", err)
	case err := <-rejected:
		t.Fatalf("rejected before the commit: %v", err)
	case <-time.After(100 * time.Millisecond):
	}
	if err := tx.Rollback(); err != nil {
		t.Fatal(err)
	}
	if err := <-taken; err != nil {
		t.Error(err)
	}
	if err := <-rejected; !errors.Is(err, room.ErrHandedOver) {
		t.Errorf("the old device: %v", err)
	}
}
