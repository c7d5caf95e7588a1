package respond

import (
	"errors"
	"io"
	"net/http"
	"testing"
)

// Stream returns an error that precedes the first byte, and aborts the connection after a later error.
func TestStreamAbortsTruncatedBody(t *testing.T) {
	t.Parallel()
	if err := Stream(io.Discard, func(io.Writer) error { return io.ErrUnexpectedEOF }); !errors.Is(err,
		io.ErrUnexpectedEOF) {
		t.Errorf("nothing was written: %v", err)
	}
	defer func() {
		if recover() != http.ErrAbortHandler { //nolint:errorlint // it is thrown as it is
			t.Error("a truncated body did not abort the connection")
		}
	}()
	_ = Stream(io.Discard, func(w io.Writer) error {
		_, _ = w.Write([]byte("half"))
		return io.ErrUnexpectedEOF
	})
}
