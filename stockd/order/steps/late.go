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

// LatePayment is a payment that succeeded when its order had ended, and what is done for it. The order is then paying
// once more, without seats.
type LatePayment struct {
	Order    uuid.UUID
	Attempt  int32
	Payment  uuid.UUID
	Captured bool // the money was taken already, by the provider's word
	State    string
	Hold     uuid.UUID      // of the offer
	Seats    []stock.SeatID // the order's seats, in order, are these in the offer
	Until    time.Time      // then the money goes back
}

// States of a late payment.
const (
	LateIsLooking  = "looking"
	LateIsOffered  = "offered" // other seats are held until the buyer says yes or no
	LateIsAccepted = "accepted"
	LateIsPlaced   = "placed"   // it has paid its order
	LateIsReturned = "returned" // the money goes back
)

// Open says that something is still to be done for the payment.
func (l *LatePayment) Open() bool { return l.State != LateIsPlaced && l.State != LateIsReturned }

// Late takes the next step for an order that was paid late: the same seats, still pinned or free again; else others at
// least as good, which are held and offered until the buyer says yes or no; else the money goes back.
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
		return nil // the buyer's turn
	case l.State == LateIsOffered:
		return s.lateReturn(ctx, l, "the other seats were not wanted in time")
	case over:
		return s.lateReturn(ctx, l, "no seats could be had in time")
	}
	if gone, err := s.lateGone(ctx, &o, l); gone || err != nil {
		return err
	}
	had, err := s.Hold(ctx, o.Hold)
	if err != nil {
		return err
	}
	err = errNoSeats
	if had.Held { // else its seats are being freed, leg by leg
		err = s.latePin(ctx, &o, l)
	}
	if errors.Is(err, errNoSeats) && l.State == LateIsLooking {
		var named int64
		if named, err = s.LateAllocations(ctx, o.ID); err != nil {
			return err
		}
		had.allocations = uint64(named) | stock.Public.Mask()
		if err = s.lateSame(ctx, &o, l, &had); errors.Is(err, errNoSeats) {
			err = s.lateOther(ctx, &o, &had)
		}
	}
	if errors.Is(err, errNoSeats) {
		err = s.lateReturn(ctx, l, "no seats as good could be had")
	}
	return err
}

// lateGone asks the provider first: an authorisation may have been voided since it was told of. It says whether there
// is nothing to be paid with.
func (s Steps) lateGone(ctx context.Context, o *Order, l *LatePayment) (bool, error) {
	i := slices.IndexFunc(o.Payments, func(p Payment) bool { return p.ID == l.Payment })
	if i < 0 {
		return false, fmt.Errorf("order %s was paid late by a payment that it does not have: an alarm", o.ID)
	}
	p := &o.Payments[i]
	from, err := s.Provider(p.Provider)
	if err != nil {
		return false, err
	}
	is, err := from.Status(ctx, p.ProviderRef)
	if err != nil || is.State == PaymentAuthorized || is.State == PaymentCaptured {
		return false, err
	}
	if is.State != PaymentFailed {
		is.State = PaymentVoided
	}
	_, err = s.Tell(ctx, p, "late", Status{State: is.State, Amount: p.Amount, Currency: p.Currency})
	return true, err
}

// latePin pins the seats of the order's hold, which cannot end while the order is paying, and decides the order.
// errNoSeats: it has them no more.
func (s Steps) latePin(ctx context.Context, o *Order, l *LatePayment) error {
	answer, err := s.each(ctx, stock.KindPin, o, true)
	switch {
	case err != nil:
		return err
	case answer.Code == stock.CodeBusy:
		return ErrBusy
	case !done(answer):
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
	case fact == FactNotPaying: // or the order has gone on, and then this does nothing
		return s.lateReturn(ctx, l, "the event does not take place")
	}
	return errNoSeats
}

// lateSame takes the order's own seats anew, gives them to the order, and decides it. errNoSeats: somebody else has one
// of them.
func (s Steps) lateSame(ctx context.Context, o *Order, l *LatePayment, had *Hold) (err error) {
	var hold uuid.UUID
	if segments := o.Segments(); len(segments) == 1 {
		ask := stock.Ask{Seats: asksFor(o.Lines), Allocations: had.allocations}
		hold, _, err = s.lateHold(ctx, o, segments[0], "same", ask, limitsOf(had, o.Lines), s.LateHold)
	} else {
		hold, err = s.lateWide(ctx, o, segments, had)
	}
	if err != nil {
		return err
	}
	var seats []stock.SeatID
	for _, line := range o.Lines {
		seats = append(seats, line.Seat)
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
	return s.latePin(ctx, &now, l)
}

// asksFor asks for the seats of lines.
func asksFor(lines []Line) (seats []stock.SeatAsk) {
	for _, line := range lines {
		seats = append(seats, stock.SeatAsk{Seat: line.Seat, Type: line.Type})
	}
	return seats
}

// limitsOf are the limits that an order's hold counted against, with the documents of some of its lines.
func limitsOf(had *Hold, lines []Line) (limits []stock.Quota) {
	documents := map[stock.SeatID]stock.Quota{}
	for _, q := range had.Quotas {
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

// lateID names what is taken for an order's attempt: the same wish after a crash is the same hold.
func lateID(o *Order, no stock.SegmentNo, what string) (uuid.UUID, stock.Request) {
	id := stock.NewCoordinatedID(stock.PartitionOf(o.Event, no), o.ID, attemptKey(o.Attempt),
		fmt.Sprintf("late/%s/%d", what, no))
	return id, stock.Request{Scope: o.ID, Key: id, Fingerprint: id}
}

// lateHold takes seats in one segment. errNoSeats: they cannot be had, or were had before and are gone.
func (s Steps) lateHold(ctx context.Context, o *Order, no stock.SegmentNo, what string, ask stock.Ask,
	limits []stock.Quota, ttl time.Duration) (uuid.UUID, []stock.HeldSeat, error) {
	id, request := lateID(o, no, what)
	answer, err := s.do(ctx, stock.Command{
		Kind: stock.KindHold, Event: o.Event, Segment: no, Hold: id, Request: request, Ask: ask,
		TTL: ttl.Milliseconds(), MaxTTL: ttl.Milliseconds(), Quotas: limits,
	})
	if err = taken(answer, err); err != nil {
		return id, nil, err
	}
	return id, answer.Hold.Seats, nil
}

// taken turns the answer to a hold into an error.
func taken(answer stock.Answer, err error) error {
	switch {
	case err != nil:
		return err
	case answer.Code == stock.CodeBusy || answer.Code == stock.CodeLimitBusy || answer.Code == stock.CodeKeyInFlight:
		return ErrBusy
	case answer.Hold == nil || !done(answer):
		return errNoSeats
	}
	return nil
}

// lateWide takes seats in several segments, all or none.
func (s Steps) lateWide(ctx context.Context, o *Order, segments []stock.SegmentNo, had *Hold) (uuid.UUID, error) {
	id, request := lateID(o, segments[0], "legs")
	wide := stock.WideHold{ID: id, Event: o.Event, Segments: segments, Quantity: int32(len(o.Lines)), Request: request,
		Quotas: limitsOf(had, o.Lines)}
	var legs []stock.Command
	for _, no := range segments {
		lines := slices.DeleteFunc(slices.Clone(o.Lines), func(l Line) bool { return l.Seat.Segment() != no })
		legs = append(legs, stock.Command{Kind: stock.KindLeg, Event: o.Event, Segment: no, Hold: id,
			Ask: stock.Ask{Seats: asksFor(lines), Allocations: had.allocations}, Quotas: limitsOf(had, lines)})
	}
	answer, err := s.HoldWide(ctx, wide, legs, s.LateHold)
	if err == nil && answer.Code == stock.CodeReplay {
		return id, nil // taken before; whether it is there still, its row says
	}
	return id, taken(answer, err)
}

// lateOther holds seats that are at least as good as those that the order had, together if that can be, and offers them
// at the price that was paid.
func (s Steps) lateOther(ctx context.Context, o *Order, had *Hold) error {
	categories, err := s.LateCategories(ctx, o.ID)
	if err != nil {
		return err
	}
	if len(categories) == 0 {
		return errNoSeats
	}
	ask := stock.Ask{Quantity: int32(len(o.Lines)), Allocations: had.allocations}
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
			hold, held, err := s.lateHold(ctx, o, no, "other", ask, limitsOf(had, o.Lines), s.OfferFor+s.LateHold)
			if errors.Is(err, errNoSeats) {
				continue
			}
			if err != nil {
				return err
			}
			seats, fit := matched(o, held)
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

// matched gives each line of an order a held seat of the line's ticket type.
func matched(o *Order, held []stock.HeldSeat) (seats []stock.SeatID, fit bool) {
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

// What LateAccept found; the values are the ledger's.
const (
	LateYes       int32 = iota
	LateYesBefore       // it was said before
)

// AnswerOffer is the buyer's yes or no to the seats that are offered. Yes: the order has them with the answer, and is
// paid a moment later. No: the money goes back. The same answer twice is one (again). ErrNoOffer when nothing is
// offered.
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
		return false, s.lateReturn(ctx, l, "the other seats were not wanted")
	}
	code, err := s.LateAccept(ctx, id, s.Now())
	if err != nil {
		return false, err
	}
	if code != LateYes && code != LateYesBefore {
		return false, ErrNoOffer
	}
	if err := s.Late(ctx, id); err != nil {
		s.Warn("the seats of an offer are not pinned yet; it is tried again", id, err)
	}
	return code == LateYesBefore, nil
}

// lateReturn sends the money back.
func (s Steps) lateReturn(ctx context.Context, l *LatePayment, reason string) error {
	returned, err := s.LateReturn(ctx, l.Order, l.Attempt, reason, s.Now())
	if returned {
		s.Did(LateReturned)
	}
	return err
}
