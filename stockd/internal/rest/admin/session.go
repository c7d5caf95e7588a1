package admin

import (
	"net/http"

	"ticketrush/stockd/internal/rest"
)

type sessionDoc struct {
	Token     string `json:"token"`
	ExpiresAt string `json:"expires_at"`
}

// CreateSession handles POST /v1/session. It exchanges an API key for a session's token and cookie.
func (s *Server) CreateSession(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, Roles()...)
	if err != nil {
		return err
	}
	if err := rest.DecodeBody(w, r, &struct{}{}, true); err != nil {
		return err
	}
	token, expires, err := s.StartSession(w, r, key)
	if err != nil {
		return err
	}
	s.Audit(r, key, "session.start", key.Name, "")
	w.Header().Set("Cache-Control", "no-store")
	return rest.WriteJSON(w, http.StatusCreated, sessionDoc{Token: token, ExpiresAt: rest.FormatTime(expires)})
}

// DeleteSession handles DELETE /v1/session.
func (s *Server) DeleteSession(w http.ResponseWriter, r *http.Request) error {
	key, err := s.RequireKey(r, Roles()...)
	if err != nil {
		return err
	}
	ended, err := s.EndSession(w, r)
	if err != nil {
		return err
	}
	if ended {
		s.Audit(r, key, "session.end", key.Name, "")
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
