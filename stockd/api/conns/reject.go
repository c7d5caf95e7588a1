package conns

import (
	"fmt"
	"io"
	"net"
	"time"
)

const (
	// maxRejecting limits concurrent rejection responses. Further connections are closed without a response.
	maxRejecting  = 256
	rejectTimeout = 500 * time.Millisecond // deadline for sending the response
)

// overloadResponse returns the raw HTTP response for connections over the limit. It matches the API's overloaded
// problem.
func overloadResponse() []byte {
	const body = `{"type":"/problems/overloaded","title":"The server is overloaded","status":503,` +
		`"detail":"This node has reached its connection limit. Retry shortly, or use another node.",` +
		`"retry_after_ms":1000}`
	return fmt.Appendf(nil, "HTTP/1.1 503 Service Unavailable\r\nContent-Type: "+
		"application/problem+json\r\nContent-Length: %d\r\nCache-Control: no-store\r\n"+
		"Retry-After: 1\r\nX-Stockd-Retry-After-Ms: 1000\r\nConnection: close\r\n\r\n%s", len(body), body)
}

// reject sends the overload response and briefly drains the connection before closing it. Closing with unread data
// would reset the connection and discard the response.
func (l *Limit) reject(c net.Conn) {
	select {
	case l.rejecting <- struct{}{}:
	default:
		c.Close()
		return
	}
	go func() {
		defer func() { <-l.rejecting }()
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(rejectTimeout)) // an error means that c is already closed
		if _, err := c.Write(l.busyResponse); err != nil {
			return
		}
		if half, ok := c.(halfCloser); ok && half.CloseWrite() == nil {
			_, _ = io.CopyN(io.Discard, c, 64<<10)
		}
	}()
}
