package events

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// BatchDoc is the JSON form of a batch of sale codes.
type BatchDoc struct {
	Name      string        `json:"name"`
	Terms     codeTerms     `json:"terms"`
	Count     int32         `json:"count"`
	Used      int32         `json:"used"`
	Revoked   int32         `json:"revoked"`
	CreatedAt string        `json:"created_at"`
	Warnings  []string      `json:"warnings,omitempty"`
	Codes     []saleCodeDoc `json:"codes,omitempty"`
}

type saleCodeDoc struct {
	Code      string `json:"code"`
	Used      int32  `json:"used"`
	RevokedAt string `json:"revoked_at,omitempty"`
}

func newBatchDoc(ev *rest.Event, b *ledger.CodeBatch) BatchDoc {
	return BatchDoc{Name: b.Name, Terms: newCodeTerms(ev, &b.Terms), Count: b.Count, Used: b.Used, Revoked: b.Revoked,
		CreatedAt: rest.FormatTime(b.CreatedAt)}
}

// ListCodeBatches handles GET /v1/events/{ev}/codes.
func (s *Server) ListCodeBatches(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	batches, err := s.Node.CodeBatches(r.Context(), ev.Number, "")
	if err != nil {
		return err
	}
	docs := make([]BatchDoc, len(batches))
	for i := range batches {
		docs[i] = newBatchDoc(ev, &batches[i])
	}
	return rest.WriteJSON(w, http.StatusOK, map[string][]BatchDoc{"batches": docs})
}

// batchForKey returns the code batch in the request's path. It requires an API key of the event's organiser.
func (s *Server) batchForKey(r *http.Request) (*ledger.CodeBatch, *rest.Event, rest.Key, error) {
	ev, key, err := s.EventForKey(r, rest.ScopeOrganiser)
	name := r.PathValue("batch")
	var found []ledger.CodeBatch
	if err == nil && rest.IsSlug(name) {
		found, err = s.Node.CodeBatches(r.Context(), ev.Number, name)
	}
	if err == nil && len(found) == 0 {
		err = problem.New(problem.NotFound, fmt.Sprintf("The event has no batch of codes %q.", name))
	}
	if err != nil {
		return nil, nil, key, err
	}
	return &found[0], ev, key, nil
}

// GetCodes handles GET /v1/events/{ev}/codes/{batch}.
func (s *Server) GetCodes(w http.ResponseWriter, r *http.Request) error {
	batch, ev, _, err := s.batchForKey(r)
	if err != nil {
		return err
	}
	return s.writeCodes(w, r, ev, batch)
}

func (s *Server) writeCodes(w http.ResponseWriter, r *http.Request, ev *rest.Event, b *ledger.CodeBatch) error {
	codes, err := s.Node.CodeList(r.Context(), b.ID)
	if err != nil {
		return err
	}
	doc := newBatchDoc(ev, b)
	for _, c := range codes {
		one := saleCodeDoc{Code: c.Code, Used: c.Used}
		if c.RevokedAt.Valid {
			one.RevokedAt = rest.FormatTime(c.RevokedAt.Time)
		}
		doc.Codes = append(doc.Codes, one)
	}
	return rest.WriteTable(w, r, doc, func() *finance.Spreadsheet {
		t := &finance.Spreadsheet{Name: "codes-" + b.Name, Titles: []string{"code", "uses", "used", "revoked_at"}}
		for _, c := range doc.Codes {
			t.Add(c.Code, int64(b.Terms.Uses), int64(c.Used), c.RevokedAt)
		}
		return t
	})
}

// RevokeCodes handles DELETE /v1/events/{ev}/codes/{batch}.
func (s *Server) RevokeCodes(w http.ResponseWriter, r *http.Request) error {
	batch, ev, key, err := s.batchForKey(r)
	if err != nil {
		return err
	}
	dry, err := rest.IsDryRun(r)
	if err != nil {
		return err
	}
	if _, err := rest.IdempotencyKey(r); err != nil {
		return err
	}
	var f problem.FieldErrors
	reason := rest.Text(r.URL.Query().Get("reason"))
	if reason.CheckLength("reason", 0, rest.ReasonMax, &f); len(f) > 0 {
		return problem.Validation(f...)
	}
	plain, n, err := s.selectRevocation(r, ev, batch)
	if err != nil {
		return err
	}
	if !dry && n > 0 {
		if n, err = s.Node.CodesRevoke(r.Context(), s.Now(), batch.ID, plain); err != nil {
			return err
		}
		s.Audit(r, key, "codes.revoke", rest.PrefixEvent+ev.ID.String(),
			rest.WithReason(fmt.Sprintf("%s: %s", batch.Name, cmp.Or(plain, "all codes")), reason))
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]int64{"revoked": n})
}

// selectRevocation returns the normalized sale code that the request revokes, or "" if it revokes the whole batch. It
// also returns the number of codes that would be revoked.
func (s *Server) selectRevocation(r *http.Request, ev *rest.Event, batch *ledger.CodeBatch) (plain string, n int64,
	err error) {
	if !r.URL.Query().Has("code") {
		return "", int64(batch.Count - batch.Revoked), nil
	}
	plain, _ = rest.NormalizeSaleCode(r.URL.Query().Get("code"))
	code, err := s.Node.CodeFind(r.Context(), ev.Number, plain)
	switch {
	case errors.Is(err, ledger.ErrNotFound), err == nil && code.Batch != batch.ID:
		return "", 0, problem.New(problem.NotFound, fmt.Sprintf("The batch %q has no such code.", batch.Name))
	case err != nil, code.Revoked:
		return plain, 0, err
	}
	return plain, 1, nil
}
