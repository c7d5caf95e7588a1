package shop

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"time"

	"github.com/google/uuid"
)

// Options configures a Client's address and credentials. A zero field selects its default.
type Options struct {
	// URL is the base URL of an edge or a node. Required.
	URL string
	// Key is an API key. It is not sent with calls that have a hold or order token. Default: none.
	Key string
	// Pass is a visitor's waiting room pass, for a program that sells on their behalf. With Key, the key acts for that
	// visitor. Default: the pass that Enter obtains.
	Pass string
	// Account is the site's token for a signed-in account. Default: none.
	Account string
	// Code is a sale code. Default: none.
	Code string
	// Transport sends the requests, and may be shared between clients. Default: http.DefaultTransport.
	Transport http.RoundTripper
	// Claims is a semaphore that limits the concurrent pass claims of clients that share a connection pool. A claim blocks
	// at the edge until a slot is free. Without a limit, claims could use up the connections that admitted buyers need to
	// finish and free their slots. Default: no limit.
	Claims chan struct{}
	// Timeout limits each attempt of a call. Default: 30s.
	Timeout time.Duration
	// Retry decides after each failed attempt whether to retry, and after what delay. Default: Retry. Use Once to disable
	// retries.
	Retry func(Answer) (wait time.Duration, again bool)
	// Seen is called with the result of each attempt, before Retry. If clients share it, it must be safe for concurrent
	// use.
	Seen func(Answer)
	// Solves makes Enter solve proofs of work, as the waiting page does. Otherwise Enter waits for the bot filter's delay
	// to pass.
	Solves bool
}

// Client calls the API as one browser or program, with its own cookies. It is not safe for concurrent use.
type Client struct {
	options Options
	http    *http.Client
	cost    Cost
}

// New returns a client with an empty cookie jar.
func New(o Options) *Client {
	jar, err := cookiejar.New(nil)
	if err != nil {
		panic(err) // impossible without options
	}
	o.URL = strings.TrimSuffix(o.URL, "/")
	o.Timeout = cmp.Or(o.Timeout, 30*time.Second)
	if o.Retry == nil {
		o.Retry = Retry
	}
	if o.Seen == nil {
		o.Seen = func(Answer) {}
	}
	return &Client{options: o, http: &http.Client{Transport: o.Transport, Jar: jar, Timeout: o.Timeout}}
}

// Call is one request.
type Call struct {
	Method string
	Path   string // an absolute path or a complete URL
	Header map[string]string
	Body   any // encoded as JSON, unless it is a []byte; may be nil
	Into   any // receives the decoded JSON response, or the raw body if it is a *[]byte; may be nil

	noIdempotencyKey bool
}

// responseMax limits a response body. The map of a large arena has several megabytes.
const responseMax = 64 << 20

// Do sends a call, and retries it as Options.Retry decides. All attempts use the same idempotency key, so the call
// takes effect at most once. For an error response, err wraps a *Problem. If there was no response, err is an
// *Unanswered and status is 0.
func (c *Client) Do(ctx context.Context, call Call) (status int, header http.Header, err error) {
	body, raw := call.Body.([]byte)
	if call.Body != nil && !raw {
		if body, err = json.Marshal(call.Body); err != nil {
			return 0, nil, err
		}
	}
	key, begin := uuid.NewString(), time.Now()
	var last error // error of the previous attempt
	ended := func() error {
		err := ctx.Err()
		if last != nil {
			err = fmt.Errorf("%w; last response: %s", err, last.Error())
		}
		return &Unanswered{c.options.URL, err}
	}
	for try := 1; ; try++ {
		status, header, err = c.once(ctx, call, body, key)
		if status == 0 && ctx.Err() != nil {
			return 0, nil, ended()
		}
		a := Answer{Call: call, Status: status, Err: err, Try: try, Took: time.Since(begin)}
		c.options.Seen(a)
		if err == nil {
			return status, header, nil
		}
		if p := a.Problem(); p != nil {
			p.Tries = try
			err = fmt.Errorf("%s %s: %w", call.Method, c.url(call.Path), p)
		}
		wait, again := c.options.Retry(a)
		if !again {
			return status, header, err
		}
		if last = err; Sleep(ctx, Jitter(wait)) != nil {
			return 0, nil, ended()
		}
	}
}

func (c *Client) url(path string) string {
	if strings.HasPrefix(path, "/") {
		return c.options.URL + path
	}
	return path
}

// once makes a single attempt.
func (c *Client) once(ctx context.Context, call Call, body []byte, key string) (int, http.Header, error) {
	r, err := http.NewRequestWithContext(ctx, call.Method, c.url(call.Path), bytes.NewReader(body))
	if err != nil {
		return 0, nil, &Unanswered{c.options.URL, err}
	}
	r.Header.Set("Accept", "application/json")
	r.Header.Set("User-Agent", "ticketrush-client/1")
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	if call.Method != http.MethodGet && !call.noIdempotencyKey {
		r.Header.Set("Idempotency-Key", key)
	}
	if c.options.Code != "" {
		r.Header.Set("X-Sale-Code", c.options.Code)
	}
	if c.options.Account != "" {
		r.Header.Set("X-Account-Token", c.options.Account)
	}
	for name, value := range call.Header {
		r.Header.Set(name, value)
	}
	switch {
	case r.Header.Get("X-Hold-Token")+r.Header.Get("X-Order-Token")+r.Header.Get("Authorization") != "":
	case c.options.Key != "":
		r.Header.Set("Authorization", "Bearer "+c.options.Key)
		if c.options.Pass != "" {
			r.Header.Set("X-Wr-Pass", c.options.Pass)
		}
	case c.options.Pass != "":
		r.Header.Set("Authorization", "WaitingRoom "+c.options.Pass)
	}
	resp, err := c.http.Do(r)
	if err != nil {
		return 0, nil, &Unanswered{c.options.URL, err}
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, responseMax))
	if err != nil {
		return 0, nil, &Unanswered{c.options.URL, fmt.Errorf("read the response: %w", err)}
	}
	if resp.StatusCode >= 400 {
		return resp.StatusCode, resp.Header, readProblem(resp, text)
	}
	if plain, ok := call.Into.(*[]byte); ok {
		*plain = text
	} else if call.Into != nil && len(text) > 0 {
		if err := json.Unmarshal(text, call.Into); err != nil {
			return resp.StatusCode, resp.Header, fmt.Errorf("decode the API's response: %w", err)
		}
	}
	return resp.StatusCode, resp.Header, nil
}

// Unanswered is the error of a call that received no response.
type Unanswered struct {
	URL string // Options.URL
	Err error
}

func (u *Unanswered) Error() string { return "call the API: " + u.Err.Error() }

func (u *Unanswered) Unwrap() error { return u.Err }

// Jitter returns a random duration within 25% of d.
func Jitter(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.75 + rand.Float64()/2))
}

// Sleep waits for d. If ctx is done first, it returns ctx's error.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
