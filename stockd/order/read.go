package order

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
)

// Get returns an order, or ErrNotFound.
func (s *Service) Get(ctx context.Context, id uuid.UUID) (ledger.Order, error) {
	o, err := s.ledger.OrderGet(ctx, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return o, ErrNotFound
	}
	return o, err
}

// fulfilWait is how long Read waits for an order that is being fulfilled. It is well below an edge's read timeout.
const fulfilWait = 250 * time.Millisecond

// Read returns an order for a client, optionally with its tickets, or ErrNotFound. If this node is fulfilling the
// order, Read first waits briefly for that to finish, which saves the client another request.
func (s *Service) Read(ctx context.Context, id uuid.UUID, withTickets bool) (ledger.OrderRecord, error) {
	s.mu.Lock()
	fulfilled := s.following[id]
	s.mu.Unlock()
	if fulfilled != nil {
		select {
		case <-fulfilled:
		case <-time.After(fulfilWait):
		case <-ctx.Done():
		}
	}
	o, err := s.ledger.OrderRead(ctx, id, withTickets)
	if errors.Is(err, ledger.ErrNotFound) {
		return o, ErrNotFound
	}
	return o, err
}
