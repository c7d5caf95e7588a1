package client

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"ticketrush/room"
)

// Concurrent claims use a bounded number of connections. A claim that gets none before its deadline is not granted.
func TestConcurrentClaimsAreBounded(t *testing.T) {
	t.Parallel()
	var inFlight, peak atomic.Int64
	release := make(chan struct{})
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/internal/v1/routes" {
			_, _ = w.Write([]byte(`{"version":"a.1","nodes":[{"node":"n1","api":"` + r.Host + `","internal":"` +
				r.Host + `"}],"routes":[]}`))
			return
		}
		for n := inFlight.Add(1); ; {
			if seen := peak.Load(); n <= seen || peak.CompareAndSwap(seen, n) {
				break
			}
		}
		defer inFlight.Add(-1)
		select {
		case <-release:
		case <-r.Context().Done():
		}
		_, _ = w.Write([]byte(`{"granted":true}`))
	}))
	t.Cleanup(node.Close)
	c, err := New(Config{Seeds: []string{node.URL[len("http://"):]}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	r := c.Room("spring")
	var granted, deferred atomic.Int64
	claim := func(i int, wait time.Duration) {
		claimed, err := r.Claim(t.Context(), room.Claim{Tid: room.Tid{byte(i), byte(i >> 8)}, Until: time.Now().Add(wait)})
		switch {
		case err != nil:
			t.Error(err)
		case claimed.Granted:
			granted.Add(1)
		default:
			deferred.Add(1)
		}
	}
	var first, more sync.WaitGroup
	for i := range claimsMax {
		first.Go(func() { claim(i, time.Minute) })
	}
	for inFlight.Load() < claimsMax && !t.Failed() {
		<-time.After(time.Millisecond)
	}
	for i := range claimsMax {
		more.Go(func() { claim(claimsMax+i, 50*time.Millisecond) })
	}
	more.Wait()
	close(release)
	first.Wait()
	if peak.Load() > claimsMax || granted.Load() != claimsMax || deferred.Load() != claimsMax {
		t.Errorf("got %d concurrent claims, %d granted and %d deferred", peak.Load(), granted.Load(), deferred.Load())
	}
	full := c.Room("full")
	for range claimsMax {
		full.claims <- struct{}{}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := full.Claim(ctx, room.Claim{Until: time.Now().Add(time.Minute)}); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled claim: got %v, want context.Canceled", err)
	}
}
