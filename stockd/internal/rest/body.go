package rest

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"ticketrush/stockd/internal/rest/problem"
)

// Limits on the time and memory that one request body may use.
const (
	BodyTimeout   = 10 * time.Second // for reading a body
	uploadTimeout = 2 * time.Minute  // for reading an authenticated upload, such as a chart
	// SmallBodySize is the largest body that is read without a concurrency limit; a hold request has a few hundred bytes.
	// MaxLargeBodies limits concurrent reads of larger bodies, which can have up to BodyMax bytes. As a result, 50,000
	// connections with small bodies use 400 MB, and all larger bodies together use 16 MB.
	SmallBodySize  = 8 << 10
	MaxLargeBodies = 256
)

// SetReadTimeout limits the time for reading the rest of a request. Zero removes the limit. It does nothing if w does
// not support deadlines, as in tests.
func SetReadTimeout(w http.ResponseWriter, d time.Duration) {
	until := time.Time{}
	if d > 0 {
		until = time.Now().Add(d)
	}
	_ = http.NewResponseController(w).SetReadDeadline(until)
}

// bufferedBody is a request body that BufferBody has read into memory.
type bufferedBody struct {
	io.ReadCloser
	text []byte
}

// BufferBody reads the request body before the request acquires any shared resource, so that a slow sender occupies
// only its own connection.
func (s *Shared) BufferBody(w http.ResponseWriter, r *http.Request) error {
	if r.Body == nil || r.Body == http.NoBody || r.ContentLength == 0 {
		return nil
	}
	if r.ContentLength > BodyMax {
		return bodyTooLarge()
	}
	body, err := io.ReadAll(io.LimitReader(r.Body, SmallBodySize+1))
	if err == nil && len(body) > SmallBodySize {
		select {
		case s.LargeBodies <- struct{}{}:
			defer func() { <-s.LargeBodies }()
		default:
			return problem.New(problem.Overloaded, "Too many large request bodies are being read. Retry with the same key.").
				WithRetryAfter(
					problem.Jitter(problem.OverloadRetry))
		}
		var rest []byte
		rest, err = io.ReadAll(io.LimitReader(r.Body, BodyMax+1-int64(len(body))))
		body = append(body, rest...)
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return problem.New(problem.Malformed, fmt.Sprintf("The request body did not arrive within %v.", BodyTimeout)).
			WithHeader("Connection",
				"close").WithCause(err)
	case err != nil:
		return problem.New(problem.Malformed, "The request body is truncated.").WithCause(err)
	case len(body) > BodyMax:
		return bodyTooLarge()
	}
	SetReadTimeout(w, 0) // net/http keeps reading to detect a disconnect, which must not time out
	r.Body = &bufferedBody{http.NoBody, body}
	return nil
}

func bodyTooLarge() *problem.Problem {
	return problem.New(problem.TooLarge, fmt.Sprintf("The request body exceeds the limit of %d bytes.", BodyMax)).
		WithHeader("Connection", "close")
}
