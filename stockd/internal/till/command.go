package till

import (
	"bytes"
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/command/failure"
)

// Commands is the grammar of `stockd till`.
type Commands struct {
	Show     showCommand     `cmd:"" help:"Show the cash on hand, the open invoices and the deposits of a period."`
	Deposit  depositCommand  `cmd:"" help:"Record that cash, or a payout of the card terminal, has reached the bank."`
	Invoices invoicesCommand `cmd:"" help:"List the sales on invoice that are not settled."`
	Pay      payCommand      `cmd:"" help:"Record a payment of a sale on invoice."`
	Reverse  reverseCommand  `cmd:"" help:"Cancel a mistaken deposit or invoice payment."`
}

// Env holds the dependencies of the till commands.
type Env struct {
	WithLedger  func(ctx context.Context, use func(*ledger.DB) error) error
	ParseAmount func(text, currency string) (int64, error)
	Out         io.Writer
	User        string
}

// record writes an entry and prints the outcome.
func (env Env) record(ctx context.Context, write func(Recorder) (Entry, bool, error)) error {
	return env.WithLedger(ctx, func(db *ledger.DB) error { return env.report(write(env.recorder(db))) })
}

func (env Env) recorder(db *ledger.DB) Recorder {
	return Recorder{Ledger: db, Now: time.Now(), Actor: env.User}
}

// report prints the result of a Recorder's method, or returns its error with an exit code.
func (env Env) report(e Entry, replay bool, err error) error {
	if rejected, ok := errors.AsType[*Error](err); ok && rejected.Cause == Invalid {
		return failure.ByMisuse(err)
	} else if err != nil {
		return err
	}
	outcome := "recorded"
	if replay {
		outcome = "already recorded"
	}
	line := fmt.Sprintf("%s: %s, %s, %s", outcome, e.ID, e.Method, formatAmount(e.Amount, e.Currency))
	if e.Order != "" {
		line += ", " + e.Order
	}
	_, err = fmt.Fprintln(env.Out, line)
	return err
}

// print writes doc as JSON, or else its tables with aligned columns.
func (env Env) print(asJSON bool, doc any, tables ...*finance.Spreadsheet) error {
	if asJSON {
		return json.NewEncoder(env.Out).Encode(doc)
	}
	out := tabwriter.NewWriter(env.Out, 0, 0, 2, ' ', 0)
	for i, t := range tables {
		file, err := t.CSV("")
		if err != nil {
			return err
		}
		rows, err := csv.NewReader(bytes.NewReader(bytes.TrimPrefix(file, []byte("\ufeff")))).ReadAll()
		if err != nil {
			return err
		}
		if i > 0 {
			fmt.Fprintln(out)
		}
		for _, row := range rows {
			fmt.Fprintln(out, strings.Join(row, "\t"))
		}
	}
	return out.Flush()
}

type transferArgs struct {
	Amount    string `arg:"" help:"The amount, such as 1234.56 or 1234,56."`
	Currency  string `arg:"" help:"The currency code, such as EUR."`
	Reference string `required:"" help:"The reference on the bank statement. Repeating it does not record a second entry."`
}

func (a transferArgs) parse(env Env) (Transfer, error) {
	currency := strings.ToUpper(a.Currency)
	amount, err := env.ParseAmount(a.Amount, currency)
	if err != nil {
		return Transfer{}, failure.ByMisuse(err)
	}
	if amount <= 0 {
		return Transfer{}, failure.ByMisuse(errors.New("the amount must be positive"))
	}
	return Transfer{Amount: amount, Currency: currency, Reference: a.Reference}, nil
}

type depositCommand struct {
	transferArgs
	Method string `default:"cash" enum:"cash,card" help:"How the money was taken: cash or card."`
}

// Run records the deposit.
func (c *depositCommand) Run(ctx context.Context, env Env) error {
	t, err := c.parse(env)
	if err != nil {
		return err
	}
	return env.record(ctx, func(r Recorder) (Entry, bool, error) { return r.Deposit(ctx, c.Method, t) })
}

type payCommand struct {
	Order string `arg:"" help:"The order's ID or number, the sale's reference, or the invoice number. It must match only one order."`
	transferArgs
	Repayment bool `help:"You paid the amount back to the buyer, who had overpaid since a refund."`
}

// Run records the payment.
func (c *payCommand) Run(ctx context.Context, env Env) error {
	t, err := c.parse(env)
	if err != nil {
		return err
	}
	if c.Repayment {
		t.Amount = -t.Amount
	}
	return env.WithLedger(ctx, func(db *ledger.DB) error {
		order, err := findOrder(ctx, db, c.Order)
		if err != nil {
			return err
		}
		return env.report(env.recorder(db).PayInvoice(ctx, order, t))
	})
}

// findOrder returns the ID of the only order that the finance page's search finds for text.
func findOrder(ctx context.Context, db *ledger.DB, text string) (string, error) {
	if strings.HasPrefix(text, orderPrefix) && parseID(text, orderPrefix) != uuid.Nil {
		return text, nil
	}
	id, err := finance.New(db).Order(ctx, text)
	switch {
	case errors.Is(err, finance.ErrNoDetail):
		return "", fmt.Errorf("no order has the number or reference %q; see stockd till invoices", text)
	case errors.Is(err, finance.ErrManyOrders):
		return "", fmt.Errorf("%w; use the order's ID from stockd till invoices", err)
	}
	return id.String(), err
}

type reverseCommand struct {
	Entry  string `arg:"" help:"The entry's ID, as stockd till show prints it."`
	Reason string `required:"" help:"The reason, for the audit log."`
}

// Run records the reversal.
func (c *reverseCommand) Run(ctx context.Context, env Env) error {
	return env.record(ctx, func(r Recorder) (Entry, bool, error) { return r.Reverse(ctx, c.Entry, c.Reason) })
}

type invoicesCommand struct {
	JSON bool `help:"Print JSON, with amounts in minor units."`
}

// Run lists the open invoices.
func (c *invoicesCommand) Run(ctx context.Context, env Env) error {
	return env.WithLedger(ctx, func(db *ledger.DB) error {
		open, err := ReadOpenInvoices(ctx, db, "")
		if err != nil {
			return err
		}
		return env.print(c.JSON, open, open.Sheet())
	})
}

type showCommand struct {
	From time.Time `format:"2006-01-02" placeholder:"2027-05-01" help:"The first business day. Default: the same as --to."`
	To   time.Time `format:"2006-01-02" placeholder:"2027-05-31" help:"The last business day. Default: today."`
	JSON bool      `help:"Print JSON, with amounts in minor units."`
}

// Run prints the balances and the entries.
func (c *showCommand) Run(ctx context.Context, env Env) error {
	return env.WithLedger(ctx, func(db *ledger.DB) (err error) {
		if c.To.IsZero() {
			if c.To, err = db.BusinessDayAt(ctx, time.Now()); err != nil {
				return err
			}
		}
		if c.From.IsZero() {
			c.From = c.To
		}
		if c.From.After(c.To) {
			return failure.ByMisuse(errors.New("--from must not be after --to, which defaults to today"))
		}
		first, err := db.BusinessDaySpan(ctx, c.From)
		if err != nil {
			return err
		}
		last, err := db.BusinessDaySpan(ctx, c.To)
		if err != nil {
			return err
		}
		report, err := ReadReport(ctx, db, first.Begins, last.Ends)
		if err != nil {
			return err
		}
		return env.print(c.JSON, report, report.BalanceSheet(), report.EntrySheet())
	})
}
