package orders

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/google/uuid"

	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// Limits of billing details, in characters. The name's limit is rest.NameMax.
const (
	addressMax      = 400
	addressLinesMax = 8
	countryMax      = 60
	vatIDMax        = 40
)

// BillingBody holds the billing details in a request.
type BillingBody struct {
	Name    rest.Text `json:"name"`
	Address rest.Text `json:"address,omitempty"`
	Country rest.Text `json:"country,omitempty"`
	VATID   rest.Text `json:"vat_id,omitempty"`
}

// details returns the details as they are stored, or nil if b is nil.
func (b *BillingBody) details() *contact.Billing {
	if b == nil {
		return nil
	}
	return new(contact.Billing{Name: b.Name.String(), Address: b.Address.String(), Country: b.Country.String(),
		VATID: b.VATID.String()}.Clean())
}

// check validates the details, which are at the given JSON pointer. It checks no formats, because those of addresses
// and tax numbers differ by country.
func (b *BillingBody) check(f *problem.FieldErrors, at string) {
	d := b.details()
	if d == nil {
		return
	}
	if d.Name == "" {
		f.Add(at+"/name", "Name the company or person that receives the invoice.")
	}
	limit := func(field, text string, most int) {
		if utf8.RuneCountInString(text) > most {
			f.Add(at+"/"+field, "Must have at most %d characters.", most)
		}
	}
	limit("name", d.Name, rest.NameMax)
	limit("address", d.Address, addressMax)
	limit("country", d.Country, countryMax)
	limit("vat_id", d.VATID, vatIDMax)
	if strings.Count(d.Address, "\n") >= addressLinesMax {
		f.Add(at+"/address", "Must have at most %d lines.", addressLinesMax)
	}
}

// RecipientDoc holds an order's billing details, or the reason why they cannot be shown. It is empty if none were
// given.
type RecipientDoc struct {
	Billing     *contact.Billing `json:"billing,omitempty"`
	Unavailable string           `json:"billing_unavailable,omitempty"` // erased, unreadable
}

func (s *Server) recipientOf(ctx context.Context, id uuid.UUID) (doc RecipientDoc, err error) {
	if s.invoicing == nil {
		return doc, nil
	}
	switch doc.Billing, err = s.invoicing.Billing(ctx, id); {
	case errors.Is(err, order.ErrBillingErased):
		return RecipientDoc{Unavailable: "erased"}, nil
	case errors.Is(err, contact.ErrNoKey):
		return RecipientDoc{Unavailable: "unreadable"}, nil
	}
	return doc, err
}

// GetBilling handles GET /v1/orders/{id}/billing. Unlike the receipt, it does not issue the invoice.
func (s *Server) GetBilling(w http.ResponseWriter, r *http.Request) error {
	o, _, _, err := s.Order(r, rest.ScopeSupport)
	if err != nil {
		return err
	}
	doc, err := s.recipientOf(r.Context(), o.ID)
	if err != nil {
		return err
	}
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// SetBilling handles PUT /v1/orders/{id}/billing. The audit entry of a change by staff omits the details.
func (s *Server) SetBilling(w http.ResponseWriter, r *http.Request) error {
	o, _, key, err := s.Order(r, rest.ScopeSupport)
	if err != nil {
		return err
	}
	var body BillingBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	var f problem.FieldErrors
	if body.check(&f, ""); len(f) > 0 {
		return problem.Validation(f...)
	}
	if s.invoicing == nil {
		return problem.New(problem.NotFound, "This server stores no billing details.")
	}
	ctx, cancel := rest.DetachContext(r.Context()) // a disconnect must not prevent the audit entry
	defer cancel()
	doc := RecipientDoc{Billing: body.details()}
	if err := s.invoicing.SetBilling(ctx, o.ID, *doc.Billing); errors.Is(err, order.ErrInvoiced) {
		return problem.New(problem.InvoiceIssued, "An issued invoice cannot change. For another recipient, refund the "+
			"order and buy again, or have the seller correct the invoice in their accounting system.")
	} else if err != nil {
		return err
	}
	s.AuditStaff(r.WithContext(ctx), s.OrderCredential(r, key, o.ID), "order.billing", rest.PrefixOrder+o.ID.String(), "")
	return rest.WriteJSON(w, http.StatusOK, doc)
}
