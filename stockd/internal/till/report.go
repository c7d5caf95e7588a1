package till

import (
	"context"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/order"
)

// Entry is a deposit, an invoice payment, or the reversal of one.
type Entry struct {
	ID        string    `json:"id"`
	At        time.Time `json:"at"`
	Method    string    `json:"method"` // cash, card or invoice
	Amount    int64     `json:"amount"` // minor units; negative if it reduces the bank balance
	Currency  string    `json:"currency"`
	Reference string    `json:"reference"`
	Person    string    `json:"person"`
	Order     string    `json:"order,omitempty"`
	Reverses  string    `json:"reverses,omitempty"`
}

func newEntry(r db.TillBankEntriesRow) Entry {
	e := Entry{ID: entryPrefix + r.ID.String(), At: r.At.UTC().Truncate(time.Second), Method: r.Method, Amount: r.Amount,
		Currency: r.Currency, Reference: r.Reference, Person: r.Actor}
	if r.OrderID != "" {
		e.Order = orderPrefix + r.OrderID
	}
	if r.Reverses != "" {
		e.Reverses = entryPrefix + r.Reverses
	}
	return e
}

// Balance holds the takings of one method that have not reached the bank: Closing = Opening + Net - Banked. Closing is
// the cash on hand, the amount that the card terminal's provider owes, or the sum of the open invoices.
type Balance struct {
	Method   string `json:"method"`
	Currency string `json:"currency"`
	Opening  int64  `json:"opening"`
	Net      int64  `json:"net"` // sales minus refunds
	Banked   int64  `json:"banked"`
	Closing  int64  `json:"closing"`
}

// Report holds the balances and entries of a period, for the whole box office.
type Report struct {
	Balances []Balance `json:"balances"`
	Entries  []Entry   `json:"entries"`
}

// ReadReport returns the report from begins until just before ends.
func ReadReport(ctx context.Context, l Ledger, begins, ends time.Time) (*Report, error) {
	balances, err := l.TillBalances(ctx, begins, ends)
	if err != nil {
		return nil, err
	}
	entries, err := l.TillBankEntries(ctx, begins, ends, uuid.Nil)
	if err != nil {
		return nil, err
	}
	r := &Report{Balances: []Balance{}, Entries: []Entry{}}
	for _, b := range balances {
		r.Balances = append(r.Balances, Balance{Method: b.Method, Currency: b.Currency, Opening: b.Opening, Net: b.Net,
			Banked: b.Opening + b.Net - b.Closing, Closing: b.Closing})
	}
	for _, e := range entries {
		r.Entries = append(r.Entries, newEntry(e))
	}
	return r, nil
}

// BalanceSheet returns the balances as a table.
func (r *Report) BalanceSheet() *finance.Spreadsheet {
	t := &finance.Spreadsheet{Name: "till-balances",
		Titles: []string{"method", "currency", "opening", "net", "banked", "closing"}}
	for _, b := range r.Balances {
		t.Add(append([]any{b.Method, b.Currency}, amounts(b.Currency, b.Opening, b.Net, b.Banked, b.Closing)...)...)
	}
	return t
}

// EntrySheet returns the entries as a table.
func (r *Report) EntrySheet() *finance.Spreadsheet {
	t := &finance.Spreadsheet{Name: "till-entries",
		Titles: []string{"id", "at_utc", "method", "currency", "amount", "reference", "person", "order", "reverses"}}
	for _, e := range r.Entries {
		t.Add(e.ID, e.At, e.Method, e.Currency, finance.Money{Minor: e.Amount, Currency: e.Currency}, e.Reference, e.Person,
			e.Order, e.Reverses)
	}
	return t
}

// Invoice is a sale on invoice that is not settled: Owed = Total - Refunded - Paid. If Owed is negative, the buyer is
// due a repayment.
type Invoice struct {
	Order     string    `json:"order"`
	Number    string    `json:"number"`
	Event     string    `json:"event"`
	SoldAt    time.Time `json:"sold_at"`
	Reference string    `json:"reference"`
	Currency  string    `json:"currency"`
	Total     int64     `json:"total"`
	Refunded  int64     `json:"refunded"`
	Paid      int64     `json:"paid"`
	Owed      int64     `json:"owed"`
}

// OpenInvoices lists unsettled sales on invoice, oldest first.
type OpenInvoices struct {
	Rows []Invoice `json:"rows"`
}

// ReadOpenInvoices returns the open invoices of an organiser's events, or of all events if organiser is empty.
func ReadOpenInvoices(ctx context.Context, l Ledger, organiser string) (*OpenInvoices, error) {
	rows, err := l.TillOpenInvoices(ctx, organiser)
	open := &OpenInvoices{Rows: []Invoice{}}
	for _, r := range rows {
		open.Rows = append(open.Rows, Invoice{Order: orderPrefix + r.OrderID.String(), Number: order.Number(r.OrderID),
			Event: r.Slug, SoldAt: r.SoldAt.UTC().Truncate(time.Second), Reference: r.Reference, Currency: r.Currency,
			Total: r.Total, Refunded: r.Refunded, Paid: r.Paid, Owed: r.Owed})
	}
	return open, err
}

// Sheet returns the invoices as a table.
func (o *OpenInvoices) Sheet() *finance.Spreadsheet {
	t := &finance.Spreadsheet{Name: "open-invoices",
		Titles: []string{"order", "event", "sold_at_utc", "reference", "currency", "total", "refunded", "paid", "owed"}}
	for _, r := range o.Rows {
		t.Add(append([]any{r.Order, r.Event, r.SoldAt, r.Reference, r.Currency},
			amounts(r.Currency, r.Total, r.Refunded, r.Paid, r.Owed)...)...)
	}
	return t
}

func amounts(currency string, minor ...int64) []any {
	cells := make([]any, len(minor))
	for i, m := range minor {
		cells[i] = finance.Money{Minor: m, Currency: currency}
	}
	return cells
}
