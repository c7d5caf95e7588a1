package site

import (
	"cmp"
	"embed"
	"log/slog"
	"net/http"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/singleflight"

	"ticketrush/stockd/locale"
)

//go:embed static
var static embed.FS

// Config configures the storefront.
type Config struct {
	// Room is the name of the waiting room that protects /buy/, or empty if there is none.
	Room string
	// Event is the slug or ID of the event on sale at / and /buy/. It is optional with AllEvents.
	Event string
	// AllEvents serves every public event under /events, and lists them. It requires API.
	AllEvents bool
	// Title is shown until the event is loaded. Default: Event. With AllEvents, it also heads the list.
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

type shop struct {
	cfg Config
	api *apiClient

	home       cached[event]
	events     *lru.Cache[string, *cached[event]] // by slug or ID
	firstLoads singleflight.Group
	lookups    lookupLimiter
	list       cached[[]event]
	listPages  [listPagesMax]cached[listPage]
	sellers    *lru.Cache[string, sellerDoc] // the last one loaded, by the event's slug or ID
	rendered   *lru.Cache[pageKey, func() *file]
}

// goodsMessage replaces the pages if the operator has configured the storefront for a sale of goods.
const goodsMessage = "This storefront sells tickets, but its event is a sale of goods. Sell goods through your own " +
	"shop; see docs/own-shop/goods.md."

func newShop(cfg Config) *shop {
	cfg.Provider = cmp.Or(cfg.Provider, "sandbox")
	cfg.AllEvents = cfg.AllEvents && cfg.API != ""
	s := &shop{cfg: cfg, api: newAPIClient(cfg), events: must(lru.New[string, *cached[event]](eventsMax)),
		rendered: must(lru.New[pageKey, func() *file](renderedMax)), sellers: must(lru.New[string, sellerDoc](eventsMax))}
	s.home.value.Store(&event{})
	if cfg.Event == "" {
		s.home.value.Store(noEvent)
	}
	return s
}

// Handler returns the storefront's HTTP handler. It panics if an embedded file is invalid, which the tests rule out.
func Handler(cfg Config) http.Handler {
	s := newShop(cfg)
	for _, p := range []page{landingPage, buyPage, ticketsPage, linkPage, transferPage} {
		p.render(s.newView(noEvent, locale.English)) // build the bundles before the first request
	}
	return s.routes()
}

func (s *shop) routes() http.Handler {
	mux := http.NewServeMux()
	if s.cfg.AllEvents {
		s.addEventRoutes(mux)
	}
	if s.cfg.AllEvents && s.cfg.Event == "" {
		mux.HandleFunc("GET /{$}", s.serveList)
		mux.Handle("GET /buy/{$}", http.RedirectHandler("/", http.StatusFound))
	} else {
		mux.Handle("GET /{$}", s.withHomeEvent(s.serveHome))
		s.addCheckoutRoutes(mux, "/buy/", s.withHomeEvent)
	}
	for route, p := range map[string]page{
		"/tickets": ticketsPage, "/buy/tickets": ticketsPage, "/o/{$}": linkPage, "/t/{$}": transferPage,
	} {
		mux.Handle("GET "+route, s.withQueryEvent(s.pageHandler(p)))
	}
	mux.Handle("GET /legal/{page}", s.withQueryEvent(s.serveLegalPage))
	if s.cfg.API != "" {
		mux.Handle("GET /paid", s.withHomeEvent(s.plainHandler(s.paymentReturn)))
		mux.Handle("POST /paid", s.withHomeEvent(s.plainHandler(s.payOrRelease)))
	}
	mux.Handle("POST /release", releaseHandler())
	mux.HandleFunc("GET /buy", func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, r.URL.JoinPath("/").RequestURI(), http.StatusPermanentRedirect)
	})
	mux.HandleFunc("GET /assets/theme/{colour}", serveTheme)
	mux.HandleFunc("GET /assets/{name...}", serveAsset)
	mux.HandleFunc("GET /", func(w http.ResponseWriter, r *http.Request) { s.serveError(w, r, errNotFound) })
	return mux
}

// eventHandler handles a request that concerns one event.
type eventHandler func(http.ResponseWriter, *http.Request, *event)

// addCheckoutRoutes registers the checkout under a path that ends with a slash. The function withEvent finds its event.
func (s *shop) addCheckoutRoutes(mux *http.ServeMux, path string, withEvent func(eventHandler) http.Handler) {
	mux.Handle("GET "+path+"{$}", withEvent(func(w http.ResponseWriter, r *http.Request, e *event) {
		clearCheckout(w, r) // the visitor is shopping again
		s.servePage(w, r, buyPage, e, nil)
	}))
	if s.cfg.API != "" {
		mux.Handle("POST "+path+"seats", withEvent(s.plainHandler(s.createHold)))
		mux.Handle("POST "+path+"order", withEvent(s.plainHandler(s.createOrder)))
	}
}

// serveHome shows the home event. A shop for all events shows its list until that event is public.
func (s *shop) serveHome(w http.ResponseWriter, r *http.Request, e *event) {
	if s.cfg.AllEvents && e.Document == nil {
		s.serveList(w, r)
		return
	}
	s.servePage(w, r, landingPage, e, nil)
}

func (s *shop) pageHandler(p page) eventHandler {
	return func(w http.ResponseWriter, r *http.Request, e *event) { s.servePage(w, r, p, e, nil) }
}

// withHomeEvent calls next with the event of Config.Event, or with noEvent.
func (s *shop) withHomeEvent(next eventHandler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e := s.homeEvent(r.Context())
		if e.Goods {
			w.Header().Set("Cache-Control", "no-store")
			http.Error(w, goodsMessage, http.StatusNotFound)
			return
		}
		next(w, r, e)
	})
}

// must returns value, or panics if err is not nil. Use it only for errors caused by invalid embedded files.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
