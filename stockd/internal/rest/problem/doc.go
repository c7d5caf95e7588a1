// Package problem defines the error responses of the HTTP API, which are problem documents (RFC 9457).
//
// Types lists every problem type. Handlers return a *Problem or any other error; From converts the latter.
package problem
