package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"
)

// api calls ticketrush with an API key.
type api struct {
	url, key string
	client   *http.Client
}

// request is one call. A write needs an idempotency key, which makes retries safe.
type request struct {
	method, path   string
	idempotencyKey string
	header         map[string]string
	body, into     any
}

// problem is an error response of the API.
type problem struct {
	Type, Title, Detail, Reason string
	Status, Position            int
	NextAsk                     int `json:"next_ask_s"`
}

func (p *problem) Error() string { return fmt.Sprintf("%d %s: %s", p.Status, p.Type, p.Detail) }

// retryFor limits the retries of a call. Another node takes over from a failed one within seconds.
const retryFor = time.Minute

// call sends a request until its outcome is known. The error is a *problem if the API rejected it.
func (a *api) call(ctx context.Context, r request) error {
	ctx, cancel := context.WithTimeout(ctx, retryFor)
	defer cancel()
	for {
		wait, err := a.send(ctx, r)
		if wait == 0 {
			return err
		}
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return fmt.Errorf("%s %s: the outcome is unknown after: %s", r.method, r.path, err.Error())
		}
	}
}

// send makes one attempt. If the request must be retried, it returns the delay.
func (a *api) send(ctx context.Context, r request) (wait time.Duration, err error) {
	var body []byte
	if r.body != nil {
		if body, err = json.Marshal(r.body); err != nil {
			return 0, err
		}
	}
	req, err := http.NewRequestWithContext(ctx, r.method, a.url+r.path, bytes.NewReader(body))
	if err != nil {
		return 0, err
	}
	req.Header.Set("Authorization", "Bearer "+a.key)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Idempotency-Key", r.idempotencyKey)
	for name, value := range r.header {
		req.Header.Set(name, value)
	}
	resp, err := a.client.Do(req)
	if err != nil {
		return time.Second, err
	}
	text, err := io.ReadAll(resp.Body)
	if err = errors.Join(err, resp.Body.Close()); err != nil {
		return time.Second, err
	}
	if resp.StatusCode < http.StatusMultipleChoices {
		if r.into == nil {
			return 0, nil
		}
		return 0, json.Unmarshal(text, r.into)
	}
	p := &problem{Status: resp.StatusCode}
	_ = json.Unmarshal(text, p) // a proxy's error page is not a problem document
	if p.Status < http.StatusInternalServerError && p.Status != http.StatusTooManyRequests &&
		p.Type != "/problems/key-in-flight" {
		return 0, p
	}
	seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After"))
	return time.Duration(max(seconds, 1)) * time.Second, p
}
