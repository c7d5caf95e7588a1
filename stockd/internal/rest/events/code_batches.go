package api

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
)

type batchDoc struct {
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

func (ev *event) batchDoc(b *ledger.CodeBatch) batchDoc {
	return batchDoc{Name: b.Name, Terms: ev.codeTerms(&b.Terms), Count: b.Count, Used: b.Used, Revoked: b.Revoked,
		CreatedAt: stamp(b.CreatedAt)}
}

func (s *server) getCodeBatches(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.eventForKey(r, scopeOrganiser)
	if err != nil {
		return err
	}
	batches, err := s.Node.CodeBatches(r.Context(), ev.Number, "")
	if err != nil {
		return err
	}
	docs := make([]batchDoc, len(batches))
	for i := range batches {
		docs[i] = ev.batchDoc(&batches[i])
	}
	return answer(w, http.StatusOK, map[string][]batchDoc{"batches": docs})
}

// batchForKey finds the batch of a path for its organiser.
func (s *server) batchForKey(r *http.Request) (*ledger.CodeBatch, *event, Key, error) {
	ev, key, err := s.eventForKey(r, scopeOrganiser)
	name := r.PathValue("batch")
	var found []ledger.CodeBatch
	if err == nil && IsSlug(name) {
		found, err = s.Node.CodeBatches(r.Context(), ev.Number, name)
	}
	if err == nil && len(found) == 0 {
		err = refuse(kindNotFound, fmt.Sprintf("The event has no batch of codes %q.", name))
	}
	if err != nil {
		return nil, nil, key, err
	}
	return &found[0], ev, key, nil
}

func (s *server) getCodes(w http.ResponseWriter, r *http.Request) error {
	batch, ev, _, err := s.batchForKey(r)
	if err != nil {
		return err
	}
	return s.answerCodes(w, r, ev, batch)
}

func (s *server) answerCodes(w http.ResponseWriter, r *http.Request, ev *event, b *ledger.CodeBatch) error {
	codes, err := s.Node.CodeList(r.Context(), b.ID)
	if err != nil {
		return err
	}
	doc := ev.batchDoc(b)
	for _, c := range codes {
		one := saleCodeDoc{Code: c.Code, Used: c.Used}
		if c.RevokedAt.Valid {
			one.RevokedAt = stamp(c.RevokedAt.Time)
		}
		doc.Codes = append(doc.Codes, one)
	}
	return answerTable(w, r, doc, func() *finance.Spreadsheet {
		t := &finance.Spreadsheet{Name: "codes-" + b.Name, Titles: []string{"code", "uses", "used", "revoked_at"}}
		for _, c := range doc.Codes {
			t.Add(c.Code, int64(b.Terms.Uses), int64(c.Used), c.RevokedAt)
		}
		return t
	})
}

func (s *server) deleteCodes(w http.ResponseWriter, r *http.Request) error {
	batch, ev, key, err := s.batchForKey(r)
	if err != nil {
		return err
	}
	dry, err := dryRun(r)
	if err != nil {
		return err
	}
	if _, err := idempotencyKey(r); err != nil {
		return err
	}
	var f faults
	reason := text(r.URL.Query().Get("reason"))
	if reason.within("reason", 0, reasonMax, &f); len(f) > 0 {
		return invalid(f...)
	}
	plain, n, err := s.toRevoke(r, ev, batch)
	if err != nil {
		return err
	}
	if !dry && n > 0 {
		if n, err = s.Node.CodesRevoke(r.Context(), s.Now(), batch.ID, plain); err != nil {
			return err
		}
		s.audit(r, key, "codes.revoke", prefixEvent+ev.ID.String(),
			withReason(fmt.Sprintf("%s: %s", batch.Name, cmp.Or(plain, "all codes")), reason))
	}
	return answer(w, http.StatusOK, map[string]int64{"revoked": n})
}

// toRevoke returns the plain form of the code that a request names, empty for the whole batch, and how many good codes
// that is.
func (s *server) toRevoke(r *http.Request, ev *event, batch *ledger.CodeBatch) (plain string, n int64, err error) {
	if !r.URL.Query().Has("code") {
		return "", int64(batch.Count - batch.Revoked), nil
	}
	plain, _ = plainCode(r.URL.Query().Get("code"))
	code, err := s.Node.CodeFind(r.Context(), ev.Number, plain)
	switch {
	case errors.Is(err, ledger.ErrNotFound), err == nil && code.Batch != batch.ID:
		return "", 0, refuse(kindNotFound, fmt.Sprintf("The batch %q has no such code.", batch.Name))
	case err != nil, code.Revoked:
		return plain, 0, err
	}
	return plain, 1, nil
}
