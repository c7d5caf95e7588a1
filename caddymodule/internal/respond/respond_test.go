package respond

import (
	"errors"
	"io"
	"net/http"
	"testing"
)

// TestADrawThatBreaksOffIsNeverTakenForTheWhole: the connection ends, or the visitor is told why there is none.
func TestADrawThatBreaksOffIsNeverTakenForTheWhole(t *testing.T) {
	t.Parallel()
	if err := Stream(io.Discard, func(io.Writer) error { return io.ErrUnexpectedEOF }); !errors.Is(err,
		io.ErrUnexpectedEOF) {
		t.Errorf("nothing was written: %v", err)
	}
	defer func() {
		if recover() != http.ErrAbortHandler { //nolint:errorlint // it is thrown as it is
			t.Error("half a draw ends as a whole one")
		}
	}()
	_ = Stream(io.Discard, func(w io.Writer) error {
		_, _ = w.Write([]byte("half"))
		return io.ErrUnexpectedEOF
	})
}
