package buyers

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/csv"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/xuri/excelize/v2"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
)

// fakeNode has one event, and accepts every API key.
type fakeNode struct {
	rest.Node
	store
	orders []db.BuyersPageRow // newest first
	resume chan struct{}      // queries block until it is closed

	mu     sync.Mutex
	audits int
}

// newFakeNode returns a node with n orders. Three share each creation time, so that a page ends within such a group.
func newFakeNode(n int) *fakeNode {
	f := &fakeNode{resume: make(chan struct{})}
	for i := n; i > 0; i-- {
		row := db.BuyersPageRow{CreatedAt: time.Unix(int64(1e9+i/3), 0)}
		binary.BigEndian.PutUint32(row.ID[12:], uint32(i))
		f.orders = append(f.orders, row)
	}
	return f
}

func (*fakeNode) Catalog() *node.Catalog {
	return node.NewCatalog(1, &node.Event{Slug: "gala", Currency: "EUR"})
}

func (*fakeNode) APIKeyFind(context.Context, string) (ledger.APIKey, error) {
	return ledger.APIKey{Scopes: []string{rest.ScopeSupport}}, nil
}

func (f *fakeNode) Audit(context.Context, string, string, string, json.RawMessage, netip.Addr) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.audits++
	return nil
}

func (f *fakeNode) BuyersPage(_ context.Context, _ int32, before time.Time, beforeID uuid.UUID,
	most int32) ([]db.BuyersPageRow, error) {
	<-f.resume
	rows := slices.DeleteFunc(slices.Clone(f.orders), func(o db.BuyersPageRow) bool {
		return o.CreatedAt.After(before) || o.CreatedAt.Equal(before) && bytes.Compare(o.ID[:], beforeID[:]) >= 0
	})
	return rows[:min(len(rows), int(most))], nil
}

func export(s *Server, format string) (*bytes.Buffer, error) {
	w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/?format="+format, nil)
	r.SetPathValue("ev", "gala")
	r.Header.Set("Authorization", "Bearer trk_key")
	return w.Body, s.Export(w, r)
}

func readRows(file *bytes.Buffer, format string) ([][]string, error) {
	if format == "csv" {
		return csv.NewReader(file).ReadAll()
	}
	book, err := excelize.OpenReader(file)
	if err != nil {
		return nil, err
	}
	defer book.Close()
	return book.GetRows(book.GetSheetName(0))
}

func TestExportHasEachOrderOfEveryPageOnce(t *testing.T) {
	t.Parallel()
	for format, orders := range map[string]int{"csv": 2 * exportPage, "xlsx": exportPage + 1} {
		f := newFakeNode(orders)
		close(f.resume)
		file, err := export(New(rest.NewShared(rest.Config{Node: f}), nil), format)
		if err != nil {
			t.Fatal(err)
		}
		rows, err := readRows(file, format)
		if err != nil || len(rows) != 1+orders || f.audits != 1 {
			t.Fatalf("%s: %d rows for %d orders, and %d audit entries: %v", format, len(rows), orders, f.audits, err)
		}
		for i, o := range f.orders {
			if got, want := strings.TrimPrefix(rows[1+i][0], "'"), rest.OrderNumber(o.ID); got != want {
				t.Fatalf("%s: row %d has the order %s, want %s", format, 1+i, got, want)
			}
		}
	}
}

func TestConcurrentExportsAreLimited(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFakeNode(1)
		s := New(rest.NewShared(rest.Config{Node: f}), nil)
		results := make(chan error, exportsMax+1)
		for range exportsMax + 1 {
			go func() {
				_, err := export(s, "csv")
				results <- err
			}()
		}
		synctest.Wait()
		close(f.resume)
		var p *problem.Problem
		if err := <-results; !errors.As(err, &p) || p.Type.Status != http.StatusTooManyRequests {
			t.Errorf("the export above the limit: %v", err)
		}
		for range exportsMax {
			if err := <-results; err != nil {
				t.Errorf("an export within the limit: %v", err)
			}
		}
		if _, err := export(s, "csv"); err != nil || f.audits != exportsMax+1 {
			t.Errorf("a later export: %v, and %d audit entries", err, f.audits)
		}
	})
}
