package host

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

func TestRelayRedirectIsNotFollowed(t *testing.T) {
	t.Parallel()
	var asked atomic.Bool
	inside := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { asked.Store(true) }))
	defer inside.Close()
	relay := httptest.NewServer(http.RedirectHandler(inside.URL, http.StatusFound))
	defer relay.Close()
	if _, err := fetchBeacon(t.Context(), relay.URL, 7); err == nil || asked.Load() {
		t.Errorf("the redirect was followed: %v, %v", asked.Load(), err)
	}
}
