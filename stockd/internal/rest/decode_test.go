package rest

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"ticketrush/stockd/internal/rest/problem"
)

func TestCompressedBodyIsRejected(t *testing.T) {
	r := httptest.NewRequestWithContext(t.Context(), "POST", "/", strings.NewReader("\x1f\x8b\x08"))
	r.Header = http.Header{"Content-Type": {"text/csv"}, "Content-Encoding": {"gzip"}}
	if _, _, err := ReadBody(httptest.NewRecorder(), r, BodyMax, "text/csv"); err == nil ||
		problem.From(err).Type != problem.UnsupportedMediaType {
		t.Errorf("got %v, want an unsupported media type", err)
	}
}
