package pgconn

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/lib/pq"
)

// cancelGrace is how long a call may continue after its context was cancelled. Most statements finish within this time,
// so the connection and its prepared statements usually survive a client's disconnect.
const cancelGrace = 500 * time.Millisecond

// errStale makes database/sql retry on another connection. It is returned only before anything was sent.
var errStale = unavailable(driver.ErrBadConn)

type withoutTimeoutKey struct{}

// WithoutTimeout exempts calls, and all statements of a transaction begun with the context, from Options.Timeout.
func WithoutTimeout(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutTimeoutKey{}, true)
}

// call is the state of the call in flight on a connection. A query is in flight until its rows are closed.
type call struct {
	unwatch func() bool // nil if the context cannot be cancelled
	limited bool        // the socket may have a deadline

	mu        sync.Mutex // guards what follows against the context's callback
	number    uint64
	cancelled bool
}

// begin starts a call. It enforces the context through socket deadlines, because lib/pq would cancel the statement if
// it received the context.
func (c *conn) begin(ctx context.Context) error {
	if !c.IsValid() {
		return errStale
	}
	deadline, limited := ctx.Deadline()
	now := time.Now()
	if err := ctx.Err(); err != nil {
		return unavailable(err)
	}
	if limited && !deadline.After(now) {
		return unavailable(context.DeadlineExceeded)
	}
	if timeout := c.socket.owner.Timeout; !limited && timeout > 0 && !c.exempt(ctx) {
		deadline, limited = now.Add(timeout), true
	}
	if limited || c.call.limited {
		_ = c.socket.SetDeadline(deadline) // fails only on a closed socket, and so does the call
	}
	c.call.limited = limited
	if ctx.Done() != nil {
		c.watch(ctx, deadline)
	}
	for _, closed := range c.closedStatements {
		_ = closed.Close() // a broken connection fails the call itself
	}
	c.closedStatements = nil
	return nil
}

func (c *conn) exempt(ctx context.Context) bool {
	return ctx.Value(withoutTimeoutKey{}) != nil || c.tx != nil && c.tx.Value(withoutTimeoutKey{}) != nil
}

// watch shortens the socket's deadline to the grace period if ctx is cancelled during the call.
func (c *conn) watch(ctx context.Context, deadline time.Time) {
	number := c.call.number
	c.call.limited = true
	c.call.unwatch = context.AfterFunc(ctx, func() {
		c.call.mu.Lock()
		defer c.call.mu.Unlock()
		end := time.Now().Add(c.socket.owner.group.grace)
		if c.call.number == number && (deadline.IsZero() || end.Before(deadline)) {
			c.call.cancelled = true
			_ = c.socket.SetDeadline(end)
		}
	})
}

// end finishes a call and returns its classified error.
func (c *conn) end(err error) error {
	err = c.classify(err)
	if c.call.unwatch != nil {
		c.call.unwatch()
		c.call.unwatch = nil
		c.call.mu.Lock()
		c.call.number++
		c.call.cancelled = false
		c.call.mu.Unlock()
	}
	return err
}

// classify returns the error for the caller, and closes the socket or resets the group if the connection is unusable.
// The result never wraps driver.ErrBadConn, because database/sql would then retry the statement.
func (c *conn) classify(err error) error {
	if err == nil {
		return nil
	}
	s := c.socket
	failure := s.failure.Load()
	switch {
	case s.aborted.Load() != nil:
	case failure != nil && errors.Is(*failure, os.ErrDeadlineExceeded):
		c.expire()
	case failure != nil:
		c.failGroup(*failure)
	case errors.Is(err, driver.ErrBadConn) || !c.inner.IsValid():
		c.failGroup(errSessionEnded)
	case pq.As(err, "25006") != nil: // read_only_sql_transaction
		c.failGroup(fmt.Errorf("%w: %w", errReadOnly, err))
	default:
		return err
	}
	return unavailable(*s.aborted.Load())
}

var errSessionEnded = errors.New("the server ended the session")

// expire closes the socket of a call that has exceeded its deadline or its grace period.
func (c *conn) expire() {
	c.call.mu.Lock()
	cancelled := c.call.cancelled
	c.call.mu.Unlock()
	cause := context.DeadlineExceeded
	if cancelled {
		cause = context.Canceled
	}
	s := c.socket
	s.abort(fmt.Errorf("no response from Postgres: %w", cause))
	if s.owner.Probe && !cancelled {
		s.owner.abandoned.Store(c.pid)
		s.owner.group.resetEpoch(s.epoch, errors.New("the primary did not respond to the probe in time"))
	}
}

// failGroup handles an unexpected failure of this connection. The server may have failed over, so it closes all
// connections of the Group, unless they were already reset since this one was opened.
func (c *conn) failGroup(cause error) {
	cause = fmt.Errorf("a connection to Postgres broke: %w", cause)
	c.socket.abort(cause)
	c.socket.owner.group.resetEpoch(c.socket.epoch, cause)
}
