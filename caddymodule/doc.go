// Package caddymodule implements the edge: a Caddy module that puts a virtual waiting room in front of any site, and
// proxies the site's inventory API to stockd.
//
//	example.com {
//		waiting_room spring-tour {
//			protect /buy/*
//			rate 100
//			max_active 2000
//		}
//		reverse_proxy origin:8080
//	}
//
// Importing the package registers these Caddy modules:
//
//	waiting_room                         App: signing keys, and the rooms, which survive reloads
//	http.handlers.waiting_room           Handler: admits or queues visitors, and serves /.wr/v1/{room}/
//	http.matchers.admitted               MatchAdmitted: matches requests with a valid pass
//	http.handlers.stockd_gate            Gate: requires a pass for creating a hold
//	http.handlers.stockd_cors            lets pages on other origins call the API
//	http.reverse_proxy.transport.stockd  StockdTransport: routes a request to the node that owns its resource
//	http.handlers.stock_counts           StockCounts: caches availability responses
//	admin.api.waiting_room               Admin: inspects and changes rooms at /waiting_room/rooms
//
// State changes are emitted as Caddy events such as waiting_room_opened. The decision on each request is available in
// metrics, in the placeholders {http.waiting_room.*} and in the access log.
//
// Configuration passes through caddyfile.go, config.go, handler.go and app.go. A request passes through these files:
//
//	serve.go      routes it to an endpoint, the site (bypass, valid pass) or the waiting room
//	proxy.go      does the same for another proxy's forward auth
//	visit.go      reads the visitor's pass and place
//	refresh.go    confirms, renews and releases passes
//	direct.go     admits a first request with `queue when_full`
//	waiting.go    responds to a visitor without a pass, and implements shadow mode
//	filter.go     issues a place and applies the bot filter
//	endpoints.go  dispatches /.wr/v1/{room}/ to join.go, claim.go, handover.go, public.go and pages.go
//	admitted.go   forwards an admitted request, and runs the commands in the site's response
//
// Package line holds this edge's view of a room and calls the room's owner, upstream connects to stockd, botfilter
// decides when a place is settled, and page renders the waiting page. Only these packages import Caddy.
package caddymodule
