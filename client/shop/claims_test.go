package shop

import (
	"net/http"
	"testing"
	"testing/synctest"
)

// blockingTransport signals each request and never responds.
type blockingTransport chan struct{}

func (p blockingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	p <- struct{}{}
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestClaimsAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent, semaphore := make(blockingTransport, 64), make(chan struct{}, 2)
		for range 5 {
			go New(Options{URL: "http://127.0.0.1", Transport: sent, Claims: semaphore}).Claim(t.Context(), "demo")
		}
		if synctest.Wait(); len(sent) != 2 {
			t.Errorf("%d claims are in flight, want 2", len(sent))
		}
	})
}
