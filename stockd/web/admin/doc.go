// Package admin serves the operator's web pages: the live dashboard, events, the box office, orders, finance and API
// keys.
//
// It serves static files and defines Status, the JSON document that the dashboard polls. The API authenticates those
// requests and fills in the Status. The page itself is public and contains no data: it prompts for an API key, and
// exchanges it for a session (POST /v1/session).
//
// EdgeHandler serves the live page of a single edge, which shares styles, charts and controls with these pages. The
// package imports nothing from this module, so that the edge can import it.
package admin
