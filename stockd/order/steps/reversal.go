package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Topics of outbox jobs. The ledger enqueues each job in the same transaction as the change that makes it necessary.
const (
	TopicVoid   = "void"   // void an authorisation that pays for no order
	TopicRefund = "refund" // refund captured money
	TopicOrphan = "orphan" // reverse a payment that the ledger does not know
	TopicUnsell = "unsell" // release the seats of an ended order, or of its ended lines
)

// Reversal is the payload of an outbox job that voids or refunds a payment, or releases an order's seats.
type Reversal struct {
	Order    uuid.UUID `json:"order"`
	Provider string    `json:"provider"`
	Ref      string    `json:"ref"`
	Payment  uuid.UUID `json:"payment"`
	Refund   uuid.UUID `json:"refund"`
	Key      uuid.UUID `json:"key"` // the refund's idempotency key at the provider; if zero, Refund is used
	Amount   int64     `json:"amount"`
	Currency string    `json:"currency"`
	Posted   bool      `json:"posted"` // the orphan payment was captured and posted to the accounts
}

// GiveBack runs an outbox job that voids or refunds a payment, or releases an order's seats. The caller retries after
// any error except ErrRefundRejected.
func (s Steps) GiveBack(ctx context.Context, topic string, b *Reversal) error {
	if topic == TopicUnsell {
		return s.unsell(ctx, b.Order)
	}
	from, err := s.Provider(b.Provider)
	switch {
	case err != nil:
		return err
	case topic == TopicVoid:
		return s.voidPayment(ctx, from, b)
	case topic == TopicRefund:
		return s.sendRefund(ctx, from, b)
	}
	return s.reverseOrphan(ctx, from, b)
}

// voidPayment voids an authorisation. If the provider has already captured it, voidPayment records the capture, which
// makes the ledger enqueue a refund.
func (s Steps) voidPayment(ctx context.Context, from Provider, b *Reversal) error {
	err := from.Void(ctx, b.Ref)
	if err != nil && !errors.Is(err, ErrLimited) {
		status, statusErr := from.Status(ctx, b.Ref)
		if statusErr != nil {
			return err
		}
		if status.State == PaymentCaptured {
			if p, _ := s.PaymentOf(ctx, b.Provider, b.Ref); p != nil {
				_, err = s.Tell(ctx, p, "asked", status)
			}
			return err
		}
		if status.State == PaymentRefunded { // already fully refunded
			err = nil
		}
	}
	if err != nil {
		return err
	}
	s.Did(PaymentVoid)
	return s.PaymentState(ctx, b.Payment, PaymentVoided, s.Now())
}

// reverseOrphan voids or refunds an orphan payment, which is one that was not in the ledger when its webhook arrived.
// If the ledger has recorded the payment since, it is processed as a normal payment instead. In both cases, any
// accounting entry that was posted for the orphan is reversed.
func (s Steps) reverseOrphan(ctx context.Context, from Provider, b *Reversal) error {
	status, err := from.Status(ctx, b.Ref)
	if err != nil {
		return err
	}
	p, err := s.PaymentOf(ctx, b.Provider, b.Ref)
	switch {
	case err != nil:
		return err
	case p != nil:
		_, err = s.pollPayment(ctx, p)
	case status.State == PaymentCaptured || status.State == PaymentRefunded:
		id := uuid.NewSHA1(uuid.NameSpaceURL, []byte("ticketrush/orphan/"+b.Provider+"/"+b.Ref))
		if err = from.Refund(ctx, b.Ref, id, b.Amount); err == nil {
			s.Did(PaymentSentBack)
		}
	default:
		if err = from.Void(ctx, b.Ref); err == nil {
			s.Did(PaymentVoid)
		}
	}
	if err != nil || !b.Posted {
		return err
	}
	return s.OrphanRefunded(ctx, b.Provider, b.Ref, b.Amount, b.Currency, s.Now())
}

// sendRefund refunds a payment. If the ledger has no record of a capture, it first tries to void the payment.
func (s Steps) sendRefund(ctx context.Context, from Provider, b *Reversal) error {
	sent, captured, err := s.RefundOf(ctx, b.Refund)
	if err != nil || sent {
		return err
	}
	if !captured {
		if voided, err := s.voidRefund(ctx, from, b); voided || err != nil {
			return err
		}
	}
	key := b.Key
	if key == uuid.Nil {
		key = b.Refund
	}
	if err := from.Refund(ctx, b.Ref, key, b.Amount); err != nil {
		return refundError(err)
	}
	s.Did(PaymentSentBack)
	_, err = s.RefundSent(ctx, b.Refund, s.Now())
	return err
}

// ErrRefundRejected means that the provider has permanently rejected a refund. The error for a declined void does not
// wrap ErrRefundRejected.
var ErrRefundRejected = errors.New("the refund was rejected")

func refundError(err error) error {
	if errors.Is(err, ErrDeclined) {
		return fmt.Errorf("%w: %w", ErrRefundRejected, err)
	}
	return err
}

// voidRefund completes a refund by voiding the authorisation. It returns false if the provider has already captured the
// payment, in which case the caller must send a real refund.
func (s Steps) voidRefund(ctx context.Context, from Provider, b *Reversal) (bool, error) {
	if err := from.Void(ctx, b.Ref); errors.Is(err, ErrLimited) {
		return false, err
	} else if err != nil {
		status, statusErr := from.Status(ctx, b.Ref)
		if statusErr == nil && (status.State == PaymentCaptured || status.State == PaymentRefunded) {
			return false, nil
		}
		return false, errors.Join(err, statusErr)
	}
	s.Did(PaymentVoid)
	_, err := s.RefundVoided(ctx, b.Refund, s.Now())
	return true, err
}

// unsell releases the seats that an order still occupies after the order, or the seats' order lines, have ended. It
// releases sold seats first, because the next step, unpinning the hold, releases all remaining seats.
//
// A concurrent refund of the order may add seats to release, or release a seat first. The segment's owner rejects a
// command that includes a free seat, so unsell retries as long as the set of remaining seats changes.
func (s Steps) unsell(ctx context.Context, id uuid.UUID) error {
	o, err := s.Get(ctx, id)
	if err != nil {
		return err
	}
	seats, err := s.SeatsToUnsell(ctx, id)
	if err != nil || len(seats) == 0 {
		return err
	}
	pinned := slices.ContainsFunc(seats, func(r stock.SeatRow) bool { return r.State != stock.Sold })
	sold := slices.DeleteFunc(slices.Clone(seats), func(r stock.SeatRow) bool { return r.State != stock.Sold })
	var answer stock.Answer
	for len(sold) > 0 {
		cmd := o.command(stock.KindRefund, sold[0].Seat.Segment())
		for len(sold) > 0 && sold[0].Seat.Segment() == cmd.Segment {
			cmd.Ask.Seats = append(cmd.Ask.Seats, stock.SeatAsk{Seat: sold[0].Seat})
			sold = sold[1:]
		}
		if answer, err = s.doWithRetry(ctx, cmd); err != nil {
			return err
		}
	}
	if pinned {
		if err := s.Unpin(ctx, &o); err != nil {
			return err
		}
	}
	left, err := s.SeatsToUnsell(ctx, id)
	switch {
	case err != nil || len(left) == 0:
		return err
	case !slices.Equal(left, seats):
		return s.unsell(ctx, id)
	}
	return fmt.Errorf("%d seats of order %s were not released (code %d)", len(left), id, answer.Code)
}

// RefundTooSoon is the ledger's result for a partial refund of an order whose tickets have not been issued yet.
const RefundTooSoon int32 = 4

// Refund commits a refund by calling the decide function. A partial refund requires issued tickets, so if that function
// returns RefundTooSoon, Refund issues the tickets and calls it again.
func (s Steps) Refund(ctx context.Context, order uuid.UUID, decide func() (int32, error)) (int32, error) {
	code, err := decide()
	if err != nil || code != RefundTooSoon {
		return code, err
	}
	if err := s.Follow(ctx, order); err != nil {
		return code, errors.Join(ErrBusy, err)
	}
	return decide()
}
