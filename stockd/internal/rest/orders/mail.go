package api

import (
	"context"
	"net/http"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/order"
)

type mailDoc = mail.Status

type mailBody struct {
	Email *string `json:"email,omitempty"`
}

// errNoMail says why nothing can be mailed.
func errNoMail(why string) error {
	return refuse(kindMailRefused, map[string]string{
		"off":        "This shop sends no mail. Save the tickets from the order's page.",
		"no-address": "The order has no e-mail address. Support can add one.",
		"no-tickets": "The order has no valid tickets.",
	}[why]).with("reason", why)
}

// postMail sends an order's tickets again.
func (s *server) postMail(w http.ResponseWriter, r *http.Request) error {
	o, _, key, err := s.order(r, scopeSupport)
	if err != nil {
		return err
	}
	var body mailBody
	if err := decodeBody(w, r, &body, true); err != nil {
		return err
	}
	id, err := idempotencyKey(r)
	// The address is part of the request: a key that is reused for another one must not leave that without mail.
	id = hashed("mail", s.Pseudonyms, id[:], []byte(value(body.Email)))
	switch {
	case err != nil:
	case s.Mail == nil:
		err = errNoMail("off")
	case body.Email != nil && key == nil:
		err = refuse(kindForbidden, "Only support can change the address of an order.")
	case body.Email != nil:
		var repeated bool // then a later correction may stand
		if repeated, err = s.Mail.Queued(r.Context(), id, o.ID); err == nil && !repeated {
			err = s.correctAddress(r, *key, o.ID, *body.Email)
		}
	}
	if err != nil {
		return err
	}
	by := mail.Buyer
	if key != nil {
		by = mail.Staff
	}
	switch a, err := s.Mail.Again(r.Context(), id, o.ID, by); {
	case err != nil:
		return err
	case a == mail.NoAddress:
		return errNoMail("no-address")
	case a == mail.NoTickets:
		return errNoMail("no-tickets")
	case a.Wait() > 0:
		return refuse(kindRateLimited, "The tickets were mailed several times already. Look in the spam folder, or try "+
			"again later.").after(a.Wait())
	case a == mail.Repeated:
		replayed(w)
	default:
		s.auditStaff(r, s.orderCredential(r, key, o.ID), "order.mail", prefixOrder+o.ID.String(), "")
	}
	status, err := s.mailOf(r.Context(), o, key)
	if err != nil {
		return err
	} else if status == nil {
		return errNoMail("no-address")
	}
	return answer(w, http.StatusAccepted, status)
}

// mailOf is the state of an order's mail. Only staff read why it waits.
func (s *server) mailOf(ctx context.Context, o *ledger.Order, key *Key) (status *mail.Status, err error) {
	if s.Mail != nil && (o.State == order.Issued || o.State == order.Refunding || o.State == order.Disputed) {
		status, err = s.Mail.Status(ctx, o.ID)
	}
	if status != nil && key == nil {
		status.Reason = ""
	}
	return status, err
}

// newLostLimit bounds how often a network address asks for lost tickets. A venue's wireless network is one address.
func newLostLimit() *clientLimit {
	l := newClientLimit(0.5)
	l.burst = 30
	return l
}

// postLostTickets gives the same answer for addresses with and without orders.
func (s *server) postLostTickets(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.eventForHolder(r)
	if err != nil {
		return err
	}
	var body mailBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	id, err := idempotencyKey(r)
	switch email, ok := contact.Address(value(body.Email)); {
	case err != nil:
		return err
	case !ok:
		return invalid(fault{"/email", "Write the address that you ordered with, such as ada@example.org."})
	case s.Mail == nil:
		return errNoMail("off")
	default:
		client, weight := s.address(r, 1)
		if wait, ok := s.lost.take(client, weight, s.Now()); !ok {
			return refuse(kindRateLimited, "Wait a moment, and try again.").after(wait)
		}
		if !s.Mail.Lost(id, ev.Number, email) {
			return refuse(kindOverloaded, "Many people are asking for their tickets. Try again.").after(5 * time.Second)
		}
	}
	return answer(w, http.StatusAccepted, struct{}{})
}
