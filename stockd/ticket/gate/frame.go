package gate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
)

// readFrame handles POST /frame. It responds with the code in the uploaded camera frame, or "" if there is none. Frames
// are decoded one at a time. After frameTimeout the response is 503, but the decoder keeps running and blocks later
// frames until it returns.
func (s *Server) readFrame(w http.ResponseWriter, r *http.Request) {
	reject := func(status int, why string) { writeJSON(w, status, map[string]string{"error": why}) }
	if kind := r.Header.Get("Content-Type"); kind != "image/jpeg" && kind != "image/png" {
		reject(http.StatusUnsupportedMediaType, "send a frame as image/jpeg or image/png")
		return
	}
	frame, err := io.ReadAll(http.MaxBytesReader(w, r.Body, frameMax))
	var large *http.MaxBytesError
	switch {
	case errors.As(err, &large):
		reject(http.StatusRequestEntityTooLarge, fmt.Sprintf("the frame is larger than %d bytes", frameMax))
		return
	case errors.Is(err, os.ErrDeadlineExceeded):
		reject(http.StatusRequestTimeout, "the frame took too long to arrive")
		return
	case err != nil:
		reject(http.StatusBadRequest, "the frame is incomplete: "+err.Error())
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), frameTimeout)
	defer cancel()
	code, err := s.decodeFrame(ctx, frame)
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		reject(http.StatusServiceUnavailable, "the device is too busy to read frames")
	case err != nil:
		reject(http.StatusUnprocessableEntity, err.Error())
	default:
		writeJSON(w, http.StatusOK, map[string]string{"code": code})
	}
}

func (s *Server) decodeFrame(ctx context.Context, frame []byte) (string, error) {
	select {
	case s.decodeSlot <- struct{}{}:
	case <-ctx.Done():
		return "", ctx.Err()
	}
	type result struct {
		code string
		err  error
	}
	done := make(chan result, 1)
	go func() {
		defer func() { <-s.decodeSlot }()
		code, err := s.read(frame)
		done <- result{code, err}
	}()
	select {
	case r := <-done:
		return r.code, r.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}
