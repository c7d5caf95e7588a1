package api

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/money"
	"ticketrush/stockd/order"
)

// deskMethods are the ways to pay at the desk. Receipts have a text for each.
var deskMethods = []string{"cash", "card", "invoice", order.MethodFree}

const referenceMax = 64 // letters

func (b *paymentBody) checkDesk(f *faults) {
	if value(b.Provider) != order.Desk {
		if b.Method != "" || b.Reference != "" || b.Reason != "" {
			f.add("/provider", "Only the provider desk takes method, reference and reason.")
		}
		return
	}
	if !slices.Contains(deskMethods, b.Method) {
		f.add("/method", "cash, card, invoice or free.")
	}
	if b.Reference.letters() > referenceMax || strings.ContainsFunc(string(b.Reference), unicode.IsControl) {
		f.add("/reference", "At most %d letters, in one line.", referenceMax)
	}
	if b.Reason.letters() > reasonMax {
		f.add("/reason", "At most %d letters.", reasonMax)
	}
}

// payAtDesk pays an order with what the person of a key has taken. key is nil for a buyer.
func (s *server) payAtDesk(w http.ResponseWriter, r *http.Request, o *ledger.Order, key *Key, body *paymentBody,
	request uuid.UUID, dry bool) error {
	if key == nil {
		return refuse(kindForbidden, "Only an API key with the role box_office takes payments at the desk.")
	}
	pay, again, err := s.Orders.PayAtDesk(r.Context(), o, request,
		ledger.Taking{Person: key.Person, Method: body.Method, Reference: body.Reference.String()}, dry)
	switch {
	case errors.Is(err, order.ErrKeyReused):
		return refuse(kindKeyReused, "This key has made another payment of the order.")
	case err != nil:
		return err
	case again:
		replayed(w)
	case !dry:
		s.audit(r, *key, "payment.desk", prefixOrder+o.ID.String(), withReason(
			order.DeskMethod(&pay)+", "+money.Format(o.Total, o.Currency)+" "+o.Currency, body.Reason))
		return answer(w, http.StatusCreated, paymentOf(&pay))
	}
	return answer(w, http.StatusOK, paymentOf(&pay))
}

func paidAtDesk(o *ledger.Order) bool {
	return slices.ContainsFunc(o.Payments, func(p ledger.Payment) bool { return p.Provider == order.Desk })
}

// requireTill refuses to refund money of the desk unless the caller has a till to pay it from.
func (s *server) requireTill(ctx context.Context, key *Key, id uuid.UUID) error {
	if key != nil && key.may(scopeBoxOffice) {
		return nil
	}
	o, err := s.Orders.Get(ctx, id)
	if paidAtDesk(&o) {
		return refuse(kindForbidden, "The order was paid at the box office, and only the box office can pay it back.")
	}
	return err
}
