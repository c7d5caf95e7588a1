package upstream

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
)

// exiting is cancelled when Caddy starts to exit. Caddy waits for open requests, and browsers keep event streams open
// for hours, so all streams stop on this signal, including those of earlier configurations.
var exiting, exit = context.WithCancel(context.Background())

// Exiting returns a context that is cancelled when Caddy starts to exit.
func Exiting() context.Context { return exiting }

// Exit cancels the Exiting context, which closes all event streams.
func Exit() { exit() }

// stream wraps the body of a server-sent events response, so that it ends cleanly when Caddy exits or the
// visitor disconnects. Otherwise reverse_proxy would log a warning for every closed page.
type stream struct {
	io.ReadCloser
	release    func() bool
	requestErr func() error // not nil once the visitor has disconnected
}

// closeOnExit makes an event stream response end when Caddy exits. It leaves other responses unchanged.
func closeOnExit(ctx context.Context, resp *http.Response) {
	if strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") {
		body := resp.Body
		resp.Body = &stream{body, context.AfterFunc(exiting, func() { _ = body.Close() }), ctx.Err}
	}
}

// Read reports io.EOF instead of the error caused by closing the body on exit, or by the visitor's disconnect.
func (s *stream) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	if err != nil && (exiting.Err() != nil || errors.Is(s.requestErr(), context.Canceled)) {
		err = io.EOF
	}
	return n, err
}

func (s *stream) Close() error {
	s.release()
	return s.ReadCloser.Close()
}
