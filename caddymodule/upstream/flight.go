package upstream

import (
	"bytes"
	"maps"
	"net/http"
	"sync"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
)

// flight is one request to stockd, whose response or error is shared by all concurrent callers with the same key.
type flight struct {
	done    chan struct{}
	cached  *cachedResponse   // nil if the response is not cacheable
	reply   *bufferedResponse // the raw response
	err     error
	waiters int // number of callers that share the request
}

// flights tracks the requests in flight by key.
type flights struct {
	mu  sync.Mutex
	all map[string]*flight
}

// join returns the shared request for key, creating it if necessary. If the boolean is true, the caller created it, and
// must send the request and call finish.
func (f *flights) join(key string) (call *flight, first bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if call = f.all[key]; call != nil {
		call.waiters++
		return call, false
	}
	if f.all == nil {
		f.all = map[string]*flight{}
	}
	// The initial error remains if the request panics, as Caddy's proxy does for a truncated response.
	call = &flight{done: make(chan struct{}), waiters: 1, err: caddyhttp.Error(http.StatusBadGateway, nil)}
	f.all[key] = call
	return call, true
}

func (f *flights) finish(key string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.all[key].done)
	delete(f.all, key)
}

// bufferedResponse is an http.ResponseWriter that stores the response in memory.
type bufferedResponse struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (r *bufferedResponse) Header() http.Header { return r.header }

func (r *bufferedResponse) WriteHeader(status int) {
	if r.status == 0 && status >= 200 {
		r.status = status
	}
}

func (r *bufferedResponse) Write(b []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	return r.body.Write(b)
}

// shareable reports whether an uncacheable response may still be sent to all callers of a coalesced request: it is a
// 404, 410 or 5xx and sets no cookie.
func (r *bufferedResponse) shareable() bool {
	return r.header.Get("Set-Cookie") == "" && (r.status == http.StatusNotFound || r.status == http.StatusGone ||
		r.status >= 500)
}

// send writes the response to w, merging its headers with those already set.
func (r *bufferedResponse) send(w http.ResponseWriter) error {
	r.WriteHeader(http.StatusOK)
	vary := w.Header()["Vary"]
	maps.Copy(w.Header(), r.header.Clone())
	if len(vary) > 0 {
		w.Header()["Vary"] = append(vary[:len(vary):len(vary)], r.header["Vary"]...)
	}
	w.WriteHeader(r.status)
	_, err := w.Write(r.body.Bytes())
	return err
}
