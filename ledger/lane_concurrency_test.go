package ledger_test

import (
	"errors"
	"sync"
	"testing"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/stock"
)

// Closing a lane aborts a hung flush. Its outcome is unknown until the batch is resent.
func TestLaneClosedDuringFlush(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	tx, err := b.db.SQL().BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Exec(`SELECT 1 FROM ledger.part WHERE part = $1 FOR NO KEY UPDATE`, testPart); err != nil {
		t.Fatal(err)
	}
	_, h := b.hold(seatID(0))
	f := b.batch(h)
	lane := b.lane
	failed := make(chan error)
	go func() {
		_, err := lane.Flush(f)
		failed <- err
	}()
	b.waitBlocked(1)
	if err := lane.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-failed; !errors.Is(err, ledger.ErrUnknown) {
		t.Fatalf("the flush gives %v, want ErrUnknown", err)
	}
	if err := tx.Rollback(); err != nil {
		t.Fatal(err)
	}
	b.openLane()
	b.want(b.send(f), applied) // the first attempt may have committed
	b.wantClean()
	if _, err := lane.Flush(b.batch(h)); !errors.Is(err, ledger.ErrUnknown) {
		t.Errorf("a flush on a closed lane gives %v", err)
	}
}

// Two owners that serve the same buyers concurrently enforce limits exactly, without deadlocks.
func TestLimitsAcrossConcurrentLanes(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	b.exec(`UPDATE ledger.part SET session = $1, epoch = 1 WHERE part BETWEEN 200 AND 203`, b.session)
	b.exec(`INSERT INTO ledger.part_epochs(part, epoch, session, start_seq) SELECT p, 1, $1, 0
		FROM generate_series(200, 203) p`, b.session)
	b.exec(`INSERT INTO ledger.segments(event, segment, part, section, name, area, score, home, opened, capacity)
		SELECT $1, 10 + i, 200 + i, 'F', 'zone ' || i, true, 0, 10 + i, 5000, 5000 FROM generate_series(0, 3) i`, b.event)
	buyers := []uuid.UUID{uuid.New(), uuid.New(), uuid.New()}
	const limit, rounds = 7, 25
	var wg sync.WaitGroup
	for part := range stock.PartitionID(4) {
		lane, err := b.db.OpenLane(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { lane.Close() })
		wg.Go(func() { b.race(lane, part, buyers, limit, rounds) })
	}
	wg.Wait()
	if n := b.queryInt(`SELECT count(*) FROM ledger.quota WHERE n > $1`, limit); n != 0 {
		t.Errorf("%d buyers are over their limit", n)
	}
	if n := b.queryInt(`SELECT sum(n) FROM ledger.quota`); n < 3*(limit-2) {
		t.Errorf("the buyers have %d in all: they could not use their limits", n)
	}
	b.wantClean()
}
