package api

import (
	"context"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger/finance"
	restfinance "ticketrush/stockd/internal/rest/finance"
)

const financeKey = "finance-key"

// stubReports provides fixed data for the finance endpoints.
var stubReports = &restfinance.Reports{
	ReadOverview: func(context.Context, time.Time) (*finance.Overview, error) {
		return &finance.Overview{Tables: []finance.Table{}, Sales: []finance.Sale{}, WidthS: 1,
			Exponents: map[string]int{}}, nil
	},
	ReadDetail: func(_ context.Context, of string) ([]finance.Table, error) {
		if of != "payment sandbox pi_1" {
			return nil, finance.ErrNoDetail
		}
		return []finance.Table{}, nil
	},
	Export: func(_ context.Context, of finance.ExportOptions, w io.Writer) (int64, error) {
		if of.To.Before(of.From) {
			return 0, fmt.Errorf("%w: the last day is before the first", finance.ErrExport)
		}
		_, err := fmt.Fprintf(w, "%s %s %s\r\n", of.Kind, of.Format, of.From.Format(time.DateOnly))
		return 1, err
	},
}

func TestFinanceCalls(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	key := bearerKey(financeKey)
	w.do("GET", "/admin/finance/overview", "", key).want(t, 200, "")
	w.do("GET", "/admin/finance/overview", "", bearerKey(opsKey)).want(t, 200, "")
	w.do("GET", "/admin/finance/overview", "", bearerKey(sellKey)).want(t, 403, "forbidden")
	w.do("GET", "/admin/finance/overview", "", without("Authorization")).want(t, 401, "unauthorized")
	w.do("GET", "/admin/status", "", key).want(t, 403, "forbidden")
	w.do("GET", "/admin/finance/detail?of=payment%20sandbox%20pi_1", "", key).want(t, 200, "")
	w.do("GET", "/admin/finance/detail?of=order%20x", "", key).want(t, 404, "not-found")
	got := w.do("GET", "/admin/finance/exports/transfers?format=csv&from=2026-06-01&to=2026-06-02", "", key).want(t, 200,
		"")
	if !strings.Contains(string(got.text), "transfers csv 2026-06-01") ||
		got.header.Get("Content-Disposition") != `attachment; filename="transfers.csv"` ||
		!strings.HasPrefix(got.header.Get("Content-Type"), "text/csv") {
		t.Errorf("%v\n%s", got.header, got.text)
	}
	w.do("GET", "/admin/finance/exports/transfers?from=2026-06-02&to=2026-06-01", "", key).want(t, 400, "malformed")
}
