package main

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"log/slog"
	"net/http"
	"strconv"
	"sync/atomic"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
)

// The slugs of the shop's two events.
const (
	sneakers = "sneakers"
	concert  = "concert"
)

var sizes = []string{"EU40", "EU41", "EU42", "EU43", "EU44", "EU45"}

//go:embed pages.html static
var files embed.FS

var pages = template.Must(template.New("").Funcs(template.FuncMap{
	"euros": func(cents int64) string { return fmt.Sprintf("€%d.%02d", cents/100, cents%100) },
}).ParseFS(files, "pages.html"))

// shop serves the pages and receives the webhooks.
type shop struct {
	api      atomic.Pointer[api] // set once the cluster is running
	records  *records
	webhooks *standardwebhooks.Webhook
}

// handler returns the pages. Only the edge may reach them, because they trust its headers.
func (s *shop) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /static/", http.FileServerFS(files))
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) { show(w, http.StatusOK, "front", nil) })
	mux.HandleFunc("GET /buy/{$}", func(w http.ResponseWriter, _ *http.Request) { show(w, http.StatusOK, "buy", sizes) })
	mux.HandleFunc("POST /buy/reserve", s.reserve)
	mux.HandleFunc("GET /orders/{number}", s.showPurchase)
	mux.HandleFunc("POST /orders/{number}/pay", s.pay)
	return http.NewCrossOriginProtection().Handler(http.MaxBytesHandler(mux, 16<<10))
}

func (s *shop) showPurchase(w http.ResponseWriter, r *http.Request) {
	if p, ok := s.records.get(r.PathValue("number")); ok {
		show(w, http.StatusOK, "purchase", p)
	} else {
		http.NotFound(w, r)
	}
}

func show(w http.ResponseWriter, status int, page string, data any) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	if err := pages.ExecuteTemplate(w, page, data); err != nil {
		slog.Warn("cannot send a page", "page", page, "error", err)
	}
}

// showWaitlist shows a page that submits the customer's form again. Retrying keeps their position on the waitlist for
// items that other customers' holds release.
func showWaitlist(w http.ResponseWriter, r *http.Request, p *problem) {
	seconds := cmp.Or(p.NextAsk, 5)
	w.Header().Set("Retry-After", strconv.Itoa(seconds))
	show(w, http.StatusTooManyRequests, "waitlist",
		map[string]any{"Position": p.Position, "Seconds": seconds, "Form": r.PostForm})
}

// showError explains a rejection to the customer, such as "Sold out".
func showError(w http.ResponseWriter, err error) {
	p, rejected := errors.AsType[*problem](err)
	if !rejected {
		slog.Error("ticketrush is unavailable", "error", err)
		p = &problem{Status: http.StatusServiceUnavailable, Title: "Please try again"}
	}
	if p.Type == "/problems/sold-out" || p.Type == "/problems/limit-reached" {
		w.Header().Set("Wr-Command", "release")
	}
	show(w, p.Status, "error", p)
}
