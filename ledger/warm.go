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
const warmConnections = 4

// WarmPool opens a few pooled connections, and warms them one at a time. It writes nothing and locks no row.
func (l *DB) WarmPool(ctx context.Context) error {
	if err := l.group.Wait(ctx); err != nil {
		return err
	}
	return translateError(l.warmer().Fill(ctx))
}

// RefreshPool keeps the connections of WarmPool warm. Each call replaces at most one that will soon expire, and warms
// at most one, so call it about once a second.
func (l *DB) RefreshPool(ctx context.Context) error {
	if err := l.group.Wait(ctx); err != nil {
		return err
	}
	return translateError(l.warmer().Refresh(ctx, time.Now()))
}

func (l *DB) warmer() *pgconn.Warmer {
	return &pgconn.Warmer{Pool: l.pool, Connections: warmConnections, Lifetime: connectionLifetime, Warm: warmup.Pooled}
}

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
