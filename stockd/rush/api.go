package rush

import (
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	"github.com/google/uuid"

	"ticketrush/client/shop"
)

// retryMax limits the total time spent retrying one request. The shop's api.js stops after five retries, but a fan then
// clicks again or reloads, which starts another series.
const retryMax = 30 * time.Second

// jsonRequest returns a request with body encoded as JSON, or with no body if it is nil.
func jsonRequest(method, path string, body any) request {
	r := request{method: method, path: path, header: http.Header{"Accept": {"application/json"}}}
	if body != nil {
		r.body, _ = json.Marshal(body) // the callers' values always encode
		r.header.Set("Content-Type", "application/json")
	}
	return r
}

// call makes an API call like the shop's api.js and decodes the JSON response. It discards the body if the into
// parameter is nil.
func (b *browser) call(ctx context.Context, method, path string, body, into any) error {
	r := jsonRequest(method, path, body)
	r.discard = into == nil
	if method != http.MethodGet {
		r.header.Set("Idempotency-Key", uuid.NewString())
	}
	res, err := b.fetchWithRetries(ctx, r)
	if err != nil {
		return err
	}
	return res.decode(into)
}

// download requests an API resource and discards the body.
func (b *browser) download(ctx context.Context, path string) error {
	return b.call(ctx, http.MethodGet, path, nil, nil)
}

func (b *browser) fetchWithRetries(ctx context.Context, r request) (response, error) {
	var first time.Time // time of the first failure
	for attempt := 0; ; attempt++ {
		res, err := b.fetch(ctx, r)
		if err == nil {
			return res, nil
		}
		if attempt == 0 {
			first = time.Now()
		}
		wait, retry := retryDelay(res, attempt%6)
		if !retry || time.Since(first)+wait > retryMax {
			return res, err
		}
		if err := shop.Sleep(ctx, wait); err != nil {
			return res, err
		}
	}
}

// retryDelay returns the backoff of api.js for a failed request, and whether api.js retries it.
func retryDelay(res response, attempt int) (time.Duration, bool) {
	wait := headerDuration(res.header, "Retry-After", time.Second)
	switch res.status {
	case 0:
		return 300 * time.Millisecond << attempt, true
	case http.StatusConflict: // final, unless the idempotency key is in flight
		if wait == 0 {
			return 0, false
		}
	case http.StatusTooEarly, http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable,
		http.StatusGatewayTimeout:
	default:
		return 0, false
	}
	if exact := headerDuration(res.header, "X-Stockd-Retry-After-Ms", time.Millisecond); exact > 0 {
		wait = exact
	} else if wait == 0 {
		wait = 200 * time.Millisecond << attempt
	}
	return shop.Jitter(wait), true
}

func headerDuration(h http.Header, name string, unit time.Duration) time.Duration {
	n, _ := strconv.Atoi(h.Get(name)) // a missing header counts as 0
	return time.Duration(n) * unit
}
