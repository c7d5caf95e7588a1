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

// ErrNotPaid means that an order of a box office sale is no longer awaiting payment. None of the orders was paid.
var ErrNotPaid = errors.New("an order is not awaiting this payment")

// Taking records who collected a payment at the box office, and by which method.
type Taking struct {
	Person    string
	Method    string // cash, card, invoice or free
	Reference string // of a card slip or an invoice
}

// DeskSale is a box office sale of orders whose seats are pinned. Its payments share one provider, key and currency.
type DeskSale struct {
	Taking
	Payments []Payment
	Waived   []int64    // for each payment, the order total that is waived, or 0
	Guests   *GuestList // nil unless the sale is for a guest list
}

// TillEntry is a box office sale or refund. For a refund, Amount, Tickets and Posted are negative.
type TillEntry = db.TillEntriesRow

// DaySpan holds the start and the end of a business day.
type DaySpan = db.BusinessDaySpanRow

// DeskSell atomically stores a sale's payments, till entries and guests, and marks all its orders as paid. It returns
// ErrNotPaid, ErrExists if the guest list was already committed, or the error of GuestList.Check.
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

// PaymentsWithhold keeps free box office orders from completing before DeskSell commits their sale. It starts each
// order's first payment attempt and stores the payment as voided. After a crash, workers let such an order expire,
// whereas they would complete a free order that has no payment. If it returns ErrNotPaid, no attempt was started.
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
