package command

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/money"
	"ticketrush/stockd/command/failure"
	"ticketrush/stockd/internal/accounting"
	"ticketrush/stockd/table"
)

type organiserCommand struct {
	Recognise organiserRecognise `cmd:"" help:"Post a past event's revenue to its organiser or to the operator."`
	Payout    organiserPayout    `cmd:"" help:"Record a payout to an organiser."`
	Show      organiserShow      `cmd:"" help:"Show each organiser's revenue, payouts and balance."`
}

type organiserRecognise struct {
	ledgerFlags
	Event string `arg:"" help:"The event's slug."`
}

// Run recognises an event's revenue: it posts the revenue to the organiser's account, or to the operator's if the event
// has no organiser.
func (o *organiserRecognise) Run(ctx context.Context, con console) error {
	return o.with(ctx, func(db *ledger.DB) error {
		e, err := db.EventBySlug(ctx, o.Event)
		if errors.Is(err, ledger.ErrNotFound) {
			return fmt.Errorf("event %q is not in the ledger", o.Event)
		}
		if err != nil {
			return err
		}
		posted, err := db.EventRecognise(ctx, e.ID, time.Now())
		switch {
		case errors.Is(err, ledger.ErrEventOnSale):
			return fmt.Errorf("%s: %w; close it first: stockd event close %s", o.Event, err, o.Event)
		case err != nil:
			return fmt.Errorf("%s: %w", o.Event, err)
		case !posted:
			fmt.Fprintf(con.out, "%s: there is nothing to post\n", o.Event)
		case e.Organiser == "":
			fmt.Fprintf(con.out, "%s: posted as revenue of the house (4000) and fees (4100)\n", o.Event)
		default:
			fmt.Fprintf(con.out, "%s: posted to its organiser (2200:%s) and as fees (4100)\n", o.Event, e.Organiser)
		}
		return nil
	})
}

type organiserPayout struct {
	ledgerFlags
	Organiser string `arg:"" help:"The organiser who was paid."`
	Amount    string `arg:"" help:"The amount, such as 1234.56 or 1234,56."`
	Currency  string `arg:"" help:"The currency code, such as EUR."`
	Reference string `required:"" help:"Reference of the bank transfer, unique per organiser."`
}

// Run records the payout.
func (o *organiserPayout) Run(ctx context.Context, con console) error {
	o.Currency = strings.ToUpper(o.Currency)
	amount, err := parseAmount(o.Amount, o.Currency)
	if err != nil {
		return failure.ByMisuse(err)
	}
	if amount <= 0 {
		return failure.ByMisuse(fmt.Errorf("payout of %s %s: the amount must be positive", o.Amount, o.Currency))
	}
	return o.with(ctx, func(db *ledger.DB) error {
		again, err := db.PayoutRecord(ctx, ledger.Payout{Organiser: o.Organiser, Currency: o.Currency, Amount: amount,
			Reference: o.Reference, Actor: currentUser()}, time.Now())
		switch {
		case errors.Is(err, ledger.ErrPayoutTooMuch):
			return fmt.Errorf("%s %s for %s: %w; see the balance with stockd organiser show",
				o.Amount, o.Currency, o.Organiser, err)
		case errors.Is(err, ledger.ErrPayoutReused):
			return fmt.Errorf("reference %q of %s: %w", o.Reference, o.Organiser, err)
		case err != nil:
			return err
		case again:
			fmt.Fprintln(con.out, "it was recorded before: there is nothing to do")
		default:
			fmt.Fprintf(con.out, "recorded: %s %s to %s (2200:%s → 1000)\n", money.Format(amount, o.Currency),
				o.Currency, o.Organiser, o.Organiser)
		}
		return nil
	})
}

// parseAmount converts an amount to minor units. It accepts the same number formats as settlement files.
func parseAmount(text, currency string) (int64, error) {
	minor, err := money.Parse(text, currency)
	if !errors.Is(err, money.ErrAmount) {
		return minor, err
	}
	if text, err = table.Decimal(text); err != nil {
		return 0, err
	}
	return money.Parse(text, currency)
}

type organiserShow struct {
	ledgerFlags
	JSON bool   `help:"Print JSON, with amounts in minor units."`
	By   string `enum:"organiser,event" default:"organiser" help:"Print one row per organiser, or a statement with one row per event and payout: organiser or event (${default})."`
}

// Run prints each organiser's balance per currency.
func (o *organiserShow) Run(ctx context.Context, con console) error {
	return o.with(ctx, func(db *ledger.DB) error {
		if o.By == "event" {
			return accounting.PrintStatements(ctx, finance.New(db), o.JSON, con.out)
		}
		all, err := db.Organisers(ctx)
		if err != nil {
			return err
		}
		if o.JSON {
			return json.NewEncoder(con.out).Encode(all)
		}
		fmt.Fprintf(con.out, "%-24s %-8s %14s %14s %14s %14s\n", "organiser", "currency", "recognised",
			"refunded since", "paid out", "owed")
		for _, x := range all {
			f := func(n int64) string { return money.Format(n, x.Currency) }
			fmt.Fprintf(con.out, "%-24s %-8s %14s %14s %14s %14s\n", x.Organiser, x.Currency, f(x.Recognised),
				f(x.Refunded), f(x.PaidOut), f(x.Owed))
		}
		return nil
	})
}
