package events

import (
	"context"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

// storedBatches is a Node stub that returns fixed code batches.
type storedBatches struct {
	Node
	batches []ledger.CodeBatch
}

func (s storedBatches) CodeBatches(context.Context, stock.EventID, string) ([]ledger.CodeBatch, error) {
	return s.batches, nil
}

func TestDiscountStaysAboveMinimumPayment(t *testing.T) {
	s := newTestServer(50)
	priced := func(face int64) *rest.Event {
		ev := testEvent()
		ev.Tiers = []node.Tier{{Face: face}}
		return &ev
	}
	for face, rejected := range map[int64]bool{1000: false, 1049: true, 1050: false} {
		var f problem.FieldErrors
		s.readCodeTerms(&codeTerms{Discount: &codeDiscount{Amount: "1000"}}, priced(face), &f)
		if (len(f) > 0) != rejected {
			t.Errorf("new batch at a price of %d: %v", face, f)
		}
	}
	terms := ledger.CodeTerms{Discount: stock.Discount{Amount: 1000}}
	expired := terms
	expired.Until = s.Now()
	for _, tc := range []struct {
		batch    ledger.CodeBatch
		face     int64
		rejected bool
	}{
		{ledger.CodeBatch{Terms: terms, Count: 2, Revoked: 1}, 1049, true},
		{ledger.CodeBatch{Terms: terms, Count: 2, Revoked: 1}, 1050, false},
		{ledger.CodeBatch{Terms: terms, Count: 2, Revoked: 2}, 1049, false},
		{ledger.CodeBatch{Terms: expired, Count: 2}, 1049, false},
	} {
		s.Node = storedBatches{batches: []ledger.CodeBatch{tc.batch}}
		if err := s.checkDiscounts(t.Context(), priced(2000), priced(tc.face)); (err != nil) != tc.rejected {
			t.Errorf("price change to %d with %+v: %v", tc.face, tc.batch, err)
		}
	}
}

func TestPricesChangeAtMost1000Times(t *testing.T) {
	s := newTestServer(0)
	ev := testEvent()
	body := EventChangeBody{Prices: []priceBody{{Category: rest.Text(ev.Categories[0]), Type: rest.Text(ev.Types[0]),
		Face: "4321"}}}
	for changes, rejected := range map[int]bool{999: false, 1000: true} {
		ev.Former = make([]node.FormerTerms, changes)
		if _, _, err := s.planChange(&ev, &body); (err != nil) != rejected {
			t.Errorf("after %d changes: %v", changes, err)
		}
	}
}

// minimumPayment is an Orders stub with a minimum payment, which the sandbox provider lacks.
type minimumPayment struct {
	Orders
	amount int64
}

func (p minimumPayment) LeastPayment(string) (int64, string) { return p.amount, "stub" }

func newTestServer(minimum int64) *Server {
	return New(rest.NewShared(rest.Config{}), Config{Orders: minimumPayment{amount: minimum}})
}

// testEvent returns an event on sale with one price.
func testEvent() (ev rest.Event) {
	ev.Name, ev.Currency, ev.State = "Demo", "EUR", rest.StateOnSale
	ev.Categories, ev.Types, ev.Tiers = []string{"A"}, []string{"adult"}, []node.Tier{{Face: 5000}}
	ev.HoldTTL, ev.MaxTTL = 10*time.Minute, 20*time.Minute
	return ev
}
