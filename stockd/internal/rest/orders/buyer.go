package api

import (
	"net/http"

	"github.com/google/uuid"

	"ticketrush/stockd/contact"
)

type buyerDoc struct {
	contact.Contact
	Unreadable bool `json:"unreadable,omitempty"`
}

func (s *server) patchBuyer(w http.ResponseWriter, r *http.Request) error {
	key, err := s.scopedKey(r, scopeSupport)
	if err != nil {
		return err
	}
	o, _, _, err := s.order(r, scopeSupport)
	if err != nil {
		return err
	}
	var body struct {
		Email string `json:"email"`
	}
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	if err := s.correctAddress(r, key, o.ID, body.Email); err != nil {
		return err
	}
	buyer, err := s.Contacts.Get(r.Context(), o.ID)
	if err != nil {
		return err
	}
	return answer(w, http.StatusOK, buyerDoc{Contact: buyer})
}

// correctAddress gives an order another address. The audit log has who did it, and neither address.
func (s *server) correctAddress(r *http.Request, key Key, order uuid.UUID, email string) error {
	email, ok := contact.Address(email)
	if !ok {
		return invalid(fault{"/email", "Write one e-mail address, such as ada@example.org."})
	}
	if now, err := s.Contacts.Get(r.Context(), order); err == nil && now.Email == email {
		return nil
	}
	ctx, cancel := detached(r.Context()) // a client that leaves must not cut off the audit entry
	defer cancel()
	if err := s.Contacts.Correct(ctx, order, email); err != nil {
		return err
	}
	s.audit(r.WithContext(ctx), key, "order.address", prefixOrder+order.String(), "")
	return nil
}
