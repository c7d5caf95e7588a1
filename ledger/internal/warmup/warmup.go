// Package warmup has the statements that fill the caches of a new Postgres backend. They write nothing and lock no row,
// at every format level and during a halt.
package warmup

import (
	"context"
	"database/sql"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// Handover runs the statements that release, claim and load partitions, with empty arguments.
func Handover(ctx context.Context, conn *sql.Conn) error {
	return rollBack(ctx, conn, func(q *db.Queries) []statement {
		return []statement{
			func() (any, error) { return q.PartRelease(ctx, 0, nil, nil, nil, nil) },
			func() (any, error) { return q.PartLock(ctx, nil) },
			func() (any, error) { return q.PartClaim(ctx, 0, nil, "") },
			func() (any, error) { return q.SegmentsOfParts(ctx, nil) },
			func() (any, error) { return q.SeatsOfSegments(ctx, nil, nil) },
			func() (any, error) { return q.AreaAllocations(ctx, nil, nil) },
			func() (any, error) { return q.HoldsOfSegments(ctx, nil, nil, nil) },
			func() (any, error) { return q.LastUnits(ctx, nil, nil) },
			func() (any, error) { return q.QuarantineOfEvents(ctx, nil) },
		}
	})
}

// Purchase runs the statements of a purchase with empty arguments. It omits those that write postings, because they
// lock the business day even then.
func Purchase(ctx context.Context, conn *sql.Conn) error {
	return rollBack(ctx, conn, func(q *db.Queries) []statement {
		return []statement{
			func() (any, error) { return q.APIKeysFind(ctx, nil, nil) },
			func() (any, error) { return q.OrdersRead(ctx, nil, nil) },
			func() (any, error) { return nil, q.ContactsInsert(ctx, db.ContactsInsertParams{}) },
			func() (any, error) { return q.PaymentsBeginTogether(ctx, []uuid.UUID{}, nil, nil, nil) },
			func() (any, error) { return nil, q.PaymentsCreate(ctx, db.PaymentsCreateParams{}) },
			func() (any, error) { return q.OrdersPaid(ctx, nil) },
		}
	})
}

type statement func() (any, error)

// rollBack runs statements in a transaction that it does not commit.
func rollBack(ctx context.Context, conn *sql.Conn, statements func(*db.Queries) []statement) error {
	tx, err := conn.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	for _, run := range statements(db.New(tx)) {
		if _, err := run(); err != nil {
			return err
		}
	}
	return tx.Rollback()
}

// flushes lists the operations of each warm-up flush, most urgent first. Each operation is in a partition of its own,
// because ledger.flush has separate statements for one partition and for several.
var flushes = [][]stock.Kind{
	{stock.KindHold},
	{stock.KindHold, stock.KindRelease},
	{stock.KindOrder, stock.KindPin},
	{stock.KindSell, stock.KindRefund},
	{stock.KindLeg, stock.KindUnleg},
	{stock.KindGrantOut, stock.KindAllot},
}

// Flush returns the batch of a warm-up flush, counted from 0, or nil after the last one.
//
// No partition ever has the batch's session, epoch or sequence number, so the fence rejects it. ledger.flush still runs
// the statements for its kinds of operation, but they match no row.
func Flush(n int) *owner.Batch {
	if n >= len(flushes) {
		return nil
	}
	batch := &owner.Batch{Session: -1}
	for i, kind := range flushes[n] {
		op := &stock.Op{Kind: kind, Area: i == 0, Leg: kind == stock.KindLeg || kind == stock.KindUnleg,
			Request: stock.Request{Key: uuid.Max}, Quotas: []stock.Quota{{}}, Moves: []stock.SeatTransition{{}}}
		if kind == stock.KindOrder {
			op.NewOrder = &stock.NewOrder{Lines: []stock.OrderLine{{}}}
		}
		batch.Works = append(batch.Works, owner.Work{Part: stock.PartitionID(i), Epoch: -1, Seq: -1, Ops: []*stock.Op{op}})
	}
	return batch
}
