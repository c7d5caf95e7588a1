package site

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"html/template"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
	"golang.org/x/text/currency"
)

// plain sells to browsers without JavaScript. It answers each form with a whole page and makes the API calls of the
// shop's scripts itself. It stores nothing: each form has what the next step needs.
type plain struct {
	cfg       Config
	templates *template.Template
	client    http.Client
}

// plainPage is the data of plain.html.
type plainPage struct {
	Config
	Heading, Text string
	Quantity      int    // the number in the form to choose seats
	Hold          *held  // for the form with the buyer's name
	Key           string // idempotency key of the order
	Pay, Total    string // for the link to the payment
	Tickets       string // link to the tickets
}

// held is a hold in the API's format.
type held struct {
	ID      string `json:"id"`
	Token   string `json:"token"`
	Expires int    `json:"expires_in_s"`
	Items   []struct {
		Section string `json:"section_name"`
		Row     string `json:"row"`
		Number  string `json:"number"`
		Type    string `json:"type"`
		Price   price  `json:"price"`
	} `json:"items"`
}

type price struct {
	Face     int64  `json:"face"`
	Fee      int64  `json:"fee"`
	Tax      int64  `json:"tax"`
	Currency string `json:"currency"`
}

func (p price) String() string { return amount(p.Face+p.Fee+p.Tax, p.Currency) }

// Minutes returns the minutes that are left to pay, at least 1.
func (h *held) Minutes() int { return max(1, h.Expires/60) }

// amount formats minor units: 53.20 EUR.
func amount(minor int64, code string) string {
	digits := 2
	if unit, err := currency.ParseISO(code); err == nil {
		digits, _ = currency.Standard.Rounding(unit)
	}
	text := fmt.Sprintf("%0*d", digits+1, minor)
	if digits > 0 {
		text = text[:len(text)-digits] + "." + text[len(text)-digits:]
	}
	return text + " " + code
}

// refusal is a problem document of the API.
type refusal struct {
	Type     string `json:"type"`
	Title    string `json:"title"`
	Detail   string `json:"detail"`
	Position int    `json:"position"`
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
func (p *plain) hold(w http.ResponseWriter, r *http.Request) {
	n, err := strconv.Atoi(r.PostFormValue("quantity"))
	if err != nil || n < 1 || n > plainMost {
		n = 2
	}
	wish := map[string]any{"best_available": map[string]any{"quantity": n}}
	page := plainPage{Heading: "Held for you", Quantity: n, Hold: &held{}, Key: uuid.NewString()}
	if no := p.call(w, r, "/v1/events/"+p.cfg.Event+"/holds", uuid.NewString(), "", wish, page.Hold); no != nil {
		page.Hold, page.Heading, page.Text = nil, no.Title, no.Detail
		if no.Position > 0 {
			page.Heading = "Other people are holding all matching seats"
			page.Text = "You’re next. Seats that come back go to those who keep trying, in the order of the waiting room."
			if others := no.Position - 1; others > 0 {
				page.Text = fmt.Sprintf("%d who keep trying come before you. Try again every few seconds: after half a minute "+
					"you lose your place.", others)
			}
		}
	}
	p.answer(w, page)
}

// order opens the order and starts the payment.
func (p *plain) order(w http.ResponseWriter, r *http.Request) {
	var order struct {
		ID       string `json:"id"`
		Token    string `json:"token"`
		Total    int64  `json:"total"`
		Currency string `json:"currency"`
	}
	var payment struct {
		URL string `json:"pay_url"`
	}
	if !holdID.MatchString(r.PostFormValue("hold")) {
		p.answer(w, plainPage{Heading: "There is no such hold", Text: "Choose your seats again.", Quantity: 2})
		return
	}
	buyer := map[string]any{"buyer": map[string]string{"name": r.PostFormValue("name"), "email": r.PostFormValue("email")}}
	no := p.call(w, r, "/v1/holds/"+r.PostFormValue("hold")+"/order", r.PostFormValue("key"),
		r.PostFormValue("token"), buyer, &order)
	if no == nil {
		back := map[string]string{"provider": "sandbox", "return_url": "/paid?order=" + order.ID}
		no = p.call(w, r, "/v1/orders/"+order.ID+"/payments", uuid.NewString(), order.Token, back, &payment)
	}
	if no != nil {
		p.answer(w, plainPage{Heading: no.Title, Text: no.Detail, Quantity: 2})
		return
	}
	p.answer(w, plainPage{Heading: "Almost done", Pay: cmp.Or(payment.URL, "/paid?order="+order.ID),
		Total: amount(order.Total, order.Currency)})
}

// paid is the page to which the payment provider sends buyers back.
func (p *plain) paid(w http.ResponseWriter, r *http.Request) {
	id := r.URL.Query().Get("order")
	page := plainPage{Heading: "Thank you", Text: "Your tickets are ready a few seconds after the payment."}
	switch {
	case !orderID.MatchString(id):
		page.Heading, page.Text = "There is no such order", "Open the address that the bank has led you to."
	case r.URL.Query().Get("payment") == "cancelled":
		page.Heading = "You haven’t paid"
		page.Text = "Your seats stay yours for some minutes: go back to your details, and continue from there."
	default:
		page.Tickets = "/v1/orders/" + id + "/tickets.html"
	}
	p.answer(w, page)
}

// call makes an API call for a visitor and passes the API's cookies on. It retries with the same key as long as the
// API asks for it, within plainWithin.
func (p *plain) call(w http.ResponseWriter, r *http.Request, path, key, token string, body, into any) *refusal {
	ctx, cancel := context.WithTimeout(r.Context(), plainWithin)
	defer cancel()
	away := &refusal{Title: "That didn’t work", Detail: "Nothing is lost. Please try again in a moment."}
	sent, err := json.Marshal(body)
	if err != nil {
		return away
	}
	for {
		status, header, text, err := p.send(ctx, r, path, key, token, sent)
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
			if json.Unmarshal(text, no) != nil || no.Title == "" || status >= http.StatusInternalServerError {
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
func (p *plain) send(ctx context.Context, r *http.Request, path, key, token string, body []byte) (
	status int, header http.Header, text []byte, err error,
) {
	out, err := http.NewRequestWithContext(ctx, http.MethodPost, p.cfg.API+path, bytes.NewReader(body))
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
	answer, err := p.client.Do(out)
	if err != nil {
		return 0, nil, nil, err
	}
	defer answer.Body.Close()
	text, err = io.ReadAll(io.LimitReader(answer.Body, 1<<20))
	return answer.StatusCode, answer.Header, text, err
}

func (p *plain) answer(w http.ResponseWriter, page plainPage) {
	page.Config = p.cfg
	var b bytes.Buffer
	if err := p.templates.ExecuteTemplate(&b, "plain.html", page); err != nil {
		http.Error(w, "the page cannot be rendered", http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Security-Policy", csp)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Type", contentTypes[".html"])
	_, _ = w.Write(b.Bytes()) // the client has gone
}

// form limits the size of a request.
func form(serve http.HandlerFunc) http.Handler {
	return http.MaxBytesHandler(serve, plainBody)
}
