package boxoffice

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/internal/till"
)

// TillDoc is the response with a business day's box office takings.
type TillDoc struct {
	Day        string    `json:"day"`
	From       string    `json:"from"`
	Until      string    `json:"until"`
	Reconciled bool      `json:"reconciled"`
	Rows       []tillRow `json:"rows"`

	Bank *till.Report `json:"bank,omitempty"` // only if the report covers the whole box office
}

// tillKey is the grouping key of a till report.
type tillKey struct {
	Person   string `json:"person"`
	Method   string `json:"method"`
	Currency string `json:"currency"`
}

type tillRow struct {
	tillKey
	Tickets  int64 `json:"tickets"`
	Returned int64 `json:"returned"`
	Taken    int64 `json:"taken"`
	Refunded int64 `json:"refunded"`
	Net      int64 `json:"net"`
	Posted   int64 `json:"posted"`
	Waived   int64 `json:"waived"`

	At        time.Time `json:"at,omitzero"` // in the venue's time zone
	Event     string    `json:"event,omitempty"`
	Order     string    `json:"order,omitempty"`
	Number    string    `json:"number,omitempty"`
	Reference string    `json:"reference,omitempty"`
}

func (t *tillRow) add(e *ledger.TillEntry) {
	t.Tickets, t.Returned = t.Tickets+max(e.Tickets, 0), t.Returned+max(-e.Tickets, 0)
	t.Taken, t.Refunded = t.Taken+max(e.Amount, 0), t.Refunded+max(-e.Amount, 0)
	t.Net, t.Posted, t.Waived = t.Net+e.Amount, t.Posted+e.Posted, t.Waived+e.Waived
}

// tillQuery holds the parameters of a till report.
type tillQuery struct {
	key     rest.Key
	day     time.Time
	person  string      // empty for all staff
	event   *rest.Event // nil for all events that the key covers
	by      string
	byOrder bool
}

func (s *Server) tillQuery(r *http.Request) (q tillQuery, err error) {
	if q.key, err = s.RequireKey(r, rest.ScopeBoxOffice, rest.ScopeFinance); err != nil {
		return q, err
	}
	query := r.URL.Query()
	q.person = query.Get("person")
	if !q.key.HasScope(rest.ScopeOrganiser, rest.ScopeFinance) {
		if q.person != "" && !rest.SameText(q.person, q.key.Person) {
			return q, problem.New(problem.Forbidden, "This API key can read the till of "+q.key.Person+" only.")
		}
		q.person = q.key.Person
	}
	q.by = cmp.Or(query.Get("by"), "person")
	if q.byOrder = q.by == "order"; !slices.Contains([]string{"person", "order", "balance", "deposit"}, q.by) {
		return q, problem.New(problem.Malformed, "The parameter by must be person, order, balance or deposit.")
	}
	if name := query.Get("event"); name != "" {
		var ok bool
		if q.event, ok = s.EventByName(name); !ok || !q.key.CoversEvent(q.event) {
			return q, problem.New(problem.NotFound, "This API key has no such event.")
		}
	}
	if (q.by == "balance" || q.by == "deposit") && !q.coversAll() {
		return q, problem.New(problem.Forbidden, "Balances and deposits cover the whole box office. Omit person and event, "+
			"and use an API key with the role finance or organiser that is not restricted to one organiser.")
	}
	if query.Get("day") == "" {
		q.day, err = s.Node.BusinessDayAt(r.Context(), s.Now())
	} else if q.day, err = time.Parse(time.DateOnly, query.Get("day")); err != nil || q.day.Year()/1000 != 2 {
		err = problem.New(problem.Malformed, "Write the day as 2027-05-01.")
	}
	return q, err
}

func (q *tillQuery) coversAll() bool {
	return q.key.Organiser == "" && q.person == "" && q.event == nil
}

func (q *tillQuery) matches(ev *rest.Event, e *ledger.TillEntry) bool {
	return q.key.CoversEvent(ev) && (q.event == nil || q.event.Number == ev.Number) &&
		(q.person == "" || rest.SameText(q.person, e.Person))
}

// GetTill handles GET /v1/till.
func (s *Server) GetTill(w http.ResponseWriter, r *http.Request) error {
	q, err := s.tillQuery(r)
	if err != nil {
		return err
	}
	span, err := s.Node.BusinessDaySpan(r.Context(), q.day)
	if err != nil {
		return err
	}
	entries, err := s.Node.TillEntries(r.Context(), span.Begins, span.Ends)
	if err != nil {
		return err
	}
	doc := TillDoc{Day: q.day.Format(time.DateOnly), From: rest.FormatTime(span.Begins), Until: rest.FormatTime(span.Ends),
		Reconciled: true,
		Rows:       []tillRow{}}
	at := map[tillKey]int{}
	for _, e := range entries {
		ev, ok := s.EventByNumber(e.Event)
		if !ok {
			return rest.ErrCatalogStale
		}
		if !q.matches(ev, &e) {
			continue
		}
		row := tillRow{tillKey: tillKey{e.Person, e.Method, e.Currency}}
		if q.byOrder {
			row.At, row.Event, row.Reference = e.At.In(ev.Location()).Truncate(time.Second), ev.Slug, e.Reference
			row.Order, row.Number = rest.PrefixOrder+e.OrderID.String(), rest.OrderNumber(e.OrderID)
		}
		if _, known := at[row.tillKey]; !known || q.byOrder {
			at[row.tillKey], doc.Rows = len(doc.Rows), append(doc.Rows, row)
		}
		doc.Rows[at[row.tillKey]].add(&e)
		doc.Reconciled = doc.Reconciled && e.Posted == e.Amount
	}
	if !q.byOrder {
		slices.SortFunc(doc.Rows, func(a, b tillRow) int {
			return cmp.Or(strings.Compare(a.Person, b.Person), strings.Compare(a.Currency, b.Currency),
				strings.Compare(a.Method, b.Method))
		})
	}
	if l, ok := s.Node.(till.Ledger); ok && q.coversAll() && !q.byOrder {
		if doc.Bank, err = till.ReadReport(r.Context(), l, span.Begins, span.Ends); err != nil {
			return err
		}
	}
	return rest.WriteTable(w, r, doc, func() *finance.Spreadsheet { return doc.sheet(q.by) })
}

func (doc *TillDoc) sheet(by string) *finance.Spreadsheet {
	switch {
	case by == "balance" && doc.Bank != nil:
		return doc.Bank.BalanceSheet()
	case by == "deposit" && doc.Bank != nil:
		return doc.Bank.EntrySheet()
	}
	t := &finance.Spreadsheet{Name: "till-" + doc.Day, Titles: []string{"person", "method", "currency", "tickets",
		"returned", "taken", "refunded", "net", "posted", "waived"}}
	if by == "order" {
		t.Titles = append(t.Titles, "at", "event", "order", "reference")
	}
	for _, row := range doc.Rows {
		cells := []any{row.Person, row.Method, row.Currency, row.Tickets, row.Returned}
		for _, minor := range []int64{row.Taken, row.Refunded, row.Net, row.Posted, row.Waived} {
			cells = append(cells, finance.Money{Minor: minor, Currency: row.Currency})
		}
		t.Add(append(cells, row.At, row.Event, row.Order, row.Reference)[:len(t.Titles)]...)
	}
	return t
}
