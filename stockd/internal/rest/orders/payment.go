package api

import (
	"net/http"
	"regexp"

	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

type paymentBody struct {
	Provider  *string `json:"provider"`
	ReturnURL *string `json:"return_url,omitempty"`
	Method    string  `json:"method,omitempty"`
	Reference text    `json:"reference,omitempty"`
	Reason    text    `json:"reason,omitempty"`
}

var (
	providerName = regexp.MustCompile(`^[a-z][a-z0-9_-]{0,31}$`)
	// localPath is a path on the shop's own site: // and /\ would be another host for a browser, which leaves control
	// characters out before it reads an address.
	localPath = regexp.MustCompile(`^/([^/\\[:cntrl:]][^[:cntrl:]]*)?$`)
)

func (b *paymentBody) check() error {
	var f faults
	if !providerName.MatchString(value(b.Provider)) {
		f.add("/provider", "Name a payment provider, for example sandbox.")
	}
	if u := value(b.ReturnURL); b.ReturnURL != nil && (len(u) > 500 || !localPath.MatchString(u)) {
		f.add("/return_url", "A path on the shop's own site, at most 500 bytes.")
	}
	b.checkDesk(&f)
	if len(f) > 0 {
		return invalid(f...)
	}
	return nil
}

func (s *server) postPayment(w http.ResponseWriter, r *http.Request) error {
	asked := s.Now()
	o, _, key, err := s.order(r, scopeBoxOffice)
	if err != nil {
		return err
	}
	var body paymentBody
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	if err := body.check(); err != nil {
		return err
	}
	req, err := request(r, orderScope(o.ID), "payment.start", o.ID.String(), body)
	if err != nil {
		return err
	}
	if err := s.misdirected(r, stock.CoordinatorOf(o.ID)); err != nil {
		return err
	}
	switch dry, err := dryRun(r); {
	case err != nil:
		return err
	case *body.Provider == order.Desk:
		return s.payAtDesk(w, r, o, key, &body, req.Key, dry)
	case dry:
		return invalid(fault{"dry_run", "Only the provider desk has a dry run."})
	}
	if s.Now().Sub(asked) > order.AskedMax {
		return order.ErrBusy
	}
	pay, again, err := s.Orders.StartPayment(r.Context(), o.ID, req.Key, *body.Provider, value(body.ReturnURL))
	if err != nil {
		return err
	}
	s.auditStaff(r, s.orderCredential(r, key, o.ID), "payment.start", prefixOrder+o.ID.String(), pay.Provider)
	if again {
		replayed(w)
		return answer(w, http.StatusOK, paymentOf(&pay))
	}
	return answer(w, http.StatusCreated, paymentOf(&pay))
}

func (s *server) postWebhook(w http.ResponseWriter, r *http.Request) error {
	body, _, err := readBody(w, r, bodyMax, "application/json")
	if err != nil {
		return err
	}
	if err := s.Orders.Webhook(r.Context(), r.PathValue("provider"), body, r.Header); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
