package site

import (
	"cmp"
	"embed"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"ticketrush/stockd/locale"
)

//go:embed static
var static embed.FS

// Config configures the storefront.
type Config struct {
	// Room is the name of the waiting room that protects /buy/, or empty if there is none.
	Room string
	// Event is the slug or ID of the event on sale.
	Event string
	// Title is shown until the event is loaded. Default: Event.
	Title string
	// Account is a same-origin URL on the organiser's site that returns the signed-in visitor's account token (a JWT). If
	// it is empty, accounts are disabled. SignIn is the URL of the sign-in page; the shop appends its own URL as ?return=.
	Account, SignIn string
	// API is the base URL at which this server reaches the API, such as http://127.0.0.1:7101. It enables server-side
	// rendering of the event and checkout without JavaScript. If it is empty, the shop requires JavaScript. With
	// several URLs, separated by commas, the shop switches to the next when one fails.
	API string
	// Provider is the payment provider's name, as configured on the nodes. Default: sandbox.
	Provider string
	// Log receives failures of API requests. Default: slog.Default().
	Log *slog.Logger
}

// page pairs a template with the translations that its script needs.
type page struct {
	template string
	texts    func() locale.Catalog
}

var ticketTexts = loadTexts("tickets")

// pages maps route patterns to pages.
var pages = map[string]page{
	"/{$}":         {"index.html", loadTexts("landing", "code")},
	"/buy/{$}":     {"buy.html", loadTexts("buy", "code")},
	"/tickets":     {"tickets.html", ticketTexts},
	"/buy/tickets": {"tickets.html", ticketTexts},
	"/o/{$}":       {"o.html", ticketTexts},
	"/t/{$}":       {"t.html", ticketTexts},
}

// view is the data passed to a page's template.
type view struct {
	Config
	About    event
	Language locale.Language
	Texts    map[string]locale.Text
}

// snapshot caches the pages for one version of the event, by template and language. Each is rendered on first use.
type snapshot struct {
	view  view
	pages map[string]map[locale.Language]func() *file
}

func newSnapshot(cfg Config, e event) *snapshot {
	cfg.Title = cmp.Or(e.Name, cfg.Title, cfg.Event)
	s := &snapshot{view{Config: cfg, About: e}, map[string]map[locale.Language]func() *file{}}
	for _, p := range pages {
		s.pages[p.template] = map[locale.Language]func() *file{}
		for _, l := range locale.All {
			s.pages[p.template][l] = sync.OnceValue(func() *file {
				return newFile(p.template, must(render(p.template, l, view{cfg, e, l, p.texts()[l]})))
			})
		}
	}
	return s
}

type shop struct {
	cfg    Config
	api    *apiClient
	latest atomic.Pointer[snapshot]

	refreshMu   sync.Mutex
	refreshedAt time.Time // time of the last attempt to fetch the event
}

// goodsMessage replaces the pages if the operator has configured the storefront for a sale of goods.
const goodsMessage = "This storefront sells tickets, but its event is a sale of goods. Sell goods through your own " +
	"shop; see docs/own-shop/goods.md."

// Handler returns the storefront's HTTP handler. It panics if an embedded file is invalid, which the tests rule out.
func Handler(cfg Config) http.Handler {
	cfg.Provider = cmp.Or(cfg.Provider, "sandbox")
	s := &shop{cfg: cfg, api: newAPIClient(cfg)}
	s.latest.Store(newSnapshot(cfg, event{}))
	mux := http.NewServeMux()
	for route, p := range pages {
		s.latest.Load().pages[p.template][locale.English]() // build the bundles before the first request
		mux.HandleFunc("GET "+route, func(w http.ResponseWriter, r *http.Request) {
			if p.template == "buy.html" {
				clearCheckout(w, r) // the visitor is shopping again
			}
			current := s.currentSnapshot(r.Context())
			if current.view.About.Goods {
				w.Header().Set("Cache-Control", "no-store")
				http.Error(w, goodsMessage, http.StatusNotFound)
				return
			}
			current.pages[p.template][pickLanguage(w, r)]().serve(w, r, "no-cache")
		})
	}
	if cfg.API != "" {
		mux.Handle("POST /buy/seats", s.plainHandler(s.createHold))
		mux.Handle("POST /buy/order", s.plainHandler(s.createOrder))
		mux.Handle("GET /paid", s.plainHandler(s.paymentReturn))
		mux.Handle("POST /paid", s.plainHandler(s.payOrRelease))
	}
	mux.Handle("POST /release", releaseHandler())
	mux.HandleFunc("GET /buy", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, r.URL.JoinPath("/").RequestURI(), http.StatusPermanentRedirect)
	})
	mux.HandleFunc("GET /assets/{name...}", serveAsset)
	mux.Handle("GET /", s.plainHandler(notFoundPage))
	return mux
}

// must returns value, or panics if err is not nil. Use it only for errors caused by invalid embedded files.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
