package orders

import (
	"net/http"

	"github.com/google/uuid"

	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// CorrectAddress handles PATCH /v1/orders/{id}/buyer.
func (s *Server) CorrectAddress(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeSupport)
	if err != nil {
		return err
	}
	o, _, _, err := s.Order(r, rest.ScopeSupport)
	if err != nil {
		return err
	}
	var body struct {
		Email string `json:"email"`
	}
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if err := s.correctAddress(r, key, o.ID, body.Email); err != nil {
		return err
	}
	buyer, err := s.Contacts.Get(r.Context(), o.ID)
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, rest.BuyerDoc{Contact: buyer})
}

// correctAddress changes an order's e-mail address. The audit entry records who changed it, but not the old or the new
// address.
func (s *Server) correctAddress(r *http.Request, key rest.Key, order uuid.UUID, email string) error {
	email, ok := contact.Address(email)
	if !ok {
		return problem.InvalidField("/email", "Write one e-mail address, such as ada@example.org.")
	}
	if now, err := s.Contacts.Get(r.Context(), order); err == nil && now.Email == email {
		return nil
	}
	ctx, cancel := rest.DetachContext(r.Context()) // a disconnect must not prevent the audit entry
	defer cancel()
	if err := s.Contacts.Correct(ctx, order, email); err != nil {
		return err
	}
	s.Audit(r.WithContext(ctx), key, "order.address", rest.PrefixOrder+order.String(), "")
	return nil
}
