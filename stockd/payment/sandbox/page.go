package sandbox

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/locale"
	"ticketrush/stockd/order"
	"ticketrush/stockd/payment/paypage"
)

// Handler serves the pay page: GET shows it, POST says what happens, by the form field or JSON member "action". A form
// is answered with a redirect to the shop, JSON with the payment's state.
func (s *Provider) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /sandbox/paypage.css", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/css; charset=utf-8")
		w.Header().Set("Cache-Control", "public, max-age=3600")
		w.Write(paypage.Stylesheet)
	})
	mux.HandleFunc("GET /sandbox/pay/{ref}", s.show)
	mux.HandleFunc("POST /sandbox/pay/{ref}", s.act)
	return mux
}

func (s *Provider) show(w http.ResponseWriter, r *http.Request) {
	p, err := s.ledger.SandboxGet(r.Context(), r.PathValue("ref"))
	if err != nil {
		fail(w, r, err, false)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Security-Policy", paypage.CSP)
	cancelURL := p.ReturnUrl
	if cancelURL != "" {
		cancelURL = order.Intent{ReturnURL: p.ReturnUrl}.CancelURL()
	}
	_ = paypage.Render(w, paypage.Data{ // the client is gone: nobody is left to tell
		Language: locale.Of(r), CancelURL: cancelURL,
		Payment: p.Ref, Order: order.Number(p.OrderID), Amount: p.Amount,
		Currency: p.Currency, ReturnURL: p.ReturnUrl, State: p.State, Dispute: p.Dispute, Refunds: p.Refunds,
		Refunded: p.Refunded, Last: r.URL.Query().Has("last"),
	})
}

func (s *Provider) act(w http.ResponseWriter, r *http.Request) {
	asJSON := strings.HasPrefix(r.Header.Get("Content-Type"), "application/json")
	action, err := readAction(r, asJSON)
	if err != nil {
		fail(w, r, err, asJSON)
		return
	}
	p, err := s.apply(r.Context(), r.PathValue("ref"), action, time.Now())
	if err != nil {
		fail(w, r, err, asJSON)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	if asJSON {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]string{"payment": p.Ref, "state": p.State, "return_url": p.ReturnUrl})
		return
	}
	if paypage.Bank(action) { // the shop has nothing to do with it: the visitor stays at the bank
		http.Redirect(w, r, r.URL.Path, http.StatusSeeOther)
		return
	}
	http.Redirect(w, r, returnTo(p.ReturnUrl), http.StatusSeeOther)
}

// returnTo is a path of our own site; anything else would be an open redirect.
func returnTo(url string) string {
	if !strings.HasPrefix(url, "/") || strings.HasPrefix(url, "//") || strings.ContainsAny(url, "\\\t\r\n") {
		return "/"
	}
	return url
}

func readAction(r *http.Request, asJSON bool) (string, error) {
	if !asJSON {
		return r.PostFormValue("action"), nil
	}
	var body struct {
		Action string `json:"action"`
	}
	if err := json.NewDecoder(io.LimitReader(r.Body, 4<<10)).Decode(&body); err != nil {
		return "", fmt.Errorf(`%w: the body is not {"action": "…"}: %w`, errAction, err)
	}
	return body.Action, nil
}

// fail tells a person by a page and a program by a line of text what was wrong and what to do.
func fail(w http.ResponseWriter, r *http.Request, err error, asJSON bool) {
	page := paypage.Data{Language: locale.Of(r), Trouble: paypage.TroubleAway}
	status, detail := http.StatusServiceUnavailable, ""
	switch {
	case errors.Is(err, ledger.ErrNotFound):
		status, page.Trouble = http.StatusNotFound, paypage.TroubleUnknown
	case errors.Is(err, errAction):
		status, page.Trouble, detail = http.StatusBadRequest, paypage.TroubleRefused, err.Error()
	default:
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("Cache-Control", "no-store")
	if asJSON {
		http.Error(w, page.Text(page.Trouble)+": "+cmp.Or(detail, page.Remedy()), status)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", paypage.CSP)
	w.WriteHeader(status)
	_ = paypage.Render(w, page) // the client is gone: nobody is left to tell
}
