package api

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"time"

	"ticketrush/ledger/finance"
)

// requireFinanceKey fails unless the request has a key with the finance scope. It returns the books that the key may
// read.
func (s *server) requireFinanceKey(r *http.Request) (*books, error) {
	key, err := s.scopedKey(r, scopeFinance)
	if err != nil {
		return nil, err
	}
	if s.books == nil {
		return nil, refuse(kindNotFound, "This node keeps no books.")
	}
	return s.books.of(key.Organiser), nil
}

func (s *server) getFinance(w http.ResponseWriter, r *http.Request) error {
	books, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	overview, err := books.overview(r.Context())
	if err != nil {
		return err
	}
	return answer(w, http.StatusOK, overview)
}

func (s *server) getFinanceDetail(w http.ResponseWriter, r *http.Request) error {
	books, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	of := r.URL.Query().Get("of")
	detail, err := books.detail(r.Context(), of)
	if errors.Is(err, finance.ErrNoDetail) {
		return refuse(kindNotFound, "Nothing has this number. Ask with the number of an order, a ticket, a payment or an "+
			"invoice.").because(err)
	}
	if err != nil {
		return err
	}
	return answer(w, http.StatusOK, map[string]any{"tables": detail})
}

func (s *server) getFinanceExport(w http.ResponseWriter, r *http.Request) error {
	books, err := s.requireFinanceKey(r)
	if err != nil {
		return err
	}
	q := r.URL.Query()
	of := finance.ExportOptions{Kind: r.PathValue("kind"), Format: cmp.Or(q.Get("format"), "csv"), Locale: q.Get("locale")}
	for name, to := range map[string]*time.Time{"from": &of.From, "to": &of.To} {
		if text := q.Get(name); text != "" {
			if *to, err = time.Parse(time.DateOnly, text); err != nil {
				return refuse(kindMalformed, "The parameter "+name+" is no date; write it as 2026-12-31.")
			}
		}
	}
	out := &lateHeader{w: w, kind: of.Kind, format: of.Format}
	_, err = books.export(r.Context(), of, out)
	switch {
	case err != nil && out.begun:
		// The status is sent: cut the connection, so that the client does not take a part for the whole.
		s.Log.Error("an export broke off", "kind", of.Kind, "err", err)
		panic(http.ErrAbortHandler)
	case errors.Is(err, finance.ErrShared):
		return refuse(kindForbidden, "The rows of "+of.Kind+" are of all organisers together, and the API key is for "+
			"the events of one. Ask whoever runs the nodes.").because(err)
	case errors.Is(err, finance.ErrExport):
		return refuse(kindMalformed, err.Error()+".").because(err)
	case err != nil:
		return err
	}
	return out.end()
}

// exportTypes are the media types of exports, by format.
var exportTypes = map[string]string{
	"csv": "text/csv; charset=utf-8", "jsonl": "application/jsonl",
	"xlsx": "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet",
}

// lateHeader sends the header with the first bytes, so that an error before them still gets a problem document.
type lateHeader struct {
	w            http.ResponseWriter
	kind, format string
	begun        bool
}

func (l *lateHeader) begin() {
	if l.begun {
		return
	}
	l.begun = true
	h := l.w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Disposition", `attachment; filename="`+l.kind+"."+l.format+`"`)
	h.Set("Content-Type", exportTypes[l.format])
	l.w.WriteHeader(http.StatusOK)
}

// flowPiece is how much is written at a time: a client that takes so much within answerWriteMax is not stalled.
const flowPiece = 8 << 10

func (l *lateHeader) Write(b []byte) (n int, err error) {
	l.begin()
	for piece := range slices.Chunk(b, flowPiece) {
		written, err := l.w.Write(piece)
		if n += written; err != nil {
			return n, err
		}
	}
	return n, nil
}

// end flushes the answer. The empty writes before and after it renew the deadline of the connection.
func (l *lateHeader) end() error {
	l.begin()
	_, _ = l.w.Write(nil)
	err := http.NewResponseController(l.w).Flush()
	_, _ = l.w.Write(nil)
	if errors.Is(err, http.ErrNotSupported) {
		return nil
	}
	return err
}
