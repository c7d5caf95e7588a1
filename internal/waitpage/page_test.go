package waitpage

import (
	"context"
	"testing"
	"time"

	"ticketrush/client/shop"
)

// overloadedRoom rejects every request with a delay.
type overloadedRoom struct {
	Browser
	retryMs int64
}

func (r overloadedRoom) Call(context.Context, Request) (Response, error) {
	return Response{Status: 503}, &shop.Problem{Status: 503, NextPollMs: r.retryMs}
}

func (r overloadedRoom) LoadFrontier(context.Context) (*Frontier, error) {
	return &Frontier{State: "open"}, nil
}

func TestFailedStepsBackOff(t *testing.T) {
	t.Parallel()
	var p Page
	for _, seconds := range []time.Duration{2, 4, 8, 16, 32, 64, 120, 120} {
		want := seconds * time.Second
		if got, err := p.Step(t.Context(), overloadedRoom{}); err == nil || got < want*3/4 || got > want*5/4 {
			t.Errorf("failure %d: got %v, %v; want about %v", p.Failures, got, err, want)
		}
	}
}

func TestBackoffIsNeverShorterThanRequested(t *testing.T) {
	t.Parallel()
	for range 100 {
		if got, _ := new(Page).Step(t.Context(), overloadedRoom{retryMs: 30_000}); got < 30*time.Second {
			t.Fatalf("got %v, want at least 30s", got)
		}
	}
}
