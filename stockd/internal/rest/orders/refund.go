package orders

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// RefundDoc is the JSON form of a refund.
type RefundDoc struct {
	ID       string   `json:"id"`
	State    string   `json:"state"`
	Amount   int64    `json:"amount"`
	Currency string   `json:"currency"`
	Reason   string   `json:"reason"`
	At       string   `json:"at"`
	Items    []string `json:"items"`

	Restock bool `json:"restock"` // false if its items are not sold again

	Rejected      bool   `json:"rejected,omitempty"`
	PaidDirectly  int64  `json:"paid_directly,omitempty"`
	PaidReference string `json:"paid_reference,omitempty"`
	ChargedBack   int64  `json:"charged_back,omitempty"`
}

// refundsOf returns an order's refunds. It skips the query if the order cannot have any, which is the common case.
func (s *Server) refundsOf(ctx context.Context, o *ledger.Order) ([]ledger.Refund, error) {
	live := !slices.ContainsFunc(o.Lines, func(l ledger.Line) bool { return l.Refund != rest.NilID })
	if live && o.State != order.Expired && o.State != order.Cancelled {
		return nil, nil
	}
	return s.Orders.Refunds(ctx, o.ID)
}

func refundOf(ev *rest.Event, o *ledger.Order, r *ledger.Refund) RefundDoc {
	doc := RefundDoc{ID: rest.PrefixRefund + r.ID.String(), State: r.State, Amount: r.Amount, Currency: r.Currency,
		Reason: r.Reason, At: rest.FormatTime(r.CreatedAt), Items: []string{}, Rejected: r.Rejected,
		PaidDirectly:  r.PaidDirectly,
		PaidReference: r.PaidReference, ChargedBack: r.ChargedBack, Restock: !r.WrittenOff}
	for _, l := range o.Lines {
		if l.Refund == r.ID {
			doc.Items = append(doc.Items, ev.SeatLabel(l.Seat))
		}
	}
	return doc
}

// lineState returns "refunded" or "charged_back" for a reversed order line, and otherwise "".
func lineState(l ledger.Line, refunds []ledger.Refund) string {
	switch {
	case l.Refund == rest.NilID:
		return ""
	case slices.ContainsFunc(refunds, func(r ledger.Refund) bool { return r.ID == l.Refund }):
		return "refunded"
	}
	return "charged_back"
}

type refundItem struct {
	Seat string `json:"seat,omitempty"`
	Area string `json:"area,omitempty"`
	SKU  string `json:"sku,omitempty"`
	Unit int32  `json:"unit,omitempty"`
}

type refundBody struct {
	Items   []refundItem `json:"items,omitempty"`
	Reason  rest.Text    `json:"reason,omitempty"`
	Restock *bool        `json:"restock,omitempty"`
}

// seats validates the body and returns the seats of the order lines that it names.
func (b *refundBody) seats(ev *rest.Event, o *ledger.Order) ([]stock.SeatID, error) {
	var f problem.FieldErrors
	if len(b.Items) > rest.RefundItemsMax {
		f.Add("/items", "At most %d items are allowed.", rest.RefundItemsMax)
	}
	if b.Reason.Length() > rest.RefundReasonMax {
		f.Add("/reason", "Must have at most %d characters.", rest.RefundReasonMax)
	}
	byName, advice := map[refundItem]stock.SeatID{}, "its seat, or by its area and unit"
	if ev.Settings.Goods {
		advice = "its sku and unit"
	}
	for _, l := range o.Lines {
		item := ev.Item(l.Seat, l.Type, rest.PriceDoc{})
		byName[refundItem{Seat: item.Seat, Area: item.Area, Unit: item.Unit}] = l.Seat
	}
	var seats []stock.SeatID
	for i, item := range b.Items {
		if ev.Settings.Goods && item.Area == "" {
			item.Area, item.SKU = item.SKU, ""
		}
		seat, ok := byName[item]
		if !ok {
			f.Add("/items/"+strconv.Itoa(i), "The order has no such line. Name a line by %s.", advice)
		}
		delete(byName, item) // so that a duplicate item is an error
		seats = append(seats, seat)
	}
	if len(f) > 0 {
		return nil, problem.Validation(f...)
	}
	return seats, nil
}

// refundID derives a refund's ID from the idempotency key, so that a retry refers to the same refund.
func refundID(req stock.Request) uuid.UUID {
	return rest.AsUUIDv8(rest.HashID("refund", req.Scope[:], req.Key[:]))
}

// RefundOrder handles POST /v1/orders/{id}/refunds.
func (s *Server) RefundOrder(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.Order(r, rest.ScopeSupport)
	if err != nil {
		return err
	}
	var body refundBody
	if err := rest.DecodeBody(w, r, &body, true); err != nil {
		return err
	}
	writeOff := !rest.ValueOr(body.Restock, true)
	if writeOff && key == nil {
		return problem.New(problem.Forbidden,
			"Only staff and the shop's API key can refund without restocking. Omit restock.")
	}
	seats, err := body.seats(ev, o)
	if err != nil {
		return err
	}
	req, err := rest.IdempotentRequest(r, rest.OrderScope(o.ID), "order.refund", o.ID.String(), body)
	if err != nil {
		return err
	}
	return s.refund(w, r, ev, o, key, &ledger.RefundRequest{ID: refundID(req), Fingerprint: req.Fingerprint, Order: o.ID,
		Seats: seats, Reason: body.Reason.String(), WriteOff: writeOff}, http.StatusCreated)
}

// refund requests a refund and sends the updated order. Staff can refund at any time, and buyers until the event's
// refund deadline.
func (s *Server) refund(w http.ResponseWriter, r *http.Request, ev *rest.Event, of *ledger.Order, key *rest.Key,
	req *ledger.RefundRequest, status int) error {
	req.Void, req.Actor, req.Own = order.VoidRefunded, "buyer", key == nil
	switch until, err := s.RefundsUntil(r.Context(), ev, of); {
	case err != nil:
		return err
	case key != nil:
		req.Actor = key.Name
	case until.IsZero():
		return problem.New(problem.Forbidden, "Tickets of this event are not refundable. Ask its organiser.")
	case !s.Now().Before(until):
		return problem.New(problem.Forbidden,
			fmt.Sprintf("Tickets of this event were refundable until %s. Ask its organiser.",
				rest.FormatTime(until)))
	}
	if err := s.requireTill(r.Context(), key, req.Order); err != nil {
		return err
	}
	given, err := s.checkTransfers(r, ev, req)
	if err != nil {
		return err
	}
	replay, err := s.Orders.Refund(r.Context(), req)
	if errors.Is(err, order.ErrPassedOn) {
		return problem.From(err).With("conflicts", given)
	}
	if entered := new(order.CheckedInError); errors.As(err, &entered) {
		return checkedInProblem(ev, entered.Seats).WithCause(err)
	}
	if err != nil {
		return err
	}
	o, err := s.Orders.Get(r.Context(), req.Order)
	if err != nil {
		return err
	}
	// The reason may be the buyer's text, so it is stored only with the refund, where it can be erased.
	s.AuditStaff(r, s.OrderCredential(r, key, o.ID), "order.refund", rest.PrefixOrder+o.ID.String(),
		rest.PrefixRefund+req.ID.String())
	if replay {
		rest.MarkReplayed(w)
		status = http.StatusOK
	}
	return s.writeOrder(w, r, key, ev, &o, status)
}

func checkedInProblem(ev *rest.Event, seats []stock.SeatID) *problem.Problem {
	labels := make([]string, len(seats))
	for i, seat := range seats {
		labels[i] = ev.SeatLabel(seat)
	}
	return problem.New(problem.TicketRefused, "Only the organiser can refund a ticket that is checked in. Name the other "+
		"tickets in items to refund them.").With("reason", problem.ReasonCheckedIn).With("conflicts", labels)
}

// checkTransfers handles transferred tickets when a buyer refunds their own order. If r carries a transferred ticket's
// token, the buyer holds that ticket again, and it is added to req.Tickets. The result lists the labels of the
// requested seats whose tickets still belong to someone else.
func (s *Server) checkTransfers(r *http.Request, ev *rest.Event, req *ledger.RefundRequest) (given []string,
	err error) {
	if !req.Own {
		return nil, nil
	}
	tickets, err := s.Orders.Tickets(r.Context(), req.Order)
	for i := range tickets {
		switch t := &tickets[i]; {
		case !t.Transferred || rest.IsVoid(t):
		case s.HasTicketToken(r, t.ID):
			req.Tickets = append(req.Tickets, t.ID)
		case len(req.Seats) == 0 || slices.Contains(req.Seats, t.Seat):
			given = append(given, ev.SeatLabel(t.Seat))
		}
	}
	return given, err
}
