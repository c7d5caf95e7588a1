package finance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"ticketrush/ledger/money"
	"ticketrush/stockd/table"
)

// SettlementLine is a movement of our balance at a provider. Amounts are in minor units of Currency; money that came
// in is positive. Net = Gross − Fee.
type SettlementLine struct {
	No       int // in the file, from 1
	Txn      string
	Category string // charge, refund, dispute, fee, payout, adjustment
	Ref      string // the payment of a charge, refund or dispute, or the payout's own id; else empty
	Source   string // the provider's id of the charge, refund, … itself; empty if unknown
	Payout   string // the payout that included it; empty if unknown
	Gross    int64
	Fee      int64
	Net      int64
	Currency string
	// The amount that the buyer paid or got back, if the provider has converted it; else 0 and "".
	Sold         int64
	SoldCurrency string
	At           time.Time // to the microsecond
	// Elsewhere is true if the file attributes the payment to another system that uses the same provider account. For
	// refunds, the attribution may be wrong.
	Elsewhere bool
}

const (
	settlementTextMax   = 800     // bytes of an id; an external payment's reference has up to 200 characters
	settlementAmountMax = 1 << 60 // sums of three cannot overflow
	// Limits on how far in the future a line's time may be. Future times are normal for payouts, which carry their arrival
	// date.
	settlementAheadWarn = 31 * 24 * time.Hour
	settlementAheadMax  = 2 * 365 * 24 * time.Hour
)

// SettlementOptions supplies the context that a settlement file lacks.
type SettlementOptions struct {
	Zone    *time.Location // of Stripe's columns created and effective_at; nil: UTC, with a warning
	Cluster string         // ticketrush_cluster of our payments at Stripe; empty: unknown
	Now     time.Time
	Formats []SettlementFormat // of providers, in addition to ours
}

// settlementReader converts the rows of a file to lines.
type settlementReader struct {
	SettlementOptions
	format   *SettlementFormat // nil before the first line
	headings map[string]string // of its columns, by our names
	lines    int
	warned   map[string]bool
	warnings []string
}

// ReadSettlement parses a settlement file and passes its lines to the callback, in order. It returns the format's
// provider ("" for the generic format), the number of lines, and warnings. If it returns an error, such as a
// *table.Error with the invalid lines, the caller must discard all lines.
func ReadSettlement(src table.Source, o SettlementOptions,
	each func(*SettlementLine)) (provider string, lines int, warnings []string, err error) {
	r := &settlementReader{SettlementOptions: o, warned: map[string]bool{}}
	formats := append([]SettlementFormat{ownFormat}, o.Formats...)
	layouts, headings := make([]table.Layout, len(formats)), make([]map[string]string, len(formats))
	for i := range formats {
		layouts[i], headings[i] = formats[i].layout()
	}
	notes, err := table.Read(src, layouts, func(row *table.Row) {
		if r.format == nil {
			i := slices.IndexFunc(formats, func(f SettlementFormat) bool { return f.Name == row.Layout() })
			r.format, r.headings = &formats[i], headings[i]
			if r.format.Wrong != "" {
				row.Fail("", "%s", r.format.Wrong)
			}
		}
		if r.format.Wrong != "" {
			return
		}
		if l, ok := r.line(row); ok {
			r.lines++
			each(&l)
		}
	})
	if err == nil && r.lines == 0 {
		err = errors.New("the file has a header and no lines")
	}
	var bad *table.Error
	if errors.As(err, &bad) && r.format == nil {
		err = fmt.Errorf("%w; %s", err, describeFormats(o.Formats))
	}
	if err != nil {
		return "", 0, nil, err
	}
	for _, n := range notes {
		r.warnings = append(r.warnings, n.String())
	}
	return r.format.Provider, r.lines, r.warnings, nil
}

// warn adds a warning once per key.
func (r *settlementReader) warn(key, format string, args ...any) {
	if !r.warned[key] {
		r.warned[key] = true
		r.warnings = append(r.warnings, fmt.Sprintf(format, args...))
	}
}

// has reports whether the file has the column with the given internal field name.
func (r *settlementReader) has(row *table.Row, name string) bool {
	heading := r.headings[name]
	return heading != "" && row.Has(heading)
}

// text returns the content of a cell; "" if the file lacks the column.
func (r *settlementReader) text(row *table.Row, name string) string {
	if !r.has(row, name) {
		return ""
	}
	return row.Text(r.headings[name])
}

func (r *settlementReader) fail(row *table.Row, name, why string, args ...any) bool {
	if name != "" {
		name = r.headings[name]
	}
	row.Fail(name, why, args...)
	return false
}

func (r *settlementReader) line(row *table.Row) (l SettlementLine, ok bool) {
	l.No = row.Line()
	for name, to := range map[string]*string{"txn": &l.Txn, "ref": &l.Ref, "source": &l.Source, "payout": &l.Payout} {
		*to = r.text(row, name)
		if len(*to) > settlementTextMax || strings.ContainsFunc(*to, func(c rune) bool { return c < ' ' || c == 0x7f }) {
			return l, r.fail(row, name, "must be an id of at most %d bytes without control characters", settlementTextMax)
		}
	}
	if l.Txn == "" {
		return l, r.fail(row, "txn", "is empty: every line needs the provider's id of the movement")
	}
	if l.Category, ok = r.category(row); !ok {
		return l, false
	}
	if l.Currency, ok = r.currency(row, "currency"); !ok {
		return l, false
	}
	ok = r.amounts(row, &l) && r.sold(row, &l) && r.time(row, &l) && r.setReference(row, &l)
	if ok && r.format.Provider == "" && l.Category == "refund" && l.Gross > 0 {
		r.warn("positive refund", "line %d: the refund is positive, so it counts as a refund that came back; "+
			"money sent to a buyer needs a minus sign", l.No)
	}
	return l, ok
}

func (r *settlementReader) currency(row *table.Row, name string) (string, bool) {
	code := strings.ToUpper(r.text(row, name))
	if _, err := money.Exponent(code); err != nil {
		return "", r.fail(row, name, "is not a currency: write its code, such as EUR")
	}
	return code, true
}

func (r *settlementReader) category(row *table.Row) (string, bool) {
	name := strings.ToLower(r.text(row, "category"))
	if category, ok := r.format.Categories[name]; ok {
		return category, true
	}
	if r.format.Provider == "" {
		return "", r.fail(row, "category", "is not known: write charge, refund, dispute, fee, payout or adjustment")
	}
	if name == "" {
		return "", r.fail(row, "category", "is empty: every line needs a category")
	}
	if !slices.Contains(r.format.Adjustments, name) {
		r.warn("category "+name, "line %d: the category %q is new to this version: it is posted as an adjustment (5100)",
			row.Line(), name)
	}
	return "adjustment", true
}

// setReference sets the payment or payout that a line refers to.
func (r *settlementReader) setReference(row *table.Row, l *SettlementLine) bool {
	switch l.Category {
	case "fee", "adjustment":
		l.Ref = ""
		return true
	case "payout":
		l.Payout = ""
		if l.Source != "" {
			l.Ref = l.Source
		}
	default:
		if !r.has(row, "ref") {
			return r.fail(row, "", "is a %s, but the file does not identify its payment: fetch the report again with the "+
				"column %s ticked (docs/finance/settlements.md)", l.Category, r.headings["ref"])
		}
		if l.Ref == "" {
			l.Ref = l.Source
		}
		if r.has(row, "cluster") {
			cluster := r.text(row, "cluster")
			l.Elsewhere = cluster == "" || r.Cluster != "" && cluster != r.Cluster
		}
	}
	if l.Ref == "" {
		name := "ref"
		if !r.has(row, name) {
			name = ""
		}
		return r.fail(row, name, "is empty: a %s needs the id of its payment or payout", l.Category)
	}
	return true
}

// amounts reads gross, fee and net, and checks their sum.
func (r *settlementReader) amounts(row *table.Row, l *SettlementLine) (ok bool) {
	if l.Gross, ok = r.amount(row, "gross", l.Currency); !ok {
		return false
	}
	if r.text(row, "fee") != "" { // empty: no fee
		if l.Fee, ok = r.amount(row, "fee", l.Currency); !ok {
			return false
		}
	}
	l.Net = l.Gross - l.Fee
	if r.text(row, "net") == "" {
		return true
	}
	net, ok := r.amount(row, "net", l.Currency)
	switch {
	case !ok:
		return false
	case r.format.Unsigned:
		return r.payoutAmounts(row, l, net)
	case net != l.Net:
		return r.fail(row, "net", "is not gross less fee: %s less %s is %s", money.Format(l.Gross, l.Currency),
			money.Format(l.Fee, l.Currency), money.Format(l.Net, l.Currency))
	}
	return true
}

// payoutAmounts converts a payout's unsigned amounts to movements of the balance: the amount that went to the bank,
// and the fee.
func (r *settlementReader) payoutAmounts(row *table.Row, l *SettlementLine, net int64) bool {
	bank, balance := max(l.Gross, -l.Gross), max(net, -net)
	if bank > balance {
		bank, balance = balance, bank
	}
	if balance-bank != max(l.Fee, -l.Fee) {
		return r.fail(row, "net", "does not fit: gross is %s and fee %s", money.Format(l.Gross, l.Currency),
			money.Format(l.Fee, l.Currency))
	}
	if !strings.HasSuffix(strings.ToLower(r.text(row, "category")), "_reversal") {
		bank, balance = -bank, -balance
	}
	l.Gross, l.Fee, l.Net = bank, bank-balance, balance
	return true
}

// amount parses a cell as an amount and returns it in minor units. It accepts a trailing ".00" in a currency without
// decimals, because some providers always write two.
func (r *settlementReader) amount(row *table.Row, name, currency string) (int64, bool) {
	exponent, err := money.Exponent(currency)
	text, ok := row.Amount(r.headings[name], exponent)
	if !ok {
		return 0, false
	}
	if err == nil && exponent == 0 {
		text = strings.TrimSuffix(text, ".00")
	}
	minor, err := money.Parse(text, currency)
	if err != nil {
		return 0, r.fail(row, name, "is %v", err)
	}
	if minor > settlementAmountMax || minor < -settlementAmountMax {
		return 0, r.fail(row, name, "is too large")
	}
	return minor, true
}

// sold reads the amount that the buyer paid, if it was in another currency. The amount may be unsigned for refunds and
// disputes.
func (r *settlementReader) sold(row *table.Row, l *SettlementLine) (ok bool) {
	if r.text(row, "sold") == "" || r.text(row, "sold_currency") == "" || l.Category != "charge" &&
		l.Category != "refund" && l.Category != "dispute" {
		return true
	}
	if l.SoldCurrency, ok = r.currency(row, "sold_currency"); !ok || l.SoldCurrency == l.Currency {
		l.SoldCurrency = ""
		return ok
	}
	if l.Sold, ok = r.amount(row, "sold", l.SoldCurrency); ok && (l.Sold < 0) != (l.Gross < 0) {
		l.Sold = -l.Sold
	}
	return ok
}

// time reads the time of a movement, in UTC or else in the report's time zone.
func (r *settlementReader) time(row *table.Row, l *SettlementLine) bool {
	name, zone := "at", time.UTC
	if !r.has(row, name) {
		if name = "local"; !r.has(row, name) {
			return r.fail(row, "", "has no time: fetch the report again with the column %s ticked (docs/finance/settlements.md)",
				r.headings["at"])
		}
		if zone = r.Zone; zone == nil {
			zone = time.UTC
			r.warn("zone", "the file has times in the zone that was chosen for the report, and they are read as UTC; if it "+
				"was another, import with --time-zone")
		}
	}
	at, ok := row.Time(r.headings[name], zone)
	if !ok {
		return false
	}
	l.At = at.UTC().Truncate(time.Microsecond)
	switch ahead := l.At.Sub(r.Now); {
	case l.At.Year() < 2000:
		return r.fail(row, name, "is too early for a settlement: correct the year")
	case ahead > settlementAheadMax:
		return r.fail(row, name, "is years from now: correct the year")
	case ahead > settlementAheadWarn:
		r.warn("ahead", "line %d: %s is in the future: is the date right?", l.No, l.At.Format(time.DateOnly))
	}
	return true
}
