package finance

import (
	"cmp"
	"errors"
	"net/http"
	"time"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// requireFinanceKey fails unless the request has a key with the finance scope. It returns the books that the key may
// read.
func (s *Server) requireFinanceKey(r *http.Request) (*Reports, error) {
	key, err := s.RequireKey(r, rest.ScopeFinance)
	if err != nil {
		return nil, err
	}
	if s.Reports == nil {
		return nil, problem.New(problem.NotFound, "This node keeps no books.")
	}
	return s.Reports.of(key.Organiser), nil
}

// GetOverview handles GET /admin/finance/overview.
func (s *Server) GetOverview(w http.ResponseWriter, r *http.Request) error {
	books, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	overview, err := books.overview(r.Context())
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, overview)
}

// GetDetail handles GET /admin/finance/detail.
func (s *Server) GetDetail(w http.ResponseWriter, r *http.Request) error {
	books, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	of := r.URL.Query().Get("of")
	detail, err := books.ReadDetail(r.Context(), of)
	if errors.Is(err, finance.ErrNoDetail) {
		return problem.New(problem.NotFound,
			"Nothing has this number. Ask with the number of an order, a ticket, a payment or an "+
				"invoice.").WithCause(err)
	}
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]any{"tables": detail})
}

// Export handles GET /admin/finance/exports/{kind}.
func (s *Server) Export(w http.ResponseWriter, r *http.Request) error {
	books, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	of := finance.ExportOptions{Kind: r.PathValue("kind"), Format: cmp.Or(q.Get("format"), "csv"), Locale: q.Get("locale")}
	for name, to := range map[string]*time.Time{"from": &of.From, "to": &of.To} {
		if text := q.Get(name); text != "" {
			if *to, err = time.Parse(time.DateOnly, text); err != nil {
				return problem.New(problem.Malformed, "The parameter "+name+" is no date; write it as 2026-12-31.")
			}
		}
	}
	out := rest.NewDownload(w, of.Kind, of.Format)
	_, err = books.Export(r.Context(), of, out)
	switch {
	case err != nil && out.Started():
		// The status is sent: cut the connection, so that the client does not take a part for the whole.
		s.Log.Error("an export broke off", "kind", of.Kind, "err", err)
		panic(http.ErrAbortHandler)
	case errors.Is(err, finance.ErrShared):
		return problem.New(problem.Forbidden,
			"The rows of "+of.Kind+" are of all organisers together, and the API key is for "+
				"the events of one. Ask whoever runs the nodes.").WithCause(err)
	case errors.Is(err, finance.ErrExport):
		return problem.New(problem.Malformed, err.Error()+".").WithCause(err)
	case err != nil:
		return err
	}
	return out.Finish()
}
