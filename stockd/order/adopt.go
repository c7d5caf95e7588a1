package order

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// Sale describes the order and seats that a payment pays for. It is stored with the payment provider, so that the order
// and its ticket IDs can be rebuilt if the ledger loses them.
type Sale struct {
	Event   uuid.UUID
	Order   uuid.UUID
	Attempt int32
	Lines   []stock.OrderLine // sorted by seat
}

// ErrNoSale means that a provider has no Sale for a payment.
var ErrNoSale = errors.New("the provider's record of the payment does not list its seats")

// SaleRecorder is a Provider that stores Intent.Sale with the payment, so that it survives a loss of the ledger.
type SaleRecorder interface {
	// Sale returns the sale of a payment, or an error that wraps ErrNoSale.
	Sale(ctx context.Context, ref string) (Sale, error)
}

// refundReporter is a Provider that can report how much of a payment was refunded. The payment's state does not show
// this, because a partly refunded payment is still "captured".
type refundReporter interface {
	// Refunded returns the refunded amount of a payment in minor units.
	Refunded(ctx context.Context, ref string) (int64, error)
}

// describeSale sets the Sale, EventName and Language of an intent.
func (s *Service) describeSale(ctx context.Context, in *Intent, o *steps.Order) error {
	event, err := s.ledger.EventAsOrdered(ctx, o.ID)
	if err != nil {
		return err
	}
	buyer, err := s.contacts.Get(ctx, o.ID)
	if err != nil && !errors.Is(err, contact.ErrNoKey) {
		return err
	}
	in.EventName, in.Language = event.Name, buyer.Language
	in.Sale = &Sale{Event: event.Uid, Order: o.ID, Attempt: o.Attempt}
	for _, l := range o.Lines {
		in.Sale.Lines = append(in.Sale.Lines, l.OrderLine)
	}
	return nil
}

// FindLostSale reads a successful payment from its provider, so that a sale which the ledger has lost can be recorded
// again ("adopted"). The amount comes from the provider. The seats come from the ledger's order if the ledger still has
// the payment, and otherwise from the provider's record of the sale.
func FindLostSale(ctx context.Context, l *ledger.DB, from Provider, ref string) (ledger.LostSale, error) {
	status, err := from.Status(ctx, ref)
	if errors.Is(err, ledger.ErrNotFound) { // the sandbox bank is stored in the ledger, and loses payments with it
		return ledger.LostSale{}, fmt.Errorf("%w: %s has no such payment; check the reference, or adopt the ticket codes",
			ledger.ErrNotAdopted, from.Name())
	}
	if err != nil {
		return ledger.LostSale{}, fmt.Errorf("%w: read it from %s: %w", ledger.ErrNotAdopted, from.Name(), err)
	}
	if status.State != PaymentAuthorized && status.State != PaymentCaptured {
		return ledger.LostSale{}, fmt.Errorf("%w: its state at %s is %s", ledger.ErrNotAdopted, from.Name(), status.State)
	}
	lost := ledger.LostSale{Alias: ref, Captured: status.State == PaymentCaptured}
	known, err := l.PaymentNamed(ctx, from.Name(), ref, status.Also, uuid.Nil)
	switch {
	case err == nil:
		if lost.Payment, lost.Event, err = survivingPayment(ctx, l, from.Name(), known); err != nil {
			return lost, err
		}
	case errors.Is(err, ledger.ErrNotFound):
		sale, err := recordedSale(ctx, from, ref)
		if err != nil {
			return lost, fmt.Errorf("%w: %w; adopt its tickets instead", ledger.ErrNotAdopted, err)
		}
		// Payment events use the provider's second reference (Status.Also), and some may already be stored under it.
		lost.Event, lost.Lines, lost.Payment = sale.Event, sale.Lines, ledger.Payment{OrderID: sale.Order,
			ID: steps.PaymentID(sale.Order, sale.Attempt, from.Name()), Attempt: sale.Attempt, Provider: from.Name(),
			ProviderRef: cmp.Or(status.Also, ref)}
	default:
		return lost, err
	}
	lost.Payment.Amount, lost.Payment.Currency = status.Amount, status.Currency
	if reporter, ok := from.(refundReporter); ok && lost.Captured {
		refunded, err := reporter.Refunded(ctx, ref)
		if err != nil {
			return lost, fmt.Errorf("%w: read its refunds from %s: %w", ledger.ErrNotAdopted, from.Name(), err)
		}
		lost.Refunded = max(0, refunded-lost.Payment.Refunded)
	}
	return lost, nil
}

// survivingPayment looks up a payment that the ledger has not lost, and returns it with the UID of its event.
func survivingPayment(ctx context.Context, l paymentReader, provider, ref string) (ledger.Payment, uuid.UUID, error) {
	p, err := l.PaymentByRef(ctx, provider, ref)
	if err != nil {
		return p, uuid.Nil, err
	}
	o, err := l.OrderGet(ctx, p.OrderID)
	if err != nil {
		return p, uuid.Nil, err
	}
	event, err := l.EventForTickets(ctx, o.Event)
	return p, event.Uid, err
}

func recordedSale(ctx context.Context, from Provider, ref string) (Sale, error) {
	if recorder, ok := from.(SaleRecorder); ok {
		return recorder.Sale(ctx, ref)
	}
	return Sale{}, ErrNoSale
}

// awaitsAdoptionError postpones the refund of a payment that matches no order, because it may belong to a lost sale
// that an operator can still recover. Like ErrLimited, it does not count as a failed attempt of the outbox job.
type awaitsAdoptionError struct{ remedy string }

func (e awaitsAdoptionError) Error() string {
	return "the buyer may hold a valid ticket, so the payment is not refunded: " + e.remedy
}

func (awaitsAdoptionError) Is(target error) bool      { return target == ErrLimited }
func (awaitsAdoptionError) RetryAfter() time.Duration { return callBackoffMax }

// checkOrphan returns an error if a payment that matches no order must not be refunded yet. That is the case if it may
// belong to a sale that the ledger has lost, and the sale's seats are quarantined or its tickets were recovered
// ("adopted").
func (s *Service) checkOrphan(ctx context.Context, back *steps.Reversal) error {
	if needed, err := s.ledger.OrphanNeedsCheck(ctx, back.Provider, back.Ref); err != nil || !needed {
		return err
	}
	sale, err := recordedSale(ctx, s.providers[back.Provider], back.Ref)
	if errors.Is(err, ErrNoSale) {
		waits, err := s.ledger.PaymentMayBeLost(ctx, back.Provider, back.Ref)
		if waits {
			return awaitsAdoptionError{"its seats are unknown; if the buyer has no ticket, run stockd recovery refund " +
				back.Ref}
		}
		return err
	} else if err != nil {
		return err
	}
	seats := make([]int64, len(sale.Lines))
	for i, l := range sale.Lines {
		seats[i] = int64(l.Seat)
	}
	waits, err := s.ledger.SaleAwaitsAdoption(ctx, sale.Order, seats, sale.Event)
	if waits {
		return awaitsAdoptionError{fmt.Sprintf("run stockd recovery adopt --payment %[1]s or, if the buyer has no "+
			"ticket, stockd recovery refund %[1]s", back.Ref)}
	}
	return err
}
