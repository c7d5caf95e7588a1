package buyers

import (
	"cmp"
	"errors"
	"net/http"
	"time"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

const (
	// exportsMax limits a node's concurrent exports, because a workbook needs memory until it is complete.
	exportsMax = 2
	// exportPage is the number of orders per query. An export holds no database connection between queries.
	exportPage = 1000
)

var exportTitles = []string{"order", "ordered", "name", "email", "language", "state", "tickets", "checked_in", "total",
	"refunded", "currency"}

// Export handles GET /v1/events/{ev}/buyers/export.
func (s *Server) Export(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.authorize(r)
	if err != nil {
		return err
	}
	format := cmp.Or(r.URL.Query().Get("format"), "csv")
	if format != "csv" && format != "xlsx" {
		return problem.InvalidField("format", "Must be csv or xlsx. For JSON, list the buyers page by page.")
	}
	select {
	case s.exports <- struct{}{}:
		defer func() { <-s.exports }()
	default:
		return problem.New(problem.RateLimited, "Other exports of buyers are running. Try again in a few seconds.").
			WithRetryAfter(2 * time.Second)
	}
	sheet, from := &finance.Spreadsheet{Name: "buyers", Titles: exportTitles}, firstPage
	addPage := func() (more bool, err error) {
		if from == firstPage { // before any data is sent, so that an aborted download is recorded too
			s.Audit(r, key, "buyers.export", rest.PrefixEvent+ev.ID.String(), format)
		}
		return s.addPage(r, ev, sheet, &from)
	}
	out := rest.NewDownload(w, "buyers-"+ev.Slug, format)
	if format == "csv" {
		err = sheet.StreamCSV(out, r.URL.Query().Get("locale"), addPage)
	} else {
		err = sheet.StreamWorkbook(out, addPage)
	}
	if errors.Is(err, finance.ErrExport) {
		return problem.InvalidField("locale", err.Error()+".")
	}
	return err
}

// addPage adds the orders that follow the cursor to the sheet, and advances the cursor.
func (s *Server) addPage(r *http.Request, ev *rest.Event, sheet *finance.Spreadsheet, from *cursor) (bool, error) {
	ctx, cancel := rest.DetachContext(r.Context())
	defer cancel()
	rows, more, err := s.readPage(ctx, ev, *from, exportPage)
	zone := ev.Location()
	for i := range rows {
		row := &rows[i]
		o := s.orderDoc(ev, row)
		sheet.Add(o.Number, row.CreatedAt.In(zone), o.Buyer.Name, o.Buyer.Email, o.Buyer.Language, o.State, o.Tickets,
			o.CheckedIn, finance.Money{Minor: o.Total, Currency: o.Currency},
			finance.Money{Minor: o.Refunded, Currency: o.Currency}, o.Currency)
		*from = cursor{row.CreatedAt, row.ID}
	}
	return more, cmp.Or(err, r.Context().Err())
}
