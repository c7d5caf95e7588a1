package door

import (
	"net/http"
	"net/url"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/ticket/paper"
)

const originMax = 300 // bytes

// GetLinkQR handles GET /v1/events/{ev}/door-links/{link}/qr.
func (s *Server) GetLinkQR(w http.ResponseWriter, r *http.Request) error {
	ev, key, err := s.eventForKey(r, rest.ScopeOrganiser)
	if err != nil {
		return err
	}
	link, err := s.pathLink(r, ev)
	if err != nil {
		return err
	}
	origin := r.URL.Query().Get("origin")
	if u, err := url.Parse(origin); err != nil || len(origin) > originMax || u.Host == "" ||
		origin != "https://"+u.Host && origin != "http://"+u.Host {
		return problem.InvalidField("origin", "Must be the shop's origin without a path, such as https://tickets.example.")
	}
	svg, err := paper.SVG(paper.QR, origin+s.describeLink(ev, link).Path)
	if err != nil {
		return err
	}
	s.auditSecrets(r, ev, key)
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "image/svg+xml")
	_, _ = w.Write(svg) // fails only if the client disconnected
	return nil
}
