package orders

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
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

// deskMethods lists the box office payment methods. Each needs a translation for receipts.
var deskMethods = []string{"cash", "card", "invoice", order.MethodFree}

const referenceMax = 64 // characters

func (b *PaymentBody) checkDesk(f *problem.FieldErrors) {
	if rest.StringValue(b.Provider) != order.Desk {
		if b.Method != "" || b.Reference != "" || b.Reason != "" {
			f.Add("/provider", "Only the provider desk takes method, reference and reason. For a payment in your own shop, "+
				"name one of the node's external_providers.")
		}
		return
	}
	if !slices.Contains(deskMethods, b.Method) {
		f.Add("/method", "Must be cash, card, invoice or free.")
	}
	if b.Reference.Length() > referenceMax || strings.ContainsFunc(string(b.Reference), unicode.IsControl) {
		f.Add("/reference", "Must be one line of at most %d characters.", referenceMax)
	}
	if b.Reason.Length() > rest.ReasonMax {
		f.Add("/reason", "Must have at most %d characters.", rest.ReasonMax)
	}
}

// payAtDesk records a payment that a staff member, identified by the API key, has taken at the box office. It rejects
// requests from buyers, for which the key is nil.
func (s *Server) payAtDesk(w http.ResponseWriter, r *http.Request, o *ledger.Order, key *rest.Key, body *PaymentBody,
	request uuid.UUID, dry bool) error {
	if key == nil {
		return problem.New(problem.Forbidden, "Box office payments require an API key with the role box_office.")
	}
	pay, replay, err := s.Orders.PayAtDesk(r.Context(), o, request,
		ledger.Taking{Person: key.Person, Method: body.Method, Reference: body.Reference.String()}, dry)
	switch {
	case errors.Is(err, order.ErrKeyReused):
		return problem.New(problem.KeyReused, "This key was used for a different payment of the order.")
	case err != nil:
		return err
	case replay:
		rest.MarkReplayed(w)
	case !dry:
		s.Audit(r, *key, "payment.desk", rest.PrefixOrder+o.ID.String(), rest.WithReason(
			order.DeskMethod(&pay)+", "+money.Format(o.Total, o.Currency)+" "+o.Currency, body.Reason))
		return rest.WriteJSON(w, http.StatusCreated, paymentOf(&pay))
	}
	return rest.WriteJSON(w, http.StatusOK, paymentOf(&pay))
}

func paidAtDesk(o *ledger.Order) bool {
	return slices.ContainsFunc(o.Payments, func(p ledger.Payment) bool { return p.Provider == order.Desk })
}

// requireTill rejects the refund of an order that was paid at the box office unless the key has the box_office scope,
// because the money is paid out of a till.
func (s *Server) requireTill(ctx context.Context, key *rest.Key, id uuid.UUID) error {
	if key != nil && key.HasScope(rest.ScopeBoxOffice) {
		return nil
	}
	o, err := s.Orders.Get(ctx, id)
	if paidAtDesk(&o) {
		return problem.New(problem.Forbidden,
			"The order was paid at the box office, so only the box office can refund it.")
	}
	return err
}
