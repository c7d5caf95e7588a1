package site

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/locale"
)

// plainPage is the data of plain.html, which sells to browsers without JavaScript. The shop answers each form with a
// whole page and makes the API calls of its scripts itself. It stores nothing: each form has what the next step needs.
type plainPage struct {
	view
	Heading, Lead string // keys of texts
	Problem       string
	Quantity      int    // the number in the form to choose seats
	Hold          *held  // for the form with the buyer's name
	Name, Email   string // the buyer's input, after a mistake in it
	Key           string // idempotency key of the order
	Pay, Total    string // for the link to the payment
	Order         string // for the links to the tickets
	Missing       bool   // the status is 404
}

const (
	plainMost   = 8 // tickets to choose from
	plainBody   = 16 << 10
	plainWithin = 40 * time.Second
)

var (
	holdID  = regexp.MustCompile(`^hold_[0-9a-f-]{36}$`)
	orderID = regexp.MustCompile(`^ord_[0-9a-f-]{36}$`)
)

// hold holds the best seats. If there are none, the page says how to go on.
func (s *shop) hold(w http.ResponseWriter, r *http.Request, l locale.Language) plainPage {
	n, err := strconv.Atoi(r.PostFormValue("quantity"))
	if err != nil || n < 1 || n > plainMost {
		n = 2
	}
	wish := map[string]any{"best_available": map[string]any{"quantity": n}}
	page := plainPage{Heading: "plain.held", Quantity: n, Hold: &held{}, Key: uuid.NewString()}
	if no := s.call(w, r, "/v1/events/"+s.cfg.Event+"/holds", uuid.NewString(), "", wish, page.Hold); no != nil {
		page.Hold, page.Heading, page.Problem = nil, "site.failed", no.text(l)
		if no.Position > 0 {
			page.Heading, page.Lead = "plain.all_held", "plain.keep_trying"
		}
	}
	return page
}

// order opens the order and starts the payment.
func (s *shop) order(w http.ResponseWriter, r *http.Request, l locale.Language) plainPage {
	var order struct {
		ID       string `json:"id"`
		Token    string `json:"token"`
		Total    int64  `json:"total"`
		Currency string `json:"currency"`
	}
	var payment struct {
		URL string `json:"pay_url"`
	}
	hold := &held{ID: r.PostFormValue("hold"), Token: r.PostFormValue("token")}
	if !holdID.MatchString(hold.ID) {
		return plainPage{Heading: "site.failed", Lead: "plain.no_hold", Quantity: 2}
	}
	name, email := r.PostFormValue("name"), r.PostFormValue("email")
	buyer := map[string]any{"buyer": map[string]string{"name": name, "email": email, "language": string(l)}}
	no := s.call(w, r, "/v1/holds/"+hold.ID+"/order", r.PostFormValue("key"), hold.Token, buyer, &order)
	if no != nil && len(no.Errors) > 0 {
		return plainPage{Heading: "plain.held", Problem: no.text(l), Hold: hold, Name: name, Email: email,
			Key: uuid.NewString()}
	}
	if no == nil {
		back := map[string]string{"provider": s.cfg.Provider, "return_url": "/paid?order=" + order.ID}
		no = s.call(w, r, "/v1/orders/"+order.ID+"/payments", uuid.NewString(), order.Token, back, &payment)
	}
	if no != nil {
		return plainPage{Heading: "site.failed", Problem: no.text(l), Quantity: 2}
	}
	return plainPage{Heading: "plain.almost", Pay: cmp.Or(payment.URL, "/paid?order="+order.ID),
		Total: l.Money(order.Total, order.Currency)}
}

// paid is the page to which the payment provider sends buyers back.
func paid(w http.ResponseWriter, r *http.Request, l locale.Language) plainPage {
	id := r.URL.Query().Get("order")
	switch {
	case !orderID.MatchString(id):
		return missing(w, r, l)
	case r.URL.Query().Get("payment") == "cancelled":
		return plainPage{Heading: "plain.unpaid", Lead: "plain.go_back"}
	}
	return plainPage{Heading: "plain.thanks", Lead: "plain.ready", Order: id}
}

// missing is the page for unknown addresses.
func missing(http.ResponseWriter, *http.Request, locale.Language) plainPage {
	return plainPage{Heading: "plain.missing", Lead: "plain.missing_lead", Missing: true}
}

// call makes an API call for a visitor and passes the API's cookies on. It retries with the same key as long as the
// API asks for it, within plainWithin.
func (s *shop) call(w http.ResponseWriter, r *http.Request, path, key, token string, body, into any) *refusal {
	ctx, cancel := context.WithTimeout(r.Context(), plainWithin)
	defer cancel()
	away := &refusal{Type: "/problems/internal"}
	sent, err := json.Marshal(body)
	if err != nil {
		return away
	}
	for {
		status, header, text, err := s.send(ctx, r, path, key, token, sent)
		if err != nil {
			return away
		}
		if status/100 == 2 {
			for _, cookie := range header.Values("Set-Cookie") {
				w.Header().Add("Set-Cookie", cookie)
			}
			if json.Unmarshal(text, into) != nil {
				return away
			}
			return nil
		}
		wait, err := strconv.Atoi(header.Get("X-Stockd-Retry-After-Ms"))
		if err != nil {
			no := &refusal{}
			if json.Unmarshal(text, no) != nil || no.Type == "" || status >= http.StatusInternalServerError {
				return away
			}
			return no
		}
		select {
		case <-time.After(time.Duration(wait) * time.Millisecond):
		case <-ctx.Done():
			return away
		}
	}
}

// send makes one API call for a visitor.
func (s *shop) send(ctx context.Context, r *http.Request, path, key, token string, body []byte) (
	status int, header http.Header, text []byte, err error,
) {
	out, err := http.NewRequestWithContext(ctx, http.MethodPost, s.cfg.API+path, bytes.NewReader(body))
	if err != nil {
		return 0, nil, nil, err
	}
	out.Header = http.Header{"Content-Type": {"application/json"}, "Idempotency-Key": {key}}
	for _, name := range []string{"X-Wr-Pass", "X-Forwarded-For", "X-Forwarded-Proto"} {
		if value := r.Header.Get(name); value != "" {
			out.Header.Set(name, value)
		}
	}
	if code := strings.Join(strings.Fields(r.PostFormValue("code")), ""); code != "" {
		out.Header.Set("X-Sale-Code", code)
	}
	if token != "" {
		out.Header.Set("X-Hold-Token", token)
		out.Header.Set("X-Order-Token", token)
	}
	answer, err := s.client.Do(out)
	if err != nil {
		return 0, nil, nil, err
	}
	defer answer.Body.Close()
	text, err = io.ReadAll(io.LimitReader(answer.Body, answerMax))
	return answer.StatusCode, answer.Header, text, err
}

// plain serves the page that step returns, and limits the size of the request.
func (s *shop) plain(step func(http.ResponseWriter, *http.Request, locale.Language) plainPage) http.Handler {
	return http.MaxBytesHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		l := pickLanguage(w, r)
		page := step(w, r, l)
		page.view = s.current(r.Context()).view
		page.Language = l
		body := must(render("plain.html", l, page))
		setPolicies(w.Header(), "no-store")
		w.Header().Set("Content-Type", contentTypes[".html"])
		if page.Missing {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = w.Write(body) // the client has gone
	}), plainBody)
}
