package site

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"path"
	"strconv"
	"strings"
)

// csp is the Content-Security-Policy of all pages. It allows only same-origin resources and no inline scripts or
// styles. Images may be blob: URLs, which the scripts use for ticket codes.
const csp = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; " +
	"connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".svg":  "image/svg+xml",
}

// file is an in-memory response body with its gzipped copy and content hash.
type file struct {
	body, gz             []byte
	contentType, version string
}

func newFile(name string, body []byte) *file {
	sum := sha256.Sum256(body)
	var b bytes.Buffer
	w := must(gzip.NewWriterLevel(&b, gzip.BestCompression))
	// Writing to memory cannot fail.
	_, _ = w.Write(body)
	_ = w.Close()
	return &file{body: body, gz: b.Bytes(), contentType: contentTypes[path.Ext(name)],
		version: base64.RawURLEncoding.EncodeToString(sum[:12])}
}

func setPolicies(h http.Header, cacheControl string) {
	h.Set("Content-Security-Policy", csp)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", cacheControl)
}

func (f *file) serve(w http.ResponseWriter, r *http.Request, cacheControl string) {
	h, etag := w.Header(), `W/"`+f.version+`"`
	setPolicies(h, cacheControl)
	h.Set("ETag", etag)
	h.Add("Vary", "Accept-Encoding")
	if strings.Contains(r.Header.Get("If-None-Match"), etag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", f.contentType)
	body := f.body
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		h.Set("Content-Encoding", "gzip")
		body = f.gz
	}
	h.Set("Content-Length", strconv.Itoa(len(body)))
	if r.Method != http.MethodHead {
		_, _ = w.Write(body) // fails only if the client disconnected
	}
}
