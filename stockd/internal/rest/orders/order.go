package orders

import (
	"context"
	"net/http"
	"net/mail"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

type paymentDoc struct {
	ID       string `json:"id"`
	Provider string `json:"provider,omitempty"`
	State    string `json:"state"`
	Attempt  int32  `json:"attempt"`
	PayURL   string `json:"pay_url,omitempty"`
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
}

func paymentOf(p *ledger.Payment) paymentDoc {
	return paymentDoc{rest.PrefixPayment + p.ID.String(), p.Provider, p.State, p.Attempt, p.PayUrl}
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
	}
	refunds, err := s.refundsOf(ctx, o)
	if err != nil {
		return doc, err
	}
	for _, l := range o.Lines {
		item := ev.Item(l.Seat, l.Type, rest.PriceDoc{Face: l.Face, Fee: l.Fee, Tax: l.Tax, Currency: o.Currency})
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
	return rest.WriteJSON(w, status, doc)
}

// OrderBody is the body of a request that opens an order.
type OrderBody struct {
	Buyer *struct {
		Name     *rest.Text `json:"name,omitempty"`
		Email    *string    `json:"email,omitempty"`
		Language *string    `json:"language,omitempty"`
	} `json:"buyer,omitempty"`
}

func (b *OrderBody) check() error {
	if b.Buyer == nil {
		return nil
	}
	var f problem.FieldErrors
	if rest.ValueOr(b.Buyer.Name, "").Length() > rest.NameMax {
		f.Add("/buyer/name", "Must have at most %d characters.", rest.NameMax)
	}
	if email := rest.StringValue(b.Buyer.Email); email != "" {
		if a, err := mail.ParseAddress(email); err != nil || a.Address != email || len(email) > 254 {
			f.Add("/buyer/email", "This is not an e-mail address.")
		}
	}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	return nil
}

// OpenOrder handles POST /v1/holds/{id}/order.
func (s *Server) OpenOrder(w http.ResponseWriter, r *http.Request) error {
	view, ev, key, err := s.FindHold(r)
	if err != nil {
		return err
	}
	var body OrderBody
	if err := rest.DecodeBody(w, r, &body, true); err != nil {
		return err
	}
	if err := body.check(); err != nil {
		return err
	}
	var language string
	if body.Buyer != nil { // not fingerprinted, because a retry may come from a page in another language
		language, body.Buyer.Language = rest.StringValue(body.Buyer.Language), nil
	}
	req, err := rest.IdempotentRequest(r, rest.HoldScope(view.ID), "order.open", view.ID.String(), body)
	if err != nil {
		return err
	}
	open := order.OpenRequest{
		ID:      stock.NewCoordinatedID(stock.CoordinatorOf(view.ID), req.Scope, req.Key, "order"),
		Request: req, Hold: view, Lines: ev.OrderLines(view.Seats), Currency: ev.Currency, ClientIP: s.ClientIP(r),
		Brief: true,
	}
	if body.Buyer != nil {
		open.Name, open.Email = rest.ValueOr(body.Buyer.Name, "").String(), rest.StringValue(body.Buyer.Email)
		open.Language = string(locale.Match(language, r.Header.Get("Accept-Language")))
	}
	by := s.HoldCredential(r, key)
	// Record the origin first, so that the retry of an interrupted request finds it.
	if err := s.RecordOrigin(r.Context(), open.ID, by.KeyID()); err != nil {
		return err
	}
	o, a, err := s.Orders.Open(r.Context(), open)
	if err != nil {
		return err
	}
	if a.Code != stock.CodeOK && a.Code != stock.CodeReplay {
		if a.Hold == nil {
			a.Hold = &view
		}
		return rest.StockProblem(ev, a, "order")
	}
	s.AuditStaff(r, by, "order.open", rest.PrefixOrder+o.ID.String(), "")
	doc, err := s.orderDoc(r.Context(), ev, &o)
	if err != nil {
		return err
	}
	if by, err = s.EffectiveCredential(r.Context(), by, o.ID); err != nil {
		return err
	}
	var until time.Time
	doc.Token, until = s.IssueToken(by, order.PurposeOrder, o.ID, s.AccessExpiry(ev))
	s.SetTokenCookie(w, r, doc.ID, doc.Token, until)
	w.Header().Set("Location", "/v1/orders/"+doc.ID)
	if a.Code == stock.CodeReplay {
		rest.MarkReplayed(w)
		return rest.WriteJSON(w, http.StatusOK, doc)
	}
	return rest.WriteJSON(w, http.StatusCreated, doc)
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
