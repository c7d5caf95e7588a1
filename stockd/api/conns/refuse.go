package conns

import (
	"fmt"
	"io"
	"net"
	"time"
)

const (
	// limit of refused connections that get an answer at the same time; others are closed without one
	answeringMax = 256
	answerWithin = 500 * time.Millisecond // timeout for sending it
)

// refusal returns the answer to connections over the limit, in the words of the API. The node reads nothing from them.
func refusal() []byte {
	const body = `{"type":"/problems/overloaded","title":"Too much at once","status":503,"detail":"This node has no ` +
		`connection left. Try again in a moment, or at another node.","retry_after_ms":1000}`
	return fmt.Appendf(nil, "HTTP/1.1 503 Service Unavailable\r\nContent-Type: "+
		"application/problem+json\r\nContent-Length: %d\r\nCache-Control: no-store\r\n"+
		"Retry-After: 1\r\nX-Stockd-Retry-After-Ms: 1000\r\nConnection: close\r\n\r\n%s", len(body), body)
}

// refuse answers a client over the limit and gives it a moment to read the answer. An immediate close with an unread
// request would reset the connection and discard the answer.
func (l *Limit) refuse(c net.Conn) {
	select {
	case l.answering <- struct{}{}:
	default:
		c.Close()
		return
	}
	go func() {
		defer func() { <-l.answering }()
		defer c.Close()
		_ = c.SetDeadline(time.Now().Add(answerWithin)) // without a deadline it is closed all the same
		if _, err := c.Write(l.busy); err != nil {
			return
		}
		if half, ok := c.(halfCloser); ok && half.CloseWrite() == nil {
			_, _ = io.CopyN(io.Discard, c, 64<<10)
		}
	}()
}
