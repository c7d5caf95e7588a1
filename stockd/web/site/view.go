package site

import (
	"cmp"
	"net/http"
	"strings"
	"sync"

	"ticketrush/stockd/locale"
)

const (
	renderedMax = 1024 // cached pages
	hostMax     = 260  // length of a domain name with a port
	summaryMax  = 200  // characters of the description in a link preview
)

// page pairs a template with the translations that its script needs.
type page struct {
	template string
	texts    func() locale.Catalog // nil if the page has no script
	shared   bool                  // it has Open Graph tags, which need absolute URLs
}

var (
	ticketTexts = loadTexts("tickets", "events")

	landingPage  = page{"index.html", loadTexts("landing", "code"), true}
	eventsPage   = page{"events.html", nil, true}
	buyPage      = page{"buy.html", loadTexts("buy", "consent", "code"), false}
	ticketsPage  = page{"tickets.html", ticketTexts, false}
	linkPage     = page{"o.html", ticketTexts, false}
	transferPage = page{"t.html", ticketTexts, false}

	// noEvent is the event of pages that belong to none.
	noEvent = &event{}
)

// view is the data passed to a page's template. Event, Room and Title of its Config are those of the page's event.
type view struct {
	Config
	Home     string // the event at / and /buy/, as configured
	About    event
	List     *listPage
	Preview  string // the token of a preview
	Origin   string // scheme and host of the request, if the page is shared
	Language locale.Language
	Texts    map[string]locale.Text
}

func (s *shop) newView(e *event, l locale.Language) view {
	v := view{Config: s.cfg, Home: s.cfg.Event, About: *e, Language: l}
	switch {
	case !s.cfg.AllEvents:
	case e == noEvent:
		v.Event, v.Room = "", ""
	case e.Slug != "":
		v.Event, v.Room = e.Slug, e.Room
	}
	v.Title = cmp.Or(e.Name, s.cfg.Title, v.Event, texts().Text(l, "events.title"))
	return v
}

// isHome reports whether the pages of the view's event are / and /buy/. static/paths.js has the same rules.
func (v view) isHome() bool {
	return !v.AllEvents || v.About.Slug == "" || v.About.Slug == v.Home || v.About.ID == v.Home
}

// EventPath returns the path of the page's event, or / if it has none.
func (v view) EventPath() string {
	if v.isHome() {
		return "/"
	}
	return "/events/" + v.About.Slug
}

// BuyPath returns the path of the event's checkout. It ends with a slash.
func (v view) BuyPath() string {
	if v.isHome() {
		return "/buy/"
	}
	return v.About.ownBuyPath()
}

// ownBuyPath returns the path of the event's checkout that names the event. It is under /buy/ only if the event has a
// waiting room.
func (e event) ownBuyPath() string {
	if e.Room == "" {
		return "/events/" + e.Slug + "/buy/"
	}
	return "/buy/" + e.Room + "/" + e.Slug + "/"
}

// Summary returns the text of a link preview: the date, the venue and the start of the description.
func (v view) Summary() string {
	description := []rune(strings.Join(strings.Fields(v.About.Description), " "))
	if len(description) > summaryMax {
		description = append(description[:summaryMax-1], '…')
	}
	var parts []string
	for _, part := range []string{v.About.When(v.Language), v.About.Venue, string(description)} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	return strings.Join(parts, " · ")
}

// pageKey identifies a rendered page. Cached events and lists are immutable, so an address identifies one version.
type pageKey struct {
	template string
	event    *event
	list     *listPage
	language locale.Language
	origin   string
}

// servePage responds with a page of an event, or of the list. It renders each version only once.
func (s *shop) servePage(w http.ResponseWriter, r *http.Request, p page, e *event, list *listPage) {
	key := pageKey{template: p.template, event: e, list: list, language: pickLanguage(w, r)}
	if p.shared {
		key.origin = originOf(r)
	}
	rendered, ok := s.rendered.Get(key)
	if !ok {
		v := s.newView(e, key.language)
		v.List, v.Origin = list, key.origin
		rendered = sync.OnceValue(func() *file { return p.render(v) })
		if other, ok, _ := s.rendered.PeekOrAdd(key, rendered); ok {
			rendered = other
		}
	}
	rendered().serve(w, r, "no-cache")
}

func (p page) render(v view) *file {
	if p.texts != nil {
		v.Texts = p.texts()[v.Language]
	}
	return newFile(p.template, must(render(p.template, v.Language, v)))
}

// originOf returns the scheme and host that the visitor requested.
func originOf(r *http.Request) string {
	if len(r.Host) > hostMax {
		return ""
	}
	if r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" {
		return "https://" + r.Host
	}
	return "http://" + r.Host
}

// Card returns the view of an event in a list.
func (v view) Card(e event) view {
	v.About = e
	return v
}
