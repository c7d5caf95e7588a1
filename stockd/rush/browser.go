package rush

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"ticketrush/client/shop"
)

// userAgent is the User-Agent header of the simulated buyers. Requests that verify the load test's results send a
// different one, set by package shop.
const userAgent = "ticketrush-fan/1"

// network holds the connection pools of the simulated buyers who share an IP address.
type network struct {
	requests *http.Transport
	// streams has no connection limit. Each open seat map keeps a stream, which would exhaust a shared pool.
	streams *http.Transport
	// claims is a semaphore that limits requests for a pass to half of the connections. Each takes over a second, so they
	// would otherwise starve the requests of admitted buyers.
	claims chan struct{}
}

func newNetwork(requests *http.Transport) network {
	streams := requests.Clone()
	streams.MaxConnsPerHost = 0
	return network{requests, streams, make(chan struct{}, max(1, requests.MaxConnsPerHost/2))}
}

// browser is the HTTP client of one visit, with cookies and a cache that start empty. It is safe for concurrent use.
type browser struct {
	site       *url.URL
	apiKey     string
	network    network
	jar        http.CookieJar
	onResponse func(shop.Answer)

	mu    sync.Mutex // guards cache
	cache map[string]cacheEntry
}

type cacheEntry struct {
	response
	expires time.Time
}

func (w *world) newBrowser(from network) *browser {
	jar, _ := cookiejar.New(nil) // never fails without options
	return &browser{site: w.site, apiKey: w.config.APIKey, network: from, jar: jar, onResponse: w.tally.recordResponse,
		cache: map[string]cacheEntry{}}
}

type request struct {
	method, path string
	header       http.Header
	body         []byte
	revalidate   bool // revalidate a cached response even if it is fresh
	discard      bool // the response body is read, but neither decompressed nor kept
	longPoll     bool // uses the connections of streams
}

type response struct {
	status int
	header http.Header
	body   []byte
}

// decode unmarshals the JSON body. It does nothing if the destination is nil.
func (r *response) decode(into any) error {
	if into == nil {
		return nil
	}
	if err := json.Unmarshal(r.body, into); err != nil {
		return &shop.Problem{Type: "unreadable-response", Status: r.status, Title: err.Error()}
	}
	return nil
}

// fetch returns a fresh cached response, or sends the request once. A status of 400 or above yields a *shop.Problem,
// except on the waiting page, whose status is configurable.
func (b *browser) fetch(ctx context.Context, r request) (response, error) {
	if r.method != http.MethodGet {
		return b.exchange(ctx, r)
	}
	b.mu.Lock()
	cached := b.cache[r.path]
	b.mu.Unlock()
	if !r.revalidate && time.Now().Before(cached.expires) {
		return cached.response, nil
	}
	if tag := cached.header.Get("ETag"); tag != "" {
		r.header = r.header.Clone()
		r.header.Set("If-None-Match", tag)
	}
	res, err := b.exchange(ctx, r)
	if res.status == http.StatusNotModified {
		res = cached.response
	}
	if control := res.header.Get("Cache-Control"); res.status == http.StatusOK && !strings.Contains(control, "no-store") {
		b.mu.Lock()
		b.cache[r.path] = cacheEntry{res, time.Now().Add(maxAge(control))}
		b.mu.Unlock()
	}
	return res, err
}

func maxAge(cacheControl string) time.Duration {
	for directive := range strings.SplitSeq(cacheControl, ",") {
		if value, ok := strings.CutPrefix(strings.TrimSpace(directive), "max-age="); ok {
			seconds, _ := strconv.Atoi(value) // a malformed value counts as 0
			return time.Duration(seconds) * time.Second
		}
	}
	return 0
}

// exchange sends a request and reads the whole response.
func (b *browser) exchange(ctx context.Context, r request) (res response, err error) {
	defer func() { b.recordResponse(ctx, res.status, err) }()
	over := b.network.requests
	if r.longPoll {
		over = b.network.streams
	}
	raw, err := b.send(ctx, over, r)
	if err != nil {
		return res, err
	}
	defer raw.Body.Close()
	body, err := readBody(raw, r.discard && raw.StatusCode < 400)
	if err != nil {
		return res, fmt.Errorf("read the response: %w", err)
	}
	res = response{raw.StatusCode, raw.Header, body}
	if res.status >= 400 && !bytes.Contains(body, []byte(`id="wr-room"`)) {
		return res, parseProblem(res)
	}
	return res, nil
}

// recordResponse adds a request to the statistics, unless its page was closed before the response arrived.
func (b *browser) recordResponse(ctx context.Context, status int, err error) {
	if status != 0 || ctx.Err() == nil {
		b.onResponse(shop.Answer{Status: status, Err: err})
	}
}

// send sends a request with the browser's cookies. It does not follow redirects.
func (b *browser) send(ctx context.Context, over *http.Transport, r request) (*http.Response, error) {
	target, err := b.site.Parse(r.path)
	if err != nil {
		return nil, err
	}
	out, err := http.NewRequestWithContext(ctx, r.method, target.String(), bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	maps.Copy(out.Header, r.header)
	out.Header.Set("User-Agent", userAgent)
	out.Header.Set("Accept-Encoding", "gzip")
	if b.apiKey != "" && strings.HasPrefix(r.path, "/v1/events/") {
		out.Header.Set("Authorization", "Bearer "+b.apiKey)
	}
	client := http.Client{Transport: over, Jar: b.jar,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return client.Do(out)
}

// bodyMax is the maximum number of bytes kept of a response body.
const bodyMax = 8 << 20

func readBody(raw *http.Response, discard bool) ([]byte, error) {
	if discard || raw.StatusCode == http.StatusNotModified {
		_, err := io.Copy(io.Discard, raw.Body)
		return nil, err
	}
	var body io.Reader = raw.Body
	if raw.Header.Get("Content-Encoding") == "gzip" {
		unzipped, err := gzip.NewReader(body)
		if err != nil {
			return nil, err
		}
		body = unzipped
	}
	return io.ReadAll(io.LimitReader(body, bodyMax))
}

func parseProblem(res response) *shop.Problem {
	p := &shop.Problem{Type: "none", Title: http.StatusText(res.status)}
	_ = json.Unmarshal(res.body, p) // keep the defaults if the body is not a problem document
	p.Status = res.status
	return p
}
