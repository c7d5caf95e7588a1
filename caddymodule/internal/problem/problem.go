// Package problem defines the RFC 9457 problem documents that the edge sends to clients. Catalog lists them all.
package problem

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
)

// Document is an RFC 9457 problem document, with extension fields for queued clients.
type Document struct {
	Type       string `json:"type"`
	Title      string `json:"title"`
	Status     int    `json:"status"`
	Detail     string `json:"detail,omitempty"`
	Rank       string `json:"rank,omitempty"`
	Position   int64  `json:"position,omitempty"`
	WaitS      int64  `json:"wait_s,omitempty"`
	NextPollMs int64  `json:"next_poll_ms,omitempty"`
	Join       string `json:"join,omitempty"`
	Challenge  string `json:"challenge,omitempty"` // to be signed by the browser to which the place is bound
}

// WithDetail returns a copy of p with the given detail.
func (p Document) WithDetail(detail string) Document {
	p.Detail = detail
	return p
}

// WithJoin returns a copy of p that links to the join endpoint at path.
func (p Document) WithJoin(path string) Document {
	p.Join = path
	return p
}

// As returns a copy of p with the type, title and status of the other document.
func (p Document) As(other Document) Document {
	p.Type, p.Title, p.Status = other.Type, other.Title, other.Status
	return p
}

// Write sends p as an uncacheable response.
func (p Document) Write(w http.ResponseWriter) {
	h := w.Header()
	h.Set("Content-Type", "application/problem+json")
	h.Set("Cache-Control", "no-store, private")
	h.Set("X-Content-Type-Options", "nosniff")
	if p.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", "WaitingRoom")
	}
	if p.NextPollMs > 0 && h.Get("Retry-After") == "" {
		setRetryAfter(h, time.Duration(p.NextPollMs)*time.Millisecond)
	}
	body, err := json.Marshal(p)
	if err != nil {
		http.Error(w, p.Title, p.Status)
		return
	}
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(p.Status)
	_, _ = w.Write(body)
}

// Serve rejects a request for the site. It runs the site's handle_errors routes, and sends p if they do not respond.
func (p Document) Serve(w http.ResponseWriter, r *http.Request) {
	server, _ := r.Context().Value(caddyhttp.ServerCtxKey).(*caddyhttp.Server)
	if server == nil || server.Errors == nil || len(server.Errors.Routes) == 0 {
		p.Write(w)
		return
	}
	if p.NextPollMs > 0 {
		setRetryAfter(w.Header(), time.Duration(p.NextPollMs)*time.Millisecond)
	}
	w.Header().Set("Cache-Control", "no-store, private")
	late := &deferredWriter{ResponseWriterWrapper: caddyhttp.ResponseWriterWrapper{ResponseWriter: w}}
	chain := server.Errors.Routes.Compile(caddyhttp.HandlerFunc(func(http.ResponseWriter,
		*http.Request) error {
		return nil
	}))
	err := chain.ServeHTTP(late, server.Errors.WithError(r, caddyhttp.Error(p.Status, errors.New(p.Title))))
	switch {
	case late.sent:
	case err == nil && late.status != 0 && late.status != p.Status: // for example a redirect
		w.WriteHeader(late.status)
	default: // if no route responds, Caddy writes only the error's status
		p.Write(w)
	}
}

// deferredWriter delays the header until the first Write, so that an empty response can still be replaced.
type deferredWriter struct {
	caddyhttp.ResponseWriterWrapper
	status int
	sent   bool
}

// WriteHeader records the status without sending it.
func (w *deferredWriter) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
}

// Write sends the recorded status on the first call, and writes b.
func (w *deferredWriter) Write(b []byte) (int, error) {
	if !w.sent {
		w.sent = true
		if w.status != 0 {
			w.ResponseWriterWrapper.WriteHeader(w.status)
		}
	}
	return w.ResponseWriterWrapper.Write(b)
}

// ReadFrom copies r through Write.
func (w *deferredWriter) ReadFrom(r io.Reader) (int64, error) {
	return io.Copy(struct{ io.Writer }{w}, r)
}

// setRetryAfter sets Retry-After to d, rounded up to whole seconds.
func setRetryAfter(h http.Header, d time.Duration) {
	h.Set("Retry-After", strconv.FormatInt(int64((d+time.Second-1)/time.Second), 10))
}
