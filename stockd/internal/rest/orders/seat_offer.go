package api

import (
	"context"
	"net/http"

	"ticketrush/ledger"
)

// seatOfferDoc are other seats for a buyer who paid when the order had ended.
type seatOfferDoc struct {
	Items   []itemDoc `json:"items"`
	Until   string    `json:"until"`
	UntilIn int64     `json:"until_in_s"`
}

func (s *server) seatOfferOf(ctx context.Context, ev *event, o *ledger.Order) (*seatOfferDoc, error) {
	offer, err := s.Orders.Offer(ctx, o)
	if err != nil || offer == nil {
		return nil, err
	}
	doc := &seatOfferDoc{Until: stamp(offer.Until), UntilIn: secondsUntil(offer.Until, s.Now())}
	for i, l := range o.Lines[:min(len(o.Lines), len(offer.Seats))] {
		doc.Items = append(doc.Items, ev.item(offer.Seats[i], l.Type,
			priceDoc{l.Face, l.Fee, l.Tax, o.Currency}))
	}
	return doc, nil
}

type seatAnswer struct {
	Accept *bool `json:"accept"`
}

// postSeatOffer is the buyer's yes or no. A yes after a yes is a replay, whatever its key.
func (s *server) postSeatOffer(w http.ResponseWriter, r *http.Request) error {
	o, ev, key, err := s.order(r, scopeBoxOffice)
	if err != nil {
		return err
	}
	var body seatAnswer
	if err := decodeBody(w, r, &body, false); err != nil {
		return err
	}
	if body.Accept == nil {
		return invalid(fault{"/accept", "Say true or false."})
	}
	if _, err := idempotencyKey(r); err != nil {
		return err
	}
	again, err := s.Orders.AnswerOffer(r.Context(), o.ID, *body.Accept)
	if err != nil {
		return err
	}
	after, err := s.Orders.Get(r.Context(), o.ID)
	if err != nil {
		return err
	}
	s.auditStaff(r, s.orderCredential(r, key, o.ID), "order.offer", prefixOrder+o.ID.String(),
		map[bool]string{true: "accepted", false: "declined"}[*body.Accept])
	if again {
		replayed(w)
	}
	return s.answerOrder(w, r, key, ev, &after, http.StatusOK)
}
