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
	n, err := r.q.InvoiceCount(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.BreaksOfInvoices(ctx, r.event, r.limit())
	for _, b := range rows {
		switch {
		case b.Problem == "missing" && b.Number == b.Until:
			r.addBreak("series "+b.Series, "number %d is missing", b.Number)
		case b.Problem == "missing":
			r.addBreak("series "+b.Series, "numbers %d to %d are missing", b.Number, b.Until)
		case b.Problem == "counter":
			r.addBreak("series "+b.Series, "its counter is %d, but a document has the number %d: the series would repeat "+
				"numbers", b.Number, b.Until)
		default:
			r.addBreak(fmt.Sprintf("invoice %s %d", b.Series, b.Number),
				"it has %s and %s tax, but its lines have %s and %s tax (order %s)", formatAmount(b.Net, b.Currency),
				formatAmount(b.Tax, b.Currency), formatAmount(b.LinesNet, b.Currency), formatAmount(b.LinesTax, b.Currency),
				b.OrderID.UUID)
		}
	}
	return err
}
