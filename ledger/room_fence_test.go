package ledger_test

import (
	"errors"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// A stale owner cannot write after another node's claim, after its own release, or after the same session has reopened
// the room.
func TestStaleRoomOwnerIsFenced(t *testing.T) {
	t.Parallel()
	b := newRoomBench(t, database(t).DSN)
	stale := b.owner
	refused := func(what string) {
		t.Helper()
		if err := b.lane.Append(stale, b.next()); !errors.Is(err, ledger.ErrRoomLost) {
			t.Errorf("%s: an append gives %v", what, err)
		}
	}
	b.write()
	b.owner = b.open(b.session, b.epoch[testPart])
	refused("opened again by the same session")
	if err := b.lane.Compact(stale, 1, []byte("old"), b.now); !errors.Is(err, ledger.ErrRoomLost) {
		t.Errorf("a snapshot with a stale fence gives %v", err)
	}
	b.write()

	stale = b.owner
	if err := b.db.ReleaseParts(t.Context(), b.session,
		[]owner.PartRelease{{Part: testPart, Epoch: b.epoch[testPart]}}); err != nil {
		t.Fatal(err)
	}
	refused("released")
	other := b.openSession("n2", time.Minute)
	claimed, err := b.db.Claim(t.Context(), other, "n2", []stock.PartitionID{testPart})
	if err != nil || len(claimed) != 1 {
		t.Fatalf("claim: %+v, %v", claimed, err)
	}
	refused("claimed by another node")
	if _, err := b.db.RoomOpen(t.Context(), stale); !errors.Is(err, ledger.ErrRoomLost) {
		t.Errorf("the stale owner opens the room again: %v", err)
	}
	b.owner = b.open(other, claimed[0].Epoch)
	refused("opened by another node")
	if last := b.write(); last.Seq != 3 {
		t.Errorf("the new owner continues with batch %d", last.Seq)
	}
	b.wantBatches(0, 3)
	if _, err := b.db.RoomOpen(t.Context(), ledger.RoomOwner{Room: "autumn", Part: testPart, Session: other,
		Epoch: claimed[0].Epoch}); !errors.Is(err, ledger.ErrRoomLost) {
		t.Errorf("opening an unknown room: %v", err)
	}
}

// An append that waits for a concurrent claim is fenced by it, even though the append started first.
func TestRoomAppendDuringAClaim(t *testing.T) {
	t.Parallel()
	b := newRoomBench(t, database(t).DSN)
	other := b.openSession("n2", time.Minute)
	tx, err := b.db.SQL().BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`UPDATE ledger.part SET session = $1, epoch = epoch + 1 WHERE part = $2`, other,
		testPart); err != nil {
		t.Fatal(err)
	}
	outcome := make(chan error)
	go func() { outcome <- b.lane.Append(b.owner, b.next()) }()
	b.waitBlocked(1)
	if err := tx.Commit(); err != nil {
		t.Fatal(err)
	}
	if err := <-outcome; !errors.Is(err, ledger.ErrRoomLost) {
		t.Errorf("an append that waited for a claim gives %v", err)
	}
	b.wantBatches(0, 0)
}

// An append in flight blocks claims of its partition, but not appends of other rooms in it.
func TestRoomAppendBlocksClaim(t *testing.T) {
	t.Parallel()
	b := newRoomBench(t, database(t).DSN)
	tx, err := b.db.SQL().BeginTx(t.Context(), nil) // simulates another room's append
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	var owned bool
	if err := tx.QueryRow(`SELECT ledger.room_owned($1, $2, $3)`, testPart, b.session,
		b.epoch[testPart]).Scan(&owned); err != nil || !owned {
		t.Fatal(owned, err)
	}
	b.write()
	if err := b.db.SessionEnd(t.Context(), b.session); err != nil {
		t.Fatal(err)
	}
	other := b.openSession("n2", time.Minute)
	if claimed, err := b.db.Claim(t.Context(), other, "n2", []stock.PartitionID{testPart}); err != nil ||
		len(claimed) != 0 {
		t.Errorf("a partition is claimed from under an append: %+v, %v", claimed, err)
	}
	if err := tx.Rollback(); err != nil {
		t.Fatal(err)
	}
	if claimed, err := b.db.Claim(t.Context(), other, "n2", []stock.PartitionID{testPart}); err != nil ||
		len(claimed) != 1 {
		t.Errorf("after the append it cannot be claimed: %+v, %v", claimed, err)
	}
}

// Closing a lane aborts a hung append. Resending the batch resolves its outcome.
func TestRoomLaneClosedDuringAppend(t *testing.T) {
	t.Parallel()
	b := newRoomBench(t, database(t).DSN)
	tx, err := b.db.SQL().BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`SELECT 1 FROM ledger.part WHERE part = $1 FOR NO KEY UPDATE`, testPart); err != nil {
		t.Fatal(err)
	}
	batch, lane, outcome := b.next(), b.lane, make(chan error)
	go func() { outcome <- lane.Append(b.owner, batch) }()
	b.waitBlocked(1)
	if err := lane.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-outcome; !errors.Is(err, ledger.ErrUnknown) {
		t.Fatalf("the append gives %v, want ErrUnknown", err)
	}
	b.openRoomLane()
	// concurrent with the first, which is still running on the server
	go func() { outcome <- b.lane.Append(b.owner, batch) }()
	if err := tx.Rollback(); err != nil {
		t.Fatal(err)
	}
	if err := <-outcome; err != nil {
		t.Fatal(err)
	}
	b.seq++
	b.write()
	b.wantBatches(0, 2)
}

func TestRoomReplyLost(t *testing.T) {
	t.Parallel()
	cut, dsn := startLossyProxy(t, database(t).DSN)
	b := newRoomBench(t, dsn)
	batch := b.next()
	batch.Tids = make([]byte, 32)
	cut.armed.Store(true)
	if err := b.lane.Append(b.owner, batch); !errors.Is(err, ledger.ErrUnknown) {
		t.Fatalf("a lost response gives %v, want ErrUnknown", err)
	}
	b.openRoomLane()
	if err := b.lane.Append(b.owner, batch); err != nil {
		t.Fatal(err)
	}
	b.seq++
	b.write()
	if n := b.queryInt(`SELECT lobby FROM ledger.rooms`); n != 2 {
		t.Errorf("%d tids in the lobby, want 2", n)
	}
	b.wantBatches(0, 2)
}
