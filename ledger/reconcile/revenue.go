package reconcile

import "context"

func checkChargebacks(ctx context.Context, r *reconciler) error {
	n, err := r.q.DisputeCount(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.BreaksOfChargebacks(ctx, r.event, r.limit())
	for _, d := range rows {
		r.addBreak("disputes "+d.ID.String(), "it has ended lines of order %s for %s, but %s is reversed; stockd migrate "+
			"posts the reversals that an earlier version omitted", d.OrderID, formatAmount(d.Lines, d.Currency),
			formatAmount(d.Posted, d.Currency))
	}
	return err
}

func checkDeferred(ctx context.Context, r *reconciler) error {
	rows, err := r.q.DeferredBalances(ctx, r.event)
	r.addRows(int64(len(rows)))
	for _, a := range rows {
		switch {
		case a.Balance == a.Pending:
		case a.Cancelled:
			r.addBreak("account "+a.Account, "its event is cancelled, but %s is deferred, and the tickets that are not "+
				"refunded yet account for %s", formatAmount(a.Balance, a.Currency), formatAmount(a.Pending, a.Currency))
		default:
			r.addBreak("account "+a.Account, "its event is recognised, but %s is deferred, and later sales account for %s; "+
				"stockd organiser recognise %s posts the balance", formatAmount(a.Balance, a.Currency),
				formatAmount(a.Pending, a.Currency), a.Slug)
		}
	}
	return err
}
