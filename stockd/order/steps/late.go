package steps

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// LatePayment tracks a payment that succeeded after its order had ended. The order returns to the state Paying, without
// seats, while the service tries to find some.
type LatePayment struct {
	Order    uuid.UUID
	Attempt  int32
	Payment  uuid.UUID
	Captured bool // the provider reported the payment as captured
	State    string
	Hold     uuid.UUID      // the hold of the offered seats
	Seats    []stock.SeatID // the offered seats, one for each line of the order
	Until    time.Time      // the deadline after which the payment is refunded
}

// States of a late payment.
const (
	LateIsLooking  = "looking"
	LateIsOffered  = "offered" // other seats are held until the buyer accepts or declines them
	LateIsAccepted = "accepted"
	LateIsPlaced   = "placed"   // the payment has paid its order
	LateIsReturned = "returned" // the payment is voided or refunded
)

// Open reports whether the late payment is still unresolved.
func (l *LatePayment) Open() bool { return l.State != LateIsPlaced && l.State != LateIsReturned }

// Late advances an order whose payment succeeded after the order had ended. It first tries to get the original seats,
// which may be still pinned or free again. Otherwise it holds seats of the same or a better category and offers them to
// the buyer. If there are none, it refunds the payment.
func (s Steps) Late(ctx context.Context, id uuid.UUID) error {
	o, err := s.Get(ctx, id)
	if err != nil || o.State != Paying {
		return err
	}
	l, err := s.LatePayment(ctx, id)
	if err != nil || l == nil || !l.Open() {
		return err
	}
	over := !l.Until.After(s.Now())
	switch {
	case l.State == LateIsOffered && !over:
		return nil // waiting for the buyer's response
	case l.State == LateIsOffered:
		return s.refundLate(ctx, l, "the other seats were not wanted in time")
	case over:
		return s.refundLate(ctx, l, "no seats could be had in time")
	}
	if gone, err := s.latePaymentGone(ctx, &o, l); gone || err != nil {
		return err
	}
	original, err := s.Hold(ctx, o.Hold)
	if err != nil {
		return err
	}
	err = errNoSeats
	if original.Held { // otherwise its seats are being released, one sub-hold at a time
		err = s.pinAndDecideLate(ctx, &o, l)
	}
	if errors.Is(err, errNoSeats) && l.State == LateIsLooking {
		var named int64
		if named, err = s.LateAllocations(ctx, o.ID); err != nil {
			return err
		}
		original.allocations = uint64(named) | stock.Public.Mask()
		if err = s.reholdOriginalSeats(ctx, &o, l, &original); errors.Is(err, errNoSeats) {
			err = s.offerOtherSeats(ctx, &o, &original)
		}
	}
	if errors.Is(err, errNoSeats) {
		err = s.refundLate(ctx, l, "no seats as good could be had")
	}
	return err
}

// latePaymentGone reports whether the late payment is no longer authorised or captured at its provider, for example
// because it was voided after its webhook. If so, it records the new state.
func (s Steps) latePaymentGone(ctx context.Context, o *Order, l *LatePayment) (bool, error) {
	i := slices.IndexFunc(o.Payments, func(p Payment) bool { return p.ID == l.Payment })
	if i < 0 {
		return false, fmt.Errorf("invariant violated: the late payment of order %s is not among its payments", o.ID)
	}
	p := &o.Payments[i]
	if p.External {
		return false, nil
	}
	from, err := s.Provider(p.Provider)
	if err != nil {
		return false, err
	}
	status, err := from.Status(ctx, p.ProviderRef)
	if err != nil || status.State == PaymentAuthorized || status.State == PaymentCaptured {
		return false, err
	}
	if status.State != PaymentFailed {
		status.State = PaymentVoided
	}
	_, err = s.Tell(ctx, p, "late", Status{State: status.State, Amount: p.Amount, Currency: p.Currency})
	return true, err
}

// pinAndDecideLate completes a late payment (one that succeeded after its order had ended): it pins the seats of the
// order's hold and marks the order paid. The hold cannot expire while the order is in the state Paying. It returns
// errNoSeats if the hold no longer has the seats.
func (s Steps) pinAndDecideLate(ctx context.Context, o *Order, l *LatePayment) error {
	answer, err := s.doPerSegment(ctx, stock.KindPin, o, true)
	switch {
	case err != nil:
		return err
	case answer.Code == stock.CodeBusy:
		return ErrBusy
	case !succeeded(answer):
		return errNoSeats
	}
	fact, err := s.LateDecide(ctx, o.ID, o.Attempt, l.Payment, s.Now())
	switch {
	case err != nil:
		return err
	case fact == FactPaid || fact == FactAlready:
		s.Did(LatePlaced)
		s.FollowSoon(o.ID)
		return nil
	case fact == FactNotPaying: // refundLate does nothing if the order has changed in the meantime
		return s.refundLate(ctx, l, "the event does not take place")
	}
	return errNoSeats
}

// reholdOriginalSeats holds the order's original seats again, or as many units of the same areas. It attaches the new
// hold to the order and marks the order paid. It returns errNoSeats if any of the seats is unavailable.
func (s Steps) reholdOriginalSeats(ctx context.Context, o *Order, l *LatePayment, original *Hold) (err error) {
	var hold uuid.UUID
	var seats []stock.SeatID
	for _, line := range o.Lines {
		seats = append(seats, line.Seat)
	}
	if parts := s.partsOf(o); len(parts) == 1 && !parts[0].area {
		ask := stock.Ask{Seats: seatRequests(o.Lines), Allocations: original.allocations}
		hold, _, err = s.holdInSegment(ctx, o, parts[0].segment, "same", ask, quotasFor(original, o.Lines), s.LateHold)
	} else if hold, err = s.holdAcrossSegments(ctx, o, parts, original); err == nil {
		err = s.replaceUnits(ctx, hold, parts, seats)
	}
	if err != nil {
		return err
	}
	adopted, err := s.LateAdopt(ctx, o.ID, o.Attempt, hold, seats, s.Now())
	if err != nil {
		return err
	}
	if !adopted {
		return errNoSeats
	}
	now, err := s.Get(ctx, o.ID)
	if err != nil || now.State != Paying || now.Attempt != o.Attempt {
		return err
	}
	return s.pinAndDecideLate(ctx, &now, l)
}

// seatRequests returns a request for the seat and ticket type of each line.
func seatRequests(lines []Line) (seats []stock.SeatAsk) {
	for _, line := range lines {
		seats = append(seats, stock.SeatAsk{Seat: line.Seat, Type: line.Type})
	}
	return seats
}

// quotasFor returns the purchase limits that a replacement hold must count against, which are those of the original
// hold. A limit on an identity document belongs to one seat, and is included only if that seat is in the given lines.
func quotasFor(original *Hold, lines []Line) (limits []stock.Quota) {
	documents := map[stock.SeatID]stock.Quota{}
	for _, q := range original.Quotas {
		seat := q.Seat
		if q.Seat = 0; q.Dimension == stock.DimensionDocument {
			documents[seat] = q
		} else {
			limits = append(limits, q)
		}
	}
	for _, line := range lines {
		if d, ok := documents[line.Seat]; ok {
			limits = append(limits, d)
		}
	}
	return limits
}

// lateHoldID derives the ID and idempotency key of a replacement hold, so that a retry after a crash finds the same
// hold.
func lateHoldID(o *Order, no stock.SegmentNo, what string) (uuid.UUID, stock.Request) {
	id := stock.NewCoordinatedID(stock.PartitionOf(o.Event, no), o.ID, attemptKey(o.Attempt),
		fmt.Sprintf("late/%s/%d", what, no))
	return id, stock.Request{Scope: o.ID, Key: id, Fingerprint: id}
}

// holdInSegment holds replacement seats in one segment. It returns errNoSeats if they are unavailable, or if an earlier
// call held them and that hold has ended.
func (s Steps) holdInSegment(ctx context.Context, o *Order, no stock.SegmentNo, what string, ask stock.Ask,
	limits []stock.Quota, ttl time.Duration) (uuid.UUID, []stock.HeldSeat, error) {
	id, request := lateHoldID(o, no, what)
	answer, err := s.doWithRetry(ctx, stock.Command{
		Kind: stock.KindHold, Event: o.Event, Segment: no, Hold: id, Request: request, Ask: ask,
		TTL: ttl.Milliseconds(), MaxTTL: ttl.Milliseconds(), Quotas: limits,
	})
	if err = holdError(answer, err); err != nil {
		return id, nil, err
	}
	return id, answer.Hold.Seats, nil
}

// holdError converts the result of a hold command to ErrBusy, errNoSeats or nil.
func holdError(answer stock.Answer, err error) error {
	switch {
	case err != nil:
		return err
	case answer.Code == stock.CodeBusy || answer.Code == stock.CodeLimitBusy || answer.Code == stock.CodeKeyInFlight:
		return ErrBusy
	case answer.Hold == nil || !succeeded(answer):
		return errNoSeats
	}
	return nil
}

// offerOtherSeats holds seats that are at least as good as the original ones, adjacent if possible, and offers them at
// the price that was paid.
func (s Steps) offerOtherSeats(ctx context.Context, o *Order, original *Hold) error {
	categories, err := s.LateCategories(ctx, o.ID)
	if err != nil {
		return err
	}
	if len(categories) == 0 {
		return errNoSeats
	}
	ask := stock.Ask{Quantity: int32(len(o.Lines)), Allocations: original.allocations}
	for _, c := range categories {
		ask.Categories |= 1 << c
	}
	for _, line := range o.Lines {
		ask.Types = append(ask.Types, line.Type)
	}
	until := s.Now().Add(s.OfferFor)
	for _, together := range []stock.Together{stock.TogetherPreferred, stock.TogetherAny} {
		ask.Together = together
		for _, no := range s.BestSegments(o.Event, ask) {
			hold, held, err := s.holdInSegment(ctx, o, no, "other", ask, quotasFor(original, o.Lines), s.OfferFor+s.LateHold)
			if errors.Is(err, errNoSeats) {
				continue
			}
			if err != nil {
				return err
			}
			seats, fit := assignSeats(o, held)
			if !fit {
				continue
			}
			offered, err := s.LateOffer(ctx, o.ID, o.Attempt, hold, seats, until)
			if offered {
				s.Did(LateOffered)
			}
			return err
		}
	}
	return errNoSeats
}

// assignSeats assigns to each order line a held seat of the same ticket type. It reports whether every line got a seat.
func assignSeats(o *Order, held []stock.HeldSeat) (seats []stock.SeatID, fit bool) {
	byType := map[int16][]stock.SeatID{}
	for _, seat := range held {
		byType[seat.Type] = append(byType[seat.Type], seat.Seat)
	}
	for _, line := range o.Lines {
		left := byType[line.Type]
		if len(left) == 0 {
			return nil, false
		}
		seats, byType[line.Type] = append(seats, left[0]), left[1:]
	}
	return seats, len(seats) == len(held)
}

// Result codes of Ledger.LateAccept, which accepts the replacement seats offered to a buyer who paid late. The values
// are defined by the ledger.
const (
	LateYes       int32 = iota
	LateYesBefore       // the offer had already been accepted
)

// AnswerOffer accepts or declines the replacement seats offered to a buyer who paid late. Accepting assigns the seats
// to the order at once, and the order becomes paid shortly afterwards. Declining refunds the payment. A repeated call
// has no effect, and the "again" result is then true. AnswerOffer returns ErrNoOffer if there is no open offer.
func (s Steps) AnswerOffer(ctx context.Context, id uuid.UUID, yes bool) (again bool, err error) {
	l, err := s.LatePayment(ctx, id)
	switch {
	case err != nil:
		return false, err
	case l == nil || l.Hold == uuid.Nil:
		return false, ErrNoOffer
	case !yes && l.State == LateIsReturned:
		return true, nil
	case !yes && l.State != LateIsOffered:
		return false, ErrNoOffer
	case !yes:
		return false, s.refundLate(ctx, l, "the other seats were not wanted")
	}
	code, err := s.LateAccept(ctx, id, s.Now())
	if err != nil {
		return false, err
	}
	if code != LateYes && code != LateYesBefore {
		return false, ErrNoOffer
	}
	if err := s.Late(ctx, id); err != nil {
		s.Warn("failed to pin the seats of an accepted offer; will retry", id, err)
	}
	return code == LateYesBefore, nil
}

// refundLate gives up on finding seats and enqueues the reversal of the late payment.
func (s Steps) refundLate(ctx context.Context, l *LatePayment, reason string) error {
	returned, err := s.LateReturn(ctx, l.Order, l.Attempt, reason, s.Now())
	if returned {
		s.Did(LateReturned)
	}
	return err
}
