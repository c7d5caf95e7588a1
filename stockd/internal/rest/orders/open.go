package orders

import (
	"net/http"
	"net/mail"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// OrderBody is the body of a request that opens an order.
type OrderBody struct {
	Buyer *struct {
		Name     *rest.Text   `json:"name,omitempty"`
		Email    *string      `json:"email,omitempty"`
		Language *string      `json:"language,omitempty"`
		Billing  *BillingBody `json:"billing,omitempty"`
	} `json:"buyer,omitempty"`
	Consent   *ConsentBody      `json:"consent,omitempty"`
	Reference *string           `json:"reference,omitempty"`
	Metadata  map[string]string `json:"metadata,omitempty"`
}

// check validates the body, which is at the given JSON pointer, and returns its annotations. It adds errors to f.
func (b *OrderBody) check(f *problem.FieldErrors, at string) order.Annotations {
	if b.Buyer != nil {
		if rest.ValueOr(b.Buyer.Name, "").Length() > rest.NameMax {
			f.Add(at+"/buyer/name", "Must have at most %d characters.", rest.NameMax)
		}
		if email := rest.StringValue(b.Buyer.Email); email != "" {
			if a, err := mail.ParseAddress(email); err != nil || a.Address != email || len(email) > 254 {
				f.Add(at+"/buyer/email", "This is not an e-mail address.")
			}
		}
		b.Buyer.Billing.check(f, at+"/buyer/billing")
	}
	return rest.CheckAnnotations(f, at, b.Reference, b.Metadata)
}

// openRequest returns the request to open an order on a hold. whole points to the request's body, which contains
// details.
func (s *Server) openRequest(r *http.Request, ev *rest.Event, view stock.HoldView, details *OrderBody,
	operation string, whole any) (open order.OpenRequest, err error) {
	open = order.OpenRequest{Hold: view, Lines: ev.OrderLines(view.Seats), Currency: ev.Currency, ClientIP: s.ClientIP(r)}
	if b := details.Buyer; b != nil {
		open.Name, open.Email = rest.ValueOr(b.Name, "").String(), rest.StringValue(b.Email)
		open.Billing = b.Billing.details()
		open.Language = string(locale.Match(rest.StringValue(b.Language), r.Header.Get("Accept-Language")))
		b.Language = nil // not fingerprinted, because a retry may come from a page in another language
	}
	open.Request, err = rest.IdempotentRequest(r, rest.HoldScope(view.ID), operation, view.ID.String(), whole)
	open.ID = stock.NewCoordinatedID(stock.CoordinatorOf(view.ID), open.Request.Scope, open.Request.Key, "order")
	return open, err
}

// readOpenRequest reads the request to open an order. It stores a reference and metadata on the hold, from which the
// order copies them.
func (s *Server) readOpenRequest(w http.ResponseWriter, r *http.Request, key *rest.Key, ev *rest.Event,
	view stock.HoldView) (open order.OpenRequest, err error) {
	var body OrderBody
	if err := rest.DecodeBody(w, r, &body, true); err != nil {
		return open, err
	}
	var f problem.FieldErrors
	annotations := body.check(&f, "")
	if len(f) > 0 {
		return open, problem.Validation(f...)
	}
	if open, err = s.openRequest(r, ev, view, &body, "order.open", &body); err != nil {
		return open, err
	}
	if body.Consent == nil {
		err = s.allowWithoutConsent(r, key, ev, &view)
	} else {
		open.Consent, err = s.checkConsent(r, ev, &view, body.Consent, "/consent")
	}
	if err != nil {
		return open, err
	}
	_, hasKey := rest.BearerToken(r)
	open.Brief = !hasKey // only the ledger has the hold's annotations
	if annotations.IsZero() {
		return open, nil
	}
	if may, err := s.MayAnnotate(r, key, ev); err != nil {
		return open, err
	} else if !may {
		return open, rest.AnnotationsNeedKey()
	}
	return open, s.OwnShop.AnnotateHold(r.Context(), view.ID, annotations)
}

// OpenOrder handles POST /v1/holds/{id}/order.
func (s *Server) OpenOrder(w http.ResponseWriter, r *http.Request) error {
	view, ev, key, err := s.FindHold(r)
	if err != nil {
		return err
	}
	open, err := s.readOpenRequest(w, r, key, ev, view)
	if err != nil {
		return err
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
	if doc.Annotations, err = s.visibleAnnotations(r, key, ev, &o); err != nil {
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
