package host

import (
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

func TestRelayRedirectIsNotFollowed(t *testing.T) {
	t.Parallel()
	var followed atomic.Bool
	target := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { followed.Store(true) }))
	defer target.Close()
	relay := httptest.NewServer(http.RedirectHandler(target.URL, http.StatusFound))
	defer relay.Close()
	if _, err := fetchBeacon(t.Context(), relay.URL, 7); err == nil || followed.Load() {
		t.Errorf("the redirect was followed: %v, %v", followed.Load(), err)
	}
}
