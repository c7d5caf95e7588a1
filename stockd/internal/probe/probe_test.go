package probe

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/stockd/command/failure"
)

func TestProbe(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	mux.HandleFunc("/ready", func(http.ResponseWriter, *http.Request) {})
	mux.Handle("/moved", http.RedirectHandler("/ready", http.StatusFound))
	mux.HandleFunc("/stopping", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "the node is stopping", http.StatusServiceUnavailable)
	})
	mux.HandleFunc("/frozen", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	server := httptest.NewServer(mux)
	defer server.Close()

	if err := (&Command{server.URL + "/ready", testkit.Timeout}).Run(t.Context()); err != nil {
		t.Errorf("healthy server: %v", err)
	}
	for _, c := range []struct {
		command Command
		want    string
		misuse  bool
	}{
		{Command{server.URL + "/stopping", testkit.Timeout}, `status 503: "the node is stopping"`, false},
		{Command{server.URL + "/moved", testkit.Timeout}, "status 302", false},
		{Command{server.URL + "/frozen", time.Millisecond}, "does not respond", false},
		{Command{server.Listener.Addr().String(), time.Second}, "is not a URL", true},
		{Command{server.URL, 0}, "positive duration", true},
	} {
		err := c.command.Run(t.Context())
		_, misuse := errors.AsType[*failure.Error](err)
		if err == nil || !strings.Contains(err.Error(), c.want) || misuse != c.misuse {
			t.Errorf("%v: got %v, want %q with misuse=%v", c.command, err, c.want, c.misuse)
		}
	}
}
