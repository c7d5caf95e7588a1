package ledger_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/owner"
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

// waitBlocked returns once the given number of connections are waiting for a lock.
func (b *bench) waitBlocked(connections int) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.t.Context(), 20*time.Second)
	defer cancel()
	for {
		var n int
		if err := b.db.SQL().QueryRowContext(ctx,
			`SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'`).Scan(
			&n); err != nil {
			b.t.Fatal(err)
		}
		if n >= connections {
			return
		}
	}
}

// race holds units for all buyers in its own order, and occasionally releases them.
func (b *bench) race(lane *ledger.Lane, part stock.PartitionID, buyers []uuid.UUID, limit int32, rounds int) {
	segment := stock.SegmentNo(10 + part)
	unit := int32(0)
	live := map[uuid.UUID]stock.Op{}
	for round := range rounds {
		var ops []stock.Op
		for i := range buyers {
			buyer := buyers[(i+int(part)+round)%len(buyers)]
			id := uuid.New()
			h := stock.Op{Kind: hold, Event: b.event, Segment: segment, Area: true, Hold: id, Generation: 1, Quantity: 2,
				Deadline: b.now.Add(time.Minute).UnixMilli(), MaxExpires: b.now.Add(time.Minute).UnixMilli(),
				Quotas: []stock.Quota{{Dimension: 1, Key: buyer, Limit: limit}, {Dimension: 2, Key: buyer, Limit: limit + 3}}}
			for range 2 {
				unit++
				h.Moves = append(h.Moves, stock.SeatTransition{Seat: stock.NewSeatID(segment, unit), Ver: 1, From: available,
					To: held})
			}
			ops = append(ops, h)
		}
		if round%3 == 2 {
			for id, h := range live {
				r := h
				r.Kind, r.Moves = release, nil
				for _, m := range h.Moves {
					r.Moves = append(r.Moves, stock.SeatTransition{Seat: m.Seat, Ver: 2, From: held, To: available})
				}
				ops = append(ops, r)
				delete(live, id)
				break
			}
		}
		f := &owner.Batch{ID: uuid.New(), Session: b.session, Now: b.now.UnixMilli(),
			Works: []owner.Work{{Part: 200 + part, Epoch: 1, Seq: int64(round) + 1, Ops: pointers(ops)}}}
		results, err := lane.Flush(f)
		if err != nil || results[0].Fenced {
			b.t.Errorf("partition %d round %d: %+v, %v", part, round, results, err)
			return
		}
		for i, op := range ops {
			switch outcome := results[0].Outcomes[i]; {
			case outcome == applied && op.Kind == hold:
				live[op.Hold] = op
			case outcome != applied && (op.Kind != hold || outcome < stock.OutcomeLimit(1, 0)):
				b.t.Errorf("partition %d round %d: operation %d gives %d", part, round, i, outcome)
			}
		}
	}
}
