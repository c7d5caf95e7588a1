package boxoffice

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/stock"
)

// ReportDoc is the response with a sales report.
type ReportDoc struct {
	Event    string      `json:"event"`
	By       string      `json:"by"`
	Currency string      `json:"currency"`
	Rows     []ReportRow `json:"rows"`
}

// ReportRow is one row of a sales report.
type ReportRow struct {
	Key    string `json:"key"`
	Name   string `json:"name,omitempty"`
	Seats  int64  `json:"seats"`
	Held   int64  `json:"held"`
	Paying int64  `json:"paying"`
	Sold   int64  `json:"sold"`
	Amount int64  `json:"amount"`
	Prices
}

// report sums rows by key, and keeps the keys in order of first appearance.
type report struct {
	rows []ReportRow
	at   map[string]int
}

func (t *report) add(more ReportRow) {
	i, known := t.at[more.Key]
	if !known {
		t.at[more.Key] = len(t.rows)
		t.rows = append(t.rows, more)
		return
	}
	r := &t.rows[i]
	r.Seats, r.Held, r.Paying = r.Seats+more.Seats, r.Held+more.Held, r.Paying+more.Paying
	r.Sold, r.Amount = r.Sold+more.Sold, r.Amount+more.Amount
}

// ReportEvent handles GET /v1/events/{ev}/report.
func (s *Server) ReportEvent(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeFinance, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	by := cmp.Or(r.URL.Query().Get("by"), "status")
	sums := report{rows: []ReportRow{}, at: map[string]int{}}
	grouping := by
	if by == "category" && ev.Settings.Goods {
		grouping = "section" // a SKU is both, and only a section's row counts the free units
	}
	switch grouping {
	case "status", "section", "segment":
		err = s.reportSegments(r.Context(), ev, grouping, &sums)
	case "category", "type":
		err = s.reportTariffs(r.Context(), ev, by, &sums)
	case "allocation":
		err = s.reportAllocations(r.Context(), ev, &sums)
	case "hour":
		err = s.reportHours(r.Context(), ev, &sums)
	default:
		err = problem.New(problem.Malformed,
			"The parameter by must be status, category, type, allocation, hour, section or segment.")
	}
	if err != nil {
		return err
	}
	if err := s.addPrices(r.Context(), ev, grouping, &sums); err != nil {
		return err
	}
	empty := func(r ReportRow) bool { return r == ReportRow{Key: r.Key, Name: r.Name} }
	doc := ReportDoc{Event: rest.PrefixEvent + ev.ID.String(), By: by, Currency: ev.Currency,
		Rows: slices.DeleteFunc(sums.rows, empty)}
	return rest.WriteTable(w, r, doc, doc.sheet)
}

func (doc *ReportDoc) sheet() *finance.Spreadsheet {
	t := &finance.Spreadsheet{Name: "report-by-" + doc.By,
		Titles: []string{doc.By, "places", "held", "paying", "sold", "amount", "currency", "paid", "average",
			"complimentary", "complimentary_value", "discounted", "discount"}}
	money := func(minor int64) finance.Money { return finance.Money{Minor: minor, Currency: doc.Currency} }
	for _, row := range doc.Rows {
		var key any = row.Key
		if doc.By == "hour" {
			key, _ = time.Parse(time.RFC3339, row.Key) // cannot fail: reportHours formatted it
		}
		t.Add(key, row.Seats, row.Held, row.Paying, row.Sold, money(row.Amount), doc.Currency, row.Paid, money(row.Average),
			row.Complimentary, money(row.ComplimentaryValue), row.Discounted, money(row.Discount))
	}
	return t
}

func (s *Server) reportSegments(ctx context.Context, ev *rest.Event, by string, sums *report) error {
	segments, err := s.Node.SegmentSales(ctx, ev.Number)
	if err != nil {
		return err
	}
	for _, g := range segments {
		if seg := ev.NodeEvent().Segment(g.Segment); seg != nil {
			g.Capacity -= int64(seg.Unsold)
		}
		sums.segment(by, g)
	}
	return nil
}

func (s *Server) reportTariffs(ctx context.Context, ev *rest.Event, by string, sums *report) error {
	tariffs, err := s.Node.TariffSales(ctx, ev.Number)
	if err != nil {
		return err
	}
	names, of := ev.Categories, func(t ledger.TariffSales) int16 {
		if area := ev.PrimarySegment(stock.SegmentNo(t.Area)); area != nil {
			return area.Category()
		}
		return t.Category
	}
	if by == "type" {
		names, of = ev.Types, func(t ledger.TariffSales) int16 { return t.Type }
	}
	for _, name := range names {
		sums.add(ReportRow{Key: name})
	}
	for _, t := range tariffs { // free stock has no ticket type, so it is not counted
		sums.add(ReportRow{Key: rest.NameAt(names, of(t)), Seats: t.Held + t.Paying + t.Sold, Held: t.Held, Paying: t.Paying,
			Sold: t.Sold, Amount: t.Amount})
	}
	return nil
}

func (s *Server) reportAllocations(ctx context.Context, ev *rest.Event, sums *report) error {
	names := map[stock.Allocation]string{}
	for _, a := range ev.NodeEvent().AllAllocations() {
		names[a.No] = a.Name
		sums.add(ReportRow{Key: a.Name})
	}
	parts, err := s.Node.AllocationSales(ctx, ev.Number)
	for _, p := range parts {
		if names[p.Allocation] == "" {
			return rest.ErrCatalogStale
		}
		if area := ev.PrimarySegment(stock.SegmentNo(p.Area)); area != nil {
			p.Category = area.Category()
		}
		if !ev.SellsCategory(p.Category) {
			p.Free = 0
		}
		sums.add(ReportRow{Key: names[p.Allocation], Seats: p.Free + p.Held + p.Paying + p.Sold, Held: p.Held,
			Paying: p.Paying, Sold: p.Sold, Amount: p.Amount})
	}
	return err
}

func (s *Server) reportHours(ctx context.Context, ev *rest.Event, sums *report) error {
	quarters, err := s.Node.QuarterSales(ctx, ev.Number)
	zone := ev.Location()
	for _, q := range quarters {
		sums.add(ReportRow{Key: hourKey(q.At, zone), Seats: q.Sold, Sold: q.Sold, Amount: q.Amount})
	}
	return err
}

func (t *report) segment(by string, g ledger.SegmentSales) {
	all := ReportRow{Seats: g.Capacity, Held: g.Held, Paying: g.Paying, Sold: g.Sold, Amount: g.Amount}
	switch by {
	case "section":
		all.Key = g.Section
	case "segment":
		all.Key, all.Name = strconv.Itoa(int(g.Segment)), g.Name
	default:
		t.add(ReportRow{Key: "available", Seats: g.Capacity - g.Held - g.Paying - g.Sold})
		t.add(ReportRow{Key: "held", Seats: g.Held, Held: g.Held})
		t.add(ReportRow{Key: "paying", Seats: g.Paying, Paying: g.Paying})
		t.add(ReportRow{Key: "sold", Seats: g.Sold, Sold: g.Sold, Amount: g.Amount})
		return
	}
	t.add(all)
}
