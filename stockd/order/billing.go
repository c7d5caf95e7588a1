package order

import (
	"context"
	"errors"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/stock"
)

// Errors about billing details.
var (
	// ErrInvoiced means that the order's invoice is issued, so that its recipient cannot change.
	ErrInvoiced = errors.New("the order's invoice is already issued")
	// ErrBillingErased means that the order had billing details, which were erased or have expired.
	ErrBillingErased = errors.New("the order's billing details were erased")
)

// storeBuyer stores the contact and the billing details of a new order. A retry does not undo a correction or an
// erasure.
func (s *Service) storeBuyer(ctx context.Context, id uuid.UUID, r *OpenRequest) error {
	if r.Billing != nil {
		if _, err := s.ledger.BillingSet(ctx, id, s.contacts.SealBilling(id, *r.Billing), false, s.config.Now()); err != nil {
			return err
		}
	}
	return s.contacts.PutWithConsent(ctx, id, r.contact(), r.Consent)
}

// SetBilling sets or replaces the billing details of an existing order. Once the invoice is issued, it returns
// ErrInvoiced unless the details are unchanged.
func (s *Service) SetBilling(ctx context.Context, id uuid.UUID, details contact.Billing) error {
	stored, err := s.ledger.BillingSet(ctx, id, s.contacts.SealBilling(id, details), true, s.config.Now())
	if err != nil || stored {
		return err
	}
	switch current, err := s.Billing(ctx, id); {
	case err != nil && !errors.Is(err, ErrBillingErased) && !errors.Is(err, contact.ErrNoKey):
		return err
	case current == nil || *current != details:
		return ErrInvoiced
	}
	return nil
}

// Billing returns the billing details of an order, or nil if none were given. Errors: ErrBillingErased,
// contact.ErrNoKey.
func (s *Service) Billing(ctx context.Context, id uuid.UUID) (*contact.Billing, error) {
	sealed, err := s.ledger.BillingGet(ctx, id)
	switch {
	case errors.Is(err, ledger.ErrNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	case len(sealed) == 0:
		return nil, ErrBillingErased
	}
	details, err := s.contacts.OpenBilling(id, sealed)
	if err != nil {
		return nil, err
	}
	return &details, nil
}

// LineTax is the part of an order line that has one tax rate. Amounts are in minor units.
type LineTax struct {
	Seat     stock.SeatID
	Rate     stock.TaxRate // not valid if the line has only a tax amount
	Net, Tax int64
}

// LineTaxes returns the parts of an order's lines by ascending rate, followed by those without a rate.
func (s *Service) LineTaxes(ctx context.Context, id uuid.UUID) ([]LineTax, error) {
	rows, err := s.ledger.InvoiceLineTaxes(ctx, id)
	taxes := make([]LineTax, len(rows))
	for i, r := range rows {
		taxes[i] = LineTax{stock.SeatID(r.Seat), stock.TaxRate{Thousandths: r.Rate, Valid: r.Rated}, r.Net, r.Tax}
	}
	return taxes, err
}
