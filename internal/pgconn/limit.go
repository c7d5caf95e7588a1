package pgconn

import (
	"context"
	"database/sql"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	yieldStep  = 2 // connections closed for each rejected dial
	yieldFloor = 2 // connections that the pool keeps
	yieldTime  = 10 * time.Second
	growEvery  = 100 * time.Millisecond // interval at which Pace allows one more connection
)

// Limit lowers the size of a pool: to let it grow gradually, and to yield connections when the server has
// reached its limit.
type Limit struct {
	pool *sql.DB
	size int

	mu      sync.Mutex // guards what follows
	restore *time.Timer
	yielded time.Time
}

// NewLimit returns the limit of a pool that was opened with the given size.
func NewLimit(pool *sql.DB, size int) *Limit { return &Limit{pool: pool, size: size} }

// Yield lowers the pool's size for yieldTime, so that the session's probe and the flush connections can still connect.
// Idle connections close at once, and busy ones when they are released.
func (p *Limit) Yield() {
	p.mu.Lock()
	defer p.mu.Unlock()
	stats := p.pool.Stats()
	p.pool.SetMaxOpenConns(min(stats.MaxOpenConnections, max(stats.OpenConnections-yieldStep, yieldFloor)))
	if p.restore != nil {
		p.restore.Stop()
	}
	p.yielded = time.Now()
	p.restore = time.AfterFunc(yieldTime, func() { p.set(p.size) })
}

// set changes the pool's size to n, or to its configured size if that is lower. It does nothing while the pool yields.
func (p *Limit) set(n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.yielded) >= yieldTime {
		p.pool.SetMaxOpenConns(min(n, p.size))
		p.pool.SetMaxIdleConns(min(n, p.size))
	}
}

// Pace keeps the pool's size one above its open connections, or above floor if that is more, until ctx ends. After a
// reset of the pool's group, it starts from floor again.
func (p *Limit) Pace(ctx context.Context, g *Group, floor int) {
	tick := time.NewTicker(growEvery)
	defer tick.Stop()
	var opening errgroup.Group
	opening.SetLimit(1)
	defer func() { _ = opening.Wait() }() // the pool's callers report an unavailable server
	for epoch := uint64(0); ctx.Err() == nil; {
		changed, state, open := g.Changed(), g.State(), floor
		if state.Confirmed && state.Epoch == epoch {
			open = max(open, p.pool.Stats().OpenConnections)
		}
		epoch = state.Epoch
		p.set(open + 1)
		if s := p.pool.Stats(); state.Confirmed && s.Idle == 0 && s.OpenConnections < s.MaxOpenConnections {
			opening.TryGo(func() error { return p.openOne(ctx) })
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-tick.C:
		}
	}
}

// openOne opens a connection, which the pool hands to a waiting caller. A higher limit alone wakes no caller.
func (p *Limit) openOne(ctx context.Context) error {
	conn, err := p.pool.Conn(ctx)
	if err != nil {
		return err
	}
	return conn.Close()
}
