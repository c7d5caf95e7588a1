// Package routecheck inspects Caddy's routes: whether they deliver the requests for a room's endpoints to its handler,
// and which hosts a handler serves.
package routecheck

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
)

// RoomOf returns the name of the room that a handler serves. ok is false for other kinds of handlers.
type RoomOf func(caddyhttp.MiddlewareHandler) (room string, ok bool)

// Check returns an error if requests for a room's endpoints cannot reach its handler, as inside `handle /buy/*`. The
// waiting page could then neither load its assets nor claim a pass.
func Check(ctx caddy.Context, roomOf RoomOf) error {
	app, err := ctx.AppIfConfigured("http")
	if err != nil {
		return nil //nolint:nilerr // without the http app there are no routes to check
	}
	var errs []error
	for _, server := range app.(*caddyhttp.App).Servers {
		errs = append(errs, checkSite(server.Routes, roomOf))
	}
	return errors.Join(errs...)
}

// checkSite checks the routes of one site, and recursively those of the sites nested in them.
func checkSite(routes caddyhttp.RouteList, roomOf RoomOf) error {
	rooms, errs := map[string]bool{}, []error(nil)
	var walk func(caddyhttp.RouteList, []caddyhttp.MatcherSets)
	walk = func(routes caddyhttp.RouteList, above []caddyhttp.MatcherSets) {
		for _, route := range routes {
			on := append(above[:len(above):len(above)], route.MatcherSets)
			for _, handler := range route.Handlers {
				if room, ok := roomOf(handler); ok {
					rooms[room] = rooms[room] || allMatch(on, "/.wr/v1/"+room+"/frontier")
				} else if h, ok := handler.(*caddyhttp.Subroute); ok {
					if len(hostsOf(route.MatcherSets)) > 0 {
						errs = append(errs, checkSite(h.Routes, roomOf))
					} else {
						walk(h.Routes, on)
					}
				}
			}
		}
	}
	walk(routes, nil)
	for room, ok := range rooms {
		if !ok {
			errs = append(errs, fmt.Errorf("waiting_room %[1]s: requests for /.wr/v1/%[1]s/ do not reach it, but its page "+
				"needs them: move it out of handle or route, and put the paths before its name: "+
				"waiting_room /buy/* %[1]s", room))
		}
	}
	return errors.Join(errs...)
}

// allMatch reports whether path passes the matchers of every nesting level. Only path matchers are evaluated.
func allMatch(all []caddyhttp.MatcherSets, path string) bool {
	for _, sets := range all {
		matched := len(sets) == 0
		for _, set := range sets {
			matched = matched || setMatches(set, path)
		}
		if !matched {
			return false
		}
	}
	return true
}

func setMatches(set caddyhttp.MatcherSet, path string) bool {
	ctx := context.WithValue(context.Background(), caddy.ReplacerCtxKey, caddy.NewReplacer())
	r := (&http.Request{Method: http.MethodGet, URL: &url.URL{Path: path}, Header: http.Header{}}).WithContext(ctx)
	for _, matcher := range set {
		switch m := matcher.(type) {
		case *caddyhttp.MatchPath:
			if matched, err := m.MatchWithError(r); err != nil || !matched {
				return false
			}
		case *caddyhttp.MatchPathRE:
			if matched, err := m.MatchWithError(r); err != nil || !matched {
				return false
			}
		}
	}
	return true
}
