package serve

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

func TestPprofIsServedOnlyWhenConfigured(t *testing.T) {
	t.Parallel()
	var log bytes.Buffer
	logger := slog.New(slog.NewTextHandler(&log, nil))
	if _, err := startPprof(t.Context(), "", logger); err != nil || log.Len() > 0 {
		t.Fatalf("without an address: error %v, log %q", err, &log)
	}
	stop, err := startPprof(t.Context(), "127.0.0.1:0", logger)
	if err != nil {
		t.Fatal(err)
	}
	url := regexp.MustCompile(`http://\S+`).FindString(log.String())
	get := func() (string, error) {
		req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"goroutine?debug=1", nil)
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return "", err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		return string(body), err
	}
	if body, err := get(); err != nil || !strings.HasPrefix(body, "goroutine profile") {
		t.Errorf("GET %sgoroutine = %.40q, %v", url, body, err)
	}
	stop()
	if _, err := get(); err == nil {
		t.Error("the listener is still open after stop")
	}
}
