// Package pgconn wraps lib/pq so that a process survives a Postgres failover without acknowledging unreplicated work.
//
// All connections of a Group reach the same server process of one primary. When a connection breaks, the group closes
// them all and starts a new epoch (a generation of connections). Statements are never retried. They are never cancelled
// either, because cancelling a commit that waits for a synchronous standby makes the commit visible. If a call exceeds
// its deadline, its socket is closed and its outcome is unknown.
package pgconn

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// ErrUnavailable means that Postgres cannot be reached or does not accept work. A write may still have been committed.
var ErrUnavailable = errors.New("the ledger is not available")

var (
	errUnconfirmed = errors.New("the node has not yet confirmed its connection to the primary")
	errStarting    = errors.New("the node is starting")
	errClosed      = errors.New("the connection was closed")
)

// confirmationWait is the longest time that a call waits for Group.Confirm to allow connections again after a reset.
const confirmationWait = 2 * time.Second

func unavailable(cause error) error { return fmt.Errorf("%w: %w", ErrUnavailable, cause) }

// Server identifies a running Postgres primary. The value changes when the server restarts.
type Server struct {
	Timeline string // "system identifier/timeline", or "" if the server hides them
	Started  string // the postmaster's start time in UTC
}

func (s Server) String() string { return fmt.Sprintf("%q (started %s)", s.Timeline, s.Started) }

// State is a snapshot of a Group: its epoch (a counter that each reset increments), whether all pools may connect in
// that epoch, and the server that they use.
type State struct {
	Epoch     uint64
	Confirmed bool
	Server    Server // zero until the epoch's first connection
}

// Group keeps all connections to one ledger on the same Postgres primary across failovers. When one connection breaks,
// the group resets: it closes them all and starts a new epoch. It is safe for concurrent use.
type Group struct {
	state atomic.Pointer[State] // written under mu
	grace time.Duration         // cancelGrace, except in tests

	mu          sync.Mutex // guards what follows
	required    bool       // new epochs need Confirm
	unconfirmed time.Time  // when the group last stopped being confirmed
	cause       error
	changed     chan struct{}
	sockets     map[*socket]struct{} // of the current epoch
	epoch       context.Context      // cancelled by the next reset
	endEpoch    context.CancelFunc
}

// NewGroup returns a group without connections. Its pools reconnect after a reset without waiting for Confirm, until
// RequireConfirmation is called.
func NewGroup() *Group {
	g := &Group{grace: cancelGrace, changed: make(chan struct{}), sockets: map[*socket]struct{}{}}
	g.epoch, g.endEpoch = context.WithCancel(context.Background())
	g.state.Store(&State{Epoch: 1, Confirmed: true})
	return g
}

// State returns the current state. It takes no lock.
func (g *Group) State() State { return *g.state.Load() }

// Changed returns a channel that is closed when State.Epoch or State.Confirmed next changes. To avoid missing a change,
// call Changed before reading the state.
func (g *Group) Changed() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.changed
}

// Cause returns the cause of the last reset, or nil if there was none.
func (g *Group) Cause() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.cause
}

// RequireConfirmation lets the caller check the server for lost commits before normal work resumes. It resets the
// group. After this and every later reset, only pools with Options.Probe can connect until Confirm is called.
func (g *Group) RequireConfirmation() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.required = true
	g.resetLocked(errStarting)
}

// Confirm allows all pools to connect in the given epoch. It returns false if that epoch is no longer current.
func (g *Group) Confirm(epoch uint64) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	state := g.State()
	if state.Epoch != epoch {
		return false
	}
	if !state.Confirmed {
		state.Confirmed = true
		g.publishLocked(state)
	}
	return true
}

// Reset closes every socket of the group and starts a new epoch.
func (g *Group) Reset(cause error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.resetLocked(cause)
}

// resetEpoch resets the group unless the epoch has already ended.
func (g *Group) resetEpoch(epoch uint64, cause error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.State().Epoch == epoch {
		g.resetLocked(cause)
	}
}

func (g *Group) resetLocked(cause error) {
	// Include the cause as text without wrapping it, so that interrupted calls are not classified by another call's
	// deadline or SQLSTATE.
	interrupted := errors.New("all connections were reset: " + fmt.Sprint(cause))
	for s := range g.sockets {
		s.abort(interrupted)
	}
	clear(g.sockets)
	g.endEpoch()
	g.epoch, g.endEpoch = context.WithCancel(context.Background())
	old := g.State()
	if old.Confirmed {
		g.unconfirmed = time.Now()
	}
	g.cause = cause
	g.publishLocked(State{Epoch: old.Epoch + 1, Confirmed: !g.required})
}

func (g *Group) publishLocked(state State) {
	g.state.Store(&state)
	close(g.changed)
	g.changed = make(chan struct{})
}

// Wait blocks until the group is confirmed. It returns ErrUnavailable after two seconds or when ctx ends.
func (g *Group) Wait(ctx context.Context) error {
	if g.state.Load().Confirmed {
		return nil
	}
	return g.waitUntil(ctx, time.Now().Add(confirmationWait))
}

func (g *Group) waitUntil(ctx context.Context, deadline time.Time) error {
	timeout := time.NewTimer(time.Until(deadline))
	defer timeout.Stop()
	for {
		changed := g.Changed()
		if g.State().Confirmed {
			return nil
		}
		select {
		case <-changed:
		case <-timeout.C:
			return unavailable(errUnconfirmed)
		case <-ctx.Done():
			return unavailable(fmt.Errorf("%w: %w", errUnconfirmed, ctx.Err()))
		}
	}
}

// admit waits until a dial may begin. It returns the group's state, and a context that ends with the current epoch.
//
// The timeout counts from the group's reset, not from this call: database/sql dials for queued callers one after the
// other, so their waits would add up. Group.Wait gives each caller a full timeout.
func (g *Group) admit(ctx context.Context, probe bool) (State, context.Context, error) {
	for {
		g.mu.Lock()
		state, epoch, since := g.State(), g.epoch, g.unconfirmed
		g.mu.Unlock()
		if probe || state.Confirmed {
			return state, epoch, nil
		}
		if err := g.waitUntil(ctx, since.Add(confirmationWait)); err != nil {
			return State{}, nil, err
		}
	}
}

// bind records the server that a new connection has reached. If the epoch's other connections use a different server,
// bind ends the epoch. It returns false if the epoch has ended, for that or any other reason.
func (g *Group) bind(epoch uint64, server Server) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	state := g.State()
	switch {
	case state.Epoch != epoch:
		return false
	case state.Server == Server{}:
		state.Server = server
		g.state.Store(&state)
	case state.Server != server:
		g.resetLocked(fmt.Errorf("the primary changed from %s to %s", state.Server, server))
		return false
	}
	return true
}

// add registers a socket. It returns false if the socket's epoch has ended or its pool is closed.
func (g *Group) add(s *socket) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.State().Epoch != s.epoch || s.owner.open.Err() != nil {
		return false
	}
	g.sockets[s] = struct{}{}
	return true
}

func (g *Group) remove(s *socket) {
	g.mu.Lock()
	defer g.mu.Unlock()
	delete(g.sockets, s)
}

// closeSockets closes the sockets of one pool, also those with a call in flight.
func (g *Group) closeSockets(owner *connector) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for s := range g.sockets {
		if s.owner == owner {
			s.abort(errClosed)
			delete(g.sockets, s)
		}
	}
}
