package order

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// VoidRefunded is the void reason of tickets whose seats were refunded.
const (
	VoidRefunded = "refunded"
)

// Errors returned by Refund.
var (
	ErrNoLine    = errors.New("a seat does not belong to the order, or no longer does")
	ErrKeyReused = errors.New("the ID was already used for a different request")
	// ErrPassedOn means that the buyer requested a refund for a ticket that was transferred.
	ErrPassedOn = errors.New("a ticket was transferred and belongs to its new holder")
)

// CheckedInError rejects a buyer's own refund because it includes seats that are checked in.
type CheckedInError struct{ Seats []stock.SeatID }

func (e *CheckedInError) Error() string { return fmt.Sprintf("the seats %d are checked in", e.Seats) }

// Refund commits a refund for some seats of an order, or for all seats that are not refunded yet. The tickets are void
// when it returns; the background workers then send the money and release the seats. A repeated request has no effect,
// and the "again" result is then true. The caller is responsible for authorisation. Errors: ErrNotFound, ErrNoLine,
// ErrKeyReused, ErrPassedOn, ErrBusy, CheckedInError, IllegalTransition.
func (s *Service) Refund(ctx context.Context, req *ledger.RefundRequest) (again bool, err error) {
	code, err := s.steps.Refund(ctx, req.Order, func() (int32, error) {
		return s.ledger.RefundDecide(ctx, req, s.config.Now())
	})
	switch {
	case errors.Is(err, ledger.ErrNotFound):
		return false, ErrNotFound
	case err != nil:
		return false, err
	}
	switch code {
	case ledger.RefundDecided:
		s.metrics.decidedRefunds.Inc()
		s.wakeOutbox()
		return false, nil
	case ledger.RefundReplay:
		return true, nil
	case ledger.RefundNoLine:
		return false, ErrNoLine
	case ledger.RefundIDReused:
		return false, ErrKeyReused
	case ledger.RefundPassedOn:
		return false, s.ownRefundError(ctx, req)
	case ledger.RefundState, ledger.RefundNothing:
		o, err := s.Get(ctx, req.Order)
		if err != nil {
			return false, err
		}
		return false, steps.Illegal(o.State, steps.EventCancel)
	}
	return false, ErrBusy
}

// ownRefundError returns the error for a buyer's refund that the ledger rejected with RefundPassedOn. The ledger uses
// that result for both transferred and checked-in tickets, so this method determines which applies.
func (s *Service) ownRefundError(ctx context.Context, req *ledger.RefundRequest) error {
	tickets, err := s.Tickets(ctx, req.Order)
	if err != nil {
		return err
	}
	var seats []stock.SeatID
	for _, t := range tickets {
		own := !t.Transferred || slices.Contains(req.Tickets, t.ID)
		if t.CheckedIn && t.VoidedAt.IsZero() && own && (len(req.Seats) == 0 || slices.Contains(req.Seats, t.Seat)) {
			seats = append(seats, t.Seat)
		}
	}
	if len(seats) == 0 {
		return ErrPassedOn
	}
	return &CheckedInError{Seats: seats}
}

// Refunds returns the refunds of an order, oldest first.
func (s *Service) Refunds(ctx context.Context, order uuid.UUID) ([]ledger.Refund, error) {
	return s.ledger.RefundsOfOrder(ctx, order)
}

// sweepDisputed sells the pinned seats of orders that were disputed before their seats were sold.
func (s *Service) sweepDisputed(ctx context.Context) error {
	ids, err := s.ledger.OrdersToSell(ctx, sweepBatch)
	if err != nil {
		return err
	}
	return s.forEachLocal(ctx, ids, s.steps.SellPins)
}
