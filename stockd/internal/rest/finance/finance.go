package finance

import (
	"bytes"
	"cmp"
	"errors"
	"net/http"
	"time"

	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// requireFinanceKey requires an API key with the finance scope, and returns it with the reports that it may read.
func (s *Server) requireFinanceKey(r *http.Request) (*Reports, rest.Key, error) {
	key, err := s.RequireKey(r, rest.ScopeFinance)
	if err != nil {
		return nil, key, err
	}
	if s.Reports == nil {
		return nil, key, problem.New(problem.NotFound, "This node does not serve financial reports.")
	}
	return s.Reports.forOrganiser(key.Organiser), key, nil
}

// GetOverview handles GET /admin/finance/overview.
func (s *Server) GetOverview(w http.ResponseWriter, r *http.Request) error {
	reports, _, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	overview, err := reports.overview(r.Context())
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, overview)
}

// GetDetail handles GET /admin/finance/detail.
func (s *Server) GetDetail(w http.ResponseWriter, r *http.Request) error {
	reports, _, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	of := r.URL.Query().Get("of")
	detail, err := reports.ReadDetail(r.Context(), of)
	if errors.Is(err, finance.ErrNoDetail) {
		return problem.New(problem.NotFound,
			"No order, ticket, payment or invoice has this number or reference.").WithCause(err)
	}
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]any{"tables": detail})
}

// readAccountMap reads the account mapping in a request's body.
func (s *Server) readAccountMap(w http.ResponseWriter, r *http.Request) (m *finance.AccountMap, err error) {
	types := []string{"text/csv", rest.WorkbookType}
	err = s.Uploads.Parse(w, r, finance.AccountMapBytesMax, types, func(body []byte, _ string) (err error) {
		var warnings []string
		if m, warnings, err = finance.ReadAccountMap(bytes.NewReader(body)); err != nil {
			return problem.InvalidField("", "The account mapping is invalid: "+err.Error()+".")
		}
		for _, warning := range warnings {
			rest.Warn(w, warning)
		}
		return nil
	})
	return m, err
}

// Export handles GET /admin/finance/exports/{kind}, and POST with an account mapping as the body.
func (s *Server) Export(w http.ResponseWriter, r *http.Request) error {
	reports, key, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	of := finance.ExportOptions{Kind: r.PathValue("kind"), Format: cmp.Or(q.Get("format"), "csv"), Locale: q.Get("locale"),
		Organiser: q.Get("organiser"), Period: q.Get("period")}
	if r.Method == http.MethodPost {
		if of.Accounts, err = s.readAccountMap(w, r); err != nil {
			return err
		}
		warnings, err := reports.source.UnknownAccounts(r.Context(), of.Accounts)
		if err != nil {
			return err
		}
		for _, warning := range warnings {
			rest.Warn(w, warning)
		}
	}
	for name, to := range map[string]*time.Time{"from": &of.From, "to": &of.To} {
		if text := q.Get(name); text != "" {
			if *to, err = time.Parse(time.DateOnly, text); err != nil {
				return problem.New(problem.Malformed, "The parameter "+name+" must be a date such as 2026-12-31.")
			}
		}
	}
	file := of.Kind
	if name := q.Get("event"); name != "" && of.Kind == "settlement" {
		rest.Warn(w, "The parameter event is ignored, because settlement lines belong to no event.")
	} else if name != "" {
		ev, ok := s.EventByName(name)
		if !ok || !key.CoversEvent(ev) {
			return problem.InvalidField("event", "The API key has no such event. Name its slug or id, or leave it out.")
		}
		of.Event, file = ev.Number, file+"-"+ev.Slug
	}
	out := rest.NewDownload(w, file, of.Format)
	_, err = reports.Export(r.Context(), of, out)
	switch {
	case err != nil && out.Started():
		// The status was already sent. Abort the connection, so that the client notices the truncation.
		s.Log.Error("export failed after the response started", "kind", of.Kind, "err", err)
		panic(http.ErrAbortHandler)
	case errors.Is(err, finance.ErrShared):
		return problem.New(problem.Forbidden,
			"The export "+of.Kind+" covers all organisers, but the API key "+
				"is restricted to one. Ask the operator.").WithCause(err)
	case errors.Is(err, finance.ErrExport):
		return problem.New(problem.Malformed, err.Error()+".").WithCause(err)
	case err != nil:
		return err
	}
	return out.Finish()
}
