package door

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/db"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

const (
	linksMax    = 200            // active links of one event
	linkGrace   = 24 * time.Hour // how long a link outlasts the event's tickets, for late uploads
	linkPurpose = "door"         // of the token that is a link's secret
)

type linkDoc struct {
	ID        uuid.UUID `json:"id"`
	Name      string    `json:"name"`
	Rehearsal bool      `json:"rehearsal"`
	Path      string    `json:"path"`
	CreatedAt string    `json:"created_at"`
	CreatedBy string    `json:"created_by"`
	ExpiresAt string    `json:"expires_at"`
}

// linkExpiry returns the time at which a link expires. It follows a postponement.
func linkExpiry(ev *rest.Event, link *db.DoorLinkGetRow) time.Time {
	expiry := ev.TicketsExpireAt().Add(linkGrace)
	if link.EndsAt.Valid && link.EndsAt.Time.Before(expiry) {
		return link.EndsAt.Time
	}
	return expiry
}

func (s *Server) describeLink(ev *rest.Event, link db.DoorLinkGetRow) linkDoc {
	return linkDoc{ID: link.ID, Name: link.Name, Rehearsal: link.Rehearsal,
		Path: cookiePath + "/#" + s.Tokens.New(linkPurpose, link.ID), CreatedAt: rest.FormatTime(link.CreatedAt),
		CreatedBy: link.Person, ExpiresAt: rest.FormatTime(linkExpiry(ev, &link))}
}

// CreateLink handles POST /v1/events/{ev}/door-links.
func (s *Server) CreateLink(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.eventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	var body struct {
		Name      rest.Text `json:"name"`
		Rehearsal bool      `json:"rehearsal,omitempty"`
	}
	if err := rest.DecodeBody(w, r, &body, false); err != nil {
		return err
	}
	var f problem.FieldErrors
	row := db.DoorLinkInsertParams{ID: uuid.New(), Event: ev.Number, Name: checkGateName(body.Name, "/name", &f),
		Rehearsal: body.Rehearsal, ApiKey: key.ID, CreatedAt: s.Now()}
	if len(f) > 0 {
		return problem.Validation(f...)
	}
	if request := r.Header.Get("Idempotency-Key"); request != "" {
		row.ID = rest.HashID("door-link", key.ID[:], ev.ID[:], []byte(request), []byte(row.Name),
			strconv.AppendBool(nil, row.Rehearsal))
	}
	link, err := s.Door.Queries.DoorLinkGet(r.Context(), row.ID)
	if err == nil {
		rest.MarkReplayed(w)
		return rest.WriteJSON(w, http.StatusOK, s.describeLink(ev, link))
	}
	if !errors.Is(err, ledger.ErrNotFound) {
		return err
	}
	if link, err = s.insertLink(r, ev, row); err != nil {
		return err
	}
	s.Audit(r, key, "door.link", rest.PrefixEvent+ev.ID.String(), fmt.Sprintf("%q, %s", link.Name, link.ID))
	return rest.WriteJSON(w, http.StatusCreated, s.describeLink(ev, link))
}

func (s *Server) insertLink(r *http.Request, ev *rest.Event, row db.DoorLinkInsertParams) (link db.DoorLinkGetRow,
	_ error) {
	active, err := s.Door.Queries.DoorLinksActive(r.Context(), ev.Number, s.Now(), linksMax)
	switch {
	case err != nil:
		return link, err
	case !s.Now().Before(linkExpiry(ev, &link)):
		return link, problem.New(problem.IllegalTransition, "The event ended more than a day ago. If it continues, "+
			"change its end first.")
	case len(active) == linksMax:
		return link, problem.New(problem.IllegalTransition,
			fmt.Sprintf("The event already has %d door links. Revoke one first.", linksMax))
	}
	if err := s.Door.Queries.DoorLinkInsert(r.Context(), row); err != nil {
		return link, err
	}
	return s.Door.Queries.DoorLinkGet(r.Context(), row.ID)
}

// ListLinks handles GET /v1/events/{ev}/door-links.
func (s *Server) ListLinks(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.eventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	rows, err := s.Door.Queries.DoorLinksActive(r.Context(), ev.Number, s.Now(), linksMax)
	if err != nil {
		return err
	}
	links := []linkDoc{}
	for _, row := range rows {
		if link := db.DoorLinkGetRow(row); s.Now().Before(linkExpiry(ev, &link)) {
			links = append(links, s.describeLink(ev, link))
		}
	}
	if len(links) > 0 {
		s.auditSecrets(r, ev, key)
	}
	return rest.WriteJSON(w, http.StatusOK, map[string]any{"links": links})
}

// auditSecrets records that a key has read the secrets of links, which other keys may have created.
func (s *Server) auditSecrets(r *http.Request, ev *rest.Event, key rest.Key) {
	s.AuditRead(r, rest.Credential{Key: &key}, "door.links", rest.PrefixEvent+ev.ID.String(), "")
}

// pathLink returns the event's link that the request's path names.
func (s *Server) pathLink(r *http.Request, ev *rest.Event) (link db.DoorLinkGetRow, _ error) {
	id, err := uuid.Parse(r.PathValue("link"))
	if err != nil {
		return link, problem.InvalidField("link", "Use the id of a door link.")
	}
	link, err = s.Door.Queries.DoorLinkGet(r.Context(), id)
	if errors.Is(err, ledger.ErrNotFound) || err == nil && link.Event != ev.Number {
		return link, problem.New(problem.NotFound, "The event has no such door link.")
	}
	return link, err
}

// RevokeLink handles DELETE /v1/events/{ev}/door-links/{link}.
func (s *Server) RevokeLink(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.eventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	link, err := s.pathLink(r, ev)
	if err != nil {
		return err
	}
	revoked, err := s.Door.Queries.DoorLinkRevoke(r.Context(), s.Now(), link.ID)
	if err != nil {
		return err
	}
	if revoked > 0 {
		s.Audit(r, key, "door.revoke", rest.PrefixEvent+ev.ID.String(), fmt.Sprintf("%q, %s", link.Name, link.ID))
	}
	s.frameLinks.Remove(link.ID)
	w.WriteHeader(http.StatusNoContent)
	return nil
}
