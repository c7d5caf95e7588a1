package site

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

const someID = "0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11"

// stubAPI starts a server with a fixed response per path and returns its URL. It appends POST requests to sent.
func stubAPI(t *testing.T, docs map[string]string, sent *[]string) string {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Method == http.MethodPost {
			*sent = append(*sent, r.URL.Path+" "+r.Header.Get("X-Wr-Pass")+" "+r.Header.Get("X-Hold-Token")+" "+string(body))
		}
		doc, ok := docs[r.URL.Path]
		if !ok && strings.HasSuffix(r.URL.Path, "/seller") {
			doc = `{"version":0}`
		} else if !ok || strings.Contains(doc, "/problems/") {
			w.WriteHeader(http.StatusConflict)
		}
		_, _ = io.WriteString(w, doc)
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func post(t *testing.T, h http.Handler, path string, fields url.Values) (page string) {
	t.Helper()
	r := httptest.NewRequest(http.MethodPost, path, strings.NewReader(fields.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("X-Wr-Pass", "a-pass")
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	if w.Code != http.StatusOK || w.Header().Get("Cache-Control") != "no-store" {
		t.Errorf("%s: %d %v", path, w.Code, w.Header())
	}
	return w.Body.String()
}

func TestBuyingWithoutJavaScript(t *testing.T) {
	t.Parallel()
	var sent []string
	api := stubAPI(t, map[string]string{
		"/v1/events/aurora/holds": `{"id":"hold_` + someID + `","token":"sh1","expires_in_s":600,"items":[{
			"section_name":"North","row":"1","number":"7","type":"<b>adult","price":{"face":5000,"fee":320,"currency":"EUR"}}]}`,
		"/v1/holds/hold_" + someID + "/order":    `{"id":"ord_` + someID + `","token":"so1","total":5320,"currency":"EUR"}`,
		"/v1/orders/ord_" + someID + "/payments": `{"pay_url":"https://bank.example/1"}`,
	}, &sent)
	h := Handler(Config{Event: "aurora", API: api, Provider: "stripe"})
	for _, path := range []string{"/buy/", "/tickets"} {
		if !strings.Contains(text(t, get(t, h, path).Body), `data-provider="stripe"`) {
			t.Errorf("%s lacks the data-provider attribute", path)
		}
	}
	if page := text(t, get(t, h, "/buy/").Body); !strings.Contains(page, `action="/buy/seats"`) {
		t.Error("/buy/ lacks the seat form")
	}
	page := post(t, h, "/buy/seats", url.Values{"quantity": {"3"}})
	for _, want := range []string{
		"Held for you", "North, row 1, seat 7 · &lt;b&gt;adult", "€53.20", "10 minutes", `value="sh1"`,
	} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing: %s", want, page)
		}
	}
	fields := url.Values{
		"hold": {"hold_" + someID}, "token": {"sh1"}, "key": {someID}, "name": {"Ada"}, "email": {"ada@example.org"},
	}
	if page = post(t, h, "/buy/order", fields); !strings.Contains(page, `href="https://bank.example/1">Pay €53.20`) {
		t.Errorf("the page lacks the payment link: %s", page)
	}
	if len(sent) != 3 || !strings.Contains(sent[0], `a-pass  {"best_available":{"quantity":3}}`) ||
		!strings.Contains(sent[1], `"language":"en"`) || !strings.Contains(sent[2], `"provider":"stripe"`) ||
		!strings.Contains(sent[1], "sh1 ") || !strings.Contains(sent[2], `"return_url":"/paid?order=ord_`+someID) {
		t.Errorf("sent %q", sent)
	}
	fields.Set("hold", "../../admin")
	if page = post(t, h, "/buy/order", fields); !strings.Contains(page, "can’t find your seats") || len(sent) != 3 {
		t.Errorf("%s", page)
	}
}

func TestFormHasFieldPerTicketType(t *testing.T) {
	t.Parallel()
	var sent []string
	h := Handler(Config{Event: "aurora", API: stubAPI(t, map[string]string{
		"/v1/events/aurora":       `{"name":"Aurora","types":["adult","child","<b>"]}`,
		"/v1/events/aurora/holds": `{"type":"/problems/sold-out"}`}, &sent)})
	if page := text(t, get(t, h, "/buy/?lang=de").Body); strings.Count(page, `name="quantity"`) != 3 ||
		!strings.Contains(page, ": Kind</span>") || !strings.Contains(page, ": &lt;b&gt;</span>") {
		t.Errorf("%s", page)
	}
	form := url.Values{"type": {"adult", "child", "<b>"}, "quantity": {"1", "2", ""}, "accessible": {"on"}}
	page := post(t, h, "/buy/seats", form)
	const want = `{"best_available":{"accessible":1,"quantity":3,"types":["adult","child","child"]}}`
	if len(sent) != 1 || !strings.HasSuffix(sent[0], want) || !strings.Contains(page, `"accessible" checked`) {
		t.Errorf("sent %q, and the form came back as %s", sent, page)
	}
	form["quantity"] = []string{"0", "-1", "x"}
	if page = post(t, h, "/buy/seats", form); len(sent) != 1 || !strings.Contains(page, "at least one ticket") {
		t.Errorf("sent %q: %s", sent, page)
	}
}

// The provider redirects buyers to the same URL whether or not they paid, so the page must show the order's actual
// state.
func TestReturnPageShowsOrderState(t *testing.T) {
	t.Parallel()
	const (
		order   = "/v1/orders/ord_" + someID
		atBank  = `"state":"paying","attempt":1,"payments":[{"attempt":1,"state":"created","pay_url":"/bank"}]`
		refused = `"state":"pending_payment","attempt":1,"payments":[{"attempt":1,"state":"failed"}]`
	)
	for _, c := range []struct{ doc, query, heading, offers, omits string }{
		{`"state":"issued"`, "", "Thank you", order + `/tickets.html?lang=en"`, "Pay now"},
		{refused, "", "The bank declined the payment", "Pay now", "tickets.html"},
		{refused + `,"attempts_left":0`, "", "The payment failed", "Release these seats", "Pay now"},
		{atBank, "&payment=cancelled", "You haven’t paid yet", `primary" href="/bank"`, "tickets.html"},
		{`"state":"stuck"`, "", "Confirming your payment", "Check again", "Release these seats"},
		{`"state":"expired"`, "", "Time ran out", `action="/buy/seats"`, "tickets.html"},
		{`"type":"/problems/hold-not-yours","status":403`, "", "We can’t show this order here", "Try the browser", "Pay"},
	} {
		h := Handler(Config{API: stubAPI(t, map[string]string{order: `{"id":"ord_` + someID + `",` + c.doc + `}`}, nil)})
		page := text(t, get(t, h, "/paid?order=ord_"+someID+c.query).Body)
		if !strings.Contains(page, "<h1>"+c.heading) || !strings.Contains(page, c.offers) || strings.Contains(page, c.omits) {
			t.Errorf("%+v: %s", c, page)
		}
		if res := get(t, h, "/paid?order=x"); res.StatusCode != http.StatusNotFound {
			t.Errorf("no order: status %d", res.StatusCode)
		}
	}
}

func TestDemoNoticeOnlyWithSandbox(t *testing.T) {
	t.Parallel()
	for provider, want := range map[string]bool{"": true, "stripe": false} {
		page := text(t, get(t, Handler(Config{Provider: provider}), "/").Body)
		if got := strings.Contains(page, "<p>This is the demo shop"); got != want {
			t.Errorf("provider %q: %t", provider, got)
		}
	}
}

// After an error, the form is shown again with the visitor's input.
func TestErrorsWithoutJavaScript(t *testing.T) {
	t.Parallel()
	for doc, want := range map[string]string{
		`{"type":"/problems/all-held","title":"Held","position":1,"next_ask_s":5}`:  "You’re next.",
		`{"type":"/problems/all-held","title":"Held","position":13,"next_ask_s":5}`: "12 people are ahead of you.",
		`{"type":"/problems/limit-reached","title":"The limit","limit":8}`:          "limit is 8",
		`no JSON /problems/`: "Nothing is lost.",
	} {
		var sent []string
		h := Handler(Config{Event: "aurora", API: stubAPI(t, map[string]string{"/v1/events/aurora/holds": doc}, &sent)})
		page := post(t, h, "/buy/seats", url.Values{"quantity": {"3"}})
		if !strings.Contains(page, want) || !strings.Contains(page, `value="3"`) ||
			!strings.Contains(page, `action="/buy/seats"`) {
			t.Errorf("%s: %q is missing: %s", doc, want, page)
		}
	}
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	page := post(t, Handler(Config{API: gone.URL}), "/buy/seats", url.Values{"quantity": {"2"}})
	if !strings.Contains(page, "Nothing is lost.") {
		t.Errorf("%s", page)
	}
}

func TestFormSendsBillingDetails(t *testing.T) {
	t.Parallel()
	var sent []string
	h := Handler(Config{API: stubAPI(t, map[string]string{"/v1/holds/hold_" + someID + "/order": `{
		"type":"/problems/invalid","errors":[{"pointer":"/buyer/billing/address"}]}`}, &sent)})
	fields := url.Values{"hold": {"hold_" + someID}, "key": {someID}, "name": {"Ada"}, "country": {"UK"}}
	if post(t, h, "/buy/order", fields); strings.Contains(sent[0], "billing") {
		t.Errorf("with only a country: %s", sent[0])
	}
	fields.Set("address", "</textarea>")
	page := post(t, h, "/buy/order", fields)
	if !strings.Contains(sent[1], `"billing":{"name":"Ada","address":"\u003c/textarea\u003e","country":"UK"`) {
		t.Errorf("sent %s", sent[1])
	}
	for _, want := range []string{"shorten the billing address", `class="billing" open`, "&lt;/textarea&gt;</textarea>"} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing: %s", want, page)
		}
	}
}
