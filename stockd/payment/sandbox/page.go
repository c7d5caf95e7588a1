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

// Handler serves the payment page. GET renders it; POST performs the action in the form or JSON field "action". The
// response is a redirect for a form, and the payment's state for JSON.
func (s *Provider) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /sandbox/paypage.css", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/css; charset=utf-8")
		w.Header().Set("Cache-Control", "public, max-age=3600")
		w.Write(paypage.Stylesheet)
	})
	mux.HandleFunc("GET /sandbox/pay/{ref}", s.servePage)
	mux.HandleFunc("POST /sandbox/pay/{ref}", s.serveAction)
	return mux
}

func (s *Provider) servePage(w http.ResponseWriter, r *http.Request) {
	p, err := s.store.SandboxGet(r.Context(), r.PathValue("ref"))
	if err != nil {
		writeError(w, r, err, false)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Security-Policy", paypage.CSP)
	cancelURL := p.ReturnUrl
	if cancelURL != "" {
		cancelURL = order.Intent{ReturnURL: p.ReturnUrl}.CancelURL()
	}
	_ = paypage.Render(w, paypage.Data{ // fails only if the client disconnected
		Language: locale.Of(r), CancelURL: cancelURL,
		Payment: p.Ref, Order: order.Number(p.OrderID), Amount: p.Amount,
		Currency: p.Currency, ReturnURL: p.ReturnUrl, State: p.State, Dispute: p.Dispute, Refunds: p.Refunds,
		Refunded: p.Refunded, Last: r.URL.Query().Has("last"),
	})
}

func (s *Provider) serveAction(w http.ResponseWriter, r *http.Request) {
	asJSON := strings.HasPrefix(r.Header.Get("Content-Type"), "application/json")
	action, err := readAction(r, asJSON)
	if err != nil {
		writeError(w, r, err, asJSON)
		return
	}
	p, err := s.apply(r.Context(), r.PathValue("ref"), action, time.Now())
	if err != nil {
		writeError(w, r, err, asJSON)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	if asJSON {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]string{"payment": p.Ref, "state": p.State, "return_url": p.ReturnUrl})
		return
	}
	if paypage.Bank(action) { // dispute and refund actions stay on the payment page
		http.Redirect(w, r, r.URL.Path, http.StatusSeeOther)
		return
	}
	http.Redirect(w, r, safeReturnURL(p.ReturnUrl), http.StatusSeeOther)
}

// safeReturnURL returns url if it is a local path and "/" otherwise, to prevent open redirects.
func safeReturnURL(url string) string {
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

// writeError responds with the cause of err and a remedy: as plain text to JSON clients, otherwise as an HTML page.
func writeError(w http.ResponseWriter, r *http.Request, err error, asJSON bool) {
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
	_ = paypage.Render(w, page) // fails only if the client disconnected
}
