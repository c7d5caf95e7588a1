package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Topics of the calls that the ledger notes with a commit: its outbox.
const (
	TopicVoid   = "void"   // an authorisation that pays nothing
	TopicRefund = "refund" // captured money that goes back
	TopicOrphan = "orphan" // money of a payment that we do not know
	TopicUnsell = "unsell" // seats of an order that has ended, or of lines of it
)

// Back is what such a call gives back: money, or the seats of an order.
type Back struct {
	Order    uuid.UUID `json:"order"`
	Provider string    `json:"provider"`
	Ref      string    `json:"ref"`
	Payment  uuid.UUID `json:"payment"`
	Refund   uuid.UUID `json:"refund"`
	Key      uuid.UUID `json:"key"` // the provider's idempotency key of the refund; zero: the refund itself
	Amount   int64     `json:"amount"`
	Currency string    `json:"currency"`
	Posted   bool      `json:"posted"` // an orphan's money was captured and is in the books
}

// GiveBack makes a call of the outbox. The caller retries after any error but ErrRefundRejected.
func (s Steps) GiveBack(ctx context.Context, topic string, b *Back) error {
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
	return s.returnOrphan(ctx, from, b)
}

// voidPayment gives an authorisation back. Where the provider has captured it meanwhile, that fact makes it a refund.
func (s Steps) voidPayment(ctx context.Context, from Provider, b *Back) error {
	err := from.Void(ctx, b.Ref)
	if err != nil && !errors.Is(err, ErrLimited) {
		is, asked := from.Status(ctx, b.Ref)
		if asked != nil {
			return err
		}
		if is.State == PaymentCaptured {
			if p, _ := s.PaymentOf(ctx, b.Provider, b.Ref); p != nil {
				_, err = s.Tell(ctx, p, "asked", is)
			}
			return err
		}
		if is.State == PaymentRefunded { // nothing of it is left
			err = nil
		}
	}
	if err != nil {
		return err
	}
	s.Did(PaymentVoid)
	return s.PaymentState(ctx, b.Payment, PaymentVoided, s.Now())
}

// returnOrphan gives back the money of a payment that was not written down when its provider told of it. When it is
// written down by now it is a payment like any other: it pays its order, or goes back. What was captured was posted as
// nobody's money; that ends with it.
func (s Steps) returnOrphan(ctx context.Context, from Provider, b *Back) error {
	is, err := from.Status(ctx, b.Ref)
	if err != nil {
		return err
	}
	p, err := s.PaymentOf(ctx, b.Provider, b.Ref)
	switch {
	case err != nil:
		return err
	case p != nil:
		_, err = s.ask(ctx, p)
	case is.State == PaymentCaptured || is.State == PaymentRefunded:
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

// sendRefund sends captured money back. What was only authorised, as far as we know, is given back by a void; the
// provider knows better.
func (s Steps) sendRefund(ctx context.Context, from Provider, b *Back) error {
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

// ErrRefundRejected means that the provider has permanently rejected a refund. A declined void does not wrap it.
var ErrRefundRejected = errors.New("the refund was rejected")

func refundError(err error) error {
	if errors.Is(err, ErrDeclined) {
		return fmt.Errorf("%w: %w", ErrRefundRejected, err)
	}
	return err
}

// voidRefund gives back what was not taken yet. It says false when the money was taken: then it has to be sent.
func (s Steps) voidRefund(ctx context.Context, from Provider, b *Back) (bool, error) {
	if err := from.Void(ctx, b.Ref); errors.Is(err, ErrLimited) {
		return false, err
	} else if err != nil {
		is, asked := from.Status(ctx, b.Ref)
		if asked == nil && (is.State == PaymentCaptured || is.State == PaymentRefunded) {
			return false, nil
		}
		return false, errors.Join(err, asked)
	}
	s.Did(PaymentVoid)
	_, err := s.RefundVoided(ctx, b.Refund, s.Now())
	return true, err
}

// unsell frees the seats that an order still has although their lines, or the order, have ended: those that are sold
// first, because what is left of the hold gives back what the sold seats do not.
//
// A concurrent refund of the order may add seats, or free one first. The owner refuses a command that names a free
// seat. So unsell repeats for as long as the remaining seats change.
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
		if answer, err = s.do(ctx, cmd); err != nil {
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
	return fmt.Errorf("%d seats of order %s are still its (code %d)", len(left), id, answer.Code)
}

// RefundTooSoon is what the ledger says of a refund for a part of an order whose tickets are not issued yet.
const RefundTooSoon int32 = 4

// Refund has a refund decided. A part of an order is refunded when its tickets are there, so that each part knows its
// own; they are a moment away.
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
