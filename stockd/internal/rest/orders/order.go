package api

import (
	"context"
	"net/http"
	"net/mail"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"

	"github.com/google/uuid"
)

type paymentDoc struct {
	ID       string `json:"id"`
	Provider string `json:"provider,omitempty"`
	State    string `json:"state"`
	Attempt  int32  `json:"attempt"`
	PayURL   string `json:"pay_url,omitempty"`
}

type orderDoc struct {
	ID            string        `json:"id"`
	Number        string        `json:"number"`
	Token         string        `json:"token"`
	Event         string        `json:"event"`
	Hold          string        `json:"hold"`
	State         string        `json:"state"`
	Version       int32         `json:"version"`
	Attempt       int32         `json:"attempt"`
	AttemptsLeft  *int32        `json:"attempts_left,omitempty"` // while it may still be paid
	Total         int64         `json:"total"`
	Currency      string        `json:"currency"`
	Lines         []itemDoc     `json:"lines"`
	HoldUntil     string        `json:"hold_until,omitempty"`
	HoldUntilIn   *int64        `json:"hold_until_in_s,omitempty"`
	PayingUntil   string        `json:"paying_until,omitempty"`
	PayingUntilIn *int64        `json:"paying_until_in_s,omitempty"`
	Payments      []paymentDoc  `json:"payments"`
	Refunds       []refundDoc   `json:"refunds,omitempty"`
	RefundsUntil  string        `json:"refunds_until,omitempty"`
	Offer         *seatOfferDoc `json:"offer,omitempty"`
	Mail          *mailDoc      `json:"mail,omitempty"`
}

func paymentOf(p *ledger.Payment) paymentDoc {
	return paymentDoc{prefixPayment + p.ID.String(), p.Provider, p.State, p.Attempt, p.PayUrl}
}

// orderDoc is an order as its buyer sees it, with its refunds and the other seats that are offered. The caller adds
// the token.
func (s *server) orderDoc(ctx context.Context, ev *event, o *ledger.Order) (orderDoc, error) {
	now, state := s.Now(), o.State
	doc := orderDoc{
		ID: prefixOrder + o.ID.String(), Number: orderNumber(o.ID),
		Event: prefixEvent + ev.ID.String(), Hold: prefixHold + o.Hold.String(),
		State: state.String(), Version: o.Ver, Attempt: o.Attempt, Total: o.Total, Currency: o.Currency,
		Lines: make([]itemDoc, 0, len(o.Lines)), Payments: make([]paymentDoc, 0, len(o.Payments)),
	}
	refunds, err := s.refundsOf(ctx, o)
	if err != nil {
		return doc, err
	}
	for _, l := range o.Lines {
		item := ev.item(l.Seat, l.Type, priceDoc{l.Face, l.Fee, l.Tax, o.Currency})
		item.State = ended(l, refunds)
		doc.Lines = append(doc.Lines, item)
	}
	for i := range o.Payments {
		doc.Payments = append(doc.Payments, paymentOf(&o.Payments[i]))
	}
	for i := range refunds {
		doc.Refunds = append(doc.Refunds, refundOf(ev, o, &refunds[i]))
	}
	until, err := s.refundsUntil(ctx, ev, o)
	if err != nil {
		return doc, err
	}
	if !until.IsZero() && !paidAtDesk(o) {
		doc.RefundsUntil = stamp(until)
	}
	if doc.Offer, err = s.seatOfferOf(ctx, ev, o); err != nil {
		return doc, err
	}
	if state == order.PendingPayment || state == order.Paying {
		left := s.Orders.AttemptsLeft(o)
		doc.AttemptsLeft = &left
	}
	if state == order.PendingPayment && !o.HoldUntil.IsZero() {
		in := secondsUntil(o.HoldUntil, now)
		doc.HoldUntil, doc.HoldUntilIn = stamp(o.HoldUntil), &in
	}
	if state == order.Paying && !o.PayingUntil.IsZero() {
		in := secondsUntil(o.PayingUntil, now)
		doc.PayingUntil, doc.PayingUntilIn = stamp(o.PayingUntil), &in
	}
	return doc, nil
}

// answerOrder answers with an order.
func (s *server) answerOrder(w http.ResponseWriter, r *http.Request, key *Key, ev *event, o *ledger.Order,
	status int) error {
	doc, err := s.orderDoc(r.Context(), ev, o)
	if err != nil {
		return err
	}
	if doc.Token, _, err = s.orderToken(r, key, ev, o.ID); err != nil {
		return err
	}
	return answer(w, status, doc)
}

type orderBody struct {
	Buyer *struct {
		Name     *text   `json:"name,omitempty"`
		Email    *string `json:"email,omitempty"`
		Language *string `json:"language,omitempty"`
	} `json:"buyer,omitempty"`
}

func (b *orderBody) check() error {
	if b.Buyer == nil {
		return nil
	}
	var f faults
	if valueOr(b.Buyer.Name, "").letters() > nameMax {
		f.add("/buyer/name", "At most %d letters.", nameMax)
	}
	if email := value(b.Buyer.Email); email != "" {
		if a, err := mail.ParseAddress(email); err != nil || a.Address != email || len(email) > 254 {
			f.add("/buyer/email", "This is not an e-mail address.")
		}
	}
	if len(f) > 0 {
		return invalid(f...)
	}
	return nil
}

func (s *server) postOrder(w http.ResponseWriter, r *http.Request) error {
	view, ev, key, err := s.findHold(r)
	if err != nil {
		return err
	}
	var body orderBody
	if err := decodeBody(w, r, &body, true); err != nil {
		return err
	}
	if err := body.check(); err != nil {
		return err
	}
	var language string
	if body.Buyer != nil { // no part of the fingerprint: a retry may come from a page in another language
		language, body.Buyer.Language = value(body.Buyer.Language), nil
	}
	req, err := request(r, holdScope(view.ID), "order.open", view.ID.String(), body)
	if err != nil {
		return err
	}
	open := order.OpenRequest{
		ID:      stock.NewCoordinatedID(stock.CoordinatorOf(view.ID), req.Scope, req.Key, "order"),
		Request: req, Hold: view, Lines: ev.lines(view.Seats), Currency: ev.Currency, ClientIP: s.clientIP(r),
	}
	if body.Buyer != nil {
		open.Name, open.Email = valueOr(body.Buyer.Name, "").String(), value(body.Buyer.Email)
		open.Language = string(locale.Match(language, r.Header.Get("Accept-Language")))
	}
	by := s.holdCredential(r, key)
	// The origin comes first, so that the retry of an interrupted request finds it.
	if err := s.recordOrigin(r.Context(), open.ID, by.keyID()); err != nil {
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
		return refusal(ev, a, "order")
	}
	s.auditStaff(r, by, "order.open", prefixOrder+o.ID.String(), "")
	doc, err := s.orderDoc(r.Context(), ev, &o)
	if err != nil {
		return err
	}
	if by, err = s.actingFor(r.Context(), by, o.ID); err != nil {
		return err
	}
	var until time.Time
	doc.Token, until = s.issueToken(by, order.PurposeOrder, o.ID, s.accessEnds(ev))
	s.setToken(w, r, doc.ID, doc.Token, until)
	w.Header().Set("Location", "/v1/orders/"+doc.ID)
	if a.Code == stock.CodeReplay {
		replayed(w)
		return answer(w, http.StatusOK, doc)
	}
	return answer(w, http.StatusCreated, doc)
}

// lines are the prices of seats; the order fixes them.
func (ev *event) lines(seats []stock.HeldSeat) []stock.OrderLine {
	lines := make([]stock.OrderLine, 0, len(seats))
	for _, seat := range seats {
		tier, _ := ev.node().Price(ev.node().Category(seat.Seat), seat.Type)
		lines = append(lines, stock.OrderLine{Seat: seat.Seat, Type: seat.Type, Face: tier.Face,
			Fee: tier.Fee, Tax: tier.Tax})
	}
	return lines
}

// order finds the order of a path. It requires the order's token, or an API key with a scope.
func (s *server) order(r *http.Request, scope string) (*ledger.Order, *event, *Key, error) {
	id, err := orderID(r)
	if err != nil {
		return nil, nil, nil, err
	}
	key, err := s.mayOrder(r, id, scope)
	if err != nil {
		return nil, nil, nil, err
	}
	if err := s.requireValid(r.Context(), s.orderCredential(r, key, id)); err != nil {
		return nil, nil, nil, err
	}
	o, err := s.Orders.Get(r.Context(), id)
	if err != nil {
		return nil, nil, nil, err
	}
	ev, ok := s.eventByNumber(o.Event)
	if !ok {
		return nil, nil, nil, errNotYetKnown
	}
	switch {
	case key == nil:
		err = s.requireAccess(r, ev, id)
	case !key.covers(ev):
		err = order.ErrNotFound
	}
	return &o, ev, key, err
}

func orderID(r *http.Request) (uuid.UUID, error) {
	id, ok := parseID(r.PathValue("id"), prefixOrder)
	if !ok {
		return id, refuse(kindNotFound, "This is not the id of an order.")
	}
	return id, nil
}

// mayOrder checks the token of an order, or the API key.
func (s *server) mayOrder(r *http.Request, id uuid.UUID, scope string) (*Key, error) {
	if key, ok, err := s.apiKey(r); ok || err != nil {
		if err != nil || key.may(scope) {
			return &key, err
		}
	}
	token := orderTokenOf(r, id)
	if token == "" {
		return nil, refuse(kindNotYours, "Send the token that came with the order: X-Order-Token.")
	}
	return nil, s.checkOrderToken(token, id)
}

func orderScope(id uuid.UUID) uuid.UUID { return hashed("scope/order", id[:]) }

func (s *server) getOrder(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.order(r, scopeSupport)
	if err != nil {
		return err
	}
	doc, err := s.orderDoc(r.Context(), ev, o)
	if err != nil {
		return err
	}
	if doc.Mail, err = s.mailOf(r.Context(), o, key); err != nil {
		return err
	}
	var until time.Time
	if doc.Token, until, err = s.orderToken(r, key, ev, o.ID); err != nil {
		return err
	}
	if key == nil && len(r.CookiesNamed(cookieName(doc.ID))) > 0 { // the event may have moved since the cookie was set
		s.setToken(w, r, doc.ID, doc.Token, until)
	}
	return answer(w, http.StatusOK, doc)
}

type cancelBody struct {
	StopPayment bool `json:"stop_payment,omitempty"`
}

func (s *server) postCancel(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.order(r, scopeBoxOffice)
	if err != nil {
		return err
	}
	var body cancelBody
	if err := decodeBody(w, r, &body, true); err != nil {
		return err
	}
	req, err := request(r, orderScope(o.ID), "order.cancel", o.ID.String(), nil)
	if err != nil {
		return err
	}
	// With stop_payment only an unpaid order is cancelled. The payment may have been faster than this request; then it
	// must not give tickets back.
	if state := o.State; !body.StopPayment && (state == order.Paid || state == order.Issued) {
		return s.refund(w, r, ev, o, key, &ledger.RefundWish{ID: refundID(req), Fingerprint: req.Fingerprint, Order: o.ID,
			Reason: "cancelled"}, http.StatusOK)
	}
	if err := s.misdirected(r, stock.CoordinatorOf(o.ID)); err != nil {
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
		replayed(w)
	}
	s.auditStaff(r, s.orderCredential(r, key, o.ID), "order.cancel", prefixOrder+o.ID.String(), "")
	status := http.StatusOK
	if after.State == order.Stuck {
		status = http.StatusAccepted
	}
	return s.answerOrder(w, r, key, ev, &after, status)
}
