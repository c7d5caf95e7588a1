// Package shop is the Go client for ticketrush's HTTP API and waiting room. A Client stores cookies like a browser, so
// it can hold seats after Enter. With an API key, it also makes operator calls. The example goes from the queue to the
// tickets; docs/own-shop/api.md describes the API.
//
// Most methods send one API request, and Do sends any other. The client retries temporary errors and broken connections
// with the same idempotency key, so no call takes effect twice; see Options.Retry. An error response is a *Problem, and
// Is checks its type:
//
//	hold, err := c.Hold(ctx, "concert", request)
//	if shop.Is(err, "sold-out") {
package shop
