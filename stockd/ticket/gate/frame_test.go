package gate

import (
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"ticketrush/stockd/ticket/paper"
)

// post sends a frame to the server and returns the response.
func post(t *testing.T, s *Server, kind string, frame io.Reader) (status int, body string) {
	t.Helper()
	r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1:7180/frame", frame)
	r.Header.Set("Content-Type", kind)
	rec := httptest.NewRecorder()
	s.Handler().ServeHTTP(rec, r)
	return rec.Code, rec.Body.String()
}

func cameraServer(t *testing.T) *Server {
	t.Helper()
	return NewServer(nil, filepath.Join(t.TempDir(), "gate.json"), time.Now, slog.New(slog.DiscardHandler))
}

func TestFrame(t *testing.T) {
	t.Parallel()
	picture := func(kind paper.Symbology) string {
		drawn, err := paper.PNG(kind, "a ticket")
		if err != nil {
			t.Fatal(err)
		}
		return string(drawn)
	}
	qr := picture(paper.QR)
	for name, c := range map[string]struct {
		kind   string
		frame  io.Reader
		status int
		want   string
	}{
		"QR":        {"image/png", strings.NewReader(qr), 200, `{"code":"a ticket"}`},
		"Aztec":     {"image/png", strings.NewReader(picture(paper.Aztec)), 200, `{"code":"a ticket"}`},
		"a form":    {"text/plain", strings.NewReader(qr), 415, "send a frame as image/jpeg or image/png"},
		"huge":      {"image/png", strings.NewReader(qr + strings.Repeat(" ", frameMax)), 413, "larger than 1048576 bytes"},
		"slow":      {"image/png", iotest.ErrReader(os.ErrDeadlineExceeded), 408, "too long"},
		"broken":    {"image/png", iotest.ErrReader(errors.New("the browser went away")), 400, "frame is incomplete"},
		"empty":     {"image/png", strings.NewReader(""), 422, "send a JPEG or PNG"},
		"cut short": {"image/png", strings.NewReader(qr[:len(qr)/2]), 422, "damaged"},
	} {
		status, body := post(t, cameraServer(t), c.kind, c.frame)
		if status != c.status || !strings.Contains(body, c.want) {
			t.Errorf("%s: %d %s, want %d %s", name, status, body, c.status, c.want)
		}
	}
}

// While the decoder hangs, frame requests get 503. They succeed again once it returns.
func TestFrameReaderHangs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := cameraServer(t)
		free := make(chan struct{})
		s.read = func([]byte) (string, error) { <-free; return "late", nil }
		for range 2 {
			status, body := post(t, s, "image/png", strings.NewReader("odd"))
			if status != 503 || !strings.Contains(body, "busy") {
				t.Errorf("%d %s", status, body)
			}
		}
		close(free)
		if status, body := post(t, s, "image/png", strings.NewReader("even")); status != 200 {
			t.Errorf("%d %s", status, body)
		}
	})
}
