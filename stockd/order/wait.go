package order

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
)

// Another node may change an order that a client waits for, so all awaited orders are checked together in the ledger.
// Each is checked after a quarter of the time that it has been awaited, between waitTick and waitCheckMax.
const (
	waitTick     = 50 * time.Millisecond
	waitCheckMax = time.Second
)

// Limits of concurrent calls of Await, on a node and for one order. Further calls return immediately.
const (
	waitersMax      = 10_000
	orderWaitersMax = 4
)

// waiters holds the orders that clients wait for. The zero value is ready for use.
type waiters struct {
	mu     sync.Mutex
	orders map[uuid.UUID]*awaitedOrder
	count  int
}

type awaitedOrder struct {
	settled        chan struct{} // closed when the wait is over
	clients        int
	since, checkAt time.Time
}

// Await blocks until an order no longer waits for its payment or its tickets, until it offers other seats, or until ctx
// is done. It may return earlier: if too many clients are waiting, or if the service stops.
func (s *Service) Await(ctx context.Context, id uuid.UUID) {
	s.mu.Lock()
	running := s.running
	s.mu.Unlock()
	if running == nil {
		return
	}
	o := s.waiters.add(id, time.Now())
	if o == nil {
		return
	}
	defer s.waiters.remove(id, o)
	select {
	case <-o.settled:
	case <-running.Done():
	case <-ctx.Done():
	}
}

// fulfilWait limits AwaitFulfilment. It is well below an edge's read timeout.
const fulfilWait = 250 * time.Millisecond

// AwaitFulfilment waits briefly if this node is fulfilling the order, and otherwise returns immediately.
func (s *Service) AwaitFulfilment(ctx context.Context, id uuid.UUID) {
	s.mu.Lock()
	fulfilled := s.following[id]
	s.mu.Unlock()
	if fulfilled == nil {
		return
	}
	select {
	case <-fulfilled:
	case <-time.After(fulfilWait):
	case <-ctx.Done():
	}
}

// checkWaiters ends the waits for those orders that are due for a check and have settled.
func (s *Service) checkWaiters(ctx context.Context) error {
	for ids := range slices.Chunk(s.waiters.due(time.Now()), waitersMax/10) {
		settled, err := s.ledger.OrdersSettled(ctx, ids)
		if errors.Is(err, ledger.ErrUnavailable) { // the node reports the outage
			return nil
		} else if err != nil {
			return err
		}
		for _, id := range settled {
			s.waiters.wake(id)
		}
	}
	return nil
}

// add registers a client that waits for an order. It returns nil if a limit is reached.
func (w *waiters) add(id uuid.UUID, now time.Time) *awaitedOrder {
	w.mu.Lock()
	defer w.mu.Unlock()
	o := w.orders[id]
	if w.count >= waitersMax || o != nil && o.clients >= orderWaitersMax {
		return nil
	}
	if o == nil {
		if w.orders == nil {
			w.orders = map[uuid.UUID]*awaitedOrder{}
		}
		o = &awaitedOrder{settled: make(chan struct{}), since: now}
		w.orders[id] = o
	}
	o.clients++
	w.count++
	return o
}

func (w *waiters) remove(id uuid.UUID, o *awaitedOrder) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.count--
	if o.clients--; o.clients == 0 && w.orders[id] == o {
		delete(w.orders, id)
	}
}

// wake ends all waits for an order.
func (w *waiters) wake(id uuid.UUID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if o := w.orders[id]; o != nil {
		close(o.settled)
		delete(w.orders, id)
	}
}

// due returns the orders to check now, and schedules their next check.
func (w *waiters) due(now time.Time) (ids []uuid.UUID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, o := range w.orders {
		if !o.checkAt.After(now) {
			o.checkAt = now.Add(min(now.Sub(o.since)/4, waitCheckMax))
			ids = append(ids, id)
		}
	}
	return ids
}
