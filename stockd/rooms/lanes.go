package rooms

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"ticketrush/ledger"
	"ticketrush/room/host"
)

// lanesMax is the maximum number of write connections (lanes), and so of concurrent appends. One connection commits
// about a thousand batches per second.
const lanesMax = ledger.RoomLanes

// laneOpenTimeout is the timeout for opening a write connection (lane).
const laneOpenTimeout = 3 * time.Second

// lanePool is a pool of lanes, the dedicated connections on which rooms write. It opens them on demand.
type lanePool struct {
	db      laneOpener
	timeout time.Duration
	permits chan struct{} // semaphore

	mu     sync.Mutex // guards the fields below
	idle   []*ledger.RoomLane
	busy   map[*ledger.RoomLane]struct{}
	closed bool
}

func newLanePool(db laneOpener, timeout time.Duration) *lanePool {
	return &lanePool{db: db, timeout: timeout, permits: make(chan struct{}, lanesMax),
		busy: map[*ledger.RoomLane]struct{}{}}
}

// withLane runs the given function on a pooled write connection (lane). On timeout it closes the connection instead of
// cancelling the statement.
func (l *lanePool) withLane(ctx context.Context, call func(*ledger.RoomLane) error) error {
	select {
	case l.permits <- struct{}{}:
		defer func() { <-l.permits }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	lane, err := l.take(ctx)
	if err != nil {
		return err
	}
	watchdog := time.AfterFunc(l.timeout, func() { _ = lane.Close() }) // makes call fail
	err = call(lane)
	l.put(lane, watchdog.Stop() && !errors.Is(err, ledger.ErrUnknown))
	return err
}

var errClosed = fmt.Errorf("the node has stopped: %w", host.ErrLost)

func (l *lanePool) take(ctx context.Context) (*ledger.RoomLane, error) {
	l.mu.Lock()
	if n := len(l.idle); n > 0 && !l.closed {
		lane := l.idle[n-1]
		l.idle = l.idle[:n-1]
		l.busy[lane] = struct{}{}
		l.mu.Unlock()
		return lane, nil
	}
	closed := l.closed
	l.mu.Unlock()
	if closed {
		return nil, errClosed
	}
	ctx, cancel := context.WithTimeout(ctx, laneOpenTimeout)
	defer cancel()
	lane, err := l.db.OpenRoomLane(ctx)
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, errors.Join(errClosed, lane.Close())
	}
	l.busy[lane] = struct{}{}
	return lane, nil
}

// put returns a connection to the pool if it is healthy, and closes it otherwise.
func (l *lanePool) put(lane *ledger.RoomLane, healthy bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.busy, lane)
	if healthy && !l.closed {
		l.idle = append(l.idle, lane)
		return
	}
	_ = lane.Close() // its state is unknown, or the pool is closed
}

// close closes all lanes, including those in use.
func (l *lanePool) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	for _, lane := range l.idle {
		_ = lane.Close()
	}
	for lane := range l.busy {
		_ = lane.Close()
	}
	l.idle = nil
}
