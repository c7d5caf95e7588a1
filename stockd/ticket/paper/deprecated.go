package paper

import "ticketrush/stockd/locale"

// Numbers returns a line with the order number and the ticket ID.
//
// Deprecated: Tickets print Order and ShortID.
func (t *Ticket) Numbers(l locale.Language) string {
	ticket := Texts.Text(l, "ticket") + " " + t.ID
	if t.Order == "" {
		return ticket
	}
	return joinNonEmpty(Texts.Text(l, "order")+" "+t.Order, ticket)
}
