package ledger

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/stock"
)

// Errors of EventCancel, EventPostpone and EventRecognise. ErrEventHeld means that the event has taken place.
var (
	ErrEventHeld     = errors.New("the event took place: its revenue was recognised")
	ErrEventNotBegun = errors.New("the event has not begun")
	ErrEventOnSale   = errors.New("the event is not closed yet")
)

// MassRefund is the progress of refunding all orders of a cancelled event, in minor units of Currency. FinishedAt is
// null while any order of the event is paid or can still be paid.
type MassRefund = db.MassRefundGetRow

// EventCancel permanently closes an event and starts the refund of all its orders, which the order service processes.
// The mass parameter is the ID of that mass refund. The again result is true if the event was already cancelled.
// Errors: ErrNotFound, ErrEventHeld.
func (l *DB) EventCancel(ctx context.Context, event stock.EventID, mass uuid.UUID, reason, actor string,
	now time.Time) (again bool, err error) {
	code, err := l.Queries.EventCancel(ctx, int32(event), mass, reason, actor, now)
	switch {
	case err != nil:
		return false, err
	case code == -1:
		return false, ErrNotFound
	case code == 2:
		return false, ErrEventHeld
	}
	return code == 1, nil
}

// EventTimes holds the new times of a postponed event. A zero EndsAt or SalesUntil shifts by the same amount as the
// start. A zero RefundsUntil keeps the current deadline for self-service refunds.
type EventTimes struct {
	StartsAt, EndsAt, SalesUntil, RefundsUntil time.Time
	Message                                    string // for the mail to the buyers, which is sent if the start changes
}

// EventPostpone moves an event to another date. The again result is true if the event already had these times. Errors:
// ErrNotFound, ErrEventCancelled, ErrEventHeld.
func (l *DB) EventPostpone(ctx context.Context, event stock.EventID, to EventTimes) (again bool, err error) {
	code, err := l.Queries.EventPostpone(ctx, db.EventPostponeParams{Event: int32(event), StartsAt: to.StartsAt,
		RefundsUntil: nullTime(to.RefundsUntil), EndsAt: nullTime(to.EndsAt), SalesUntil: nullTime(to.SalesUntil),
		Message: to.Message})
	switch {
	case err != nil:
		return false, err
	case code == -1:
		return false, ErrNotFound
	case code == 2:
		return false, ErrEventCancelled
	case code == 3:
		return false, ErrEventHeld
	}
	return code == 1, nil
}

// EventRecognise recognises the revenue of an event that has taken place, and credits it to the organiser or the
// operator. The posted result is false if there was nothing to post. Errors: ErrNotFound, ErrEventCancelled,
// ErrEventNotBegun, ErrEventOnSale.
func (l *DB) EventRecognise(ctx context.Context, event stock.EventID, now time.Time) (posted bool, err error) {
	code, err := l.Queries.EventRecognise(ctx, int32(event), now)
	if err != nil {
		return false, err
	}
	switch code {
	case 0, 1:
		return code == 0, nil
	case 2:
		return false, ErrEventCancelled
	case 3:
		return false, ErrEventNotBegun
	case 4:
		return false, ErrEventOnSale
	}
	return false, ErrNotFound
}

// Organiser is an organiser's balance in one currency, in minor units.
type Organiser struct {
	Organiser  string `json:"organiser"`
	Currency   string `json:"currency"`
	Recognised int64  `json:"recognised"` // revenue of events that took place
	Refunded   int64  `json:"refunded"`   // refunds and lost disputes after recognition
	PaidOut    int64  `json:"paid_out"`
	Owed       int64  `json:"owed"` // negative if refunds followed a payout
}

// Organisers returns the balances of all organisers.
func (l *DB) Organisers(ctx context.Context) ([]Organiser, error) {
	rows, err := l.OrganiserList(ctx)
	out := make([]Organiser, 0, len(rows))
	for _, r := range rows {
		out = append(out, Organiser(r))
	}
	return out, err
}

// Errors of PayoutRecord.
var (
	ErrPayoutTooMuch = errors.New("more than is owed")
	ErrPayoutReused  = errors.New("the reference was used for another payout")
)

// Payout is a bank transfer to an organiser. Reference identifies the transfer and is unique per organiser.
type Payout struct {
	Organiser string
	Currency  string
	Amount    int64 // minor units of Currency
	Reference string
	Actor     string
}

// PayoutRecord posts a payout to the accounts. The again result is true if it was already recorded. Errors:
// ErrPayoutTooMuch, ErrPayoutReused.
func (l *DB) PayoutRecord(ctx context.Context, p Payout, now time.Time) (again bool, err error) {
	id, err := uuid.NewV7()
	if err != nil {
		return false, err
	}
	code, err := l.Queries.PayoutRecord(ctx, db.PayoutRecordParams{
		ID: id, Organiser: p.Organiser, Currency: p.Currency, Amount: p.Amount,
		Reference: p.Reference, Actor: p.Actor, Now: now,
	})
	switch {
	case err != nil:
		return false, err
	case code == 2:
		return false, ErrPayoutReused
	case code == 3:
		return false, ErrPayoutTooMuch
	}
	return code == 1, nil
}
