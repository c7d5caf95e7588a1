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

// lanesMax is how many rooms append at the same time. One lane commits about a thousand batches a second.
const lanesMax = ledger.RoomLanes

// laneOpenTimeout is the timeout for opening a lane.
const laneOpenTimeout = 3 * time.Second

// lanePool is a pool of the connections on which rooms append. It opens them on demand.
type lanePool struct {
	db      laneOpener
	timeout time.Duration
	permits chan struct{} // permits

	mu     sync.Mutex // guards what follows
	idle   []*ledger.RoomLane
	busy   map[*ledger.RoomLane]struct{}
	closed bool
}

func newLanePool(db laneOpener, timeout time.Duration) *lanePool {
	return &lanePool{db: db, timeout: timeout, permits: make(chan struct{}, lanesMax), busy: map[*ledger.RoomLane]struct{}{}}
}

// withLane runs one call on a lane. After giveUp it closes the connection; it never cancels the statement.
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
	watchdog := time.AfterFunc(l.timeout, func() { _ = lane.Close() }) // the call gets the error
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

// put returns a lane to the pool, or closes it when it is broken.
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

// close closes all lanes, also those with a call under way.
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
