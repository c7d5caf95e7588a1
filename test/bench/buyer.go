package bench

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// A buyer waits pollDelay before it retries a request or polls its order again, at most pollsMax times.
const (
	pollDelay = 100 * time.Millisecond
	pollsMax  = 300
)

// storefront is the address of a shop under load.
type storefront struct {
	urls       []string // buyers are spread over these
	event, key string
	external   bool // buyers pay in a shop of their own, which confirms their holds
}

// buyer makes whole purchases. It sends the same requests to every shop, and so does not use long polling.
type buyer struct {
	client *http.Client
	url    string
}

// purchaseResponse has the fields that a buyer reads from any response.
type purchaseResponse struct {
	ID, Token, State string
	PayURL           string `json:"pay_url"`
	Tickets          []struct{ ID string }
}

// call sends a request, and retries it with the same idempotency key while the shop is overloaded.
func (b buyer) call(ctx context.Context, method, path, body string, header ...string) (r purchaseResponse, err error) {
	key := rand.Text()
	for range pollsMax {
		req, err := http.NewRequestWithContext(ctx, method, b.url+path, strings.NewReader(body))
		if err != nil {
			return r, err
		}
		req.Header = http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json"},
			"Idempotency-Key": {key}}
		for pair := range slices.Chunk(header, 2) {
			req.Header.Set(pair[0], pair[1])
		}
		resp, err := b.client.Do(req)
		if err != nil {
			return r, err
		}
		text, err := io.ReadAll(resp.Body)
		switch err = errors.Join(err, resp.Body.Close()); {
		case err != nil:
			return r, err
		case resp.StatusCode == http.StatusServiceUnavailable, resp.StatusCode == http.StatusTooManyRequests:
			sleepUntil(ctx, time.Now().Add(pollDelay))
		case resp.StatusCode >= http.StatusMultipleChoices:
			return r, fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, text)
		default:
			return r, json.Unmarshal(text, &r)
		}
	}
	return r, fmt.Errorf("%s %s: the shop stayed overloaded", method, path)
}

// purchase holds two seats, orders them, pays at the bank, waits for the order and fetches its tickets.
func (b buyer) purchase(ctx context.Context, s storefront, number int64) error {
	hold, err := b.call(ctx, http.MethodPost, "/v1/events/"+s.event+"/holds", best.bodyFormat,
		"Authorization", "Bearer "+s.key)
	if err != nil {
		return err
	}
	if s.external {
		return b.confirm(ctx, s, hold, number)
	}
	order, err := b.call(ctx, http.MethodPost, "/v1/holds/"+hold.ID+"/order",
		fmt.Sprintf(`{"buyer":{"name":"Buyer","email":"b%d@example.org"}}`, number), "X-Hold-Token", hold.Token)
	if err != nil {
		return err
	}
	path, token := "/v1/orders/"+order.ID, []string{"X-Order-Token", order.Token}
	payment, err := b.call(ctx, http.MethodPost, path+"/payments", `{"provider":"sandbox","return_url":"/tickets"}`,
		token...)
	if err != nil {
		return err
	}
	if _, err := b.call(ctx, http.MethodPost, payment.PayURL, `{"action":"success"}`); err != nil {
		return err
	}
	for range pollsMax {
		if order, err = b.call(ctx, http.MethodGet, path, "", token...); err != nil {
			return err
		}
		if order.State == "issued" {
			break
		}
		sleepUntil(ctx, time.Now().Add(pollDelay))
	}
	list, err := b.call(ctx, http.MethodGet, path+"/tickets", "", token...)
	if err == nil && len(list.Tickets) != 2 {
		err = fmt.Errorf("%s is %s and has %d tickets, want 2", path, order.State, len(list.Tickets))
	}
	return err
}

// buy makes n purchases with the given number of concurrent buyers, and returns their durations in ascending order.
func buy(ctx context.Context, client *http.Client, s storefront, n, buyers int) ([]time.Duration, error) {
	durations := make([]time.Duration, n)
	var next atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	for i := range buyers {
		b := buyer{client, s.urls[i%len(s.urls)]}
		group.Go(func() error {
			for number := next.Add(1); number <= int64(n); number = next.Add(1) {
				begin := time.Now()
				if err := b.purchase(ctx, s, number); err != nil {
					return err
				}
				durations[number-1] = time.Since(begin)
			}
			return nil
		})
	}
	err := group.Wait()
	slices.Sort(durations)
	return durations, err
}
