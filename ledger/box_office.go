package ledger

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/order/steps"
)

// ErrNotPaid says that an order of a sale at the desk does not wait for its payment any more. No order was paid.
var ErrNotPaid = errors.New("an order does not wait for this payment")

// Taking says who took money at the desk, and how.
type Taking struct {
	Person    string
	Method    string // cash, card, invoice or free
	Reference string // of a slip or an invoice
}

// DeskSale pays orders whose seats are pinned. Its payments have one provider, key and currency.
type DeskSale struct {
	Taking
	Payments []Payment
	Waived   []int64    // by payment: the total of an order whose prices become 0
	Guests   *GuestList // nil at the counter
}

// TillEntry is a sale at the desk, or a refund of one: then Amount, Tickets and Posted are negative.
type TillEntry = db.TillEntriesRow

// DaySpan is when a business day begins and ends.
type DaySpan = db.BusinessDaySpanRow

// DeskSell commits the payments, their entries in the till and the guests, and turns all orders paid, or does nothing.
// Errors: ErrNotPaid, ErrExists for a list that was committed before, and those of GuestList.Check.
func (l *DB) DeskSell(ctx context.Context, sale *DeskSale, now time.Time) error {
	rows := paymentRows(sale.Payments, steps.PaymentCreated)
	facts := make([]PaymentFact, len(sale.Payments))
	for i, p := range sale.Payments {
		facts[i] = PaymentFact{Provider: p.Provider, ID: "taken:" + p.ProviderRef, Ref: p.ProviderRef,
			Kind: steps.PaymentAuthorized, Amount: p.Amount, Currency: p.Currency}
	}
	return l.inTx(ctx, func(tx *db.Queries) error {
		if sale.Guests != nil {
			if err := sale.Guests.insert(ctx, tx, rows.Orders); err != nil {
				return err
			}
		}
		states, err := tx.OrdersLock(ctx, rows.Orders)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(states, func(s int16) bool { return steps.State(s) != steps.Paying }) {
			return ErrNotPaid
		}
		if slices.Max(sale.Waived) > 0 {
			if err := tx.OrdersWaive(ctx, rows.Orders); err != nil {
				return err
			}
		}
		if err := tx.PaymentsInsert(ctx, rows); err != nil {
			return err
		}
		verdicts, err := paymentTake(ctx, tx, facts, now)
		if err != nil {
			return err
		}
		if slices.ContainsFunc(verdicts, func(v FactVerdict) bool { return v.Code != steps.FactPaid }) {
			return ErrNotPaid
		}
		return tx.DeskPaymentsInsert(ctx, db.DeskPaymentsInsertParams{Payments: rows.Ids, Amounts: rows.Amounts,
			Waived: sale.Waived, Person: sale.Person, Method: sale.Method, Reference: sale.Reference, At: now})
	})
}

// PaymentsWithhold begins the first attempt of orders, and stores their free payments as voided until DeskSell makes
// them succeed. After a crash the workers finish a free order that has no payment; with a voided one they let it
// expire. ErrNotPaid says that no attempt has begun.
func (l *DB) PaymentsWithhold(ctx context.Context, payments []Payment, until, now time.Time) error {
	rows := paymentRows(payments, steps.PaymentVoided)
	return l.inTx(ctx, func(tx *db.Queries) error {
		if begun, err := tx.PaymentsBegin(ctx, until, now, rows.Orders); err != nil {
			return err
		} else if int(begun) != len(payments) {
			return ErrNotPaid
		}
		return tx.PaymentsInsert(ctx, rows)
	})
}

func paymentRows(payments []Payment, state string) db.PaymentsInsertParams {
	first := &payments[0]
	rows := db.PaymentsInsertParams{Provider: first.Provider, Key: first.Key, Currency: first.Currency, State: state,
		Ids: make([]uuid.UUID, 0, len(payments))}
	for _, p := range payments {
		rows.Ids, rows.Orders = append(rows.Ids, p.ID), append(rows.Orders, p.OrderID)
		rows.Attempts, rows.Refs = append(rows.Attempts, p.Attempt), append(rows.Refs, p.ProviderRef)
		rows.Amounts = append(rows.Amounts, p.Amount)
	}
	return rows
}
