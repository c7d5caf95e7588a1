package rest

import (
	"errors"
	"net/http"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// BuyerDoc is the JSON form of a buyer's contact details.
type BuyerDoc struct {
	contact.Contact
	Unreadable bool `json:"unreadable,omitempty"`
}

// KnownMax limits how many order tokens, and how many ticket tokens, are read from one request. The last ones are used,
// because browsers send the newest cookies last.
const KnownMax = 100

// EventSummary identifies an event in a list. It is empty if this node does not know the event yet.
type EventSummary struct {
	Event     string `json:"event,omitempty"`
	EventName string `json:"event_name,omitempty"`
	StartsAt  string `json:"starts_at,omitempty"`
}

// SummarizeEvent returns an event and its summary, or nil and an empty summary if this node does not know it yet.
func (s *Shared) SummarizeEvent(number stock.EventID) (*Event, EventSummary) {
	ev, ok := s.EventByNumber(number)
	if !ok {
		return nil, EventSummary{}
	}
	return ev, EventSummary{Event: PrefixEvent + ev.ID.String(), EventName: ev.Name, StartsAt: ev.FormatStart()}
}

// OrderNumber returns the short order number that buyers and support staff use.
func OrderNumber(id uuid.UUID) string { return order.Number(id) }

// OrderLines returns the order lines, with current prices, for held seats.
func (ev *Event) OrderLines(seats []stock.HeldSeat) []stock.OrderLine {
	lines := make([]stock.OrderLine, 0, len(seats))
	for _, seat := range seats {
		tier, _ := ev.NodeEvent().Price(ev.NodeEvent().Category(seat.Seat), seat.Type)
		lines = append(lines, stock.OrderLine{Seat: seat.Seat, Type: seat.Type, Face: tier.Face,
			Fee: tier.Fee, Tax: tier.Tax, Rates: tier.Rates, ListPrice: tier.List})
	}
	return lines
}

// Order returns the order in the request's path, its event, and the API key, if any. It requires the order's token, or
// an API key with the scope.
func (s *Shared) Order(r *http.Request, scope string) (*ledger.Order, *Event, *Key, error) {
	o, ev, key, err := s.OrderRecord(r, scope, false)
	if o == nil {
		return nil, ev, key, err
	}
	return &o.Order, ev, key, err
}

// OrderRecord is like Order, but returns related rows too, optionally including the tickets. For an order with an
// external payment, the scope sell includes the scope support.
func (s *Shared) OrderRecord(r *http.Request, scope string,
	withTickets bool) (*ledger.OrderRecord, *Event, *Key, error) {
	id, err := PathOrderID(r)
	if err != nil {
		return nil, nil, nil, err
	}
	sent, hasKey, err := s.LookupKey(r)
	if err != nil {
		return nil, nil, nil, err
	}
	var key *Key
	switch {
	case hasKey && sent.HasScope(scope):
		key = &sent
	case hasKey && scope == ScopeSupport && sent.HasScope(ScopeSell):
		o, err := s.Checkout.Read(r.Context(), id, withTickets)
		if err != nil && !errors.Is(err, order.ErrNotFound) {
			return nil, nil, nil, err
		}
		if ev, ok := s.EventByNumber(o.Event); ok && o.HasExternalPayment() && sent.CoversEvent(ev) {
			return &o, ev, &sent, nil
		}
		fallthrough
	default:
		if err := s.requireOrderToken(r, id); err != nil {
			return nil, nil, nil, err
		}
	}
	if err := s.CheckCredential(r.Context(), s.OrderCredential(r, key, id)); err != nil {
		return nil, nil, nil, err
	}
	o, err := s.Checkout.Read(r.Context(), id, withTickets)
	if err != nil {
		return nil, nil, nil, err
	}
	ev, ok := s.EventByNumber(o.Event)
	if !ok {
		return nil, nil, nil, ErrCatalogStale
	}
	switch {
	case key == nil:
		err = s.RequireAccess(r, ev, id)
	case !key.CoversEvent(ev):
		err = order.ErrNotFound
	}
	return &o, ev, key, err
}

// PathOrderID parses the order ID in the request's path.
func PathOrderID(r *http.Request) (uuid.UUID, error) {
	id, ok := ParseID(r.PathValue("id"), PrefixOrder)
	if !ok {
		return id, problem.New(problem.NotFound, "Invalid order ID.")
	}
	return id, nil
}

// AuthorizeOrder requires the order's token or an API key with the given scope. The returned key is nil if the token
// was used.
func (s *Shared) AuthorizeOrder(r *http.Request, id uuid.UUID, scope string) (*Key, error) {
	if key, ok, err := s.LookupKey(r); ok || err != nil {
		if err != nil || key.HasScope(scope) {
			return &key, err
		}
	}
	return nil, s.requireOrderToken(r, id)
}

func (s *Shared) requireOrderToken(r *http.Request, id uuid.UUID) error {
	token := OrderToken(r, id)
	if token == "" {
		return problem.New(problem.NotYours, "Send the token that came with the order: X-Order-Token.")
	}
	return s.checkOrderToken(token, id)
}

// OrderScope returns the idempotency scope of requests about an order.
func OrderScope(id uuid.UUID) uuid.UUID { return HashID("scope/order", id[:]) }

// Limits of a refund request.
const (
	RefundItemsMax  = 1000
	RefundReasonMax = 200 // characters
)
