package orders

import (
	"net/http"
	"strings"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order"
)

type knownOrderDoc struct {
	ID     string `json:"id"`
	Number string `json:"number"`
	rest.EventSummary
	State     string `json:"state"`
	Offered   bool   `json:"offered"`
	Quantity  int32  `json:"quantity"`
	Total     int64  `json:"total"`
	Currency  string `json:"currency"`
	CreatedAt string `json:"created_at"`
}

type knownTicketDoc struct {
	ID string `json:"id"`
	rest.EventSummary
	Place   string `json:"place,omitempty"`
	Section string `json:"section,omitempty"`
	rest.SeatNamesDoc
	Type       string `json:"type,omitempty"`
	State      string `json:"state"`
	VoidReason string `json:"void_reason,omitempty"`
	IssuedAt   string `json:"issued_at"`
}

type knownDoc struct {
	Orders  []knownOrderDoc  `json:"orders"`
	Tickets []knownTicketDoc `json:"tickets"`
}

// ListOrders handles GET /v1/orders. It lists the orders and transferred tickets for which the request has token
// cookies.
func (s *Server) ListOrders(w http.ResponseWriter, r *http.Request) error {
	if _, hasKey := rest.BearerToken(r); hasKey {
		rest.Warn(w, "GET /v1/orders reads only a browser's cookies, and ignores the API key. "+
			"Use GET /v1/events/{ev}/orders.")
	}
	orders, err := s.idsFromCookies(r, order.PurposeOrder, "order_")
	if err != nil {
		return err
	}
	tickets, err := s.idsFromCookies(r, order.PurposeTicket, rest.PrefixTicket)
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
		ev, about := s.SummarizeEvent(o.Event)
		if ev != nil && s.RequireAccess(r, ev, o.ID) != nil {
			continue
		}
		doc.Orders = append(doc.Orders, knownOrderDoc{
			ID: rest.PrefixOrder + o.ID.String(), Number: rest.OrderNumber(o.ID), EventSummary: about,
			State:   order.State(o.State).String(),
			Offered: o.Offered, Quantity: o.Quantity, Total: o.Total, Currency: o.Currency,
			CreatedAt: rest.FormatTime(o.CreatedAt),
		})
	}
	for i := range foundTickets {
		t := &foundTickets[i]
		ev, about := s.SummarizeEvent(t.Event)
		if ev != nil && s.CheckAccessExpiry(ev, s.AccessExpiry(ev)) != nil {
			continue
		}
		one := knownTicketDoc{ID: rest.PrefixTicket + t.ID.String(), EventSummary: about, State: rest.TicketValid,
			VoidReason: t.VoidReason, IssuedAt: rest.FormatTime(t.IssuedAt)}
		if ev != nil {
			seat := t.Seat
			one.Place, one.SeatNamesDoc, one.Type = ev.SeatLabel(seat), ev.SeatNames(seat), rest.NameAt(ev.Types, t.Type)
			if seg := ev.PrimarySegment(seat.Segment()); seg != nil {
				one.Section = seg.Section
			}
		}
		if t.VoidReason != "" {
			one.State = rest.TicketVoid
		}
		doc.Tickets = append(doc.Tickets, one)
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// idsFromCookies returns the IDs from the last KnownMax cookies that hold valid tokens.
func (s *Server) idsFromCookies(r *http.Request, purpose, prefix string) (ids []uuid.UUID, _ error) {
	cookies := r.Cookies()
	for i := len(cookies) - 1; i >= 0 && len(ids) < rest.KnownMax; i-- {
		name, ok := strings.CutPrefix(cookies[i].Name, prefix)
		id, err := uuid.Parse(name)
		if !ok || err != nil {
			continue
		}
		if ok, err = s.IsValidToken(r.Context(), purpose, cookies[i].Value, id); err != nil {
			return nil, err
		} else if ok {
			ids = append(ids, id)
		}
	}
	return ids, nil
}
