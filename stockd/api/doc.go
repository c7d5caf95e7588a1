// Package api is the public HTTP API of a stockd node. The embedded openapi.yaml is its contract; the tests validate
// every request and response against it.
//
// This package holds the configuration, the route table and the middleware. A request passes through panic recovery,
// the router, authentication, rate limits and load shedding (package shed) before it reaches its handler.
//
// The handlers are in the packages below stockd/internal/rest, one per resource: events, holds, orders, tickets,
// boxoffice, finance and admin. Package rest has the code that they share, and package problem converts the errors that
// they return to problem documents. No handler decides about stock or money: packages placement, stock and order do.
package api
