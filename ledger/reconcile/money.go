package reconcile

import (
	"context"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/money"
)

// moneyChecks compare seats, orders, tickets, payments and postings with each other.
var moneyChecks = []check{
	{name: "orders", about: "sold seats are those of the live lines of paid orders, and a paid order's seats are sold, " +
		"or pinned for seconds at most", run: checkOrders},
	{name: "tickets", about: "a live ticket for each live line of an issued order, and no other", run: checkTickets},
	{name: "totals", about: "an order's total is its lines, and what was paid and captured for it", run: checkTotals},
	{name: "prices", about: "a sale's price is its order line's, and a line's tax follows from its rate",
		run: countRows(func(ctx context.Context, r *reconciler) (int64, error) { return r.q.LineCount(ctx, r.event) })},
	{name: "payments", about: "payments, refunds and disputes match their orders and their providers' events",
		run: countRows(func(ctx context.Context, r *reconciler) (int64, error) { return r.q.PaymentCount(ctx, r.event) })},
	{name: "postings", about: "each posting has a cause with these accounts and this amount, and each cause is posted",
		run: checkPostings},
	{name: "refunds", about: "a refund's amount is its lines', and one that is not sent is on its way", run: checkRefunds},
	{name: "chargebacks", about: "the sale of the lines that a lost dispute has ended is reversed", run: checkChargebacks},
	{name: "deferred", about: "a cancelled or recognised event has no deferred balance", run: checkDeferred},
	{name: "organisers", about: "recognitions are posted, and payouts do not exceed them", global: true,
		run: countRows(func(ctx context.Context, r *reconciler) (int64, error) { return r.q.OrganiserRowCount(ctx) })},
	{name: "imports", about: "settlement lines add up, and count unless their file was withdrawn", global: true,
		run: countRows(func(ctx context.Context, r *reconciler) (int64, error) { return r.q.SettlementEntryCount(ctx) })},
	{name: "tills", about: "money taken at the desk is in one person's till, and is posted", run: checkTills},
	{name: "loose money", about: "money that pays nothing is on its way back", run: checkLooseMoney},
	{name: "suspense", about: "what is owed for refunds is what is on its way, to the last unit",
		run: checkSuspense, global: true},
	{name: "trial balance", about: "each account's postings add up, debits and credits to the same sum",
		run: checkTrialBalance, global: true},
}

// countRows returns the run function of a check whose discrepancies all come from rowRules.
func countRows(count func(context.Context, *reconciler) (int64, error)) func(context.Context, *reconciler) error {
	return func(ctx context.Context, r *reconciler) error {
		n, err := count(ctx, r)
		r.addRows(n)
		return err
	}
}

// formatAmount formats an amount of minor units as a decimal with its currency code.
func formatAmount(minor int64, currency string) string {
	return money.Format(minor, currency) + " " + currency
}

// followGrace is how long the seats of a paid or ended order may stay pinned before that is a discrepancy.
const followGrace = 30 * time.Second

func checkOrders(ctx context.Context, r *reconciler) error {
	totals, err := r.totals()
	if err != nil {
		return err
	}
	r.addRows(totals.PaidSeats)
	sold, err := r.q.BreaksOfSoldOrders(ctx, r.event)
	if err != nil {
		return err
	}
	for _, s := range sold {
		r.addBreak(seatRow(s.Event, s.Seat), "it is sold to order %s, which is %s or has no line for it", s.OrderID,
			ledger.OrderStateName(s.State))
	}
	freed, err := r.q.BreaksOfWriteOffs(ctx, r.event)
	if err != nil {
		return err
	}
	for _, w := range freed {
		r.addBreak(seatRow(w.Event, w.Seat), "order %s was refunded without restocking it, but it is not sold to that order",
			w.OrderID)
	}
	until, err := r.sellingUntil(ctx)
	if err != nil {
		return err
	}
	before := until.Add(-followGrace)
	paid, err := r.q.BreaksOfPaidOrders(ctx, r.event, before)
	if err != nil {
		return err
	}
	for _, p := range paid {
		r.addBreak("orders "+p.ID.String(), "it is %s, but its seat %d is %s for it", ledger.OrderStateName(p.State),
			p.Seat, stateName(p.SeatState))
	}
	pins, err := r.q.BreaksOfPins(ctx, r.event, before)
	for _, p := range pins {
		r.addBreak(seatRow(p.Event, p.Seat), "it is pinned by order %s, which is %s", p.OrderID.UUID,
			ledger.OrderStateName(p.State))
	}
	return err
}

func checkTickets(ctx context.Context, r *reconciler) error {
	totals, err := r.totals()
	if err != nil {
		return err
	}
	r.addRows(totals.Tickets)
	rows, err := r.q.BreaksOfTickets(ctx, r.event)
	for _, t := range rows {
		if t.HasTicket {
			r.addBreak("orders "+t.OrderID.String(),
				"seat %d has a live ticket, but the order is not issued or has no such line", t.Seat)
		} else {
			r.addBreak("orders "+t.OrderID.String(), "seat %d has no live ticket, but the order is issued", t.Seat)
		}
	}
	return err
}

func checkTotals(ctx context.Context, r *reconciler) error {
	totals, err := r.totals()
	if err != nil {
		return err
	}
	r.addRows(totals.PaidOrders)
	rows, err := r.q.BreaksOfTotals(ctx, r.event)
	for _, o := range rows {
		r.addBreak("orders "+o.ID.String(), "it is %s with a total of %s; its lines are %s, %s was paid and %s captured",
			ledger.OrderStateName(o.State), formatAmount(o.Total, o.Currency),
			formatAmount(o.Lines, o.Currency), formatAmount(o.Paid, o.Currency), formatAmount(o.Captured, o.Currency))
	}
	return err
}

// checkPostings complements the derivations: it finds unknown sources, and compares the sums of each order's postings
// with its state.
func checkPostings(ctx context.Context, r *reconciler) error {
	n, err := r.q.PostingCount(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	if err := checkSources(ctx, r); err != nil {
		return err
	}
	rows, err := r.q.BreaksOfPostings(ctx, r.event)
	for _, o := range rows {
		r.addBreak("orders "+o.ID.String(),
			"it is %s with a total of %s; %s was posted as owed and %s as settled, %s was captured; %s was posted as owed "+
				"back, its refunded lines are %s",
			ledger.OrderStateName(o.State), formatAmount(o.Total, o.Currency), formatAmount(o.Recognised, o.Currency),
			formatAmount(o.Settled, o.Currency), formatAmount(o.Captured, o.Currency),
			formatAmount(o.Returned, o.Currency), formatAmount(o.Refunded, o.Currency))
	}
	return err
}

func checkRefunds(ctx context.Context, r *reconciler) error {
	n, err := r.q.RefundCount(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.BreaksOfRefunds(ctx, r.event)
	for _, x := range rows {
		r.addBreak("refunds "+x.ID.String(),
			"it is %s with %s; its lines are %s, its order %s is %s, and a call must be under way for what is not sent", x.State,
			formatAmount(x.Amount, x.Currency),
			formatAmount(x.Lines, x.Currency), x.OrderID, ledger.OrderStateName(x.OrderState))
	}
	return err
}

func checkTills(ctx context.Context, r *reconciler) error {
	n, err := r.q.TillCount(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.BreaksOfTills(ctx, r.event, r.limit())
	for _, p := range rows {
		r.addBreak("payments "+p.ID.String(), "it is %s, and the tills have %s of it; %s were kept, and %s are posted",
			formatAmount(p.Amount, p.Currency), formatAmount(p.Till, p.Currency), formatAmount(p.Kept, p.Currency),
			formatAmount(p.Posted, p.Currency))
	}
	return err
}

func checkLooseMoney(ctx context.Context, r *reconciler) error {
	n, err := r.q.FundedPaymentCount(ctx, r.event)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.BreaksOfLooseMoney(ctx, r.event)
	for _, p := range rows {
		r.addBreak("payments "+p.ID.String(), "%s is %s for order %s, but pays nothing, and no refund is under way",
			formatAmount(p.Amount, p.Currency), p.State, p.OrderID)
	}
	return err
}

func checkSuspense(ctx context.Context, r *reconciler) error {
	n, err := r.q.SuspenseAccountCount(ctx)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.BreaksOfSuspense(ctx)
	for _, a := range rows {
		if a.Balance < 0 {
			r.addBreak("account "+a.Account, "%s more went back than came in, and refunds of %s are on their way: "+
				"stockd refund list shows those that were made at the provider",
				formatAmount(-a.Balance, a.Currency), formatAmount(a.Pending, a.Currency))
			continue
		}
		r.addBreak("account "+a.Account, "%s are owed, but refunds of %s are on their way",
			formatAmount(a.Balance, a.Currency),
			formatAmount(a.Pending, a.Currency))
	}
	return err
}

// checkTrialBalance sums the balances of all accounts. Each transfer is one debit and one credit, so a difference means
// that a row was changed with the constraints disabled.
func checkTrialBalance(ctx context.Context, r *reconciler) error {
	rows, err := r.q.TrialBalance(ctx)
	r.addRows(int64(len(rows)))
	sums := map[string]int64{}
	for _, a := range rows {
		sums[a.Currency] += a.Debits - a.Credits
	}
	for currency, sum := range sums {
		if sum != 0 {
			r.addBreak("accounts in "+currency, "debits and credits differ by %s", formatAmount(sum, currency))
		}
	}
	return err
}
