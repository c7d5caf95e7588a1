// Package sellers serves seller profiles: to their organisers for editing, and to the buyers of each event.
package sellers

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/internal/seller"
)

// bodyMax allows for a logo in base64 and three legal pages.
const bodyMax = 4 << 20

// Server handles requests about sellers.
type Server struct{ *rest.Shared }

// New returns a Server.
func New(shared *rest.Shared) *Server { return &Server{shared} }

// profileDoc is the JSON form of a profile for its organiser, in requests and responses.
type profileDoc struct {
	Name            string      `json:"name"`
	Address         string      `json:"address,omitempty"`
	Email           string      `json:"email,omitempty"`
	SenderName      string      `json:"sender_name,omitempty"`
	Colour          string      `json:"colour,omitempty"`
	Logo            string      `json:"logo,omitempty"` // a data URL
	Terms           seller.Page `json:"terms,omitzero"`
	Privacy         seller.Page `json:"privacy,omitzero"`
	Imprint         seller.Page `json:"imprint,omitzero"`
	ConsentRequired bool        `json:"consent_required,omitempty"`

	// These fields are ignored in a request, so that a client can send back a response with changes.
	Version   int32         `json:"version"`
	CreatedAt string        `json:"created_at,omitempty"`
	Theme     *seller.Theme `json:"theme,omitempty"`
}

func themeOf(p *seller.Profile) *seller.Theme {
	if theme, ok := seller.NewTheme(p.Colour); ok {
		return &theme
	}
	return nil
}

func dataURL(logo seller.Logo) string {
	if len(logo) == 0 {
		return ""
	}
	return "data:" + logo.MediaType() + ";base64," + base64.StdEncoding.EncodeToString(logo)
}

func entityTag(p *seller.Profile) string { return fmt.Sprintf(`"%d"`, p.Version) }

func writeProfile(w http.ResponseWriter, p *seller.Profile) error {
	doc := profileDoc{Name: p.Name, Address: p.Address, Email: p.Email, SenderName: p.SenderName, Colour: p.Colour,
		Logo: dataURL(p.Logo), Terms: p.Terms, Privacy: p.Privacy, Imprint: p.Imprint, ConsentRequired: p.ConsentRequired,
		Version: p.Version, Theme: themeOf(p)}
	if p.Version > 0 {
		doc.CreatedAt = rest.FormatTime(p.CreatedAt)
	}
	w.Header().Set("ETag", entityTag(p))
	return rest.WriteJSON(w, http.StatusOK, doc)
}

// authorize returns the request's API key, and the organiser of its path as events name it.
func (s *Server) authorize(r *http.Request) (key rest.Key, organiser string, err error) {
	if key, err = s.RequireKey(r, rest.ScopeOrganiser); err != nil {
		return key, "", err
	}
	switch organiser = r.PathValue("organiser"); {
	case key.Organiser != "" && key.Organiser != organiser:
		err = problem.New(problem.Forbidden, fmt.Sprintf("The API key %s may only use /v1/sellers/%s.", key.Name,
			key.Organiser))
	case !rest.IsSlug(organiser):
		err = problem.New(problem.NotFound, "An organiser's name has up to 63 lower case letters, digits and dashes.")
	case s.Sellers == nil:
		err = problem.New(problem.NotFound, "This server stores no seller profiles.")
	case organiser == rest.OperatorSeries && key.Organiser == "": // an older ledger may have an organiser of this name
		organiser = ""
	}
	return key, organiser, err
}

// GetProfile handles GET /v1/sellers/{organiser}.
func (s *Server) GetProfile(w http.ResponseWriter, r *http.Request) error {
	_, organiser, err := s.authorize(r)
	if err != nil {
		return err
	}
	p, err := s.Sellers.Latest(r.Context(), organiser)
	if err != nil {
		return err
	}
	return writeProfile(w, &p)
}

// SetProfile handles PUT /v1/sellers/{organiser}.
func (s *Server) SetProfile(w http.ResponseWriter, r *http.Request) error {
	key, organiser, err := s.authorize(r)
	if err != nil {
		return err
	}
	dryRun, err := rest.IsDryRun(r)
	if err != nil {
		return err
	}
	var base, next seller.Profile
	err = s.Uploads.Parse(w, r, bodyMax, []string{"application/json"}, func(body []byte, _ string) (err error) {
		if base, err = s.Sellers.Latest(r.Context(), organiser); err == nil {
			next, err = decodeProfile(body, base.Logo)
		}
		return err
	})
	if err != nil {
		return err
	}
	next = next.Succeeding(base, s.Now())
	match := strings.TrimPrefix(r.Header.Get("If-Match"), "W/") // a compressing proxy weakens the tag
	switch {
	case dryRun:
		return writeProfile(w, &next)
	case match == "":
		return problem.New(problem.PreconditionRequired, `Send the profile's ETag as If-Match; it is "0" for the first.`)
	case next.Version == base.Version: // nothing changes, as in a retry
		return writeProfile(w, &base)
	case match != entityTag(&base):
		return staleProblem()
	}
	ctx, cancel := rest.DetachContext(r.Context()) // a disconnect must not prevent the audit entry
	defer cancel()
	if next, err = s.Sellers.Save(ctx, organiser, base, next); errors.Is(err, seller.ErrStale) {
		return staleProblem()
	} else if err != nil {
		return err
	}
	s.Audit(r.WithContext(ctx), key, "seller.change", r.PathValue("organiser"), fmt.Sprintf("version %d", next.Version))
	return writeProfile(w, &next)
}

func staleProblem() error {
	return problem.New(problem.StaleVersion, "The seller was changed after you loaded it. Load it again, and repeat "+
		"your changes.")
}

// decodeProfile validates a request body. It keeps the current logo if the body repeats it, because encoding a JPEG
// again would degrade it.
func decodeProfile(body []byte, current seller.Logo) (seller.Profile, error) {
	var in profileDoc
	if err := rest.DecodeJSON(body, &in); err != nil {
		return seller.Profile{}, err
	}
	details, errs := seller.Validate(seller.Details{Name: in.Name, Address: in.Address, Email: in.Email,
		SenderName: in.SenderName, Colour: in.Colour, ConsentRequired: in.ConsentRequired,
		Pages: seller.Pages{Terms: in.Terms, Privacy: in.Privacy, Imprint: in.Imprint}})
	var f problem.FieldErrors
	for _, e := range errs {
		f.Add("/"+e.Field, "%s", e.Reason)
	}
	p := seller.Profile{Details: details, Logo: current}
	if in.Logo != dataURL(current) {
		var reason string
		if p.Logo, reason = decodeLogo(in.Logo); reason != "" {
			f.Add("/logo", "%s", reason)
		}
	}
	if len(f) > 0 {
		return p, problem.Validation(f...)
	}
	return p, nil
}

func decodeLogo(url string) (_ seller.Logo, reason string) {
	if url == "" {
		return nil, ""
	}
	_, data, found := strings.Cut(url, ";base64,")
	file, err := base64.StdEncoding.DecodeString(data)
	if !found || err != nil || !strings.HasPrefix(url, "data:") {
		return nil, "Send the file itself, as a data URL: data:image/png;base64,…."
	}
	return seller.NewLogo(file)
}
