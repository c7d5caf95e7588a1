package orders

import (
	"context"
	"net/http"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

type paymentDoc struct {
	ID       string `json:"id"`
	Provider string `json:"provider,omitempty"`
	State    string `json:"state"`
	Attempt  int32  `json:"attempt"`
	PayURL   string `json:"pay_url,omitempty"`

	// These fields are for external payments.
	Reference  string `json:"reference,omitempty"`
	OrderState string `json:"order_state,omitempty"` // set in the response that records the payment
}

// OrderDoc is the JSON form of an order.
type OrderDoc struct {
	ID            string         `json:"id"`
	Number        string         `json:"number"`
	Token         string         `json:"token"`
	Event         string         `json:"event"`
	Hold          string         `json:"hold"`
	State         string         `json:"state"`
	Version       int32          `json:"version"`
	Attempt       int32          `json:"attempt"`
	AttemptsLeft  *int32         `json:"attempts_left,omitempty"` // set while the order can be paid
	Total         int64          `json:"total"`
	Currency      string         `json:"currency"`
	Lines         []rest.ItemDoc `json:"lines"`
	HoldUntil     string         `json:"hold_until,omitempty"`
	HoldUntilIn   *int64         `json:"hold_until_in_s,omitempty"`
	PayingUntil   string         `json:"paying_until,omitempty"`
	PayingUntilIn *int64         `json:"paying_until_in_s,omitempty"`
	Payments      []paymentDoc   `json:"payments"`
	Refunds       []RefundDoc    `json:"refunds,omitempty"`
	RefundsUntil  string         `json:"refunds_until,omitempty"`
	Offer         *seatOfferDoc  `json:"offer,omitempty"`
	Mail          *mailDoc       `json:"mail,omitempty"`
	Consent       *ConsentDoc    `json:"consent,omitempty"`
	order.Annotations
}

func paymentOf(p *ledger.Payment) paymentDoc {
	doc := paymentDoc{ID: rest.PrefixPayment + p.ID.String(), Provider: p.Provider, State: p.State, Attempt: p.Attempt,
		PayURL: p.PayUrl}
	if p.External {
		doc.Reference = p.ProviderRef
	}
	return doc
}

func annotationsOf(o *ledger.Order) order.Annotations {
	return order.Annotations{Reference: o.Reference, Metadata: o.Metadata}
}

// visibleAnnotations returns an order's reference and metadata if the request may see them.
func (s *Server) visibleAnnotations(r *http.Request, key *rest.Key, ev *rest.Event,
	o *ledger.Order) (order.Annotations, error) {
	a := annotationsOf(o)
	if a.IsZero() {
		return a, nil
	}
	if may, err := s.MayAnnotate(r, key, ev); !may {
		return order.Annotations{}, err
	}
	return a, nil
}

// orderDoc returns the buyer's view of an order, including its refunds and any offer of replacement seats. The caller
// adds the token.
func (s *Server) orderDoc(ctx context.Context, ev *rest.Event, o *ledger.Order) (OrderDoc, error) {
	doc, err := s.orderDocWithoutOffer(ctx, ev, o)
	if err == nil {
		doc.Offer, err = s.seatOfferOf(ctx, ev, o)
	}
	return doc, err
}

func (s *Server) orderDocWithoutOffer(ctx context.Context, ev *rest.Event, o *ledger.Order) (OrderDoc, error) {
	now, state := s.Now(), o.State
	doc := OrderDoc{
		ID: rest.PrefixOrder + o.ID.String(), Number: rest.OrderNumber(o.ID),
		Event: rest.PrefixEvent + ev.ID.String(), Hold: rest.PrefixHold + o.Hold.String(),
		State: state.String(), Version: o.Ver, Attempt: o.Attempt, Total: o.Total, Currency: o.Currency,
		Lines: make([]rest.ItemDoc, 0, len(o.Lines)), Payments: make([]paymentDoc, 0, len(o.Payments)),
		Consent: consentOf(o),
	}
	refunds, err := s.refundsOf(ctx, o)
	if err != nil {
		return doc, err
	}
	for _, l := range o.Lines {
		item := ev.Item(l.Seat, l.Type, rest.LinePrice(l.OrderLine, o.Currency))
		item.State = lineState(l, refunds)
		doc.Lines = append(doc.Lines, item)
	}
	for i := range o.Payments {
		doc.Payments = append(doc.Payments, paymentOf(&o.Payments[i]))
	}
	for i := range refunds {
		doc.Refunds = append(doc.Refunds, refundOf(ev, o, &refunds[i]))
	}
	until, err := s.RefundsUntil(ctx, ev, o)
	if err != nil {
		return doc, err
	}
	if !until.IsZero() && !paidAtDesk(o) {
		doc.RefundsUntil = rest.FormatTime(until)
	}
	if state == order.PendingPayment || state == order.Paying {
		left := s.Orders.AttemptsLeft(o)
		doc.AttemptsLeft = &left
	}
	if state == order.PendingPayment && !o.HoldUntil.IsZero() {
		in := rest.SecondsUntil(o.HoldUntil, now)
		doc.HoldUntil, doc.HoldUntilIn = rest.FormatTime(o.HoldUntil), &in
	}
	if state == order.Paying && !o.PayingUntil.IsZero() {
		in := rest.SecondsUntil(o.PayingUntil, now)
		doc.PayingUntil, doc.PayingUntilIn = rest.FormatTime(o.PayingUntil), &in
	}
	return doc, nil
}

// writeOrder sends an order with a token for the caller.
func (s *Server) writeOrder(w http.ResponseWriter, r *http.Request, key *rest.Key, ev *rest.Event, o *ledger.Order,
	status int) error {
	doc, err := s.orderDoc(r.Context(), ev, o)
	if err != nil {
		return err
	}
	if doc.Token, _, err = s.orderToken(r, key, ev, o.ID); err != nil {
		return err
	}
	if doc.Annotations, err = s.visibleAnnotations(r, key, ev, o); err != nil {
		return err
	}
	return rest.WriteJSON(w, status, doc)
}

// GetOrder handles GET /v1/orders/{id}.
func (s *Server) GetOrder(w http.ResponseWriter, r *http.Request) error {
	o, doc, err := s.readOrder(w, r)
	if err != nil {
		return err
	}
	wait, err := rest.LongPoll(r, o)
	if err != nil {
		return err
	}
	if wait == 0 {
		return rest.WriteJSON(w, http.StatusOK, doc)
	}
	return s.WriteWhenSettled(w, r, o, wait, doc, func() (any, error) {
		_, doc, err := s.readOrder(w, r)
		return doc, err
	})
}

// readOrder authorizes the request, renews its cookie, and returns the order in its path with the response document.
func (s *Server) readOrder(w http.ResponseWriter, r *http.Request) (_ *ledger.Order, doc OrderDoc, err error) {
	record, ev, key, err := s.OrderRecord(r, rest.ScopeSupport, false)
	if err != nil {
		return nil, doc, err
	}
	o, describe := &record.Order, s.orderDocWithoutOffer
	if record.Late {
		describe = s.orderDoc
	}
	if doc, err = describe(r.Context(), ev, o); err != nil {
		return nil, doc, err
	}
	if doc.Mail, err = s.mailOf(r.Context(), o, key); err != nil {
		return nil, doc, err
	}
	if doc.Annotations, err = s.visibleAnnotations(r, key, ev, o); err != nil {
		return nil, doc, err
	}
	var until time.Time
	if doc.Token, until, err = s.orderToken(r, key, ev, o.ID); err != nil {
		return nil, doc, err
	}
	// Renew the cookie, because the event may have been postponed since it was set.
	if key == nil && len(r.CookiesNamed(rest.CookieName(doc.ID))) > 0 {
		s.SetTokenCookie(w, r, doc.ID, doc.Token, until)
	}
	return o, doc, nil
}

type cancelBody struct {
	StopPayment bool `json:"stop_payment,omitempty"`
}

// CancelOrder handles POST /v1/orders/{id}/cancel.
func (s *Server) CancelOrder(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.Order(r, rest.ScopeBoxOffice)
	if err != nil {
		return err
	}
	var body cancelBody
	if err := rest.DecodeBody(w, r, &body, true); err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, rest.OrderScope(o.ID), "order.cancel", o.ID.String(), nil)
	if err != nil {
		return err
	}
	// With stop_payment, only an unpaid order is cancelled: if the payment completed first, the tickets must not be
	// refunded.
	if state := o.State; !body.StopPayment && (state == order.Paid || state == order.Issued) {
		return s.refund(w, r, ev, o, key, &ledger.RefundRequest{ID: refundID(req), Fingerprint: req.Fingerprint, Order: o.ID,
			Reason: "cancelled"}, http.StatusOK)
	}
	if err := s.CheckOwner(r, stock.CoordinatorOf(o.ID)); err != nil {
		return err
	}
	cancel := s.Orders.Cancel
	if body.StopPayment {
		cancel = s.Orders.Leave
	}
	after, err := cancel(r.Context(), o.ID, req)
	if err != nil {
		return err
	}
	if after.Ver == o.Ver {
		rest.MarkReplayed(w)
	}
	s.AuditStaff(r, s.OrderCredential(r, key, o.ID), "order.cancel", rest.PrefixOrder+o.ID.String(), "")
	status := http.StatusOK
	if after.State == order.Stuck {
		status = http.StatusAccepted
	}
	return s.writeOrder(w, r, key, ev, &after, status)
}

// orderToken returns the token for a response about an order, and its expiry. key is nil if the request was
// authenticated by a token.
func (s *Server) orderToken(r *http.Request, key *rest.Key, ev *rest.Event, id uuid.UUID) (string, time.Time, error) {
	if key == nil {
		token, until := s.RenewOrderToken(ev, id, rest.OrderToken(r, id))
		return token, until, nil
	}
	c, err := s.EffectiveCredential(r.Context(), s.OrderCredential(r, key, id), id)
	token, until := s.IssueToken(c, order.PurposeOrder, id, s.AccessExpiry(ev))
	return token, until, err
}
