package api

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
)

// sums holds amounts by a description such as "2026-06-01 2300:19 tax".
type sums map[string]int64

func (s sums) add(n int64, key ...string) { s[strings.Join(key, " ")] += n }

// exportRow is a row of an export, by column name.
type exportRow map[string]string

func (m *taxModel) number(row exportRow, column string) int64 {
	n, err := strconv.ParseInt(row[column], 10, 64)
	if err != nil {
		m.t.Fatalf("column %s of %v: %v", column, row, err)
	}
	return n
}

// export downloads an export with the organiser's key, so that the events of other seeds must be absent. If there is a
// mapping, it is sent as the body.
func (m *taxModel) export(kind, mapping string) (rows []exportRow) {
	method, options := "GET", []option{m.bookkeeper}
	if mapping != "" {
		method, options = "POST", append(options, header("Content-Type", "text/csv"), without("Idempotency-Key"))
	}
	file := m.do(0, method, "/admin/finance/exports/"+kind, mapping, options...).want(m.t, 200, "").text
	records, err := csv.NewReader(bytes.NewReader(file)).ReadAll()
	if err != nil {
		m.t.Fatal(err)
	}
	for _, record := range records[1:] {
		row := exportRow{}
		for i, name := range records[0] {
			row[name] = record[i]
		}
		rows = append(rows, row)
	}
	return rows
}

// sum adds up columns of the rows, by the values of the key columns.
func (m *taxModel) sum(rows []exportRow, keys, columns string) sums {
	got := sums{}
	for _, row := range rows {
		var key []string
		for _, name := range strings.Fields(keys) {
			key = append(key, row[name])
		}
		for _, name := range strings.Fields(columns) {
			got.add(m.number(row, name), append(key, name)...)
		}
	}
	return got
}

func (m *taxModel) compare(what string, got, want sums) {
	m.t.Helper()
	all := maps.Clone(got)
	maps.Copy(all, want)
	if len(all) == 0 {
		m.t.Errorf("%s: there is nothing to compare", what)
	}
	for _, key := range slices.Sorted(maps.Keys(all)) {
		if got[key] != want[key] {
			m.t.Errorf("%s: %s is %d, want %d", what, key, got[key], want[key])
		}
	}
}

// eachEntry calls f for the sale of each ticket, with the cause "sales", and for its end, with "refunds" or
// "chargebacks". sign is 1 for a sale and otherwise -1.
func (m *taxModel) eachEntry(f func(o *taxOrder, t *taxTicket, day, cause string, sign int64)) {
	for _, o := range m.orders {
		for _, t := range o.tickets {
			f(o, t, o.day, "sales", 1)
			if cause := map[string]string{"refunded": "refunds", "charged_back": "chargebacks"}[t.state]; cause != "" {
				f(o, t, t.endDay, cause, -1)
			}
		}
	}
}

// check recognises the event's revenue, refunds an order after that, pays the organiser, and compares all outputs.
func (m *taxModel) check() {
	m.checkStatement(false)
	m.execute("UPDATE ledger.events SET state = 'closed' WHERE slug = '" + m.slug + "'")
	m.onLedger(func(db *ledger.DB) error {
		e, err := db.EventBySlug(m.t.Context(), m.slug)
		if err == nil {
			_, err = db.EventRecognise(m.t.Context(), e.ID, time.Now().Add(72*time.Hour))
		}
		if m.paidOut = 1; err == nil {
			_, err = db.PayoutRecord(m.t.Context(), ledger.Payout{Organiser: m.slug, Currency: "EUR", Amount: m.paidOut,
				Reference: "first"}, time.Now())
		}
		return err
	})
	m.refund(taxStep{action: "whole refund"})
	// InvoicesDue skips an order while a background job has locked it.
	m.until("each order and refund has its document", func() bool {
		m.onLedger(func(db *ledger.DB) error {
			_, err := db.InvoicesDue(m.t.Context(), true, time.Now())
			return err
		})
		return m.query(`SELECT count(*) FROM ledger.order_lines l WHERE ledger.order_was_issued(l.order_id)
			AND NOT EXISTS (SELECT FROM ledger.invoices i
				WHERE i.order_id = l.order_id AND i.refund IS NOT DISTINCT FROM l.refund)`) == "0"
	})
	m.checkLines()
	m.checkInvoices()
	m.checkTaxReport()
	m.checkPostings()
	m.checkStatement(true)
}

func (m *taxModel) checkLines() {
	want := sums{}
	for _, o := range m.orders {
		for _, t := range o.tickets {
			key := fmt.Sprint(o.id(), " ", o.day, " ", t.seat, " ", taxKinds[t.kind][0], " ", taxKinds[t.kind][1], " ",
				t.face.rate, " ", t.fee.rate, " ", t.total() == 0, " ", t.state, " ", t.endDay)
			for column, n := range (sums{"face": t.face.net, "fee": t.fee.net, "tax": t.face.tax + t.fee.tax,
				"total": t.total(), "discount": t.discount, "complimentary_value": t.waived}) {
				want.add(n, key, column+"_minor")
			}
		}
	}
	m.compare("lines", m.sum(m.export("lines", ""),
		"order day seat category type tax_percent fee_tax_percent complimentary state refund_day",
		"face_minor fee_minor tax_minor total_minor discount_minor complimentary_value_minor"), want)
}

func (m *taxModel) checkInvoices() {
	byRate, whole := sums{}, sums{}
	m.eachEntry(func(o *taxOrder, t *taxTicket, _, _ string, sign int64) {
		kind := map[int64]string{1: "invoice", -1: "credit_note"}[sign]
		for _, p := range []taxPart{t.face, t.fee} {
			for column, n := range (sums{"net_minor": p.net, "tax_minor": p.tax, "total_minor": p.net + p.tax}) {
				byRate.add(sign*n, o.id(), kind, p.rate, column)
				whole.add(sign*n, o.id(), kind, column)
			}
		}
	})
	const columns = "net_minor tax_minor total_minor"
	documents, rates := m.export("invoices", ""), m.export("invoice-taxes", "")
	m.compare("invoices", m.sum(documents, "order kind", columns), whole)
	m.compare("invoice-taxes", m.sum(rates, "order kind tax_percent", columns), byRate)
	m.compare("invoice-taxes against invoices", m.sum(rates, "document", columns), m.sum(documents, "document", columns))
	m.compare("tax against invoice-taxes", m.sum(m.export("tax", ""), "tax_percent", "net_minor tax_minor"),
		m.sum(rates, "tax_percent", "net_minor tax_minor"))
}

func (m *taxModel) checkTaxReport() {
	want := sums{}
	m.eachEntry(func(_ *taxOrder, t *taxTicket, day, cause string, sign int64) {
		for _, p := range []taxPart{t.face, t.fee} {
			for column, n := range (sums{"net_minor": p.net, "tax_minor": p.tax, "gross_minor": p.net + p.tax}) {
				want.add(n, day, day, p.rate, p.account(), cause+"_"+column)
				want.add(sign*n, day, day, p.rate, p.account(), column)
			}
		}
	})
	var columns string
	for _, prefix := range []string{"", "sales_", "refunds_", "chargebacks_"} {
		columns += fmt.Sprintf("%snet_minor %[1]stax_minor %[1]sgross_minor ", prefix)
	}
	m.compare("tax", m.sum(m.export("tax?period=day", ""), "from to tax_percent account", columns), want)
}

// credits returns the credits less the debits of the accounts with a prefix, by day and account.
func (m *taxModel) credits(rows []exportRow, prefix string) sums {
	got := sums{}
	for _, row := range rows {
		for side, sign := range (sums{"credit": 1, "debit": -1}) {
			if strings.HasPrefix(row[side], prefix) {
				got.add(sign*m.number(row, "amount_minor"), row["day"], row[side])
			}
		}
	}
	return got
}

func (m *taxModel) checkPostings() {
	want, mapped := sums{}, sums{}
	m.eachEntry(func(_ *taxOrder, t *taxTicket, day, _ string, sign int64) {
		for _, p := range []taxPart{t.face, t.fee} {
			want.add(sign*p.tax, day, p.account())
			mapped.add(sign*p.tax, day, map[bool]string{true: "0176", false: "0170"}[p.rate == "19"])
		}
	})
	transfers := m.export("transfers", "")
	m.compare("transfers", m.credits(transfers, "2300"), want)
	const keys = "day debit credit currency"
	m.compare("journal", m.sum(m.export("journal", ""), keys, "amount_minor"), m.sum(transfers, keys, "amount_minor"))

	mapping := "account;target\n2300;0170\n2300:19;0176\n"
	post := func(mapping string) result {
		return m.do(0, "POST", "/admin/finance/exports/journal", mapping, m.bookkeeper, header("Content-Type", "text/csv"))
	}
	post(mapping).want(m.t, 400, "malformed").shows(m.t, "1200", "2200:"+m.slug)
	post(mapping+"2300:190;1\n").want(m.t, 422, "").shows(m.t, "line 4")
	for _, row := range m.export("accounts", "") {
		if !strings.HasPrefix(row["account"], "2300") {
			mapping += row["account"] + ";x" + row["account"] + "\n"
		}
	}
	m.compare("mapped journal", m.credits(m.export("journal", mapping), "017"), mapped)
}

func (m *taxModel) checkStatement(recognised bool) {
	want := sums{"paid_out_minor": m.paidOut, "balance_minor": -m.paidOut, "deferred_minor": 0, "recognised_minor": 0}
	m.eachEntry(func(_ *taxOrder, t *taxTicket, _, cause string, sign int64) {
		switch {
		case sign < 0:
			want[t.state]++
		case t.total() == 0:
			want["complimentary"]++
			want["complimentary_value_minor"] += t.waived
		default:
			want["sold"]++
			want["discounts_minor"] += t.discount
		}
		want[cause+"_minor"] += t.total()
		want["fees_minor"] += sign * t.fee.net
		want["tax_minor"] += sign * (t.face.tax + t.fee.tax)
		if recognised {
			want["recognised_minor"] += sign * t.face.net
			want["balance_minor"] += sign * t.face.net
		} else {
			want["deferred_minor"] += sign * t.face.net
		}
	})
	const columns = "sold complimentary refunded charged_back discounts_minor complimentary_value_minor sales_minor " +
		"refunds_minor chargebacks_minor fees_minor tax_minor deferred_minor recognised_minor paid_out_minor balance_minor"
	rows := m.export("statement", "")
	m.compare("the statement's rows", m.sum(rows[:len(rows)-1], "", columns), want)
	m.compare("the statement's total", m.sum(rows[len(rows)-1:], "", columns), want)
	var balance int64
	for _, n := range m.credits(m.export("transfers", ""), "2200:"+m.slug) {
		balance += n
	}
	if balance != want["balance_minor"] {
		m.t.Errorf("account 2200 has %d, want %d", balance, want["balance_minor"])
	}
}

// checkAccountingCommands runs the commands on the sales of all seeds, and on a sale of goods without an organiser.
func checkAccountingCommands(t *testing.T, c *cluster) {
	ops, stockd, dir := bearerKey(opsKey), &ownShopTest{boxOfficeTest: &boxOfficeTest{cluster: c}}, t.TempDir()
	stockd.t = t
	c.do(0, "POST", "/v1/events", `{"slug":"shoes","name":"Shoes","currency":"JPY","open":true,
		"stock":[{"sku":"EU42","name":"Size 42","quantity":9,"face":1100,"tax_rate":10,"tax_included":true}]}`, ops).
		want(t, 201, "")
	hold := c.do(0, "POST", "/v1/events/shoes/holds", `{"items":[{"sku":"EU42"}]}`, ops).want(t, 201, "")
	order := c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", "", ops).want(t, 201, "")
	c.do(0, "POST", "/v1/orders/"+order.string("id")+"/payments", deskPayment("cash"), ops).want(t, 201, "")
	c.do(0, "GET", "/admin/finance/exports/lines?event=shoes", "", ops).
		shows(t, ",,shoes,,EU42,EU42,item,JPY,1000,1000,0,0,100,100,1100,1100,10,10,")

	t.Log(stockd.command(0, []string{"organiser", "show", "--by", "event"}, "tax0, EUR", "own events, JPY", "-0.01"))
	stockd.command(0, []string{"organiser", "show", "--by", "event", "--json"}, `[{"organiser":null,"row":"event"`)
	stockd.command(0, []string{"export", "statement", "--organiser", "tax0", "--out", dir}, "statement-tax0.csv: 3 rows")
	stockd.command(0, []string{"export", "accounts", "--format", "xlsx", "--out", dir})
	journal := []string{"export", "journal", "--event", "shoes", "--out", dir, "--accounts"}
	stockd.command(2, append(journal, filepath.Join(dir, "accounts.xlsx")), "the column target is empty")
	mapping := filepath.Join(dir, "mapping.csv")
	if err := os.WriteFile(mapping, []byte("account,target\n1100,1\n1200,1\n2300,2\n2400,3\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	stockd.command(0, append(journal, mapping), "journal-shoes.csv: 2 rows")
}
