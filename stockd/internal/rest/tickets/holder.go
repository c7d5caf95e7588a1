package tickets

import (
	"net/http"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

type holderBody struct {
	Name     *string `json:"name"`
	Document *string `json:"document,omitempty"`
}

// check returns the name as it is stored: composed (NFC), without spaces around it or in a row.
func (b *holderBody) check(ev *rest.Event) (name string, document string, err error) {
	var f problem.FieldErrors
	name = strings.Join(strings.Fields(norm.NFC.String(rest.StringValue(b.Name))), " ")
	switch n := utf8.RuneCountInString(name); {
	case n == 0 || n > rest.HolderNameMax:
		f.Add("/name", "1 to %d letters.", rest.HolderNameMax)
	case strings.ContainsFunc(name, unicode.IsControl) || !strings.ContainsFunc(name, unicode.IsLetter):
		f.Add("/name", "A name has letters, and no control characters.")
	}
	switch {
	case b.Document != nil:
		documents, wrong := rest.NormalizeDocuments([]string{*b.Document})
		for _, one := range wrong {
			f.Add("/document", "%s", one.Detail)
		}
		if len(wrong) == 0 {
			document = documents[0]
		}
	case ev.Limits[stock.DimensionDocument] > 0:
		f.Add("/document", "Tickets of this event are limited per document: give the number of one.")
	}
	if len(f) > 0 {
		return "", "", problem.Validation(f...)
	}
	return name, document, nil
}

// NameTicket handles PUT /v1/orders/{id}/tickets/{ticket}/holder and PUT /v1/tickets/{ticket}/holder.
// It binds a ticket to somebody. The ticket is void from then on, and the answer is the one in its place.
func (s *Server) NameTicket(w http.ResponseWriter, r *http.Request) error {
	t, ev, key, err := s.ticket(r, r.PathValue("ticket"))
	if err != nil {
		return err
	}
	if of := r.PathValue("id"); of != "" && of != rest.PrefixOrder+t.OrderID.String() {
		return problem.New(problem.NotFound, "The ticket is not of this order.")
	}
	var body holderBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	name, document, err := body.check(ev)
	if err != nil {
		return err
	}
	wish := order.NameWish{Ticket: t.ID, Name: name, DocumentMax: ev.Limits[stock.DimensionDocument], Force: key != nil}
	kept := holderBody{Name: &name}
	if document != "" {
		pseudonym := s.Pseudonym("document", ev, document)
		text := pseudonym.String()
		wish.Document, kept.Document = pseudonym[:], &text // its fingerprint goes to the ledger
	}
	req, err := rest.IdempotentRequest(r, rest.OrderScope(t.OrderID), "ticket.name", t.ID.String(), kept)
	if err != nil {
		return err
	}
	wish.Request, wish.Fingerprint = rest.RequestID(req), req.Fingerprint
	after, again, err := s.Orders.NameTicket(r.Context(), wish)
	if err != nil {
		return problem.NameNotFound(err, "ticket")
	}
	if again {
		rest.MarkReplayed(w)
	}
	by := s.TicketCredential(r, key, t)
	s.AuditStaff(r, by, "ticket.name", rest.PrefixTicket+t.ID.String(), "")
	return s.answerTicket(w, r, by, ev, &after, http.StatusOK)
}
