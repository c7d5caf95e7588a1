package ledger_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/money"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/stock"

	"github.com/google/uuid"
	"pgregory.net/rapid"
)

const bank = "sandbox"

// trade is a fixture that makes sales through the ledger's real functions, and records the settlement lines that the
// provider would report.
type trade struct {
	*bench
	lines []finance.SettlementLine // amounts in minor units
	names map[string]string        // the payment's reference in the file, if it differs
	next  int                      // index of the next free seat
}

// settled appends an expected settlement line.
func (x *trade) settled(category, ref, currency string, gross, fee int64) {
	if name, ok := x.names[ref]; ok {
		ref = name
	}
	x.lines = append(x.lines, finance.SettlementLine{
		Txn: fmt.Sprintf("txn_%d", len(x.lines)+1), Category: category, Ref: ref, Currency: currency, Gross: gross,
		Fee: fee, Net: gross - fee,
		At: x.now.Add(time.Duration(len(x.lines)) * time.Minute).UTC().Truncate(time.Second),
	})
}

func (x *trade) take(kind, ref, currency string, amount int64) ledger.FactVerdict {
	x.t.Helper()
	v, err := x.db.PaymentTake(x.t.Context(),
		[]ledger.PaymentFact{{Provider: bank, ID: "evt_" + uuid.NewString(), Ref: ref, Kind: kind, Amount: amount,
			Currency: currency, At: x.now}}, x.now)
	if err != nil {
		x.t.Fatal(err)
	}
	return v[0]
}

// order opens an order on n seats, starts its payment and pins the seats.
func (x *trade) order(n int) (hold, order, payment uuid.UUID, ref string, seats []stock.SeatID) {
	x.t.Helper()
	for range n {
		seats = append(seats, seatID(x.next))
		x.next++
	}
	order = uuid.New()
	hold, h := x.hold(seats...)
	x.want(x.flush(h), applied)
	x.want(x.flush(x.openOrderOp(hold, order, seats...)), applied)
	if _, err := x.db.PaymentBegin(x.t.Context(), order, 3, x.now.Add(time.Minute), x.now); err != nil {
		x.t.Fatal(err)
	}
	payment, ref = x.payment(order, n, 1)
	x.want(x.flush(x.orderOp(pin, hold, order, held, paying, seats...)), applied)
	return hold, order, payment, ref, seats
}

func (x *trade) payment(order uuid.UUID, seats int, attempt int32) (id uuid.UUID, ref string) {
	x.t.Helper()
	id = uuid.New()
	ref = "pi_" + id.String()[:8]
	p := ledger.Payment{ID: id, OrderID: order, Attempt: attempt, Provider: bank, ProviderRef: ref, PayUrl: "/",
		Key: uuid.New(), Amount: int64(seats) * 5300, Currency: "EUR"}
	if err := x.db.PaymentInsert(x.t.Context(), p); err != nil {
		x.t.Fatal(err)
	}
	return id, ref
}

// sale sells n seats, from authorisation to issued tickets.
func (x *trade) sale(n int, fee int64) (order uuid.UUID, ref string) {
	x.t.Helper()
	hold, order, payment, ref, seats := x.order(n)
	if v := x.take("authorized", ref, "EUR", int64(n)*5300); v.Code != steps.FactPaid {
		x.t.Fatalf("the order is not paid: %d", v.Code)
	}
	x.want(x.flush(x.orderOp(sell, hold, order, paying, sold, seats...)), applied)
	x.issue(order, payment, seats)
	x.settled("charge", ref, "EUR", int64(n)*5300, fee)
	return order, ref
}

func (x *trade) issue(order, payment uuid.UUID, seats []stock.SeatID) {
	x.t.Helper()
	var tickets []ledger.NewTicket
	for _, s := range seats {
		tickets = append(tickets, ledger.NewTicket{ID: uuid.New(), Seat: s, Code: uuid.NewString()})
	}
	if out, err := x.db.Issue(x.t.Context(), []ledger.NewIssue{{Order: order, Payment: payment, Tickets: tickets}},
		x.now); err != nil || out[0] != ledger.IssuedNow {
		x.t.Fatalf("issue: %v, %v", out, err)
	}
}

// addAlias gives a payment a second reference, which its settlement lines then use. Stripe settles by PaymentIntent,
// while the ledger stores the Checkout Session.
func (x *trade) addAlias(ref string) {
	x.t.Helper()
	name := "other_" + ref
	x.exec("SELECT ledger.payment_named($1, $2, $3, '00000000-0000-0000-0000-000000000000')", bank, ref, name)
	if x.names == nil {
		x.names = map[string]string{}
	}
	x.names[ref] = name
}

// storedRef maps a reference in a settlement file to the ledger's reference.
func (x *trade) storedRef(name string) string {
	for ref, other := range x.names {
		if other == name {
			return ref
		}
	}
	return name
}

// dispute opens a chargeback and applies the given further events. The provider withdraws the amount and the fee at
// once, and returns feeBack if the dispute is won.
func (x *trade) dispute(ref string, amount, fee, feeBack int64, ends ...string) {
	x.t.Helper()
	for i, kind := range append([]string{"opened"}, ends...) {
		want := map[string]int16{"opened": steps.FactDisputed, "won": steps.FactDisputeWon,
			"lost": steps.FactDisputeLost}[kind]
		f := ledger.PaymentFact{Provider: bank, ID: "evt_" + uuid.NewString(), Ref: ref, Kind: "dispute_" + kind,
			Amount: amount, Currency: "EUR", At: x.now.Add(time.Duration(i) * time.Hour)}
		if v, err := x.db.PaymentTake(x.t.Context(), []ledger.PaymentFact{f}, x.now); err != nil || v[0].Code != want {
			x.t.Fatalf("%s gives %+v, %v", kind, v, err)
		}
	}
	x.settled("dispute", ref, "EUR", -amount, fee)
	if len(ends) > 0 && ends[0] == "won" {
		x.settled("dispute", ref, "EUR", amount, -feeBack)
	}
}

// payout adds a payout of the given lines, and returns its reference.
func (x *trade) payout(lines ...int) string {
	name, net := fmt.Sprintf("po_of_%d", len(lines)), int64(0)
	for _, i := range lines {
		x.lines[i].Payout = name
		net += x.lines[i].Net
	}
	x.settled("payout", name, "EUR", -net, 0)
	return name
}

// late creates a payment that is captured after its order has ended, and refunds it.
func (x *trade) late(n int, fee int64) (ref string) {
	x.t.Helper()
	hold, order, _, ref, seats := x.order(n)
	if ok, err := x.db.OrderExpire(x.t.Context(), order, steps.Paying, 1, "not paid in time", x.now); err != nil ||
		!ok {
		x.t.Fatalf("expire: %v, %v", ok, err)
	}
	free := x.orderOp(unpin, hold, order, paying, available, seats...)
	free.Free = true
	x.want(x.flush(free), applied)
	amount := int64(n) * 5300
	x.take("captured", ref, "EUR", amount)
	x.settled("charge", ref, "EUR", amount, fee)
	x.exec("SELECT ledger.late_return($1, 2, 'no seats can be had', $2)", order, x.now)
	var refund uuid.UUID
	if err := x.db.SQL().QueryRowContext(x.t.Context(),
		"SELECT r.id FROM ledger.refunds r JOIN ledger.payments p ON p.id = r.payment WHERE p.provider_ref = $1",
		ref).Scan(&refund); err != nil {
		x.t.Fatalf("no refund exists for %s: %v", ref, err)
	}
	if ok, err := x.db.RefundSent(x.t.Context(), refund, x.now); err != nil || !ok {
		x.t.Fatalf("refund sent: %v, %v", ok, err)
	}
	x.exec("UPDATE ledger.outbox SET done_at = $2 WHERE dedup = 'refund:' || $1", refund.String(), x.now)
	x.settled("refund", ref, "EUR", -amount, 0)
	return ref
}

// orphan creates an unmatched payment, and refunds it if back is set.
func (x *trade) orphan(currency string, amount, fee int64, back bool) (ref string) {
	x.t.Helper()
	ref = "pi_orphan_" + uuid.NewString()[:8]
	x.take("captured", ref, currency, amount)
	x.settled("charge", ref, currency, amount, fee)
	if !back {
		return ref
	}
	if err := x.db.OrphanRefunded(x.t.Context(), bank, ref, amount, currency, x.now); err != nil {
		x.t.Fatal(err)
	}
	x.exec("UPDATE ledger.outbox SET done_at = $2 WHERE dedup = 'orphan:sandbox:' || $1", ref, x.now)
	x.settled("refund", ref, currency, -amount, 0)
	return ref
}

// newTrade returns a trade whose clock is ago in the past, so that settlements can be overdue.
func newTrade(t testing.TB, dsn string, ago time.Duration) *trade {
	x := &trade{bench: newBench(t, dsn)}
	x.now = x.now.Add(-ago)
	return x
}

// fileFormat holds the CSV options of a settlement file.
type fileFormat struct {
	comma, point, newline, mark, tail string
}

// file encodes lines in the documented settlement format.
func (s fileFormat) file(lines []finance.SettlementLine) []byte {
	quoted := func(amount string) string {
		amount = strings.ReplaceAll(amount, ".", s.point)
		if s.point == s.comma {
			return `"` + amount + `"`
		}
		return amount
	}
	var b strings.Builder
	b.WriteString(s.mark + strings.Join([]string{"at", "txn", "category", "ref", "currency", "gross", "fee", "net",
		"payout", "remark"}, s.comma) + s.newline)
	for _, l := range lines {
		b.WriteString(strings.Join([]string{
			l.At.Format(time.RFC3339), l.Txn, l.Category, l.Ref, strings.ToLower(l.Currency),
			quoted(money.Format(l.Gross, l.Currency)),
			quoted(money.Format(l.Fee, l.Currency)), quoted(money.Format(l.Net, l.Currency)), l.Payout, `"said ""so"""`,
		}, s.comma) + s.newline)
	}
	b.WriteString(s.tail)
	return []byte(b.String())
}

func drawFileFormat(t *rapid.T) fileFormat {
	return fileFormat{
		comma:   rapid.SampledFrom([]string{",", ";", "\t"}).Draw(t, "comma"),
		point:   rapid.SampledFrom([]string{".", ","}).Draw(t, "point"),
		newline: rapid.SampledFrom([]string{"\n", "\r\n"}).Draw(t, "newline"),
		mark:    rapid.SampledFrom([]string{"", "\ufeff"}).Draw(t, "mark"),
		tail:    rapid.SampledFrom([]string{"", "\n\n", "\r\n"}).Draw(t, "tail"),
	}
}

// fileOf wraps text as a settlement file for import.
func fileOf(name string, text []byte) finance.SettlementFile {
	return finance.SettlementFile{Name: name, Source: bytes.NewReader(text), Provider: bank, By: "tester",
		SettlementOptions: finance.SettlementOptions{Now: time.Now(), Formats: new(stripe.Settings).Settlement()}}
}

func (x *trade) importLines(s fileFormat, lines []finance.SettlementLine) *finance.Imported {
	x.t.Helper()
	done, err := finance.New(x.db).ImportSettlement(x.t.Context(), fileOf("june.csv", s.file(lines)))
	if err != nil {
		x.t.Fatalf("%v\n%s", err, s.file(lines))
	}
	return done
}

// verdicts returns the verdicts of unexplained payments, by reference.
func (x *trade) verdicts() map[string]string {
	x.t.Helper()
	rows, err := x.db.SQL().QueryContext(x.t.Context(),
		"SELECT provider_ref, verdict FROM ledger.v_settlement_breaks WHERE verdict NOT IN ('matched', 'in_transit')")
	if err != nil {
		x.t.Fatal(err)
	}
	defer rows.Close()
	found := map[string]string{}
	for rows.Next() {
		var ref, verdict string
		if err := rows.Scan(&ref, &verdict); err != nil {
			x.t.Fatal(err)
		}
		found[ref] = verdict
	}
	if err := rows.Err(); err != nil {
		x.t.Fatal(err)
	}
	return found
}

// moneyBreaks returns the discrepancies of reconcile's money checks, by check.
func (x *trade) moneyBreaks() map[string][]reconcile.Break {
	x.t.Helper()
	found := map[string][]reconcile.Break{}
	r := x.reconcile(reconcile.Options{})
	for _, c := range r.Checks {
		if len(c.Breaks) > 0 && slices.Contains([]string{"totals", "postings", "loose money", "suspense", "trial balance",
			"settlement", "payouts", "clearing"}, c.Name) {
			found[c.Name] = c.Breaks
		}
	}
	return found
}
