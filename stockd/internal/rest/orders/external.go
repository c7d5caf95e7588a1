package orders

import (
	"cmp"
	"errors"
	"net/http"
	"slices"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

// externalPayment describes a payment that the shop takes at its own provider.
type externalPayment struct {
	provider, reference string
	paid                bool
	amount              *int64
}

func (p externalPayment) check(f *problem.FieldErrors) {
	if !ProviderNamePattern.MatchString(p.provider) {
		f.Add("/provider", "Name one of the node's external_providers.")
	}
	rest.CheckReference(f, "/reference", p.reference)
	if p.amount != nil && *p.amount < 0 {
		f.Add("/amount", "Must not be negative.")
	}
}

// request returns the request to record the payment for the hold or order with the given ID.
func (p externalPayment) request(target uuid.UUID, req stock.Request) *order.ExternalRequest {
	key := rest.RequestID(req)
	return &order.ExternalRequest{Key: key, Provider: p.provider, Ref: p.reference, Paid: p.paid, Amount: p.amount,
		ID: stock.NewCoordinatedID(stock.CoordinatorOf(target), key, req.Fingerprint, "payment/external")}
}

// HoldPaymentBody is the body of a request that records an external payment for a hold.
type HoldPaymentBody struct {
	Provider  string     `json:"provider"`
	Reference string     `json:"reference"`
	Paid      bool       `json:"paid,omitempty"`
	Amount    *int64     `json:"amount,omitempty"`
	Order     *OrderBody `json:"order,omitempty"`
}

// PayHold handles POST /v1/holds/{id}/payments.
func (s *Server) PayHold(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, rest.ScopeSell)
	if err != nil {
		return err
	}
	view, ev, err := s.findHoldToPay(r, &key)
	if err != nil {
		return err
	}
	var body HoldPaymentBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	var f problem.FieldErrors
	payment := externalPayment{body.Provider, body.Reference, body.Paid, body.Amount}
	details := cmp.Or(body.Order, &OrderBody{})
	payment.check(&f)
	open := order.ExternalOrder{Annotations: details.check(&f, "/order"), APIKey: key.ID}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	if open.OpenRequest, err = s.openRequest(r, ev, view, details, "hold.pay", &body); err != nil {
		return err
	}
	if open.Consent, err = s.checkConsent(r, ev, &view, details.Consent, "/order/consent"); err != nil {
		return err
	}
	o, replay, err := s.OwnShop.PayHoldExternally(r.Context(), &open, payment.request(view.ID, open.Request))
	if err != nil {
		return externalProblem(err, &o)
	}
	doc, err := s.orderDoc(r.Context(), ev, &o)
	if err != nil {
		return err
	}
	by := s.HoldCredential(r, &key)
	if by.Buyer = by.Buyer || o.ID == open.ID; !by.Buyer {
		if by, err = s.EffectiveCredential(r.Context(), by, o.ID); err != nil {
			return err
		}
	}
	doc.Token, _ = s.IssueToken(by, order.PurposeOrder, o.ID, s.AccessExpiry(ev))
	doc.Annotations = annotationsOf(&o)
	w.Header().Set("Location", "/v1/orders/"+doc.ID)
	return rest.WriteJSON(w, s.auditExternal(w, r, key, &o, payment, replay), doc)
}

// findHoldToPay authorizes the request for the hold in its path, and returns the hold even if it has ended.
func (s *Server) findHoldToPay(r *http.Request, key *rest.Key) (stock.HoldView, *rest.Event, error) {
	id, staff, err := s.AuthorizeHoldWith(r, key)
	if err != nil {
		return stock.HoldView{}, nil, err
	}
	view, found, err := s.LookUpHold(r, id, staff)
	if err == nil && !found {
		view, err = s.OwnShop.EndedHold(r.Context(), id)
	}
	if err != nil {
		return view, nil, err
	}
	ev, err := s.EventOfHold(&view, key)
	return view, ev, err
}

// payExternally handles POST /v1/orders/{id}/payments for an external provider.
func (s *Server) payExternally(w http.ResponseWriter, r *http.Request, ev *rest.Event, o *ledger.Order,
	body *PaymentBody, req stock.Request) error {
	key, err := s.RequireKey(r, rest.ScopeSell)
	if err != nil {
		return err
	}
	if !key.CoversEvent(ev) {
		return key.WrongOrganiser()
	}
	payment := body.external()
	request := payment.request(o.ID, req)
	replay, err := s.OwnShop.PayExternally(r.Context(), o, request)
	if err != nil {
		return externalProblem(err, o)
	}
	doc := paymentOf(&o.Payments[slices.IndexFunc(o.Payments, func(p ledger.Payment) bool { return p.ID == request.ID })])
	doc.OrderState = o.State.String()
	return rest.WriteJSON(w, s.auditExternal(w, r, key, o, payment, replay), doc)
}

// auditExternal writes the audit entry of a recorded payment, marks a replay, and returns the response's status.
func (s *Server) auditExternal(w http.ResponseWriter, r *http.Request, key rest.Key, o *ledger.Order,
	p externalPayment, replay bool) int {
	detail := p.provider + " " + p.reference
	if p.paid {
		detail += ", " + steps.OutcomePaid
	}
	s.Audit(r, key, "payment.external", rest.PrefixOrder+o.ID.String(), detail)
	if replay {
		rest.MarkReplayed(w)
		return http.StatusOK
	}
	return http.StatusCreated
}

// externalProblem converts the errors of recording a payment that need the order, or a more specific message.
func externalProblem(err error, o *ledger.Order) error {
	switch {
	case errors.Is(err, steps.ErrWrongAmount):
		return problem.New(problem.PaymentMismatch, "The amount differs from the order's total.").With("total", o.Total)
	case errors.Is(err, order.ErrNoProvider):
		return problem.InvalidField("/provider", "Name one of the node's external_providers.")
	}
	return err
}
