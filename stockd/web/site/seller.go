package site

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"ticketrush/stockd/internal/seller"
)

// sellerDoc is an event's seller as the API returns it. Its version is 0 if the event has none.
type sellerDoc struct {
	Version                            int
	CreatedAt                          time.Time `json:"created_at"`
	Name, Address, Email, Colour, Logo string
	Terms, Privacy, Imprint            legalSource

	unknown bool // loading it failed, and there is no earlier result
}

// legalSource locates a legal page: on the seller's site, or as text in the API.
type legalSource struct{ URL, Path string }

// HasTerms reports whether the checkout must ask for consent.
func (d sellerDoc) HasTerms() bool { return d.Terms != legalSource{} }

// ThemePath returns the path of the style sheet with the seller's colour, or "" if there is none.
func (d sellerDoc) ThemePath() string {
	if d.Colour == "" {
		return ""
	}
	return "/assets/theme/" + strings.TrimPrefix(d.Colour, "#")
}

// legalPage is one of the seller's legal pages.
type legalPage struct {
	Name, Title string // its name in paths, and the translation key of its title
	source      legalSource
	Href        string // empty if the seller does not have the page
}

func (d sellerDoc) legalPages() []legalPage {
	return []legalPage{{Name: "terms", Title: "seller.terms", source: d.Terms},
		{Name: "privacy", Title: "seller.privacy", source: d.Privacy},
		{Name: "imprint", Title: "seller.imprint", source: d.Imprint}}
}

// LegalPages returns the links to the legal pages. They name the version, so that a buyer reads the text that the
// checkout asks to accept. static/seller.js has the same rules.
func (v view) LegalPages() []legalPage {
	pages := v.About.Seller.legalPages()
	for i, p := range pages {
		switch {
		case p.source.Path == "":
			pages[i].Href = p.source.URL
		case v.Preview != "": // only the API serves the pages of a draft
			pages[i].Href = p.source.Path
		default:
			pages[i].Href = fmt.Sprintf("/legal/%s?event=%s&version=%d", p.Name, url.QueryEscape(v.Event),
				v.About.Seller.Version)
		}
	}
	return pages
}

// SellerFailed reports whether the API has not returned the event's seller yet. The checkout then loads it in the
// browser, so that it still asks for consent.
func (v view) SellerFailed() bool {
	return v.API != "" && (v.About.Document == nil || v.About.Seller.unknown)
}

// fetchSeller loads the seller of an event. The query is empty, or "?preview=…". After a failure it returns the
// previous result, so that the checkout keeps asking for consent.
func (s *shop) fetchSeller(ctx context.Context, name, query string) (d sellerDoc) {
	if err := s.getJSON(ctx, "/v1/events/"+name+"/seller"+query, &d); err != nil {
		var known bool
		d, known = s.sellers.Get(name)
		d.unknown = !known && !errors.Is(err, errNotFound)
	} else if query == "" {
		s.sellers.Add(name, d)
	}
	return d
}

// fetchSellerVersion loads one version of an event's seller.
func (s *shop) fetchSellerVersion(ctx context.Context, name string, version int) (d sellerDoc, err error) {
	err = s.getJSON(ctx, "/v1/events/"+name+"/seller?version="+strconv.Itoa(version), &d)
	return d, err
}

// checkoutSeller returns the seller for the checkout without JavaScript. It loads one that the cached event lacks.
func (s *shop) checkoutSeller(r *http.Request, v view) sellerDoc {
	if !v.SellerFailed() {
		return v.About.Seller
	}
	ctx, cancel := withEventTimeout(r.Context())
	defer cancel()
	return s.fetchSeller(ctx, v.Event, "")
}

// addConsent adds the consent of the buyer's form to the body of an order. It returns the API's problem for a missing
// consent if the seller has terms, even if the API would not require it, and a temporary one if the seller is unknown.
func addConsent(r *http.Request, d sellerDoc, body map[string]any) *problemDoc {
	if version, err := strconv.Atoi(r.PostFormValue("consent")); err == nil {
		body["consent"] = map[string]int{"version": version}
	} else if d.HasTerms() {
		return &problemDoc{Type: consentRequired, Reason: "missing", Version: d.Version}
	} else if d.unknown {
		return &problemDoc{Type: "/problems/internal"}
	}
	return nil
}

const consentRequired = "/problems/consent-required"

// newerSeller returns a version of the event's seller if it is newer than known and can be loaded, and otherwise known.
func (s *shop) newerSeller(r *http.Request, event string, known sellerDoc, version int) *sellerDoc {
	if version <= known.Version {
		return &known
	}
	ctx, cancel := withEventTimeout(r.Context())
	defer cancel()
	d, err := s.fetchSellerVersion(ctx, event, version)
	if err != nil {
		return &known
	}
	return &d
}

// themeCSS sets the tones of a light and a dark page. The front page's hero is dark in both.
const themeCSS = `:root{--accent:%[1]s;--accent-ink:%[1]s;--on-accent:%[2]s;--fill:%[3]s;--on-fill:%[4]s}` +
	`@media(prefers-color-scheme:dark){:root{--accent:%[5]s;--accent-ink:%[5]s;--on-accent:%[6]s}` +
	`:root{--fill:%[7]s;--on-fill:%[8]s}}.hero{--brand:%[7]s;--fill:%[7]s;--on-fill:%[8]s}` +
	`.primary,body .hero .primary{background:var(--fill);color:var(--on-fill)}`

// serveTheme serves the style sheet for a colour. The content security policy forbids inline styles.
func serveTheme(w http.ResponseWriter, r *http.Request) {
	theme, ok := seller.NewTheme("#" + r.PathValue("colour"))
	if !ok {
		http.NotFound(w, r)
		return
	}
	setPolicies(w.Header(), "public, max-age=86400")
	w.Header().Set("Content-Type", contentTypes[".css"])
	light, dark := theme.Light, theme.Dark
	fmt.Fprintf(w, themeCSS, light.Accent, light.OnAccent, light.Fill, light.OnFill, dark.Accent, dark.OnAccent,
		dark.Fill, dark.OnFill)
}
