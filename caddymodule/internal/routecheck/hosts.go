package routecheck

import (
	"strings"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
)

// EachHost calls visit for each handler and each host name of the innermost host matcher around it. It skips names with
// placeholders, and handlers that serve any host. The http app must be provisioned.
func EachHost(ctx caddy.Context, visit func(handler caddyhttp.MiddlewareHandler, host string)) {
	app, err := ctx.AppIfConfigured("http")
	if err != nil {
		return
	}
	for _, server := range app.(*caddyhttp.App).Servers {
		visitHosts(server.Routes, nil, visit)
	}
}

func visitHosts(routes caddyhttp.RouteList, outer []string, visit func(caddyhttp.MiddlewareHandler, string)) {
	for _, route := range routes {
		hosts := hostsOf(route.MatcherSets)
		if len(hosts) == 0 {
			hosts = outer
		}
		for _, handler := range route.Handlers {
			if subroute, ok := handler.(*caddyhttp.Subroute); ok {
				visitHosts(subroute.Routes, hosts, visit)
				continue
			}
			for _, host := range hosts {
				if !strings.Contains(host, "{") {
					visit(handler, host)
				}
			}
		}
	}
}

func hostsOf(sets caddyhttp.MatcherSets) (hosts []string) {
	for _, set := range sets {
		for _, matcher := range set {
			if m, ok := matcher.(*caddyhttp.MatchHost); ok {
				hosts = append(hosts, *m...)
			}
		}
	}
	return hosts
}
