package api

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
)

// amounts are the sums of some valid tickets.
type amounts struct{ tickets, face, fee, tax int64 }

func (a amounts) total() int64 { return a.face + a.fee + a.tax }

func (m *salesModel) sum(which func(*modelTicket) bool) (a amounts) {
	for _, t := range m.tickets {
		if p := t.line.Price; which == nil || which(t) {
			a = amounts{a.tickets + 1, a.face + p.Face, a.fee + p.Fee, a.tax + p.Tax}
		}
	}
	return a
}

func (m *salesModel) report(by string) []boxoffice.ReportRow {
	return decoded[boxoffice.ReportDoc](m.t, m.do(0, "GET", m.path+"/report?by="+by, "", m.ops)).Rows
}

// awaitStock waits until the ledger has sold exactly the model's tickets; seats return shortly after their refund.
func (m *salesModel) awaitStock() {
	m.until(fmt.Sprint(len(m.tickets), " tickets are sold"), func() bool {
		var sold, reserved int64
		for _, row := range m.report("status") {
			sold, reserved = sold+row.Sold, reserved+row.Held+row.Paying
		}
		return sold == int64(len(m.tickets)) && reserved == 0
	})
}

func (m *salesModel) checkReports() {
	want := m.sum(nil)
	for _, by := range []string{"status", "section", "segment", "category", "type", "allocation", "hour"} {
		var sold, amount int64
		for _, row := range m.report(by) {
			sold, amount = sold+row.Sold, amount+row.Amount
		}
		if sold != want.tickets || amount != want.total() {
			m.t.Errorf("the report by %s has %d tickets for %d, want %d for %d", by, sold, amount, want.tickets, want.total())
		}
	}
	m.until("the availability agrees", func() bool {
		totals := m.do(0, "GET", m.path+"/availability", "").body["totals"].(map[string]any)
		return totals["sold"] == float64(want.tickets) && totals["free"] == float64(2020-want.tickets)
	})
	uses := m.sum(func(t *modelTicket) bool { return t.order.withCode }).tickets
	m.do(0, "GET", m.path+"/codes", "", m.ops).shows(m.t, fmt.Sprintf(`"used":%d,`, uses))
}

// exportSums adds up a column of an export by the order that another column names.
func (m *salesModel) exportSums(kind, orderColumn, column string) map[string]int64 {
	day := func(offset int) string { return time.Now().AddDate(0, 0, offset).Format(time.DateOnly) }
	text := m.do(0, "GET", fmt.Sprintf("/admin/finance/exports/%s?from=%s&to=%s", kind, day(-2), day(2)), "", m.ops).
		want(m.t, 200, "").text
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(string(text), "\ufeff"))).ReadAll()
	if err != nil {
		m.t.Fatal(err)
	}
	sums := map[string]int64{}
	for _, row := range rows[1:] {
		n, err := strconv.ParseInt(row[slices.Index(rows[0], column)], 10, 64)
		if err != nil {
			m.t.Fatal(err)
		}
		sums[rest.PrefixOrder+row[slices.Index(rows[0], orderColumn)]] += n
	}
	return sums
}

// checkAccounts compares each order's invoices and payments, and the event's accounts, with the valid tickets.
func (m *salesModel) checkAccounts() {
	for _, o := range m.orders {
		m.until("the payment is captured", func() bool { return m.read(o).Payments[0].State != "authorized" })
		m.do(0, "GET", o.path()+"/receipt", "", orderToken(o.result)).want(m.t, 200, "") // makes its documents
	}
	invoiced, taxed := m.exportSums("invoices", "order", "total_minor"), m.exportSums("invoices", "order", "tax_minor")
	captured, refunded := m.exportSums("orders", "id", "captured_minor"), m.exportSums("orders", "id", "refunded_minor")
	chargedBack := m.exportSums("orders", "id", "charged_back_minor")
	for _, o := range m.orders {
		id, want := o.string("id"), m.sum(func(t *modelTicket) bool { return t.order == o })
		received := captured[id] - refunded[id] - chargedBack[id]
		if invoiced[id] != want.total() || taxed[id] != want.tax || received != want.total() {
			m.t.Errorf("order %s: invoiced %d with a tax of %d, received %d; want %+v", id, invoiced[id], taxed[id], received,
				want)
		}
	}
	var allTax int64
	for _, tax := range taxed {
		allTax += tax
	}
	want := m.sum(nil)
	m.onLedger(func(db *ledger.DB) error {
		var face, fee, tax int64
		err := db.SQL().QueryRowContext(m.t.Context(), `
			WITH balances AS (
				SELECT a.account, sum(CASE WHEN t.credit = a.account THEN t.amount ELSE -t.amount END) AS credit
				  FROM ledger.accounts a JOIN ledger.transfers t ON a.account IN (t.debit, t.credit) GROUP BY 1)
			SELECT coalesce(sum(credit) FILTER (WHERE b.account = '2400:' || e.id), 0),
			       coalesce(sum(credit) FILTER (WHERE b.account = '2410:' || e.id), 0),
			       coalesce(sum(credit) FILTER (WHERE b.account = '2300'), 0)
			  FROM balances b, ledger.events e WHERE e.slug = $1`, m.slug).Scan(&face, &fee, &tax)
		if face != want.face || fee != want.fee || tax != allTax {
			m.t.Errorf("deferred revenue %d, fees %d, tax %d; want %d, %d, %d", face, fee, tax, want.face, want.fee, allTax)
		}
		return err
	})
}
