package pgconn

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"math/rand/v2"
	"slices"
	"time"
)

// Warmer keeps the most recently used connections of a pool warm, and replaces them before they expire. A new Postgres
// backend has empty catalog caches, so its first statements are many times slower than later ones.
type Warmer struct {
	// Pool must come from Group.Open.
	Pool *sql.DB
	// Connections is the number of connections to keep open and warm.
	Connections int
	// Reserve is the number of the pool's connections that the warmer leaves to other callers. It uses at least one.
	Reserve int
	// Lifetime is the pool's maximum connection lifetime. A connection is replaced at a random point between 50 and 90 %
	// of it, so that connections that were opened together are not replaced together.
	Lifetime time.Duration
	// Warm runs typical statements on a connection. It is called once for each, even if it fails.
	Warm func(context.Context, *sql.Conn) error
}

// Fill warms the connections one at a time, until all are warm or one fails.
func (w *Warmer) Fill(ctx context.Context) error {
	for range w.Connections {
		if warmed, err := w.warmOne(ctx); err != nil || !warmed {
			return err
		}
	}
	return nil
}

// Refresh closes at most one connection that is due for replacement, and then warms at most one.
func (w *Warmer) Refresh(ctx context.Context, now time.Time) error {
	due, err := w.find(ctx, func(c *conn) bool {
		if c.replaceAt.IsZero() {
			c.replaceAt = c.opened.Add(w.Lifetime/2 + rand.N(w.Lifetime*2/5))
		}
		return !now.Before(c.replaceAt)
	})
	if err != nil {
		return err
	}
	if due != nil {
		_ = due.Raw(func(any) error { return driver.ErrBadConn }) // makes the pool close it, and does not reset the group
	}
	_, err = w.warmOne(ctx)
	return err
}

func (w *Warmer) warmOne(ctx context.Context) (warmed bool, err error) {
	cold, err := w.find(ctx, func(c *conn) bool {
		wasCold := !c.warm
		c.warm = true
		return wasCold
	})
	if cold == nil {
		return false, err
	}
	defer cold.Close()
	return true, w.Warm(ctx, cold)
}

// find returns the first of the connections that matches, or nil, and opens those that are missing. The pool hands out
// only its most recently used connection, so find borrows one after the other. It stops at the reserve, so that
// requests do not wait for the borrowed ones.
func (w *Warmer) find(ctx context.Context, matches func(*conn) bool) (*sql.Conn, error) {
	var borrowed []*sql.Conn
	defer func() {
		for _, c := range slices.Backward(borrowed) { // restores the pool's order
			_ = c.Close()
		}
	}()
	for range w.Connections {
		if stats := w.Pool.Stats(); len(borrowed) > 0 && stats.InUse+w.Reserve >= stats.MaxOpenConnections {
			break
		}
		c, err := w.Pool.Conn(ctx)
		if err != nil {
			return nil, err
		}
		found := false
		_ = c.Raw(func(inner any) error { // fails only if c is closed
			found = matches(inner.(*conn))
			return nil
		})
		if found {
			return c, nil
		}
		borrowed = append(borrowed, c)
	}
	return nil, nil
}
