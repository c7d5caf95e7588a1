package order

import (
	"context"
	"errors"
	"slices"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// Requests and results of external payments; see steps.External.
type (
	ExternalRequest = steps.ExternalRequest
	Report          = steps.Report
	Reported        = steps.Reported
)

// ExternalOrder is the order that PayHoldExternally opens. Its Request and Brief fields are not used.
type ExternalOrder struct {
	OpenRequest
	Annotations
	APIKey uuid.UUID // the key that opens the order
}

// IsExternal reports whether a name is that of a configured external provider.
func (s *Service) IsExternal(provider string) bool {
	return slices.Contains(s.config.External, provider)
}

// PayHoldExternally opens an order and records an external payment for it; see steps.External.PayHold. It returns
// ErrNoProvider if the provider is not configured as external.
func (s *Service) PayHoldExternally(ctx context.Context, r *ExternalOrder,
	req *ExternalRequest) (o ledger.Order, again bool, err error) {
	if !s.IsExternal(req.Provider) {
		return o, false, ErrNoProvider
	}
	o = r.newOrder(&r.Hold, s.config.Pseudonyms.Buyer(r.Email, r.Name))
	o.Reference, o.Metadata, o.CreatedAt = r.Reference, r.Metadata, s.config.Now()
	again, err = s.external(r).PayHold(ctx, &o, req)
	return o, again, err
}

// PayExternally records an external payment for an order that the caller has just read; see steps.External.PayOrder. It
// returns ErrNoProvider if the provider is not configured as external.
func (s *Service) PayExternally(ctx context.Context, o *ledger.Order, req *ExternalRequest) (again bool, err error) {
	if !s.IsExternal(req.Provider) {
		return false, ErrNoProvider
	}
	return s.external(nil).PayOrder(ctx, o, req)
}

// ReportOutcome applies an outcome of an external payment; see steps.External.Report. The provider need not be
// configured any more.
func (s *Service) ReportOutcome(ctx context.Context, r *Report) (Reported, error) {
	return s.external(nil).Report(ctx, r)
}

func (s *Service) external(opening *ExternalOrder) steps.External {
	return steps.External{Steps: s.steps, ExternalLedger: externalLedger{s, opening}}
}

// EndedHold returns a hold that no longer has seats. If it ended without an order, the view has the seats that it had.
// It returns steps.ErrHoldEnded for an unknown hold.
func (s *Service) EndedHold(ctx context.Context, id uuid.UUID) (stock.HoldView, error) {
	row, err := s.ledger.HoldGet(ctx, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return stock.HoldView{}, steps.ErrHoldEnded
	} else if err != nil {
		return stock.HoldView{}, err
	}
	h := &row.LedgerHold
	view := stock.HoldView{ID: id, Event: h.Event, Segment: h.Segment, Order: h.OrderID.UUID,
		Deadline: h.Deadline.UnixMilli(), MaxExpires: h.MaxExpiresAt.UnixMilli()}
	for i, seat := range h.EndedSeats {
		view.Seats = append(view.Seats, stock.HeldSeat{Seat: stock.SeatID(seat), Type: int16(h.EndedTypes[i] & typeMask)})
	}
	view.Terms, err = s.ledger.HoldTerms(ctx, id)
	return view, err
}

// typeMask selects the ticket type from the ledger's combination of type and allocation.
const typeMask = 0xff
