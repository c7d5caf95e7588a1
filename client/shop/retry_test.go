package shop_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/client/shop"
)

// TestRetry sends one hold to a server that responds with a sequence of statuses.
func TestRetry(t *testing.T) {
	t.Parallel()
	never := func(shop.Answer) (time.Duration, bool) { return 0, false }
	for name, c := range map[string]struct {
		statuses []int
		retry    func(shop.Answer) (time.Duration, bool)
		sent     int
		err      string
	}{
		"success":               {[]int{201}, nil, 1, ""},
		"temporary errors":      {[]int{503, 429, 502, 201}, nil, 4, ""},
		"rejected":              {[]int{409}, nil, 1, "Taken (409 seat-taken): Others have it.\n  /items/0: N-1-1"},
		"server error":          {[]int{500}, nil, 1, "(500 seat-taken)"},
		"retries disabled":      {[]int{503}, shop.Once, 1, "(503 seat-taken)"},
		"another policy":        {[]int{429}, never, 1, "(429 seat-taken)"},
		"temporary, then final": {[]int{503, 410}, nil, 2, "(410 seat-taken)"},
		"retry delay too long":  {[]int{599}, nil, 1, "(503 seat-taken)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var keys, bodies []string
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				body, _ := io.ReadAll(r.Body)
				status := c.statuses[min(len(keys), len(c.statuses)-1)]
				keys, bodies = append(keys, r.Header.Get("Idempotency-Key")), append(bodies, string(body))
				w.Header().Set("X-Stockd-Retry-After-Ms", "1")
				if status == 599 {
					status = http.StatusServiceUnavailable
					w.Header().Set("X-Stockd-Retry-After-Ms", "3600000")
				}
				w.WriteHeader(status)
				if status >= 400 {
					_, _ = io.WriteString(w, `{"type":"/problems/seat-taken","title":"Taken","detail":"Others have it.",
						"errors":[{"pointer":"/items/0","detail":"N-1-1"}]}`)
				} else {
					_, _ = io.WriteString(w, `{"id":"hold_1"}`)
				}
			}))
			defer server.Close()
			var seen []int
			fan := shop.New(shop.Options{URL: server.URL + "/", Retry: c.retry,
				Seen: func(a shop.Answer) { seen = append(seen, a.Status) }})
			hold, err := fan.Hold(t.Context(), "a b", shop.HoldRequest{Best: &shop.BestAvailable{Quantity: 2}})
			if len(keys) != c.sent || len(seen) != c.sent || len(slices.Compact(keys)) != 1 || keys[0] == "" ||
				len(slices.Compact(bodies)) != 1 {
				t.Errorf("sent %d times, seen %v, with the keys %q and bodies %q", len(keys), seen, keys, bodies)
			}
			if c.err == "" && (err != nil || hold.ID != "hold_1") ||
				c.err != "" && (!shop.Is(err, "seat-taken") || !strings.Contains(err.Error(), c.err) ||
					!strings.HasPrefix(err.Error(), "POST "+server.URL+"/v1/events/a%20b/holds: ")) {
				t.Errorf("%+v, %v; want %q", hold, err, c.err)
			}
		})
	}
}

func TestConnectionRefused(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.NotFoundHandler())
	server.Close()
	_, err := shop.New(shop.Options{URL: server.URL, Retry: shop.Once}).Event(t.Context(), "x")
	if !strings.Contains(err.Error(), "connection refused") || shop.Is(err, "none") {
		t.Errorf("%v", err)
	}
}
