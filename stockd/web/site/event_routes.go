package site

import (
	"context"
	"net/http"
	"regexp"
	"strconv"
	"strings"
)

// previewToken matches the characters of a preview's token, which need no escaping in a URL.
var previewToken = regexp.MustCompile(`^[\w.-]{1,200}$`)

// addEventRoutes registers the list and each event's own pages.
func (s *shop) addEventRoutes(mux *http.ServeMux) {
	mux.HandleFunc("GET /events", s.serveList)
	mux.HandleFunc("GET /events/{event}", s.serveEvent)
	for _, route := range []string{"GET /events/{$}", "GET /events/{event}/{$}"} {
		mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
			redirect(w, r, strings.TrimSuffix(r.URL.EscapedPath(), "/"))
		})
	}
	s.addCheckoutRoutes(mux, "/buy/{room}/{event}/", s.withCheckoutEvent)
	s.addCheckoutRoutes(mux, "/events/{event}/buy/", s.withCheckoutEvent)
}

// redirect sends the request to another path, with the same method and query.
func redirect(w http.ResponseWriter, r *http.Request, path string) {
	if r.URL.RawQuery != "" {
		path += "?" + r.URL.RawQuery
	}
	http.Redirect(w, r, path, http.StatusTemporaryRedirect)
}

func (s *shop) serveList(w http.ResponseWriter, r *http.Request) {
	number, err := strconv.Atoi(r.URL.Query().Get("page"))
	if !r.URL.Query().Has("page") {
		number, err = 1, nil
	}
	if err != nil || number < 1 || number > listPagesMax {
		s.serveError(w, r, errNotFound)
		return
	}
	switch page := s.listPage(r.Context(), number); {
	case page == nil:
		s.serveError(w, r, errNoList)
	case len(page.Events) == 0 && number > 1:
		http.Redirect(w, r, "/events", http.StatusFound) // the list has become shorter
	default:
		s.servePage(w, r, eventsPage, noEvent, page)
	}
}

func (s *shop) serveEvent(w http.ResponseWriter, r *http.Request) {
	if r.URL.Query().Has("preview") {
		s.servePreview(w, r)
		return
	}
	s.withPathEvent(s.pageHandler(landingPage)).ServeHTTP(w, r)
}

// servePreview shows the current page of an event, even of a draft. It bypasses the caches, so that nothing of a draft
// reaches other visitors.
func (s *shop) servePreview(w http.ResponseWriter, r *http.Request) {
	token := r.URL.Query().Get("preview")
	e, err := s.fetchPreview(r.Context(), r.PathValue("event"), token)
	if err != nil {
		s.serveError(w, r, err)
		return
	}
	v := s.newView(&e, pickLanguage(w, r))
	v.Preview = token
	w.Header().Set("X-Robots-Tag", "noindex")
	landingPage.render(v).serve(w, r, "no-store")
}

func (s *shop) fetchPreview(ctx context.Context, name, token string) (event, error) {
	if !eventName.MatchString(name) || !previewToken.MatchString(token) {
		return event{}, errNotFound
	}
	if !s.lookups.allow() {
		return event{}, errTooManyLookups
	}
	e, err := s.fetchEvent(ctx, name, "?preview="+token)
	if e.Goods {
		err = errNotFound
	}
	if e.Picture != "" {
		e.Picture += "&preview=" + token
	}
	return e, err
}

// withPathEvent calls next with the event of the path's wildcard {event}.
func (s *shop) withPathEvent(next eventHandler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e, err := s.findEvent(r.Context(), r.PathValue("event"))
		if err != nil {
			s.serveError(w, r, err)
			return
		}
		next(w, r, e)
	})
}

// withCheckoutEvent is like withPathEvent, but redirects if the path does not name the event's room and slug. The edge
// chooses the waiting room by the path, and a pass of another room cannot buy.
func (s *shop) withCheckoutEvent(next eventHandler) http.Handler {
	return s.withPathEvent(func(w http.ResponseWriter, r *http.Request, e *event) {
		step := r.URL.Path[strings.LastIndex(r.URL.Path, "/")+1:]
		if path := e.ownBuyPath() + step; path != r.URL.Path {
			redirect(w, r, path)
			return
		}
		next(w, r, e)
	})
}

// withQueryEvent calls next with the event of the query parameter "event", or else with the home event.
func (s *shop) withQueryEvent(next eventHandler) http.Handler {
	home := s.withHomeEvent(next)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name := r.URL.Query().Get("event"); s.cfg.AllEvents && name != "" {
			next(w, r, s.eventOrNone(r.Context(), name))
			return
		}
		home.ServeHTTP(w, r)
	})
}

// eventOrNone returns an event, or noEvent if it cannot be loaded. It serves pages that also work without their event.
func (s *shop) eventOrNone(ctx context.Context, name string) *event {
	e, err := s.findEvent(ctx, name)
	if err != nil {
		return noEvent
	}
	return e
}
