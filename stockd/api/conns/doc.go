// Package conns limits the open connections of an HTTP server.
//
// Even an idle connection uses memory for a goroutine and buffers, and a process that reaches its limit of open files
// cannot accept any connection. Limit therefore enforces a lower limit. When a new connection arrives at that limit:
//
//   - Limit closes the connection that has been idle for longest. A connection is idle between keep-alive
//     requests, or after a second without a first request. HTTP clients must expect such connections to close.
//   - If all connections are busy, Limit responds with 503 and a problem document, and closes the new connection.
//
// Idle connections therefore cannot lock out clients that send requests.
package conns
