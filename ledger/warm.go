package ledger

import (
	"context"
	"fmt"
	"time"

	"ticketrush/internal/pgconn"
	"ticketrush/ledger/internal/flushenc"
	"ticketrush/ledger/internal/warmup"
)

// warmConnections is the number of pooled connections that are kept warm. Batching lets a few serve most requests.
const warmConnections = 3

// WarmPool opens a few pooled connections, and warms them one at a time. It writes nothing and locks no row.
func (l *DB) WarmPool(ctx context.Context) error {
	return l.eachWarmer(ctx, func(w *pgconn.Warmer) error { return w.Fill(ctx) })
}

// RefreshPool keeps the connections of WarmPool warm. In each pool, it replaces at most one that will soon expire, and
// warms at most one, so call it about once a second.
func (l *DB) RefreshPool(ctx context.Context) error {
	return l.eachWarmer(ctx, func(w *pgconn.Warmer) error { return w.Refresh(ctx, time.Now()) })
}

func (l *DB) eachWarmer(ctx context.Context, f func(*pgconn.Warmer) error) error {
	err := l.group.Wait(ctx)
	if err == nil && l.handover != l {
		err = f(&pgconn.Warmer{Pool: l.handover.pool, Connections: handoverConnections, Lifetime: connectionLifetime,
			Warm: warmup.Handover})
	}
	if err == nil {
		err = f(&pgconn.Warmer{Pool: l.pool, Connections: warmConnections, Reserve: 1, Lifetime: connectionLifetime,
			Warm: warmup.Purchase})
	}
	return translateError(err)
}

// PacePool lets the pool grow by only one connection at a time, until ctx ends. After a reset it starts again from a
// few. Otherwise each stall would open all connections at once, and their cold backends would prolong it.
func (l *DB) PacePool(ctx context.Context) { l.limit.Pace(ctx, l.group, warmConnections) }

// Warm makes Postgres compile and plan a part of ledger.flush, which the lane's first batches would otherwise wait for.
// It writes nothing and locks no row. Call it until done is true; batches may be flushed in between. Like Flush, it
// ends early only if the lane is closed.
func (lane *Lane) Warm() (done bool, err error) {
	batch := warmup.Flush(lane.warmUps)
	if batch == nil {
		return true, nil
	}
	lane.warmUps++
	args, err := flushenc.Arguments(batch)
	if err == nil {
		err = lane.call(args, new([]byte))
	}
	if err != nil {
		return false, fmt.Errorf("warm a flush connection: %w", err)
	}
	return false, nil
}
