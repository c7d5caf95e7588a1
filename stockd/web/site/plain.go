package site

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
)

// plainPage is the data for plain.html, the checkout for browsers without JavaScript. For each submitted form, the
// server makes the API calls that the scripts would make and responds with a full page. It is stateless: each form
// carries the input of the next step.
type plainPage struct {
	view
	Heading, Lead string // translation keys
	Problem       string
	Choose        bool     // show the seat selection form
	form          seatForm // the submitted seat form; if zero, the defaults are shown
	Hold          *holdDoc // if set, show the form for the buyer's details
	Name, Email   string   // the buyer's input, shown again after a validation error
	Billing       billingForm
	Key           string // idempotency key of the order
	Pay, Total    string // URL and formatted amount for the payment link
	Order         string // order ID for the ticket links
	Unpaid        *orderDoc
	Status        int        // of an error page; 0 means 200
	seller        *sellerDoc // if set, it replaces the cached seller
	orderEvent    string     // ID of the event of the order that the page shows
}

const (
	formBytesMax = 16 << 10
	apiTimeout   = 40 * time.Second
)

var (
	holdID  = regexp.MustCompile(`^hold_[0-9a-f-]{36}$`)
	orderID = regexp.MustCompile(`^ord_[0-9a-f-]{36}$`)
)

// createHold handles the seat form by holding the best available seats. On failure it shows the form again with the
// reason.
func (s *shop) createHold(w http.ResponseWriter, r *http.Request, v view) plainPage {
	l := v.Language
	clearCheckout(w, r)
	form := parseSeatForm(r)
	if form.size() == 0 {
		return plainPage{Heading: "buy.need_ticket", Choose: true, form: form}
	}
	page := plainPage{Heading: "plain.held", Hold: &holdDoc{}, Key: uuid.NewString()}
	problem := s.callAPI(w, r, "/v1/events/"+v.Event+"/holds", uuid.NewString(), "", form.body(), page.Hold)
	if problem != nil {
		page = plainPage{Heading: "site.failed", Problem: problem.text(l), Choose: true, form: form}
		if problem.Position > 0 {
			page.Heading, page.Lead = "plain.all_held", "plain.keep_trying"
		}
		return page
	}
	page.seller = new(s.checkoutSeller(r, v))
	return page
}

// createOrder handles the buyer's form by creating the order and starting its payment.
func (s *shop) createOrder(w http.ResponseWriter, r *http.Request, v view) plainPage {
	l := v.Language
	var order orderDoc
	hold := &holdDoc{ID: r.PostFormValue("hold"), Token: r.PostFormValue("token")}
	if !holdID.MatchString(hold.ID) {
		return plainPage{Heading: "site.failed", Lead: "plain.no_hold", Choose: true}
	}
	name, email := r.PostFormValue("name"), r.PostFormValue("email")
	buyer, billing := map[string]any{"name": name, "email": email, "language": string(l)}, parseBillingForm(r)
	if billing.Given() {
		buyer["billing"] = billing.orNamed(name)
	}
	body := map[string]any{"buyer": buyer}
	seller := s.checkoutSeller(r, v)
	problem := addConsent(r, seller, body)
	sent := problem == nil
	if sent {
		problem = s.callAPI(w, r, "/v1/holds/"+hold.ID+"/order", r.PostFormValue("key"), hold.Token, body, &order)
	}
	if problem != nil && (!sent || len(problem.Errors) > 0 || problem.Type == consentRequired) {
		return plainPage{Heading: "plain.held", Problem: problem.text(l), Hold: hold, Name: name, Email: email,
			Billing: billing, Key: uuid.NewString(), seller: s.newerSeller(r, v.Event, seller, problem.Version)}
	}
	if problem != nil {
		return plainPage{Heading: "site.failed", Problem: problem.text(l), Choose: true}
	}
	return s.startPayment(w, r, l, order)
}

// notFoundPage returns the 404 page.
func notFoundPage() plainPage {
	return plainPage{Heading: "plain.missing", Lead: "plain.missing_lead", Status: http.StatusNotFound}
}

// serveError responds with the 404 page for errNotFound, and otherwise asks the visitor to retry.
func (s *shop) serveError(w http.ResponseWriter, r *http.Request, err error) {
	page, e := notFoundPage(), noEvent
	if !errors.Is(err, errNotFound) {
		page = plainPage{Heading: "site.failed", Lead: "list.unavailable", Status: http.StatusServiceUnavailable}
		w.Header().Set("Retry-After", "5")
	}
	if !s.cfg.AllEvents {
		e = s.homeEvent(r.Context())
	}
	page.view = s.newView(e, pickLanguage(w, r))
	page.serve(w)
}

// callAPI calls the API on a visitor's behalf, decodes the response and forwards its cookies. It sends a POST with the
// given idempotency key, or a GET if the key is empty. It retries for up to apiTimeout while responses specify a retry
// delay. It returns nil on success.
func (s *shop) callAPI(w http.ResponseWriter, r *http.Request, path, key, token string, body, into any) *problemDoc {
	ctx, cancel := context.WithTimeout(r.Context(), apiTimeout)
	defer cancel()
	unavailable := &problemDoc{Type: "/problems/internal"}
	payload, err := json.Marshal(body)
	if err != nil {
		return unavailable
	}
	for {
		res, err := s.api.do(ctx, apiRequest{path, key, visitorHeader(r, token), payload})
		if err != nil {
			return unavailable
		}
		if res.status/100 == 2 {
			forwardCookies(w, res.header)
			if json.Unmarshal(res.body, into) != nil {
				return unavailable
			}
			return nil
		}
		wait, err := strconv.Atoi(res.header.Get(retryHeader))
		if err != nil {
			problem := &problemDoc{}
			if json.Unmarshal(res.body, problem) != nil || problem.Type == "" || res.status >= http.StatusInternalServerError {
				return unavailable
			}
			return problem
		}
		select {
		case <-time.After(time.Duration(wait) * time.Millisecond):
		case <-ctx.Done():
			return unavailable
		}
	}
}

// forwardCookies copies the API's cookies to the response. It also sets an order's cookie for the path /paid, whose
// handler reads the order.
func forwardCookies(w http.ResponseWriter, from http.Header) {
	for _, line := range from.Values("Set-Cookie") {
		w.Header().Add("Set-Cookie", line)
		if c, err := http.ParseSetCookie(line); err == nil && strings.HasPrefix(c.Name, "order_") {
			c.Path, c.MaxAge = "/paid", min(c.MaxAge, int(paidCookieTTL/time.Second))
			http.SetCookie(w, c)
		}
	}
}

// visitorHeader returns the headers of an API request, with the visitor's cookies, pass and forwarding headers.
func visitorHeader(r *http.Request, token string) http.Header {
	header := http.Header{"Content-Type": {"application/json"}}
	for _, name := range []string{"Cookie", "X-Wr-Pass", "X-Forwarded-For", "X-Forwarded-Proto"} {
		if value := r.Header.Get(name); value != "" {
			header.Set(name, value)
		}
	}
	if code := strings.Join(strings.Fields(r.PostFormValue("code")), ""); code != "" {
		header.Set("X-Sale-Code", code)
	}
	if token != "" {
		header.Set("X-Hold-Token", token)
		header.Set("X-Order-Token", token)
	}
	return header
}

// plainHandler returns a handler for one step of the checkout without JavaScript. The handler limits the request's
// size, calls the step function and renders the resulting page.
func (s *shop) plainHandler(step func(http.ResponseWriter, *http.Request, view) plainPage) eventHandler {
	return func(w http.ResponseWriter, r *http.Request, e *event) {
		r.Body = http.MaxBytesReader(w, r.Body, formBytesMax)
		v := s.newView(e, pickLanguage(w, r))
		page := step(w, r, v)
		if s.cfg.AllEvents && page.orderEvent != "" {
			v = s.newView(s.eventOrNone(r.Context(), page.orderEvent), v.Language)
			page.Choose = page.Choose && v.Event != ""
		}
		if page.view = v; page.seller != nil {
			page.About.Seller = *page.seller
		}
		page.serve(w)
	}
}

func (p plainPage) serve(w http.ResponseWriter) {
	body := must(render("plain.html", p.Language, p))
	setPolicies(w.Header(), "no-store")
	w.Header().Set("Content-Type", contentTypes[".html"])
	w.WriteHeader(cmp.Or(p.Status, http.StatusOK))
	_, _ = w.Write(body) // fails only if the client disconnected
}
