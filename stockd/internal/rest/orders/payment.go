package orders

import (
	"net/http"
	"regexp"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// PaymentBody is the body of a request that starts a payment.
type PaymentBody struct {
	Provider  *string   `json:"provider"`
	ReturnURL *string   `json:"return_url,omitempty"`
	Method    string    `json:"method,omitempty"`
	Reference rest.Text `json:"reference,omitempty"`
	Reason    rest.Text `json:"reason,omitempty"`
	Paid      bool      `json:"paid,omitempty"`
	Amount    *int64    `json:"amount,omitempty"`
}

func (b *PaymentBody) external() externalPayment {
	return externalPayment{rest.StringValue(b.Provider), string(b.Reference), b.Paid, b.Amount}
}

var (
	ProviderNamePattern = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)
	// localPath matches a path on the shop's own site, to prevent open redirects. Browsers treat a leading // or /\ as
	// another host, and strip control characters before parsing a URL.
	localPath = regexp.MustCompile(`^/([^/\\[:cntrl:]][^[:cntrl:]]*)?$`)
)

func (b *PaymentBody) check(external bool) error {
	var f problem.FieldErrors
	if external {
		if b.external().check(&f); b.ReturnURL != nil || b.Method != "" || b.Reason != "" {
			f.Add("/provider", "An external provider takes no return_url, method or reason.")
		}
	} else {
		b.checkBuiltIn(&f)
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	return nil
}

func (b *PaymentBody) checkBuiltIn(f *problem.FieldErrors) {
	if b.Paid || b.Amount != nil {
		f.Add("/provider", "Only one of the node's external_providers takes paid and amount.")
	}
	if !ProviderNamePattern.MatchString(rest.StringValue(b.Provider)) {
		f.Add("/provider", "Name a payment provider, for example sandbox.")
	}
	if u := rest.StringValue(b.ReturnURL); b.ReturnURL != nil && (len(u) > 500 || !localPath.MatchString(u)) {
		f.Add("/return_url", "Must be a path on the shop's own site, of at most 500 bytes.")
	}
	b.checkDesk(f)
}

// StartPayment handles POST /v1/orders/{id}/payments.
func (s *Server) StartPayment(w http.ResponseWriter, r *http.Request) error {
	start := s.Now()
	o, ev, key, err := s.Order(r, rest.ScopeBoxOffice)
	if err != nil {
		return err
	}
	var body PaymentBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	external := s.OwnShop.IsExternal(rest.StringValue(body.Provider))
	if err := body.check(external); err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, rest.OrderScope(o.ID), "payment.start", o.ID.String(), body)
	if err != nil {
		return err
	}
	if err := s.CheckOwner(r, stock.CoordinatorOf(o.ID)); err != nil {
		return err
	}
	switch dry, err := rest.IsDryRun(r); {
	case err != nil:
		return err
	case *body.Provider == order.Desk:
		return s.payAtDesk(w, r, o, key, &body, req.Key, dry)
	case dry:
		return problem.InvalidField("dry_run", "Only the provider desk has a dry run.")
	case external:
		return s.payExternally(w, r, ev, o, &body, req)
	}
	if s.Now().Sub(start) > order.AskedMax {
		return order.ErrBusy
	}
	pay, replay, err := s.Checkout.Pay(r.Context(), *o, order.PayRequest{Provider: *body.Provider, Key: req.Key,
		ReturnURL: rest.StringValue(body.ReturnURL)})
	if err != nil {
		return err
	}
	s.AuditStaff(r, s.OrderCredential(r, key, o.ID), "payment.start", rest.PrefixOrder+o.ID.String(), pay.Provider)
	if replay {
		rest.MarkReplayed(w)
		return rest.WriteJSON(w, http.StatusOK, paymentOf(&pay))
	}
	return rest.WriteJSON(w, http.StatusCreated, paymentOf(&pay))
}

// ReceiveWebhook handles POST /v1/webhooks/{provider}.
func (s *Server) ReceiveWebhook(w http.ResponseWriter, r *http.Request) error {
	body, _, err := rest.ReadBody(w, r, rest.BodyMax, "application/json")
	if err != nil {
		return err
	}
	if err := s.Orders.Webhook(r.Context(), r.PathValue("provider"), body, r.Header); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
