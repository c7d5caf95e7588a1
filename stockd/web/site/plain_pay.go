package site

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/locale"
)

const (
	// paidCookieTTL is the lifetime of the cookie that lets the /paid page read an order. Ticket links use the order's
	// original cookie, and keep working for as long as that one is valid.
	paidCookieTTL = 7 * 24 * time.Hour
	// webhookWait is how long the /paid page polls the order. A buyer often returns before the payment provider's webhook
	// arrives.
	webhookWait       = 5 * time.Second
	orderPollInterval = 500 * time.Millisecond
)

// orderDoc holds the payment-related fields of an order from the API.
type orderDoc struct {
	ID           string `json:"id"`
	Token        string `json:"token"`
	Event        string `json:"event"`
	State        string `json:"state"`
	Total        int64  `json:"total"`
	Currency     string `json:"currency"`
	Attempt      int    `json:"attempt"`
	AttemptsLeft *int   `json:"attempts_left"`
	Payments     []struct {
		Attempt int    `json:"attempt"`
		State   string `json:"state"`
		URL     string `json:"pay_url"`
	} `json:"payments"`

	Waits bool `json:"-"` // the provider's confirmation is pending
}

// payment returns the state and URL of the latest payment attempt.
func (o *orderDoc) payment() (state, url string) {
	for _, p := range o.Payments {
		if p.Attempt == o.Attempt {
			return p.State, p.URL
		}
	}
	return "", ""
}

// Bank returns the URL of the provider's page for the open payment, or "" if there is none.
func (o *orderDoc) Bank() string {
	if state, url := o.payment(); state == "created" && o.State == "paying" {
		return url
	}
	return ""
}

// Payable reports whether a payment may be started.
func (o *orderDoc) Payable() bool {
	return o.State == "pending_payment" && (o.AttemptsLeft == nil || *o.AttemptsLeft > 0)
}

// startPayment starts a payment and returns a page that links to it. A redirect would not work, because the CSP's
// form-action blocks other origins.
func (s *shop) startPayment(w http.ResponseWriter, r *http.Request, l locale.Language, order orderDoc) plainPage {
	var payment struct {
		URL string `json:"pay_url"`
	}
	returnURL := "/paid?order=" + order.ID
	body := map[string]string{"provider": s.cfg.Provider, "return_url": returnURL}
	problem := s.callAPI(w, r, "/v1/orders/"+order.ID+"/payments", uuid.NewString(), order.Token, body, &payment)
	if problem != nil {
		return plainPage{Heading: "site.failed", Problem: problem.text(l), Unpaid: &order}
	}
	beginCheckout(w, order.ID)
	return plainPage{Heading: "plain.almost", Pay: cmp.Or(payment.URL, returnURL),
		Total: l.Money(order.Total, order.Currency)}
}

// readOrder fetches the order whose ID is in the query string. On failure it returns an error page.
func (s *shop) readOrder(
	w http.ResponseWriter, r *http.Request, l locale.Language,
) (order orderDoc, failed *plainPage) {
	id := r.URL.Query().Get("order")
	if !orderID.MatchString(id) {
		return order, new(notFoundPage())
	}
	switch problem := s.callAPI(w, r, "/v1/orders/"+id, "", "", nil, &order); {
	case problem == nil:
		return order, nil
	case slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound}, problem.Status):
		return order, &plainPage{Heading: "find.foreign", Lead: "find.elsewhere"}
	default:
		return order, &plainPage{Heading: "site.failed", Problem: problem.text(l)}
	}
}

// paymentReturn handles GET /paid, where the provider redirects buyers regardless of the payment's outcome.
func (s *shop) paymentReturn(w http.ResponseWriter, r *http.Request, v view) plainPage {
	cancelled := r.URL.Query().Get("payment") == "cancelled"
	for timeout := time.After(webhookWait); ; {
		order, failed := s.readOrder(w, r, v.Language)
		if failed != nil {
			return *failed
		}
		if order.State != "paying" || cancelled {
			return s.finish(w, r, &order, cancelled).of(&order)
		}
		select {
		case <-time.After(orderPollInterval):
			continue
		case <-timeout:
		case <-r.Context().Done():
		}
		return order.page(false).of(&order)
	}
}

// payOrRelease handles POST /paid. It starts another payment attempt, or cancels the order to release its seats.
func (s *shop) payOrRelease(w http.ResponseWriter, r *http.Request, v view) plainPage {
	l := v.Language
	order, failed := s.readOrder(w, r, l)
	switch do := r.PostFormValue("do"); {
	case failed != nil:
		return *failed
	case do == "pay" && order.Payable():
		return s.startPayment(w, r, l, order).of(&order)
	case do == "release" && (order.State == "pending_payment" || order.State == "paying"):
		body := map[string]bool{"stop_payment": true}
		if problem := s.callAPI(w, r, "/v1/orders/"+order.ID+"/cancel", uuid.NewString(), "", body, &order); problem != nil {
			return plainPage{Heading: "site.failed", Problem: problem.text(l), Unpaid: &order}.of(&order)
		}
	}
	return s.finish(w, r, &order, true).of(&order)
}

// of returns the page with the name and links of the order's event.
func (p plainPage) of(o *orderDoc) plainPage {
	p.orderEvent = o.Event
	return p
}

// finish returns the order's page and, if the order is paid, frees the buyer's waiting room slot.
func (s *shop) finish(w http.ResponseWriter, r *http.Request, o *orderDoc, cancelled bool) plainPage {
	if o.State == "paid" || o.State == "issued" {
		s.completeCheckout(w, r, o)
	}
	return o.page(cancelled)
}

// page returns the page for the order's state. The cancelled parameter is true if the buyer left the provider's page
// without paying.
func (o *orderDoc) page(cancelled bool) plainPage {
	switch payment, _ := o.payment(); o.State {
	case "paid", "issued":
		return plainPage{Heading: "plain.thanks", Lead: "plain.ready", Order: o.ID}
	case "pending_payment":
		switch {
		case !o.Payable():
			return plainPage{Heading: "order.failed", Lead: "problem.too-many-attempts", Unpaid: o}
		case payment == "failed":
			return plainPage{Heading: "order.declined", Lead: "order.not_charged", Unpaid: o}
		}
		return plainPage{Heading: "order.unpaid", Unpaid: o}
	case "expired":
		return plainPage{Heading: "order.expired", Lead: "order.expired_lead", Choose: true}
	case "cancelled":
		return plainPage{Heading: "order.cancelled", Lead: "order.cancelled_lead", Choose: true}
	case "refunding":
		return plainPage{Heading: "order.refunding", Lead: "order.refund_lead"}
	case "refunded":
		return plainPage{Heading: "order.refunded", Lead: "order.refund_lead"}
	case "disputed":
		return plainPage{Heading: "order.disputed", Lead: "order.disputed_lead"}
	}
	if cancelled && o.Bank() != "" {
		return plainPage{Heading: "order.unpaid", Unpaid: o}
	}
	o.Waits = true
	if o.Bank() != "" {
		return plainPage{Heading: "order.waiting", Lead: "order.waiting_lead", Unpaid: o}
	}
	return plainPage{Heading: "order.confirming", Lead: "order.stuck_lead", Unpaid: o}
}
