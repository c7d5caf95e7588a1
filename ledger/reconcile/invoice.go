package reconcile

import (
	"context"
	"fmt"
)

// invoiceChecks compare invoices with each other and with the orders. An order without an invoice is valid, because
// invoices are issued on demand.
var invoiceChecks = []check{
	{name: "invoices", about: "their numbers have no gap, and each says what its order's lines say", run: checkInvoices},
}

func checkInvoices(ctx context.Context, r *reconciler) error {
	n, err := r.q.InvoiceCount(ctx)
	if err != nil {
		return err
	}
	r.rows(n)
	rows, err := r.q.BreaksOfInvoices(ctx, r.event, r.limit())
	for _, b := range rows {
		switch {
		case b.Problem == "missing" && b.Number == b.Until:
			r.broken("series "+b.Series, "number %d is missing", b.Number)
		case b.Problem == "missing":
			r.broken("series "+b.Series, "numbers %d to %d are missing", b.Number, b.Until)
		case b.Problem == "counter":
			r.broken("series "+b.Series, "its counter is %d, but a document has the number %d: the series would repeat "+
				"numbers", b.Number, b.Until)
		default:
			r.broken(fmt.Sprintf("invoice %s %d", b.Series, b.Number),
				"it has %s and %s tax, but its lines have %s and %s tax (order %s)", major(b.Net, b.Currency),
				major(b.Tax, b.Currency), major(b.LinesNet, b.Currency), major(b.LinesTax, b.Currency), b.OrderID.UUID)
		}
	}
	return err
}
