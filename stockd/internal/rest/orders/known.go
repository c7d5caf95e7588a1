package api

import (
	"net/http"
	"strings"

	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"

	"github.com/google/uuid"
)

// knownMax bounds how many orders, and how many tickets, one list reads. Browsers send the cookies that are set last at
// the end.
const knownMax = 100

// knownEvent is what a list says of an event; empty where this node does not know it yet.
type knownEvent struct {
	Event     string `json:"event,omitempty"`
	EventName string `json:"event_name,omitempty"`
	StartsAt  string `json:"starts_at,omitempty"`
}

type knownOrderDoc struct {
	ID     string `json:"id"`
	Number string `json:"number"`
	knownEvent
	State     string `json:"state"`
	Offered   bool   `json:"offered"`
	Quantity  int32  `json:"quantity"`
	Total     int64  `json:"total"`
	Currency  string `json:"currency"`
	CreatedAt string `json:"created_at"`
}

type knownTicketDoc struct {
	ID string `json:"id"`
	knownEvent
	Place   string `json:"place,omitempty"`
	Section string `json:"section,omitempty"`
	placeDoc
	Type       string `json:"type,omitempty"`
	State      string `json:"state"`
	VoidReason string `json:"void_reason,omitempty"`
	IssuedAt   string `json:"issued_at"`
}

type knownDoc struct {
	Orders  []knownOrderDoc  `json:"orders"`
	Tickets []knownTicketDoc `json:"tickets"`
}

// getKnown lists what the cookies of the request open: orders, and tickets that changed hands.
func (s *server) getKnown(w http.ResponseWriter, r *http.Request) error {
	orders, err := s.openedByCookies(r, order.PurposeOrder, "order_")
	if err != nil {
		return err
	}
	tickets, err := s.openedByCookies(r, order.PurposeTicket, prefixTicket)
	if err != nil {
		return err
	}
	foundOrders, foundTickets, err := s.Orders.Known(r.Context(), orders, tickets)
	if err != nil {
		return err
	}
	doc := knownDoc{Orders: make([]knownOrderDoc, 0, len(foundOrders)),
		Tickets: make([]knownTicketDoc, 0, len(foundTickets))}
	for i := range foundOrders {
		o := &foundOrders[i]
		ev, about := s.knownEvent(o.Event)
		if ev != nil && s.requireAccess(r, ev, o.ID) != nil {
			continue
		}
		doc.Orders = append(doc.Orders, knownOrderDoc{
			ID: prefixOrder + o.ID.String(), Number: orderNumber(o.ID), knownEvent: about, State: order.State(o.State).String(),
			Offered: o.Offered, Quantity: o.Quantity, Total: o.Total, Currency: o.Currency, CreatedAt: stamp(o.CreatedAt),
		})
	}
	for i := range foundTickets {
		t := &foundTickets[i]
		ev, about := s.knownEvent(t.Event)
		if ev != nil && s.stillOpen(ev, s.accessEnds(ev)) != nil {
			continue
		}
		one := knownTicketDoc{ID: prefixTicket + t.ID.String(), knownEvent: about, State: ticketValid,
			VoidReason: t.VoidReason, IssuedAt: stamp(t.IssuedAt)}
		if ev != nil {
			seat := t.Seat
			one.Place, one.placeDoc, one.Type = ev.label(seat), ev.called(seat), nameAt(ev.Types, t.Type)
			if seg := ev.segment(seat.Segment()); seg != nil {
				one.Section = seg.Section
			}
		}
		if t.VoidReason != "" {
			one.State = ticketVoid
		}
		doc.Tickets = append(doc.Tickets, one)
	}
	return answer(w, http.StatusOK, doc)
}

// openedByCookies returns the ids whose cookies have valid tokens, the last knownMax at most.
func (s *server) openedByCookies(r *http.Request, purpose, prefix string) (ids []uuid.UUID, _ error) {
	cookies := r.Cookies()
	for i := len(cookies) - 1; i >= 0 && len(ids) < knownMax; i-- {
		name, ok := strings.CutPrefix(cookies[i].Name, prefix)
		id, err := uuid.Parse(name)
		if !ok || err != nil {
			continue
		}
		if ok, err = s.opens(r.Context(), purpose, cookies[i].Value, id); err != nil {
			return nil, err
		} else if ok {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

func (s *server) knownEvent(number stock.EventID) (*event, knownEvent) {
	ev, ok := s.eventByNumber(number)
	if !ok {
		return nil, knownEvent{}
	}
	return ev, knownEvent{Event: prefixEvent + ev.ID.String(), EventName: ev.Name, StartsAt: stamp(ev.StartsAt)}
}

// orderNumber is the short number of an order, by which buyers and support call it.
func orderNumber(id uuid.UUID) string { return order.Number(id) }
