package steps

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Retry limits for a busy hold. A hold is busy for a few milliseconds while another operation on it or its order is in
// flight.
const (
	busyTries   = 6
	busyBackoff = 5 * time.Millisecond // doubles with each retry
)

// doWithRetry runs a stock command and retries it with backoff while the hold is busy.
func (s Steps) doWithRetry(ctx context.Context, cmd stock.Command) (answer stock.Answer, err error) {
	for try := range busyTries {
		answer, err = s.Do(ctx, cmd)
		if err != nil || answer.Code != stock.CodeBusy || try == busyTries-1 {
			break
		}
		if err := s.Wait(ctx, busyBackoff<<try); err != nil {
			return answer, err
		}
	}
	return answer, err
}

// doPerSegment runs a command in each of the order's segments, one after another. If stopOnFailure is set, it stops at
// the first rejection or error. The returned answer is the first rejection or, if there was none, the last result. The
// returned error joins all errors.
func (s Steps) doPerSegment(ctx context.Context, kind stock.Kind, o *Order,
	stopOnFailure bool) (result stock.Answer, failed error) {
	rejected := false
	for _, no := range o.Segments() {
		answer, err := s.doWithRetry(ctx, o.command(kind, no))
		failed = errors.Join(failed, err)
		if !rejected {
			result, rejected = answer, !succeeded(answer)
		}
		if stopOnFailure && (rejected || failed != nil) {
			break
		}
	}
	return result, failed
}

// command returns a stock command for the order's seats in one segment.
func (o *Order) command(kind stock.Kind, no stock.SegmentNo) stock.Command {
	return stock.Command{Kind: kind, Event: o.Event, Segment: no, Hold: o.Hold, Order: o.ID, Attempt: o.Attempt}
}

// succeeded reports whether a command was applied, by this call or an earlier one.
func succeeded(a stock.Answer) bool { return a.Code == stock.CodeOK || a.Code == stock.CodeReplay }

// UnpinOrder unpins the seats of an order if it is pending or expired.
func (s Steps) UnpinOrder(ctx context.Context, id uuid.UUID) error {
	o, err := s.Get(ctx, id)
	if err != nil || o.State != PendingPayment && o.State != Expired {
		return err
	}
	return s.Unpin(ctx, &o)
}

// Unpin unpins the seats of an attempt that has ended. They return to the hold if the order is still pending, and are
// released otherwise. o.Lines is not used.
func (s Steps) Unpin(ctx context.Context, o *Order) error {
	if o.Segment != 0 {
		cmd := o.command(stock.KindUnpin, o.Segment)
		cmd.Free = o.State != PendingPayment
		_, err := s.doWithRetry(ctx, cmd)
		return err // a rejection means that an earlier call succeeded
	}
	now, err := s.Get(ctx, o.ID)
	if err != nil {
		return err
	}
	if now.Attempt = o.Attempt; o.State == PendingPayment {
		_, err := s.doPerSegment(ctx, stock.KindUnpin, &now, false)
		return err
	}
	if _, err := s.WideEnd(ctx, now.Hold, now.ID, false, stock.Request{}, s.Now()); err != nil { // also ends the sub-holds
		return err
	}
	s.FreeLegs(ctx, &now)
	return nil
}

// FreeLegs notifies the owners that an order's multi-segment hold has ended, so that they release its sub-holds. Errors
// are ignored, because the owners soon detect this themselves.
func (s Steps) FreeLegs(ctx context.Context, o *Order) {
	for _, no := range o.Segments() {
		_, _ = s.Do(ctx, stock.Command{Kind: stock.KindUnleg, Event: o.Event, Segment: no, Hold: o.Hold})
	}
}

// SellPins sells the pinned seats of an order that was disputed before they were sold. An open dispute withholds the
// money but does not release the seats.
func (s Steps) SellPins(ctx context.Context, id uuid.UUID) error {
	o, err := s.Get(ctx, id)
	if err != nil || o.State != Disputed {
		return err
	}
	_, err = s.doPerSegment(ctx, stock.KindSell, &o, false)
	return err // a rejection means that an earlier call succeeded
}
