package ledger_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"ticketrush/ledger/finance"
	"ticketrush/ledger/reconcile"
)

var plain = fileFormat{comma: ",", point: ".", newline: "\n"}

// mutatedFile is a settlement file with one wrong line, along with the affected payment and payouts.
type mutatedFile struct {
	lines   []finance.SettlementLine
	ref     string // empty if no payment is affected
	payouts []string
}

// mutation is one kind of error in a settlement file, with the verdict that the ledger must report.
type mutation struct {
	verdict string
	to      func(t *rapid.T, lines []finance.SettlementLine) mutatedFile
}

// drawLine returns the index of a random line of a category.
func drawLine(t *rapid.T, lines []finance.SettlementLine, category string) int {
	var at []int
	for i := range lines {
		if lines[i].Category == category {
			at = append(at, i)
		}
	}
	return rapid.SampledFrom(at).Draw(t, category)
}

// withoutLine removes line i.
func withoutLine(lines []finance.SettlementLine, i int) mutatedFile {
	return mutatedFile{append(append([]finance.SettlementLine{}, lines[:i]...), lines[i+1:]...),
		lines[i].Ref, affectedPayouts(lines, i)}
}

// withCopy adds a modified copy of line i.
func withCopy(lines []finance.SettlementLine, i int, to func(l *finance.SettlementLine)) mutatedFile {
	l := lines[i]
	to(&l)
	l.Txn, l.Net = "txn_more", l.Gross-l.Fee
	return mutatedFile{append(append([]finance.SettlementLine{}, lines...), l), l.Ref, affectedPayouts(lines, i)}
}

// withOtherAmount changes the amount of line i by a non-zero value.
func withOtherAmount(t *rapid.T, lines []finance.SettlementLine, i int) mutatedFile {
	by := rapid.Int64Range(1, 3000).Draw(t, "by")
	if rapid.Bool().Draw(t, "less") {
		by = -by
	}
	found := mutatedFile{append([]finance.SettlementLine{}, lines...), lines[i].Ref, affectedPayouts(lines, i)}
	found.lines[i].Gross += by
	found.lines[i].Net += by
	return found
}

// affectedPayouts returns the payouts that no longer add up if line i changes.
func affectedPayouts(lines []finance.SettlementLine, i int) []string {
	switch {
	case lines[i].Category == "payout":
		return []string{lines[i].Ref}
	case lines[i].Payout != "":
		return []string{lines[i].Payout}
	}
	return nil
}

// omitLine, alter and repeat return mutations of a random line of a category.
func omitLine(category string) func(t *rapid.T, lines []finance.SettlementLine) mutatedFile {
	return func(t *rapid.T, lines []finance.SettlementLine) mutatedFile {
		return withoutLine(lines, drawLine(t, lines, category))
	}
}

func alter(category string) func(t *rapid.T, lines []finance.SettlementLine) mutatedFile {
	return func(t *rapid.T, lines []finance.SettlementLine) mutatedFile {
		return withOtherAmount(t, lines, drawLine(t, lines, category))
	}
}

func repeat(category string, to func(l *finance.SettlementLine)) func(t *rapid.T,
	lines []finance.SettlementLine) mutatedFile {
	return func(t *rapid.T, lines []finance.SettlementLine) mutatedFile {
		return withCopy(lines, drawLine(t, lines, category), to)
	}
}

// withoutPayment marks a mutation as affecting no payment.
func withoutPayment(to func(t *rapid.T, lines []finance.SettlementLine) mutatedFile) func(t *rapid.T,
	lines []finance.SettlementLine) mutatedFile {
	return func(t *rapid.T, lines []finance.SettlementLine) mutatedFile {
		found := to(t, lines)
		found.ref = ""
		return found
	}
}

func same(*finance.SettlementLine) {}

var changes = []mutation{
	{"missing_in_settlement", omitLine("charge")},
	{"amount_mismatch", alter("charge")},
	{"charged_twice", repeat("charge", same)},
	{"refund_mismatch", omitLine("refund")},
	{"refund_mismatch", alter("refund")},
	{"refund_mismatch", repeat("refund", same)},
	{"missing_in_ledger", repeat("charge", func(l *finance.SettlementLine) { l.Ref = "pi_nobody" })},
	{"missing_in_ledger", repeat("refund", func(l *finance.SettlementLine) { l.Ref = "pi_nobody" })},
	{"missing_in_ledger", repeat("dispute", func(l *finance.SettlementLine) { l.Ref = "pi_nobody" })},
	{"disputed", repeat("charge", func(l *finance.SettlementLine) {
		l.Category, l.Gross,
			l.Fee = "dispute", -l.Gross, 1500
	})},
	{"disputed", omitLine("dispute")},
	{"disputed", alter("dispute")},
	{"disputed", repeat("dispute", same)},
	{"", withoutPayment(alter("payout"))},
	{"", withoutPayment(repeat("payout", same))},
	{"", withoutPayment(omitLine("fee"))},
	{"", withoutPayment(alter("fee"))},
	{"", withoutPayment(repeat("adjustment", same))},
}

// generate creates random sales with every kind of settlement line.
func (x *trade) generate(rt *rapid.T) {
	fee := rapid.Int64Range(0, 200)
	sale := func() string {
		_, ref := x.sale(rapid.IntRange(1, 3).Draw(rt, "seats"), fee.Draw(rt, "fee"))
		return ref
	}
	for range rapid.IntRange(1, 4).Draw(rt, "sales") {
		sale()
	}
	for _, ends := range rapid.SampledFrom([][][]string{{nil}, {{"won"}}, {{"lost"}}, {nil, {"won"}},
		{{"won"}, {"lost"}}}).Draw(rt, "disputes") {
		ref := sale()
		if rapid.Bool().Draw(rt, "another name") {
			x.addAlias(ref)
		}
		charge := x.lines[len(x.lines)-1]
		x.dispute(ref, charge.Gross-rapid.Int64Range(0, 1000).Draw(rt, "not disputed"),
			rapid.Int64Range(0, 2000).Draw(rt, "dispute fee"), rapid.Int64Range(0, 2000).Draw(rt, "fee back"), ends...)
	}
	for range rapid.IntRange(0, 2).Draw(rt, "late") {
		x.late(rapid.IntRange(1, 2).Draw(rt, "seats"), fee.Draw(rt, "fee"))
	}
	for range rapid.IntRange(1, 2).Draw(rt, "orphans") {
		x.orphan(rapid.SampledFrom([]string{"EUR", "JPY", "KWD"}).Draw(rt, "currency"),
			rapid.Int64Range(4000, 90000).Draw(rt, "amount"), fee.Draw(rt, "fee"), true)
	}
	x.settled("fee", "", "EUR", -rapid.Int64Range(4000, 9000).Draw(rt, "monthly fee"), 0)
	x.settled("adjustment", "", "EUR", rapid.Int64Range(1, 900).Draw(rt, "adjustment"), 0)
	var out []int
	for i, l := range x.lines {
		if l.Currency == "EUR" && (l.Category == "fee" || l.Category == "adjustment" || rapid.Bool().Draw(rt, "paid out")) {
			out = append(out, i)
		}
	}
	x.payout(out...)
}

// A random trade matches its settlement file. Changing one line causes exactly one discrepancy, of the right kind and
// for the right payment or payout, and the clearing account stays fully explained. If the line was paid out, its payout
// no longer adds up either.
func TestOneChangedLineIsOneDiscrepancy(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		x := newTrade(t, database(t).DSN, 20*24*time.Hour)
		x.generate(rt)
		c := rapid.SampledFrom(changes).Draw(rt, "change")
		found := c.to(rt, x.lines)
		// Two overlapping files, imported in any order, are equivalent to one.
		cut, overlap := rapid.IntRange(1, len(found.lines)).Draw(rt, "cut"), rapid.IntRange(0, 1).Draw(rt, "overlap")
		x.importLines(drawFileFormat(rt), found.lines[:cut])
		if tail := found.lines[max(0, cut-overlap):]; len(tail) > 0 {
			x.importLines(drawFileFormat(rt), tail)
		}
		want := map[string]string{}
		if found.ref != "" {
			want[x.storedRef(found.ref)] = c.verdict
		}
		if got := x.verdicts(); !maps.Equal(got, want) {
			rt.Fatalf("found %v, want %v", got, want)
		}
		breaks := map[string][]string{}
		for check, list := range x.moneyBreaks() {
			for _, b := range list {
				breaks[check] = append(breaks[check], b.Row)
			}
		}
		rows := map[string][]string{}
		for ref := range want {
			rows["settlement"] = []string{"payment " + bank + " " + ref}
		}
		for _, payout := range found.payouts {
			rows["payouts"] = []string{"payout " + bank + " " + payout}
		}
		if !maps.EqualFunc(breaks, rows, slices.Equal) {
			rt.Fatalf("reconcile found %v, want %v", breaks, rows)
		}
	})
}

func TestMatchingSettlement(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	x.sale(2, 130)
	x.late(1, 90)
	x.orphan("KWD", 12345, 5, true)
	x.settled("fee", "", "EUR", -250, 0)
	x.settled("payout", "po_1", "EUR", -2*5300+130+90+250, 0)
	done := x.importLines(plain, x.lines)
	if done.New != len(x.lines) || done.File == 0 {
		t.Errorf("%+v", done)
	}
	if found := x.moneyBreaks(); len(found) != 0 {
		t.Errorf("unexpected discrepancies: %v", found)
	}
	// After the payout, the clearing account is empty, the fees are expenses, and the rest is in the bank.
	for _, want := range []struct {
		account, currency string
		balance           int
	}{{"1100:sandbox", "EUR", 0}, {"1100:sandbox", "KWD", -5}, {"5100", "EUR", 130 + 90 + 250}, {"5100", "KWD", 5},
		{"1000", "EUR", 2*5300 - 130 - 90 - 250}} {
		if got := x.queryInt("SELECT coalesce(sum(CASE WHEN debit = $1 THEN amount ELSE -amount END), 0) FROM "+
			"ledger.transfers WHERE $1 IN (debit, credit) AND currency = $2", want.account, want.currency); got != want.balance {
			t.Errorf("account %s has %d %s, want %d", want.account, got, want.currency, want.balance)
		}
	}
	again := x.importLines(plain, x.lines)
	if again.File != 0 || again.New != 0 || again.Name != "june.csv" || again.By != "tester" {
		t.Errorf("the same file again: %+v", again)
	}
	other := x.importLines(fileFormat{comma: ";", point: ",", newline: "\r\n", mark: "\ufeff"}, x.lines)
	if other.File == 0 || other.New != 0 || other.Lines != len(x.lines) {
		t.Errorf("the same lines in another file: %+v", other)
	}
}

func TestSettlementInTransitThenMissing(t *testing.T) {
	t.Parallel()
	recent := newTrade(t, database(t).DSN, 24*time.Hour)
	recent.sale(1, 30)
	recent.sale(1, 30)
	recent.importLines(plain, recent.lines[:1])
	if found := recent.verdicts(); len(found) != 0 {
		t.Errorf("a payment of yesterday is %v", found)
	}
	if n := recent.queryInt("SELECT in_transit FROM ledger.v_clearing_accounts WHERE provider = 'sandbox' " +
		"AND currency = 'EUR'"); n != 5300 {
		t.Errorf("%d are in transit, want 5300", n)
	}
	old := newTrade(t, database(t).DSN, 20*24*time.Hour)
	old.sale(1, 30)
	if found := old.verdicts(); len(found) != 0 {
		t.Errorf("without any file of the bank a payment is %v", found)
	}
}

func TestOrphanThatIsKept(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	ref := x.orphan("JPY", 4000, 0, false)
	x.importLines(plain, x.lines)
	if found := x.verdicts(); len(found) != 1 || found[ref] != "orphan" {
		t.Errorf("found %v", found)
	}
}

// Reconcile reports a posting on a clearing account that belongs to no payment.
func TestPostingWithoutPaymentIsReported(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	x.sale(1, 30)
	x.importLines(plain, x.lines)
	x.exec("SELECT ledger.post('by hand', 1::smallint, '1100:sandbox', '1200', 'EUR', 7, NULL, ledger.open_day(), now())")
	breaks := x.moneyBreaks()["clearing"]
	if len(breaks) != 2 || !strings.Contains(breaks[0].Text, "0.07 EUR are unexplained") ||
		!strings.Contains(breaks[1].Text, "by hand") {
		t.Errorf("found %v", breaks)
	}
}

func TestPayoutThatDoesNotAddUp(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	x.sale(1, 30)
	x.sale(1, 40)
	x.settled("payout", "po_9", "EUR", -10529, 0)
	for i := range x.lines[:2] {
		x.lines[i].Payout = "po_9"
	}
	x.importLines(plain, x.lines)
	breaks := x.moneyBreaks()["payouts"]
	if len(breaks) != 1 || breaks[0].Row != "payout sandbox po_9" ||
		!strings.Contains(breaks[0].Text, "105.29 EUR were paid out, but its lines add up to 105.30 EUR") {
		t.Errorf("found %v", breaks)
	}
}

func TestFileThatContradictsAnother(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 20*24*time.Hour)
	x.sale(1, 30)
	x.sale(1, 40)
	x.importLines(plain, x.lines[:1])
	lines := append([]finance.SettlementLine{}, x.lines...)
	lines[0], lines[1] = lines[1], lines[0]
	lines[1].Gross++
	lines[1].Net++
	_, err := finance.New(x.db).ImportSettlement(t.Context(), fileOf("july.csv", plain.file(lines)))
	if !errors.Is(err, finance.ErrSettlementConflict) || !strings.Contains(err.Error(),
		`line 3 has the same id "txn_1" as line 2 of june.csv`) {
		t.Errorf("%v", err)
	}
	if n := x.queryInt("SELECT count(*) FROM ledger.settlement_lines"); n != 1 {
		t.Errorf("%d lines remain of a rejected file", n-1)
	}
	if r := x.reconcile(reconcile.Options{}); !r.OK && x.moneyBreaks()["clearing"] != nil {
		t.Errorf("the rejected file left discrepancies: %v", x.moneyBreaks())
	}
}

// Reconciling one event ignores the discrepancies of other events and of providers.
func TestReconcileOneEvent(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 0)
	order, ref := x.sale(1, 50)
	x.lines[0].Gross, x.lines[0].Net = 6300, 6250
	x.orphan("EUR", 1200, 0, false)
	x.payout(0)
	x.lines[len(x.lines)-1].Gross--
	x.lines[len(x.lines)-1].Net--
	x.importLines(plain, x.lines)
	other := x.putOnSale("festival")
	if r := x.reconcile(reconcile.Options{Event: other}); !r.OK || len(r.Notes) == 0 {
		t.Errorf("the other event: %+v", r)
	}
	r := x.reconcile(reconcile.Options{Event: x.event})
	if found := brokenBy(r, "settlement"); r.Breaks() != 1 || len(found) != 1 || found[0].Row != "payment sandbox "+ref {
		t.Fatalf("the event itself: %+v", r)
	}
	text := brokenBy(r, "settlement")[0].Text
	if want := "(captured 53.00 EUR, settled 63.00 EUR; order " + order.String() +
		"; june.csv line 2)"; !strings.HasSuffix(text, want) {
		t.Errorf("%s\nhas no %s", text, want)
	}
}

// A file in the generic format defaults to the sandbox while no other provider is in use. Free orders do not count as a
// provider.
func TestSettlementProviderDefault(t *testing.T) {
	t.Parallel()
	x := newTrade(t, database(t).DSN, 0)
	x.sale(1, 50)
	_, ref := x.sale(1, 0)
	desk := finance.New(x.db)
	for _, of := range []struct {
		provider string
		want     error
	}{{"free", nil}, {"adyen", finance.ErrSettlementProvider}, {"mollie", finance.ErrSettlementProvider},
		{"stripe", finance.ErrSettlementProvider}} {
		x.exec("UPDATE ledger.payments SET provider = $1 WHERE provider_ref = $2", of.provider, ref)
		f := fileOf("june.csv", plain.file(x.lines[:1]))
		f.Provider = ""
		done, err := desk.ImportSettlement(t.Context(), f)
		if !errors.Is(err, of.want) || err == nil && done.Provider != bank {
			t.Errorf("with a payment of %s: %+v, %v", of.provider, done, err)
		}
	}
}
