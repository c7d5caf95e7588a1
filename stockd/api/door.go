package api

import (
	"net/http"

	"ticketrush/stockd/api/shed"
)

// scan is the policy for a scanner's writes. Load shedding never reduces the share of its class, and a phone on a slow
// network holds no slot while it sends.
var scan = policy{class: shed.Operate, buffered: true}

func (s *server) doorRoutes() []route {
	return []route{
		{http.MethodPost, "/v1/events/{ev}/door-links", s.door.CreateLink, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/door-links", s.door.ListLinks, withKey, operate},
		{http.MethodDelete, "/v1/events/{ev}/door-links/{link}", s.door.RevokeLink, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/door-links/{link}/qr", s.door.GetLinkQR, withKey, operate},
		{http.MethodGet, "/v1/events/{ev}/door/tickets", s.door.ListTickets, withKey, operate},
		{http.MethodPost, "/v1/events/{ev}/door/scans", s.door.Scan, withKey, scan},
		{http.MethodPost, "/v1/events/{ev}/door/scans/{scan}/undo", s.door.Undo, withKey, scan},
		{http.MethodPost, "/v1/events/{ev}/door/lookups", s.door.Lookup, withKey, scan},
		{http.MethodGet, "/v1/events/{ev}/door/status", s.door.GetStatus, withKey, operate},
		{http.MethodPost, "/v1/door/session", s.door.OpenSession, withDoorSecret, scan},
		{http.MethodGet, "/v1/door/session", s.door.GetSession, withDoorCookie, operate},
		{http.MethodDelete, "/v1/door/session", s.door.CloseSession, nil, ungated},
		{http.MethodGet, "/v1/door/tickets", s.door.ListTickets, withDoorCookie, operate},
		{http.MethodPost, "/v1/door/scans", s.door.Scan, withDoorCookie, scan},
		{http.MethodPost, "/v1/door/scans/{scan}/undo", s.door.Undo, withDoorCookie, scan},
		{http.MethodPost, "/v1/door/lookups", s.door.Lookup, withDoorCookie, scan},
		{http.MethodGet, "/v1/door/status", s.door.GetStatus, withDoorCookie, operate},
		{http.MethodPost, "/v1/door/frames", s.door.ReadFrame, nil, ungated}, // the handler authenticates and limits
	}
}

// withDoorCookie requires the cookie of a door link. The handler checks that the link is still valid. Reads have
// their own rate limit, because a phone whose scan is rejected decides by itself, and polling must not cause that.
func withDoorCookie(s *server, r *http.Request) (rateLimitKey, error) {
	id, err := s.door.LinkID(r)
	return rateLimitKey("door " + r.Method + " " + id.String()), err
}

// withDoorSecret requires the request body to contain the secret of a door link.
func withDoorSecret(s *server, r *http.Request) (rateLimitKey, error) {
	id, err := s.door.PostedLinkID(r)
	return rateLimitKey("door " + id.String()), err
}
