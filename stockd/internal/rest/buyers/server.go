// Package buyers serves the API's routes that list, sum and export the buyers of an event.
package buyers

import (
	"context"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger/db"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// store lists the optional methods of the node's ledger that this package calls.
type store interface {
	BuyersPage(ctx context.Context, event int32, before time.Time, beforeID uuid.UUID,
		most int32) ([]db.BuyersPageRow, error)
	BuyerTotals(ctx context.Context, event int32) (db.BuyerTotalsRow, error)
}

// Server handles requests about an event's buyers.
type Server struct {
	*rest.Shared
	contacts *contact.Book
	store    store         // nil if the node does not implement it
	exports  chan struct{} // semaphore
}

// New returns a Server.
func New(shared *rest.Shared, contacts *contact.Book) *Server {
	s := &Server{Shared: shared, contacts: contacts, exports: make(chan struct{}, exportsMax)}
	s.store, _ = shared.Node.(store)
	return s
}

// authorize returns the event in the request's path, and an API key that may see its buyers.
func (s *Server) authorize(r *http.Request) (*rest.Event, rest.Key, error) {
	ev, key, err := s.EventForKey(r, rest.ScopeSupport)
	if err == nil && s.store == nil {
		err = problem.New(problem.NotFound, "This node does not list buyers.")
	}
	return ev, key, err
}

// TotalsDoc sums an event's paid orders, without what was refunded.
type TotalsDoc struct {
	Orders   int64  `json:"orders"`
	Tickets  int64  `json:"tickets"`
	Amount   int64  `json:"amount"`
	Currency string `json:"currency"`
	// These fields count what the event's cancellation has refunded so far.
	CancelledOrders int64 `json:"cancelled_orders"`
	CancelledAmount int64 `json:"cancelled_amount"`
}

// GetTotals handles GET /v1/events/{ev}/buyers/totals.
func (s *Server) GetTotals(w http.ResponseWriter, r *http.Request) error {
	ev, _, err := s.authorize(r)
	if err != nil {
		return err
	}
	t, err := s.store.BuyerTotals(r.Context(), int32(ev.Number))
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, TotalsDoc{Orders: t.Orders, Tickets: t.Tickets, Amount: t.Amount,
		Currency: ev.Currency, CancelledOrders: t.CancelledOrders, CancelledAmount: t.CancelledAmount})
}
