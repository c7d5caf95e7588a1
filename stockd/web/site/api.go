package site

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	dialTimeout = 3 * time.Second
	// attemptTimeout is how long a node may take to respond before the request goes to the next one.
	attemptTimeout = 10 * time.Second
	// attemptsMin applies if there are fewer URLs, because one URL may lead to several nodes.
	attemptsMin = 3
	logInterval = 10 * time.Second // minimum time between two logged failures
	responseMax = 8 << 20          // maximum size of an API response, in bytes

	retryHeader = "X-Stockd-Retry-After-Ms"
)

// apiClient sends requests to one node until that node fails, and then to the next.
type apiClient struct {
	urls    []string
	current atomic.Int64 // index into urls
	client  http.Client
	log     *slog.Logger

	logMu    sync.Mutex
	loggedAt time.Time
	failures int // since loggedAt
}

// apiRequest is a POST with an idempotency key, or a GET if the key is empty. Either is safe to repeat.
type apiRequest struct {
	path, key string
	header    http.Header
	body      []byte
}

type apiResponse struct {
	status int
	header http.Header
	body   []byte
}

// urlSeparator matches only a comma that precedes a URL, because a URL may contain commas.
var urlSeparator = regexp.MustCompile(`(?i)\s*,\s*(https?://)`)

func newAPIClient(cfg Config) *apiClient {
	c := &apiClient{log: cmp.Or(cfg.Log, slog.Default())}
	for url := range strings.SplitSeq(urlSeparator.ReplaceAllString(cfg.API, "\n$1"), "\n") {
		c.urls = append(c.urls, strings.TrimRight(url, "/,"))
	}
	c.client.Transport = &http.Transport{Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true,
		DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, IdleConnTimeout: 90 * time.Second}
	return c
}

// do sends the request to one node after another until it receives a usable response.
func (c *apiClient) do(ctx context.Context, r apiRequest) (res apiResponse, err error) {
	first, n := c.current.Load(), int64(len(c.urls))
	for attempt := range max(n, attemptsMin) {
		i := (first + attempt) % n
		res, err = c.send(ctx, c.urls[i], r)
		if errors.Is(ctx.Err(), context.Canceled) { // the visitor left, which is not the node's failure
			break
		}
		if err != nil || res.status == http.StatusServiceUnavailable {
			c.current.CompareAndSwap(i, (i+1)%n)
		}
		if err == nil {
			break
		}
		c.logFailure(err)
		if ctx.Err() != nil {
			break
		}
	}
	return res, err
}

// send makes a single attempt. A proxy's 5xx response is an error. A node's is not, because a retry would fail too.
func (c *apiClient) send(ctx context.Context, url string, r apiRequest) (res apiResponse, err error) {
	if len(c.urls) > 1 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, attemptTimeout)
		defer cancel()
	}
	method, body := http.MethodPost, r.body
	if r.key == "" {
		method, body = http.MethodGet, nil
	}
	out, err := http.NewRequestWithContext(ctx, method, url+r.path, bytes.NewReader(body))
	if err != nil {
		return res, err
	}
	if r.header != nil {
		out.Header = r.header.Clone()
	}
	if r.key != "" {
		out.Header.Set("Idempotency-Key", r.key)
	}
	resp, err := c.client.Do(out)
	if err != nil {
		return res, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, responseMax))
	if err != nil {
		return res, fmt.Errorf("read the response of %s: %w", out.URL.Redacted(), err)
	}
	if resp.StatusCode >= http.StatusInternalServerError && resp.Header.Get(retryHeader) == "" {
		err := fmt.Errorf("%s responded with status %d", out.URL.Redacted(), resp.StatusCode)
		if !strings.HasPrefix(resp.Header.Get("Content-Type"), "application/problem+json") {
			return res, err
		}
		c.logFailure(err)
	}
	return apiResponse{resp.StatusCode, resp.Header, text}, nil
}

// logFailure logs at most one failure per logInterval, with the number of failures since the previous entry.
func (c *apiClient) logFailure(err error) {
	c.logMu.Lock()
	defer c.logMu.Unlock()
	if c.failures++; time.Since(c.loggedAt) >= logInterval {
		c.log.Warn("a request from the shop to the API failed", "error", err, "failures", c.failures)
		c.loggedAt, c.failures = time.Now(), 0
	}
}
