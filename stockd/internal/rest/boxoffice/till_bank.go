package boxoffice

import (
	"errors"
	"net/http"
	"net/netip"
	"strings"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/internal/till"
)

// RecordDeposit handles POST /v1/till/deposits.
func (s *Server) RecordDeposit(w http.ResponseWriter, r *http.Request) error {
	var body struct {
		Method    string    `json:"method"`
		Amount    int64     `json:"amount"`
		Currency  string    `json:"currency"`
		Reference rest.Text `json:"reference"`
	}
	return s.recordEntry(w, r, &body, func(rec till.Recorder) (till.Entry, bool, error) {
		return rec.Deposit(r.Context(), body.Method,
			till.Transfer{Amount: body.Amount, Currency: body.Currency, Reference: body.Reference.String()})
	})
}

// RecordInvoicePayment handles POST /v1/orders/{id}/invoice-payments.
func (s *Server) RecordInvoicePayment(w http.ResponseWriter, r *http.Request) error {
	var body struct {
		Amount    int64     `json:"amount"`
		Currency  string    `json:"currency"`
		Reference rest.Text `json:"reference"`
	}
	return s.recordEntry(w, r, &body, func(rec till.Recorder) (till.Entry, bool, error) {
		return rec.PayInvoice(r.Context(), r.PathValue("id"),
			till.Transfer{Amount: body.Amount, Currency: body.Currency, Reference: body.Reference.String()})
	})
}

// ReverseTillEntry handles POST /v1/till/entries/{entry}/reversal.
func (s *Server) ReverseTillEntry(w http.ResponseWriter, r *http.Request) error {
	var body struct {
		Reason rest.Text `json:"reason"`
	}
	return s.recordEntry(w, r, &body, func(rec till.Recorder) (till.Entry, bool, error) {
		return rec.Reverse(r.Context(), r.PathValue("entry"), body.Reason.String())
	})
}

// recordEntry authorises the request, decodes its body, calls write and sends the entry. Entries post to the operator's
// bank account, so neither an organiser nor the staff who hold the cash may write them.
func (s *Server) recordEntry(w http.ResponseWriter, r *http.Request, body any,
	write func(till.Recorder) (till.Entry, bool, error)) error {
	key, err := s.RequireOperatorKey(r, rest.ScopeOps)
	if err != nil {
		return err
	}
	if err := rest.DecodeBody(w, r, body, false); err != nil {
		return err
	}
	l, ok := s.Node.(till.Ledger)
	if !ok {
		return errNoTillLedger()
	}
	from, _ := netip.ParseAddr(s.ClientIP(r)) // an unknown address is omitted
	entry, replay, err := write(till.Recorder{Ledger: l, Now: s.Now(), Actor: key.Person, KeyName: key.Name, From: from})
	switch {
	case err != nil:
		return tillProblem(err)
	case replay:
		rest.MarkReplayed(w)
		return rest.WriteJSON(w, http.StatusOK, entry)
	}
	return rest.WriteJSON(w, http.StatusCreated, entry)
}

func errNoTillLedger() error {
	return problem.New(problem.NotFound, "This node does not record deposits and invoice payments.")
}

func tillProblem(err error) error {
	e, ok := errors.AsType[*till.Error](err)
	if !ok {
		return err
	}
	detail := strings.ToUpper(e.Message[:1]) + e.Message[1:] + "."
	switch e.Cause {
	case till.Invalid:
		return problem.InvalidField("/"+e.Field, detail)
	case till.NotFound:
		return problem.New(problem.NotFound, detail)
	case till.ReferenceTaken:
		return problem.New(problem.ReferenceTaken, detail)
	default:
		return problem.New(problem.TillEntryRejected, detail)
	}
}

// ListOpenInvoices handles GET /v1/till/invoices.
func (s *Server) ListOpenInvoices(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeOrganiser, rest.ScopeFinance)
	if err != nil {
		return err
	}
	l, ok := s.Node.(till.Ledger)
	if !ok {
		return errNoTillLedger()
	}
	open, err := till.ReadOpenInvoices(r.Context(), l, key.Organiser)
	if err != nil {
		return err
	}
	return rest.WriteTable(w, r, open, open.Sheet)
}
