// Package respond writes HTTP responses: JSON, cached bytes, streamed bodies and redirects.
package respond

import (
	"encoding/json"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"ticketrush/caddymodule/internal/problem"
	"ticketrush/caddymodule/internal/request"
)

// SetHeaders sets headers from alternating canonical names and values, with a single allocation. The header values
// alias the pairs slice. Do not share that slice between calls, because other handlers may modify values in place.
func SetHeaders(h http.Header, pairs ...string) {
	for i := 0; i+1 < len(pairs); i += 2 {
		h[pairs[i]] = pairs[i+1 : i+2 : i+2]
	}
}

// SetPageHeaders sets the headers of an uncacheable HTML page with the given Content-Security-Policy and length.
func SetPageHeaders(h http.Header, policy string, length int) {
	h.Add("Vary", "Accept, Sec-Fetch-Dest, Accept-Language, Accept-Encoding")
	SetHeaders(h,
		"Content-Type", "text/html; charset=utf-8",
		"Content-Security-Policy", policy,
		"Cache-Control", "no-store, private",
		"X-Content-Type-Options", "nosniff",
		"Referrer-Policy", "same-origin",
		"Content-Length", strconv.Itoa(length),
	)
}

// JSON sends v as an uncacheable JSON response.
func JSON(w http.ResponseWriter, status int, v any) {
	body, err := json.Marshal(v)
	if err != nil {
		problem.Internal.Write(w)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store, private")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body)
}

// Bytes responds with body, or with its gzipped form gz if the client accepts gzip. It responds with 304 if the
// client's ETag matches.
func Bytes(w http.ResponseWriter, r *http.Request, body, gz []byte, etag string) {
	h := w.Header()
	SetHeaders(h, "Etag", etag)
	h.Add("Vary", "Accept-Encoding")
	if match := r.Header.Get("If-None-Match"); match != "" && strings.Contains(match, strings.TrimPrefix(etag, "W/")) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	if len(gz) > 0 && len(gz) < len(body) && request.AcceptsGzip(r) {
		h.Set("Content-Encoding", "gzip")
		body = gz
	}
	h.Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(http.StatusOK)
	if r.Method != http.MethodHead {
		_, _ = w.Write(body)
	}
}

// Stream writes a response body to w by calling the given function. If the function fails before writing anything,
// Stream returns the error. If it fails later, Stream aborts the connection, so that the client cannot mistake a
// truncated body for a complete one.
func Stream(w io.Writer, from func(io.Writer) error) error {
	to := &trackingWriter{Writer: w}
	err := from(to)
	if to.written && err != nil {
		panic(http.ErrAbortHandler)
	}
	return err
}

// trackingWriter records whether Write was called.
type trackingWriter struct {
	io.Writer
	written bool
}

func (w *trackingWriter) Write(p []byte) (int, error) {
	w.written = true
	return w.Writer.Write(p)
}

// Limits of a request body that is discarded before a redirect.
const (
	discardMax     = 64 << 20
	discardTimeout = 30 * time.Second
)

// RedirectWithBody responds with 307, so the client resends its method and body. It first drains the body of an HTTP/1
// request, because browsers report an error if the connection closes during an upload.
func RedirectWithBody(w http.ResponseWriter, r *http.Request, to string) {
	if r.ProtoMajor == 1 && r.ContentLength != 0 && r.Header.Get("Expect") == "" {
		control := http.NewResponseController(w)
		if control.SetReadDeadline(time.Now().Add(discardTimeout)) == nil {
			_, _ = io.CopyN(io.Discard, r.Body, discardMax)
		}
	}
	SetHeaders(w.Header(), "Location", to, "Cache-Control", "no-store, private")
	w.WriteHeader(http.StatusTemporaryRedirect)
}

// PopHeader removes a header and returns its first value. The name must be in canonical form.
func PopHeader(h http.Header, name string) string {
	all := h[name]
	if len(all) == 0 {
		return ""
	}
	delete(h, name)
	return all[0]
}

// Wraps reports whether w, or a writer that it wraps, has the type T.
func Wraps[T http.ResponseWriter](w http.ResponseWriter) bool {
	if _, ok := w.(T); ok {
		return true
	}
	wrapper, ok := w.(interface{ Unwrap() http.ResponseWriter })
	return ok && Wraps[T](wrapper.Unwrap())
}
