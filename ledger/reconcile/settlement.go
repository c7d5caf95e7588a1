package reconcile

import (
	"context"
	"fmt"
	"strings"

	"ticketrush/ledger/db"
)

// settlementChecks compare the ledger with the providers' settlements. With Options.Event, only the payments of that
// event's orders are compared.
var settlementChecks = []check{
	{name: "settlement", about: "what providers settled is what was captured, refunded and disputed, or is in transit"},
	{name: "payouts", about: "what a provider paid out together adds up to its payout", run: checkPayouts, global: true},
	{name: "clearing", about: "each clearing account is explained to the last unit", global: true},
}

// verdicts maps each kind of settlement discrepancy, as the SQL view v_settlement_breaks names it, to its explanation.
var verdicts = map[string]string{
	"missing_in_settlement": "the ledger has it for longer than seven days, and no settlement file names it",
	"missing_in_ledger":     "the provider settled it, and the ledger knows no such payment, or not that it was paid",
	"amount_mismatch":       "the provider settled another amount than was captured",
	"refund_mismatch":       "the provider gave back another amount than the ledger has sent; see stockd refund list",
	"charged_twice":         "the provider charged it more than once",
	"disputed":              "the provider's disputes are not those that the ledger has",
	"orphan":                "money of an unknown payment that was not refunded",
}

// providerChecks are computed together, from one scan of v_settlement_breaks.
var providerChecks = []string{"settlement", "clearing"}

func checkProviders(ctx context.Context, r *reconciler) error {
	sums, err := r.q.SettlementSums(ctx, r.event)
	if err != nil {
		return err
	}
	broken := false
	for _, s := range sums {
		r.addRows(s.N)
		broken = broken || (s.Verdict != "matched" && s.Verdict != "in_transit")
	}
	if broken {
		if err := reportSettlementBreaks(ctx, r); err != nil {
			return err
		}
	}
	return checkClearing(ctx, r, r.tallyFor("clearing"), sums)
}

func reportSettlementBreaks(ctx context.Context, r *reconciler) error {
	rows, err := r.q.SettlementBreaks(ctx, r.event, r.limit())
	for _, b := range rows {
		var sides []string
		for _, s := range []struct {
			ours, theirs string
			a, b         int64
		}{{"captured", "settled", b.Captured, b.Settled}, {"refunded", "settled", b.Refunded, b.SettledRefunded},
			{"disputed", "settled", b.Disputed, b.SettledDisputed}} {
			if s.ours == "captured" || s.a != 0 || s.b != 0 {
				sides = append(sides, fmt.Sprintf("%s %s, %s %s", s.ours, formatAmount(s.a, b.Currency), s.theirs,
					formatAmount(s.b, b.Currency)))
			}
		}
		text := fmt.Sprintf("%s: %s (%s", strings.ReplaceAll(b.Verdict, "_", " "),
			verdicts[b.Verdict], strings.Join(sides, "; "))
		if b.OrderID != "" {
			text += "; order " + b.OrderID
		}
		if b.Lines != "" {
			text += "; " + b.Lines
		}
		r.addBreak(fmt.Sprintf("payment %s %s", b.Provider, b.ProviderRef), "%s)", text)
	}
	return err
}

// checkClearing verifies the balance of each clearing account (the money that a payment provider owes). Like the view
// v_clearing_accounts, it expects the sum of the unsettled amounts, the discrepancies, and the amounts settled but not
// paid out.
func checkClearing(ctx context.Context, r *reconciler, found *tally, sums []db.SettlementSumsRow) error {
	accounts, err := r.q.ClearingBalances(ctx)
	if err != nil {
		return err
	}
	found.addRows(int64(len(accounts)))
	for _, a := range accounts {
		inTransit, broken := -a.Banked, int64(0)
		for _, s := range sums {
			switch {
			case s.Provider != a.Provider || s.Currency != a.Currency:
			case s.Verdict == "in_transit":
				inTransit += s.Open
			default:
				broken += s.Open
			}
		}
		if rest := a.Balance - inTransit - broken - a.AtProvider; rest != 0 {
			found.addBreak("account 1100:"+a.Provider,
				"its balance is %s; %s are in transit, %s at the provider, %s in breaks, and %s are unexplained",
				formatAmount(a.Balance, a.Currency), formatAmount(inTransit, a.Currency), formatAmount(a.AtProvider, a.Currency),
				formatAmount(broken, a.Currency), formatAmount(rest, a.Currency))
		}
	}
	unknown, err := r.q.ClearingUnknown(ctx, r.limit())
	for _, u := range unknown {
		found.addBreak(fmt.Sprintf("transfers %d", u.Transfer),
			"%s on 1100:%s for %s, which names no payment and no settlement", formatAmount(u.Amount, u.Currency), u.Provider,
			u.Source)
	}
	return err
}

func checkPayouts(ctx context.Context, r *reconciler) error {
	n, err := r.q.SettlementLineCount(ctx)
	if err != nil {
		return err
	}
	r.addRows(n)
	rows, err := r.q.PayoutBreaks(ctx, r.limit())
	for _, p := range rows {
		r.addBreak(fmt.Sprintf("payout %s %s", p.Provider, p.Payout), "%s were paid out, but its lines add up to %s",
			formatAmount(p.Paid, p.Currency), formatAmount(p.Net, p.Currency))
	}
	return err
}
