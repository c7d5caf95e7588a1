package door

import (
	"context"
	"errors"
	"net/http"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

const (
	cookieName = "door"
	cookiePath = "/v1/door"
	// cookieAge is the longest lifetime that browsers allow, in seconds. The link's own expiry can move.
	cookieAge = 400 * 24 * 60 * 60
)

func invalidLink(reason, detail string) error {
	return problem.New(problem.DoorLinkInvalid, detail+" Ask the organiser for a door link.").With("reason", reason)
}

// LinkID returns the ID of the door link in the request's cookie. It verifies the signature and does no I/O.
func (s *Server) LinkID(r *http.Request) (uuid.UUID, error) {
	cookie, err := r.Cookie(cookieName)
	if err != nil {
		return uuid.Nil, invalidLink("missing", "No door link was opened in this browser.")
	}
	// SameSite does not stop other hosts of the same site, and an undo has no body that would need a preflight.
	if site := r.Header.Get("Sec-Fetch-Site"); site == "same-site" || site == "cross-site" {
		return uuid.Nil, problem.New(problem.Forbidden, "A door link works only on the scanner's own page.")
	}
	return s.verifySecret(cookie.Value)
}

func (s *Server) verifySecret(secret string) (uuid.UUID, error) {
	id, err := s.Tokens.Verify(linkPurpose, secret)
	if err != nil || s.Door == nil {
		return id, invalidLink("unknown", "The door link is incomplete or was changed.")
	}
	return id, nil
}

// openLink reads a link from the ledger, so that a revocation takes effect on all nodes at once.
func (s *Server) openLink(ctx context.Context, id uuid.UUID) (*scanner, error) {
	link, err := s.Door.Queries.DoorLinkGet(ctx, id)
	if errors.Is(err, ledger.ErrNotFound) {
		return nil, invalidLink("unknown", "The ledger does not have this door link.")
	}
	if err != nil {
		return nil, err
	}
	ev, ok := s.EventByNumber(link.Event)
	switch {
	case !ok:
		return nil, rest.ErrCatalogStale
	case link.Revoked, link.EndsAt.Valid && !s.Now().Before(link.EndsAt.Time):
		return nil, invalidLink("revoked", "The door link was revoked, or the API key that created it has ended.")
	case !s.Now().Before(linkExpiry(ev, &link)):
		return nil, invalidLink("expired", "The door link has expired.")
	}
	return &scanner{event: ev, scope: scopeOf(ev, link.Rehearsal), link: &link,
		key: rest.Key{ID: link.ApiKey, Name: link.KeyName, Person: link.Person}}, nil
}

type sessionBody struct {
	Secret string `json:"secret"`
}

// PostedLinkID is like LinkID for the secret in the body of POST /v1/door/session, which must be buffered.
func (s *Server) PostedLinkID(r *http.Request) (uuid.UUID, error) {
	var body sessionBody
	if err := rest.DecodeBody(nil, r, &body, false); err != nil {
		return uuid.Nil, err
	}
	return s.verifySecret(body.Secret)
}

// OpenSession handles POST /v1/door/session.
func (s *Server) OpenSession(w http.ResponseWriter, r *http.Request) error {
	id, err := s.PostedLinkID(r)
	if err != nil {
		return err
	}
	by, err := s.openLink(r.Context(), id)
	if err != nil {
		return err
	}
	s.setCookie(w, r, s.Tokens.New(linkPurpose, id), cookieAge)
	return s.writeSession(w, by)
}

// GetSession handles GET /v1/door/session.
func (s *Server) GetSession(w http.ResponseWriter, r *http.Request) error {
	by, err := s.scanner(r)
	if err != nil {
		return err
	}
	return s.writeSession(w, by)
}

// CloseSession handles DELETE /v1/door/session.
func (s *Server) CloseSession(w http.ResponseWriter, r *http.Request) error {
	s.setCookie(w, r, "", -1)
	w.WriteHeader(http.StatusNoContent)
	return nil
}

func (s *Server) setCookie(w http.ResponseWriter, r *http.Request, value string, age int) {
	http.SetCookie(w, &http.Cookie{Name: cookieName, Value: value, Path: cookiePath, MaxAge: age, HttpOnly: true,
		Secure: s.IsSecure(r), SameSite: http.SameSiteStrictMode})
}

func (s *Server) writeSession(w http.ResponseWriter, by *scanner) error {
	ev := by.event
	return rest.WriteJSON(w, http.StatusOK, map[string]any{
		"link": by.link.ID, "gate": by.link.Name, "rehearsal": by.link.Rehearsal,
		"expires_at": rest.FormatTime(linkExpiry(ev, by.link)), "now": rest.FormatTime(s.Now()),
		"event": map[string]string{"id": rest.PrefixEvent + ev.ID.String(), "slug": ev.Slug, "name": ev.Name,
			"venue": ev.Venue, "time_zone": ev.Location().String(), "starts_at": ev.FormatStart()},
	})
}
