// Package rest holds the code that the handlers of the HTTP API share: authentication with API keys, passes and tokens,
// strict JSON decoding, idempotency keys, rate limiters, response helpers, and the lookup of events, holds and orders.
//
// Each subdirectory except problem has the handlers of one resource, and declares interfaces with only the methods that
// it calls. Types whose names end in Body are request bodies, and those that end in Doc are responses. Package
// stockd/api connects the handlers to their routes.
package rest
