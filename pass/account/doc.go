// Package account verifies the tokens with which an organiser's site identifies its customers. The site signs a JWT
// (RFC 7519) for the logged-in customer. The client sends it with a hold request, and purchase limits then apply to
// that account:
//
//	site: "u_812 is logged in" ── short-lived JWT ──► browser ── X-Account-Token ──► stockd: limits of u_812
//
// A token is valid if it is signed by a configured key (a JWK set, RFC 7517) with that key's algorithm, has the
// expected audience and any configured issuer, has an expiry in the future, and has a subject. The caller supplies the
// current time from the ledger's clock.
//
// The package performs no network I/O. Verifier.SetKeys may be called concurrently with verification.
package account
