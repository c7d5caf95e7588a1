package finance

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/money"
	"ticketrush/stockd/stock"
)

// ErrRefundAssign is wrapped by the validation errors of AssignRefund.
var ErrRefundAssign = errors.New("the refund was not assigned")

// RefundElsewhere is a refund that was made directly at the payment provider, bypassing the shop. The operator has yet
// to assign it to seats or a reason with AssignRefund.
type RefundElsewhere struct {
	Refund   string       `json:"refund"` // the provider's id, as re_1
	Provider string       `json:"provider"`
	Payment  string       `json:"payment"`
	Event    string       `json:"event"`
	Order    string       `json:"order"`
	Currency string       `json:"currency"`
	Amount   int64        `json:"amount_minor"`
	At       time.Time    `json:"at"`
	Seats    []RefundSeat `json:"seats"` // the order's remaining seats
	order    uuid.UUID
	eventID  string // ID of the provider's webhook event
	settled  bool   // known only from a settlement file
}

// RefundSeat is a seat that an order still has.
type RefundSeat struct {
	Seat  string `json:"seat"`
	Price int64  `json:"price_minor"` // full price paid for it
	id    stock.SeatID
}

// RefundsElsewhere returns the unassigned refunds, in order of time.
func (d *Service) RefundsElsewhere(ctx context.Context) ([]RefundElsewhere, error) {
	list := []RefundElsewhere{}
	err := d.inTx(ctx, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error {
		rows, err := db.New(tx).RefundsElsewhere(ctx)
		if err != nil {
			return err
		}
		for _, r := range rows {
			list = append(list, RefundElsewhere{
				Refund: r.Refund, Provider: r.Provider, Payment: r.ProviderRef, Event: r.Slug, Currency: r.Currency,
				Amount: r.Amount, At: r.At, order: r.OrderID, eventID: r.EventID,
			})
		}
		settled, err := db.New(tx).RefundsSettled(ctx)
		if err != nil {
			return err
		}
		for _, r := range settled {
			list = append(list, RefundElsewhere{
				Refund: r.Refund, Provider: r.Provider, Payment: r.ProviderRef, Event: r.Slug, Currency: r.Currency,
				Amount: r.Amount, At: r.At, order: r.OrderID,
				eventID: r.Refund + ":refund_sent", settled: true, // the ID that a late webhook event would have
			})
		}
		for i := range list {
			x := &list[i]
			x.Order, x.Seats = "ord_"+x.order.String(), []RefundSeat{}
			seats, err := db.New(tx).SeatsLeft(ctx, x.order)
			if err != nil {
				return err
			}
			for _, s := range seats {
				x.Seats = append(x.Seats, RefundSeat{Seat: s.Label, Price: s.Price, id: s.Seat})
			}
		}
		return nil
	})
	return list, err
}

// Assignment states the purpose of a refund that was made directly at the payment provider.
type Assignment struct {
	Refund string   // id as in RefundsElsewhere
	Seats  []string // seats of its order; if empty, only Reason applies
	Reason string
	By     string
	// Unpaid identifies a refund in the ledger that the provider has not sent, and that the assigned refund pays in full
	// or in part. Set it instead of the Seats field.
	Unpaid uuid.UUID
}

// AssignRefund records the purpose of a refund that was made directly at the provider. If the assignment names seats,
// their price must equal the refund; their tickets are voided and the seats go back on sale. If it gives only a reason,
// the tickets stay valid and the operator bears the cost. Validation errors wrap ErrRefundAssign and list the choices.
func (d *Service) AssignRefund(ctx context.Context, a Assignment, now time.Time) (*RefundElsewhere, error) {
	list, err := d.RefundsElsewhere(ctx)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(list, func(r RefundElsewhere) bool { return r.Refund == a.Refund })
	if i < 0 {
		return nil, fmt.Errorf("%w: there is no unassigned refund %q: see stockd refund list", ErrRefundAssign,
			a.Refund)
	}
	r := &list[i]
	seats, err := r.pick(a.Seats)
	if err != nil {
		return nil, err
	}
	return r, d.inTx(ctx, nil, func(tx *sql.Tx) error {
		if r.settled {
			if err := db.New(tx).RefundSettled(ctx, r.Provider, r.Payment, r.eventID, now); err != nil {
				return err
			}
		}
		var code int32
		if a.Unpaid != uuid.Nil {
			code, err = db.New(tx).RefundAssignUnpaid(ctx, db.RefundAssignUnpaidParams{
				Provider: r.Provider, EventID: r.eventID, Refund: a.Unpaid, Reason: a.Reason, Actor: a.By, Now: now,
			})
		} else {
			code, err = db.New(tx).RefundAssign(ctx, db.RefundAssignParams{
				Provider: r.Provider, EventID: r.eventID, Refund: uuid.New(), Seats: seats, Reason: a.Reason, Actor: a.By,
				Now: now,
			})
		}
		if err != nil {
			return err
		}
		return assignError(code, r)
	})
}

// pick returns the named seats. Their price must equal the refund.
func (r *RefundElsewhere) pick(labels []string) ([]int64, error) {
	seats, price := []int64{}, int64(0)
	for _, label := range labels {
		i := slices.IndexFunc(r.Seats, func(s RefundSeat) bool { return strings.EqualFold(s.Seat, strings.TrimSpace(label)) })
		if i < 0 || slices.Contains(seats, int64(r.Seats[i].id)) {
			return nil, fmt.Errorf("%w: order %s does not have the seat %q, or no longer: it has %s", ErrRefundAssign,
				r.Order, label, r.describeSeats())
		}
		seats, price = append(seats, int64(r.Seats[i].id)), price+r.Seats[i].Price
	}
	if len(labels) > 0 && price != r.Amount {
		return nil, fmt.Errorf("%w: the refund is %s %s, but these seats cost %s; the order has %s. Name seats for exactly "+
			"this price, or only a --reason: then the tickets stay valid",
			ErrRefundAssign, money.Format(r.Amount, r.Currency), r.Currency, money.Format(price, r.Currency), r.describeSeats())
	}
	return seats, nil
}

// describeSeats lists the seats that an order still has, with their prices.
func (r *RefundElsewhere) describeSeats() string {
	if len(r.Seats) == 0 {
		return "none"
	}
	all := make([]string, 0, len(r.Seats))
	for _, s := range r.Seats {
		all = append(all, s.Seat+" ("+money.Format(s.Price, r.Currency)+")")
	}
	return strings.Join(all, ", ")
}

func assignError(code int32, r *RefundElsewhere) error {
	switch code {
	case 0:
		return nil
	case 4:
		return fmt.Errorf("%w: the tickets of order %s are being issued: try again in a moment", ErrRefundAssign, r.Order)
	case 2:
		return fmt.Errorf("%w: order %s is disputed, or has ended: give a --reason without seats", ErrRefundAssign, r.Order)
	case 9:
		return fmt.Errorf("%w: its payment has no such unpaid refund, or that one is being retried: see stockd refund "+
			"unpaid for order %s", ErrRefundAssign, r.Order)
	case 10:
		return fmt.Errorf("%w: %s exceeds the amount of the unpaid refund: see stockd refund unpaid", ErrRefundAssign,
			r.Refund)
	}
	return fmt.Errorf("%w: %s or its order has changed meanwhile: see stockd refund list", ErrRefundAssign, r.Refund)
}
