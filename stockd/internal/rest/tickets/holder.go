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

// check validates the body. It returns the name in NFC with white space collapsed, and the normalized document number.
func (b *holderBody) check(ev *rest.Event) (name string, document string, err error) {
	var f problem.FieldErrors
	name = strings.Join(strings.Fields(norm.NFC.String(rest.StringValue(b.Name))), " ")
	switch n := utf8.RuneCountInString(name); {
	case n == 0 || n > rest.HolderNameMax:
		f.Add("/name", "Must have 1 to %d characters.", rest.HolderNameMax)
	case strings.ContainsFunc(name, unicode.IsControl) || !strings.ContainsFunc(name, unicode.IsLetter):
		f.Add("/name", "A name must contain a letter and no control characters.")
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
		f.Add("/document", "Tickets of this event are limited per document: send a document number.")
	}
	if len(f) > 0 {
		return "", "", problem.Validation(f...)
	}
	return name, document, nil
}

// NameTicket handles PUT /v1/orders/{id}/tickets/{ticket}/holder and PUT /v1/tickets/{ticket}/holder. It voids the
// ticket and returns a replacement with the holder's name.
func (s *Server) NameTicket(w http.ResponseWriter, r *http.Request) error {
	t, ev, key, err := s.ticket(r, r.PathValue("ticket"))
	if err != nil {
		return err
	}
	if of := r.PathValue("id"); of != "" && of != rest.PrefixOrder+t.OrderID.String() {
		return problem.New(problem.NotFound, "The ticket does not belong to this order.")
	}
	var body holderBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	name, document, err := body.check(ev)
	if err != nil {
		return err
	}
	change := order.NameRequest{Ticket: t.ID, Name: name, DocumentMax: ev.Limits[stock.DimensionDocument],
		Force: key != nil}
	kept := holderBody{Name: &name}
	if document != "" {
		pseudonym := s.Pseudonym("document", ev, document)
		text := pseudonym.String()
		change.Document, kept.Document = pseudonym[:], &text // the stored fingerprint uses the pseudonym
	}
	req, err := rest.IdempotentRequest(r, rest.OrderScope(t.OrderID), "ticket.name", t.ID.String(), kept)
	if err != nil {
		return err
	}
	change.Request, change.Fingerprint = rest.RequestID(req), req.Fingerprint
	after, replay, err := s.Orders.NameTicket(r.Context(), change)
	if err != nil {
		return problem.NameNotFound(err, "ticket")
	}
	if replay {
		rest.MarkReplayed(w)
	}
	by := s.TicketCredential(r, key, t)
	s.AuditStaff(r, by, "ticket.name", rest.PrefixTicket+t.ID.String(), "")
	return s.writeTicket(w, r, by, ev, &after, http.StatusOK)
}
