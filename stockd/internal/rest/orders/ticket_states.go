package orders

import (
	"net/http"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/stock"
)

// TicketStateDoc describes the valid ticket of an order line. Both fields are false if the line has none.
type TicketStateDoc struct {
	CheckedIn   bool `json:"checked_in"`
	Transferred bool `json:"transferred"`
}

// TicketStatesDoc has one entry for each line of an order, in the same order.
type TicketStatesDoc struct {
	Lines []TicketStateDoc `json:"lines"`
}

// GetTicketStates handles GET /v1/orders/{id}/ticket-states. It gives support staff, who may not read the tickets
// themselves, what they need to decide on a refund.
func (s *Server) GetTicketStates(w http.ResponseWriter, r *http.Request) error {
	if _, err := s.RequireKey(r, rest.ScopeSupport); err != nil {
		return err
	}
	o, _, _, err := s.OrderRecord(r, rest.ScopeSupport, true)
	if err != nil {
		return err
	}
	bySeat := map[stock.SeatID]TicketStateDoc{}
	for i := range o.Tickets {
		if t := &o.Tickets[i]; !rest.IsVoid(t) {
			bySeat[t.Seat] = TicketStateDoc{CheckedIn: t.CheckedIn, Transferred: t.Transferred}
		}
	}
	doc := TicketStatesDoc{Lines: make([]TicketStateDoc, len(o.Lines))}
	for i, line := range o.Lines {
		doc.Lines[i] = bySeat[line.Seat]
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}
