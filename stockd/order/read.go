package order

import (
	"context"
	"errors"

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

// Read returns an order with related rows, optionally including its tickets, or ErrNotFound.
func (s *Service) Read(ctx context.Context, id uuid.UUID, withTickets bool) (ledger.OrderRecord, error) {
	o, err := s.ledger.OrderRead(ctx, id, withTickets)
	if errors.Is(err, ledger.ErrNotFound) {
		return o, ErrNotFound
	}
	return o, err
}
