package orders

import (
	"context"
	"net/http"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// seatOfferDoc is the JSON form of the replacement seats offered to a buyer whose payment arrived after the order had
// ended.
type seatOfferDoc struct {
	Items   []rest.ItemDoc `json:"items"`
	Until   string         `json:"until"`
	UntilIn int64          `json:"until_in_s"`
}

func (s *Server) seatOfferOf(ctx context.Context, ev *rest.Event, o *ledger.Order) (*seatOfferDoc, error) {
	offer, err := s.Orders.Offer(ctx, o)
	if err != nil || offer == nil {
		return nil, err
	}
	doc := &seatOfferDoc{Until: rest.FormatTime(offer.Until), UntilIn: rest.SecondsUntil(offer.Until, s.Now())}
	for i, l := range o.Lines[:min(len(o.Lines), len(offer.Seats))] {
		doc.Items = append(doc.Items, ev.Item(offer.Seats[i], l.Type,
			rest.LinePrice(l.OrderLine, o.Currency)))
	}
	return doc, nil
}

type seatOfferBody struct {
	Accept *bool `json:"accept"`
}

// AnswerSeatOffer handles POST /v1/orders/{id}/offer. It accepts or declines the replacement seats. A second acceptance
// is a replay, whatever its idempotency key.
func (s *Server) AnswerSeatOffer(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.Order(r, rest.ScopeBoxOffice)
	if err != nil {
		return err
	}
	var body seatOfferBody
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	if body.Accept == nil {
		return problem.InvalidField("/accept", "Must be true or false.")
	}
	if _, err := rest.IdempotencyKey(r); err != nil {
		return err
	}
	replay, err := s.Orders.AnswerOffer(r.Context(), o.ID, *body.Accept)
	if err != nil {
		return err
	}
	after, err := s.Orders.Get(r.Context(), o.ID)
	if err != nil {
		return err
	}
	s.AuditStaff(r, s.OrderCredential(r, key, o.ID), "order.offer", rest.PrefixOrder+o.ID.String(),
		map[bool]string{true: "accepted", false: "declined"}[*body.Accept])
	if replay {
		rest.MarkReplayed(w)
	}
	return s.writeOrder(w, r, key, ev, &after, http.StatusOK)
}
