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

// Limits of what one connection may keep busy.
const (
	BodyTimeout     = 10 * time.Second // for a body to arrive
	chartBodyWithin = 2 * time.Minute  // the same, for a chart of somebody whom we know
	// SmallBodySize is the size up to which every connection may send a body; a hold has some hundred bytes.
	// MaxLargeBodies is how many larger ones, up to BodyMax, are read at the same time. So 50,000 connections with small
	// bodies take 400 MB, and all larger bodies together 16 MB.
	SmallBodySize  = 8 << 10
	MaxLargeBodies = 256
)

// SetReadTimeout bounds how long the rest of a request may take to arrive; 0: as long as it likes. Not every writer has
// deadlines (tests).
func SetReadTimeout(w http.ResponseWriter, d time.Duration) {
	until := time.Time{}
	if d > 0 {
		until = time.Now().Add(d)
	}
	_ = http.NewResponseController(w).SetReadDeadline(until)
}

// bufferedBody is a body that is in memory.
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
			return problem.New(problem.Overloaded, "Too many large bodies at once. Repeat the request with the same key.").
				WithRetryAfter(
					problem.Jitter(problem.OverloadRetry))
		}
		var rest []byte
		rest, err = io.ReadAll(io.LimitReader(r.Body, BodyMax+1-int64(len(body))))
		body = append(body, rest...)
	}
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return problem.New(problem.Malformed, fmt.Sprintf("The body did not arrive within %v.", BodyTimeout)).
			WithHeader("Connection",
				"close").WithCause(err)
	case err != nil:
		return problem.New(problem.Malformed, "The body ended before its end.").WithCause(err)
	case len(body) > BodyMax:
		return bodyTooLarge()
	}
	SetReadTimeout(w, 0) // the connection is watched on, without a limit, for the client going away
	r.Body = &bufferedBody{http.NoBody, body}
	return nil
}

func bodyTooLarge() *problem.Problem {
	return problem.New(problem.TooLarge, fmt.Sprintf("At most %d bytes are read here.", BodyMax)).
		WithHeader("Connection", "close")
}
