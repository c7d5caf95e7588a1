package owner

import (
	"sync"
	"time"
)

// Clock estimates the ledger's time. Deadlines are shared between nodes and enforced by the database, so they all use
// the database's clock. Between readings, Clock advances with the process's monotonic clock; after the first reading it
// never goes backwards. It is safe for concurrent use.
type Clock struct {
	mu   sync.Mutex
	base time.Time     // ledger time at monotonic time 0
	off  time.Duration // error bound of base when it was measured
	read time.Duration // monotonic time of that measurement; 0 before the first
	last time.Time
}

// clockDrift is the assumed maximum drift per second between the monotonic clock and the ledger's (0.5%). The session
// deadline uses the same margin.
const clockDrift = time.Second / 200

// NewClock returns a Clock that uses local time until its first reading. start is the local time at monotonic time 0.
func NewClock(start time.Time) *Clock { return &Clock{base: start} }

// At returns the estimated ledger time at monotonic time mono.
func (c *Clock) At(mono time.Duration) time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.base.Add(mono)
	if c.read == 0 {
		return now // local time; must not become a lower bound for later results
	}
	if now.After(c.last) {
		c.last = now
	}
	return c.last
}

// Reading records a ledger timestamp and returns the resulting clock adjustment. The sent and received parameters are
// the monotonic times of the query and its response. A reading that agrees with the current estimate but is less
// precise is ignored.
func (c *Clock) Reading(sent, received time.Duration, ledger time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	half := (received - sent + 1) / 2
	base := ledger.Add(-sent - half)
	moved := base.Sub(c.base)
	aged := c.err(received)
	if c.read != 0 && half > aged && moved.Abs() <= half+aged {
		return 0
	}
	c.base, c.off, c.read = base, half, max(received, 1)
	return moved
}

// Error returns the error bound of At(mono). It is valid after the first reading, unless the ledger's clock has been
// stepped since.
func (c *Clock) Error(mono time.Duration) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err(mono)
}

func (c *Clock) err(mono time.Duration) time.Duration {
	return c.off + time.Duration(float64(mono-c.read)/float64(time.Second)*float64(clockDrift))
}
