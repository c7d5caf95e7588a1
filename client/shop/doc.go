// Package shop is the Go client of ticketrush: of the public API, of the waiting room in front of it, and of what
// operators do with an API key. A visitor's Client keeps cookies as a browser does, so that after Enter it may hold
// seats. The example goes from the line to the tickets; docs/own-shop/api.md describes the API itself.
//
// Each method is one request of the API, and Do sends those that have no method. When the server says "not now" or the
// connection breaks, the client sends the request again with the same idempotency key, so nothing happens twice;
// Options.Retry changes that. A refusal is a *Problem, and Is tells its kind:
//
//	hold, err := c.Hold(ctx, "concert", wish)
//	if shop.Is(err, "sold-out") {
package shop
