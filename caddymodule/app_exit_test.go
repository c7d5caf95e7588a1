package caddymodule

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	"ticketrush/internal/testkit"
)

// fakeNode starts a fake stockd node that serves api, and returns its internal address.
func fakeNode(t *testing.T, api http.HandlerFunc) (internal string) {
	t.Helper()
	public := httptest.NewServer(api)
	t.Cleanup(public.Close)
	routes := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"version":"1","nodes":[{"node":"n1","api":%q,"internal":%q}],"routes":[]}`,
			public.Listener.Addr().String(), r.Host)
	}))
	t.Cleanup(routes.Close)
	return routes.Listener.Addr().String()
}

// On exit Caddy stops listening and waits for open requests, here for up to an hour, so streams must end promptly.
func TestStreamsEndWhenCaddyExits(t *testing.T) {
	t.Parallel()
	internal := fakeNode(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "data: 1\n\n")
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	})
	p := newProcess(t)
	p.start("grace_period 1h", "stockd /v1/* http://"+internal+" {\n key "+p.write("key", nodesKey)+"\n}\n"+shop)
	p.ready()
	ctx, cancel := context.WithTimeout(t.Context(), testkit.Timeout)
	defer cancel()
	var streams []io.ReadCloser
	for _, path := range []string{"/.wr/v1/demo/frontier/stream", "/v1/events/a/availability/stream"} {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, p.http+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := p.fan().client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		if kind := answer.Header.Get("Content-Type"); !strings.HasPrefix(kind, "text/event-stream") {
			t.Fatalf("%s: %d %s", path, answer.StatusCode, kind)
		}
		streams = append(streams, answer.Body)
	}
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	for i, stream := range streams {
		if _, err := io.Copy(io.Discard, stream); err != nil {
			t.Errorf("stream %d did not end cleanly: %v", i, err)
		}
	}
	if err := p.wait(); err != nil {
		t.Errorf("Caddy exited with %v", err)
	}
}
