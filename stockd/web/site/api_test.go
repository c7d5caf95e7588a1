package site

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// fakeNodes is a transport whose hosts behave as they are named. It records each request's host, key and body.
type fakeNodes struct{ requests []string }

func (f *fakeNodes) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body)
	}
	f.requests = append(f.requests, strings.TrimSpace(r.URL.Host+" "+r.Header.Get("Idempotency-Key")+string(body)))
	w := httptest.NewRecorder()
	switch r.URL.Host {
	case "dead":
		return nil, errors.New("connection refused")
	case "frozen":
		<-r.Context().Done()
		return nil, r.Context().Err()
	case "proxy":
		w.WriteHeader(http.StatusBadGateway)
	case "busy":
		w.Header().Set(retryHeader, "100")
		w.WriteHeader(http.StatusServiceUnavailable)
	case "halted":
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusServiceUnavailable)
	case "rejecting":
		w.WriteHeader(http.StatusConflict)
	}
	return w.Result(), nil
}

func newFakeAPI(urls string) (*apiClient, *fakeNodes, *strings.Builder) {
	nodes, log := new(fakeNodes), new(strings.Builder)
	c := newAPIClient(Config{API: urls, Log: slog.New(slog.NewTextHandler(log, nil))})
	c.client.Transport = nodes
	return c, nodes, log
}

func TestAPIFailover(t *testing.T) {
	t.Parallel()
	for urls, want := range map[string][]string{ // the attempts of a POST, and then of a GET
		"http://dead,http://up":                  {"dead key{}", "up key{}", "up"},
		"http://frozen, http://proxy/,http://up": {"frozen key{}", "proxy key{}", "up key{}", "up"},
		"http://halted,http://up":                {"halted key{}", "up"},
		"http://busy,http://up":                  {"busy key{}", "up"},
		"http://rejecting,http://up":             {"rejecting key{}", "rejecting"},
		"http://up/a,b":                          {"up key{}", "up"},
	} {
		synctest.Test(t, func(t *testing.T) {
			c, nodes, _ := newFakeAPI(urls)
			for _, key := range []string{"key", ""} {
				if _, err := c.do(t.Context(), apiRequest{path: "/v1", key: key, body: []byte("{}")}); err != nil {
					t.Errorf("%s: %v", urls, err)
				}
			}
			if !slices.Equal(nodes.requests, want) {
				t.Errorf("%s: got the attempts %q, want %q", urls, nodes.requests, want)
			}
		})
	}
}

func TestAPIFailureLogIsRateLimited(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, _, log := newFakeAPI("http://user:hunter2@dead")
		for range 11 {
			if _, err := c.do(t.Context(), apiRequest{path: "/v1"}); err == nil {
				t.Fatal("the request succeeded")
			}
			<-time.After(logInterval / 10)
		}
		if got := log.String(); strings.Count(got, "connection refused") != 2 || !strings.Contains(got, "failures=30") ||
			strings.Contains(got, "hunter2") {
			t.Errorf("want two entries without the password, got %s", got)
		}
	})
}

func TestCancelledRequestIsNoNodeFailure(t *testing.T) {
	t.Parallel()
	c, _, log := newFakeAPI("http://frozen,http://up")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.do(ctx, apiRequest{path: "/v1"}); err == nil || log.Len() > 0 || c.current.Load() != 0 {
		t.Errorf("error %v, node %d, log %q", err, c.current.Load(), log)
	}
}

func TestShopWorksWithoutFirstNode(t *testing.T) {
	t.Parallel()
	dying := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer dying.Close()
	up := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"name":"Polar","id":"hold_1"}`) // both the event and the hold
	}))
	defer up.Close()
	cfg := Config{Event: "aurora", Log: slog.New(slog.DiscardHandler), API: dying.URL + "," + up.URL}
	r, w := httptest.NewRequest(http.MethodPost, "/buy/seats", strings.NewReader("quantity=2")), httptest.NewRecorder()
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	Handler(cfg).ServeHTTP(w, r)
	if page := w.Body.String(); !strings.Contains(page, "hold_1") || !strings.Contains(page, "Polar") {
		t.Errorf("the page lacks the hold or the event: %s", page)
	}
}
