package ledger

import (
	"database/sql"
	"sync"
	"time"
)

const (
	yieldStep  = 2 // connections closed for each rejected dial
	yieldFloor = 2 // connections that the pool keeps
	yieldTime  = 10 * time.Second
)

// yieldingPool temporarily shrinks the request pool when the server has reached its connection limit, so that the
// session's probe and the flush connections can still connect.
type yieldingPool struct {
	pool *sql.DB
	size int

	mu      sync.Mutex // guards restore
	restore *time.Timer
}

// yield lowers the pool's size for yieldTime. Idle connections close at once, and busy ones when they are released.
func (y *yieldingPool) yield() {
	y.mu.Lock()
	defer y.mu.Unlock()
	stats := y.pool.Stats()
	y.pool.SetMaxOpenConns(min(stats.MaxOpenConnections, max(stats.OpenConnections-yieldStep, yieldFloor)))
	if y.restore != nil {
		y.restore.Stop()
	}
	y.restore = time.AfterFunc(yieldTime, func() {
		y.pool.SetMaxOpenConns(y.size)
		y.pool.SetMaxIdleConns(y.size)
	})
}
