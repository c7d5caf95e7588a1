package sellers

import (
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/internal/seller"
)

// publicDoc is the JSON form of an event's seller. It has paths instead of the texts and the logo, because every
// visitor of a shop may load it.
type publicDoc struct {
	Version         int32         `json:"version"`
	CreatedAt       string        `json:"created_at,omitempty"`
	Name            string        `json:"name,omitempty"`
	Address         string        `json:"address,omitempty"`
	Email           string        `json:"email,omitempty"`
	SenderName      string        `json:"sender_name,omitempty"`
	Colour          string        `json:"colour,omitempty"`
	Theme           *seller.Theme `json:"theme,omitempty"`
	Logo            string        `json:"logo,omitempty"`
	Terms           pageLink      `json:"terms,omitzero"`
	Privacy         pageLink      `json:"privacy,omitzero"`
	Imprint         pageLink      `json:"imprint,omitzero"`
	ConsentRequired bool          `json:"consent_required"`
}

// pageLink locates a legal page: on the seller's site, or as text in this API.
type pageLink struct {
	URL  string `json:"url,omitempty"`
	Path string `json:"path,omitempty"`
}

// requestedProfile returns the event of the request's path, and its seller in the version of the query or else the
// current one.
func (s *Server) requestedProfile(r *http.Request) (*rest.Event, seller.Profile, error) {
	ev, err := s.EventForHolder(r)
	if err != nil {
		return nil, seller.Profile{}, err
	}
	if !r.URL.Query().Has("version") {
		p, err := s.Sellers.Lookup(r.Context(), ev.Organiser)
		return ev, p, err
	}
	version, err := strconv.ParseInt(r.URL.Query().Get("version"), 10, 32)
	if err != nil || version < 1 {
		return nil, seller.Profile{}, problem.InvalidField("version", "Must be a whole number from 1.")
	}
	p, err := s.Sellers.Version(r.Context(), ev.Organiser, int32(version))
	if errors.Is(err, seller.ErrNoVersion) {
		err = problem.New(problem.NotFound, "The seller has no such version. Omit it to get the current one.")
	}
	return ev, p, err
}

// setCacheControl lets clients keep a response that names its version, because versions never change.
func setCacheControl(w http.ResponseWriter, r *http.Request, ev *rest.Event) {
	w.Header().Set("Cache-Control", ev.CacheControl())
	if ev.Announced() && r.URL.Query().Has("version") {
		w.Header().Set("Cache-Control", "public, max-age=86400, immutable")
	}
}

// GetSeller handles GET /v1/events/{ev}/seller.
func (s *Server) GetSeller(w http.ResponseWriter, r *http.Request) error {
	ev, p, err := s.requestedProfile(r)
	if err != nil {
		return err
	}
	query := url.Values{"version": {strconv.Itoa(int(p.Version))}}
	if preview := r.URL.Query().Get("preview"); preview != "" && !ev.Announced() {
		query.Set("preview", preview)
	}
	pathOf := func(part string) string {
		return "/v1/events/" + rest.PrefixEvent + ev.ID.String() + "/seller/" + part + "?" + query.Encode()
	}
	linkTo := func(name string, page seller.Page) pageLink {
		if page.Text != "" {
			return pageLink{Path: pathOf("pages/" + name)}
		}
		return pageLink{URL: page.URL}
	}
	doc := publicDoc{Version: p.Version, Name: p.Name, Address: p.Address, Email: p.Email, SenderName: p.Sender(),
		Colour: p.Colour, Theme: themeOf(&p), ConsentRequired: p.ConsentRequired,
		Terms: linkTo("terms", p.Terms), Privacy: linkTo("privacy", p.Privacy), Imprint: linkTo("imprint", p.Imprint)}
	if p.Version > 0 {
		doc.CreatedAt = rest.FormatTime(p.CreatedAt)
	}
	if len(p.Logo) > 0 {
		doc.Logo = pathOf("logo")
	}
	setCacheControl(w, r, ev)
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// GetLogo handles GET /v1/events/{ev}/seller/logo.
func (s *Server) GetLogo(w http.ResponseWriter, r *http.Request) error {
	ev, p, err := s.requestedProfile(r)
	if err != nil {
		return err
	}
	if len(p.Logo) == 0 {
		return problem.New(problem.NotFound, "The seller has no logo.")
	}
	setCacheControl(w, r, ev)
	return writeFile(w, p.Logo.MediaType(), p.Logo)
}

// GetPage handles GET /v1/events/{ev}/seller/pages/{page}.
func (s *Server) GetPage(w http.ResponseWriter, r *http.Request) error {
	ev, p, err := s.requestedProfile(r)
	if err != nil {
		return err
	}
	page := map[string]seller.Page{"terms": p.Terms, "privacy": p.Privacy, "imprint": p.Imprint}[r.PathValue("page")]
	if page.Text == "" {
		return problem.New(problem.NotFound, "The seller has no text for this page. Use a path or url from the seller.")
	}
	setCacheControl(w, r, ev)
	return writeFile(w, "text/plain; charset=utf-8", []byte(page.Text))
}

func writeFile(w http.ResponseWriter, mediaType string, body []byte) error {
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.Write(body)
	return nil
}
