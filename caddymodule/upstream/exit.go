package upstream

import (
	"context"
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

// stream wraps the body of a server-sent events response, so that it ends cleanly when Caddy exits.
type stream struct {
	io.ReadCloser
	release func() bool
}

// closeOnExit makes an event stream response end when Caddy exits. It leaves other responses unchanged.
func closeOnExit(resp *http.Response) {
	if strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream") {
		body := resp.Body
		resp.Body = &stream{body, context.AfterFunc(exiting, func() { _ = body.Close() })}
	}
}

// Read reports io.EOF instead of the error caused by closing the body on exit.
func (s *stream) Read(p []byte) (int, error) {
	n, err := s.ReadCloser.Read(p)
	if err != nil && exiting.Err() != nil {
		err = io.EOF
	}
	return n, err
}

func (s *stream) Close() error {
	s.release()
	return s.ReadCloser.Close()
}
