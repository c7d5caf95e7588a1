package ledger

import (
	"context"
	"errors"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

// Invoice is an invoice for an order, or a credit note for refunded or charged-back lines. It never changes.
type Invoice struct {
	Series   string // gapless number series: the organiser, or "house"
	Number   int64
	Kind     string    // invoice, credit_note
	Refund   uuid.UUID // for a credit note, the ID of the refund or dispute
	Currency string
	Net, Tax int64 // minor units of Currency
	Issuer   string
	At       time.Time
	Seats    []stock.SeatID // for a credit note, the credited lines
}

// InvoicesOfOrder returns an order's invoice followed by its credit notes, or nothing if they are not created yet.
func (l *DB) InvoicesOfOrder(ctx context.Context, order uuid.UUID) ([]Invoice, error) {
	rows, err := l.Queries.InvoicesOfOrder(ctx, order)
	if err != nil {
		return nil, err
	}
	lines, err := l.LinesOfOrder(ctx, order)
	if err != nil {
		return nil, err
	}
	out := make([]Invoice, 0, len(rows))
	for _, r := range rows {
		i := Invoice{Series: r.Series, Number: r.Number, Kind: r.Kind, Refund: r.Refund.UUID, Currency: r.Currency,
			Net: r.Net, Tax: r.Tax, Issuer: r.Issuer, At: r.At}
		for _, l := range lines {
			if r.Refund.Valid && l.Refund == r.Refund {
				i.Seats = append(i.Seats, l.Seat)
			}
		}
		out = append(out, i)
	}
	return out, nil
}

// invoiceBatch is the number of orders invoiced in one transaction. The transaction locks their invoice number series
// until it commits.
const invoiceBatch = 100

// ErrInvoicing means that another process is creating invoices.
var ErrInvoicing = errors.New("another process is creating invoices")

// InvoicesDue creates all missing invoices and credit notes, for 100 orders per commit, and returns their number. If
// another process is creating invoices, it returns ErrInvoicing, or blocks if the wait parameter is true. Locked orders
// are left for the next call.
func (l *DB) InvoicesDue(ctx context.Context, wait bool, now time.Time) (made int, err error) {
	for after := uuid.Nil; ; {
		r, err := l.Queries.InvoicesDue(ctx, after, invoiceBatch, wait, now)
		switch {
		case err != nil:
			return made, err
		case r.Made < 0:
			return made, ErrInvoicing
		}
		made += int(r.Made)
		if after = r.LastOrder; after == uuid.Nil {
			return made, nil
		}
	}
}
