package events

import (
	"net/http"
	"time"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

const previewTTL = 24 * time.Hour

type previewDoc struct {
	Path      string `json:"path"`
	ExpiresAt string `json:"expires_at"`
}

// CreatePreview handles POST /v1/events/{ev}/previews. It stores nothing, because the link's token is signed.
func (s *Server) CreatePreview(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.EventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	if err := rest.DecodeBody(w, r, &struct{}{}, true); err != nil {
		return err
	}
	if ev.Settings.Goods {
		return problem.New(problem.NotFound, "A sale of goods has no page in the included shop.")
	}
	until := s.Now().Add(previewTTL).Truncate(time.Second)
	if !key.EndsAt.IsZero() && key.EndsAt.Before(until) {
		until = key.EndsAt
	}
	w.Header().Set("Cache-Control", "no-store")
	return rest.WriteJSON(w, http.StatusCreated, previewDoc{
		Path: "/events/" + ev.Slug + "?preview=" + s.PreviewToken(ev, key, until), ExpiresAt: rest.FormatTime(until)})
}
