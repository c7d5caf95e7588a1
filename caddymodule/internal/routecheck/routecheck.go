// Package routecheck verifies that Caddy's routes deliver the requests for a room's endpoints to its handler.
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

// checkRoutes refuses a configuration where the page's own addresses do not come to the room, as within `handle /buy/*`:
// the page would have no style, and nobody would ever get in.
func Check(ctx caddy.Context, roomOf RoomOf) error {
	app, err := ctx.AppIfConfigured("http")
	if err != nil {
		return nil //nolint:nilerr // without it there are no sites
	}
	var errs []error
	for _, server := range app.(*caddyhttp.App).Servers {
		errs = append(errs, checkSite(server.Routes, roomOf))
	}
	return errors.Join(errs...)
}

// checkSite looks at the routes of one site, and at each site that is below them.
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
					if matchesHost(route.MatcherSets) {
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
			errs = append(errs, fmt.Errorf("waiting_room %[1]s: requests for /.wr/v1/%[1]s/ do not reach it, and its page "+
				"needs them: "+
				"take it out of handle or route, and name the paths before its name: waiting_room /buy/* %[1]s", room))
		}
	}
	return errors.Join(errs...)
}

func matchesHost(sets caddyhttp.MatcherSets) bool {
	for _, set := range sets {
		for _, matcher := range set {
			if _, ok := matcher.(*caddyhttp.MatchHost); ok {
				return true
			}
		}
	}
	return false
}

// allMatch reports whether a path gets through matchers. Those that look at something else may let it.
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
