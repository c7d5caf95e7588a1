// Package admin has the pages of those who run a sale: the live board of ops, events, the counter, finance, API keys.
//
// It serves static files and defines Status, the JSON that the page polls; the API fills it and checks the key. The
// page itself is public and holds nothing: it asks for an API key, keeps it in memory until the page is left, and sends
// it as a bearer token with every call.
//
// It imports nothing of this module.
package admin
