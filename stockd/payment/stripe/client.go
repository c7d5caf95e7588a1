package stripe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"ticketrush/stockd/order"
)

const (
	attemptsMax = 3
	responseMax = 1 << 20
	// retryAfterMax is the longest Retry-After delay that a call waits for. If Stripe asks for a longer delay, the call
	// returns the error, and the caller retries later.
	retryAfterMax = 2 * time.Second
)

// Error is an error response from Stripe's API.
type Error struct {
	Status    int    // HTTP status code
	Type      string // invalid_request_error, card_error, idempotency_error, api_error …
	Code      string // resource_missing, charge_already_refunded …
	Message   string
	RequestID string
	Replayed  bool   // Stripe replayed the stored response for the Idempotency-Key
	Limit     string // for a 429, the rate limit that was hit, such as endpoint-rate

	retryAfter time.Duration
}

func (e *Error) Error() string {
	text := fmt.Sprintf("stripe returned %d", e.Status)
	for _, part := range []string{e.Type, e.Code, e.Limit, e.Message} {
		if part != "" {
			text += ", " + part
		}
	}
	if e.RequestID != "" {
		text += " (request " + e.RequestID + ")"
	}
	return text
}

// RetryAfter returns the delay from the Retry-After header, or 0 if there was none.
func (e *Error) RetryAfter() time.Duration { return e.retryAfter }

// rateLimited reports whether a rate limit was hit. A 429 for a lock timeout does not count, since it concerns a single
// object.
func (e *Error) rateLimited() bool {
	return e.Status == http.StatusTooManyRequests && e.Code != "lock_timeout"
}

// Is makes rate limit errors match order.ErrLimited.
func (e *Error) Is(target error) bool { return target == order.ErrLimited && e.rateLimited() }

// isRejected reports whether Stripe permanently rejected the request. Authentication failures and missing objects do
// not count: they indicate a configuration error, which must not fail an order.
func isRejected(err error) bool {
	var e *Error
	return errors.As(err, &e) && (e.Status == http.StatusBadRequest || e.Status == http.StatusPaymentRequired) &&
		e.Type != "idempotency_error"
}

// retryable reports whether an immediate retry of the same request may succeed.
func (e *Error) retryable() bool {
	switch {
	case e.Replayed:
		return false
	case e.Status == http.StatusTooManyRequests, e.Status >= http.StatusInternalServerError:
		return true
	case e.Status == http.StatusConflict:
		return true // a concurrent request uses the same key or object
	}
	return false
}

// get sends a GET request and decodes the response into out.
func (p *Provider) get(ctx context.Context, path string, query url.Values, out any) error {
	return p.call(ctx, http.MethodGet, path+"?"+query.Encode(), "", "", out)
}

// post sends a POST request with an idempotency key and decodes the response into out.
func (p *Provider) post(ctx context.Context, path, key string, form url.Values, out any) error {
	return p.call(ctx, http.MethodPost, path, form.Encode(), key, out)
}

// call sends a request. After a network error or a retryable response it retries with exponential backoff and the same
// idempotency key.
func (p *Provider) call(ctx context.Context, method, path, form, key string, out any) error {
	for attempt := 0; ; attempt++ {
		err := p.send(ctx, method, path, form, key, out)
		var e *Error
		if errors.As(err, &e) && e.rateLimited() {
			p.limiter.backOff(e.retryAfter)
		}
		if err == nil || attempt == attemptsMax-1 || ctx.Err() != nil {
			return err
		}
		backoff := p.config.Pause << attempt
		backoff += rand.N(backoff)
		if e != nil {
			if !e.retryable() || e.retryAfter > retryAfterMax {
				return err
			}
			backoff = max(backoff, e.retryAfter)
		}
		select {
		case <-time.After(backoff):
		case <-ctx.Done():
			return err
		}
	}
}

func (p *Provider) send(ctx context.Context, method, path, form, key string, out any) error {
	var body io.Reader
	if method == http.MethodPost {
		body = strings.NewReader(form)
	}
	req, err := http.NewRequestWithContext(ctx, method, p.config.URL+path, body)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+p.config.Key)
	req.Header.Set("Stripe-Version", apiVersion)
	if method == http.MethodPost {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		req.Header.Set("Idempotency-Key", key)
	}
	resp, err := p.client.Do(req)
	if err != nil {
		return fmt.Errorf("call Stripe: %w", err)
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, responseMax))
	if err != nil {
		return fmt.Errorf("read Stripe's response: %w", err)
	}
	if resp.StatusCode != http.StatusOK {
		return parseError(resp, data)
	}
	if err := json.Unmarshal(data, out); err != nil {
		return fmt.Errorf("read Stripe's response: %w", err)
	}
	return nil
}

func parseError(resp *http.Response, body []byte) error {
	var decoded struct {
		Error struct {
			Type    string `json:"type"`
			Code    string `json:"code"`
			Message string `json:"message"`
		} `json:"error"`
	}
	_ = json.Unmarshal(body, &decoded) // other bodies, such as a proxy's error page, leave only the status
	e := &Error{
		Status: resp.StatusCode, Type: decoded.Error.Type, Code: decoded.Error.Code, Message: decoded.Error.Message,
		RequestID: resp.Header.Get("Request-Id"), Replayed: resp.Header.Get("Idempotent-Replayed") == "true",
		Limit: resp.Header.Get("Stripe-Rate-Limited-Reason"),
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && seconds > 0 {
		e.retryAfter = time.Duration(min(seconds, 24*60*60)) * time.Second
	}
	return e
}
