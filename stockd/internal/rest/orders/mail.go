package orders

import (
	"context"
	"net/http"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/contact"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/mail"
	"ticketrush/stockd/order"
)

type mailDoc = mail.Status

type mailBody struct {
	Email *string `json:"email,omitempty"`
}

// errNoMail returns the MailRefused problem with the given reason.
func errNoMail(why string) error {
	return problem.New(problem.MailRefused, map[string]string{
		"off":        "This shop sends no mail. Save the tickets from the order's page.",
		"no-address": "The order has no e-mail address. Support can add one.",
		"external":   "The order was paid in the seller's own shop, which sends its mails.",
		"no-tickets": "The order has no valid tickets.",
	}[why]).With("reason", why)
}

// MailOrder handles POST /v1/orders/{id}/mails. It resends an order's tickets.
func (s *Server) MailOrder(w http.ResponseWriter, r *http.Request) error {
	o, _, key, err := s.Order(r, rest.ScopeSupport)
	if err != nil {
		return err
	}
	var body mailBody
	if err := rest.DecodeBody(w, r, &body, true); err != nil {
		return err
	}
	id, err := rest.IdempotencyKey(r)
	// Include the address in the ID, so that reusing a key with another address still sends a mail.
	id = rest.HashID("mail", s.Pseudonyms, id[:], []byte(rest.StringValue(body.Email)))
	switch {
	case err != nil:
	case s.Mail == nil:
		err = errNoMail("off")
	case body.Email != nil && key == nil:
		err = problem.New(problem.Forbidden, "Only support can change the address of an order.")
	case body.Email != nil:
		var repeated bool // a retry must not undo a later correction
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
	case a == mail.Withheld:
		return errNoMail("external")
	case a.Wait() > 0:
		return problem.New(problem.RateLimited,
			"The tickets were mailed several times already. Look in the spam folder, or try "+
				"again later.").WithRetryAfter(a.Wait())
	case a == mail.Repeated:
		rest.MarkReplayed(w)
	default:
		s.AuditStaff(r, s.OrderCredential(r, key, o.ID), "order.mail", rest.PrefixOrder+o.ID.String(), "")
	}
	status, err := s.mailOf(r.Context(), o, key)
	if err != nil {
		return err
	} else if status == nil {
		return errNoMail("no-address")
	}
	return rest.WriteJSON(w, http.StatusAccepted, status)
}

// mailOf returns the delivery status of an order's mail, or nil. Only staff see the reason for a delay.
func (s *Server) mailOf(ctx context.Context, o *ledger.Order, key *rest.Key) (status *mail.Status, err error) {
	if s.Mail != nil && (o.State == order.Issued || o.State == order.Refunding || o.State == order.Disputed) {
		status, err = s.Mail.Status(ctx, o.ID)
	}
	if status != nil && key == nil {
		status.Reason = ""
	}
	return status, err
}

// newLostLimit returns the rate limiter, per IP address, for requests to resend lost tickets. The burst is large
// because everyone on a venue's Wi-Fi shares one IP address.
func newLostLimit() *rest.RateLimiter {
	return rest.NewBurstLimiter(0.5, 30)
}

// MailLostTickets handles POST /v1/events/{ev}/lost-tickets. The response does not reveal whether the e-mail address
// has orders.
func (s *Server) MailLostTickets(w http.ResponseWriter, r *http.Request) error {
	ev, err := s.EventForHolder(r)
	if err == nil {
		err = ev.RequireTickets()
	}
	if err != nil {
		return err
	}
	var body mailBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	id, err := rest.IdempotencyKey(r)
	switch email, ok := contact.Address(rest.StringValue(body.Email)); {
	case err != nil:
		return err
	case !ok:
		return problem.InvalidField("/email", "Write the address that you ordered with, such as ada@example.org.")
	case s.Mail == nil:
		return errNoMail("off")
	default:
		client, weight := s.AddressKey(r, 1)
		if wait, ok := s.lost.Allow(client, weight, s.Now()); !ok {
			return problem.New(problem.RateLimited, "Wait a moment, and try again.").WithRetryAfter(wait)
		}
		if !s.Mail.Lost(id, ev.Number, email) {
			return problem.New(problem.Overloaded, "Many people are asking for their tickets. Try again.").
				WithRetryAfter(5 * time.Second)
		}
	}
	return rest.WriteJSON(w, http.StatusAccepted, struct{}{})
}
