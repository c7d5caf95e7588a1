// Package scanner serves the page with which door staff scan tickets on a phone.
//
// The page is a single document that includes its script, styles and translations. Its service worker therefore caches
// one response, and never combines files from two releases.
package scanner

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strings"
	"sync"
)

// Route patterns of the page and its service worker. The worker's path determines its scope.
const (
	PagePattern   = "GET /v1/door/{$}"
	WorkerPattern = "GET /v1/door/worker.js"
)

// resource is a static response.
type resource struct {
	contentType string
	policy      string // Content-Security-Policy
	body        []byte
}

// Page returns the handler of the scanner page. The page contains no data, so it requires no authentication.
func Page() http.Handler { return page }

// Worker returns the handler of the service worker that loads the page without a network.
func Worker() http.Handler { return worker }

var page, worker = serveLazily(buildPage), serveLazily(buildWorker)

// serveLazily returns a handler that builds its resource on the first request.
func serveLazily(build func() resource) http.Handler {
	load := sync.OnceValues(func() (resource, string) {
		res := build()
		return res, `"` + digest(res.body) + `"`
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		res, etag := load()
		h := w.Header()
		h.Set("Content-Security-Policy", res.policy)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		h.Set("ETag", etag)
		if strings.Contains(r.Header.Get("If-None-Match"), etag) {
			w.WriteHeader(http.StatusNotModified)
			return
		}
		h.Set("Content-Type", res.contentType)
		_, _ = w.Write(res.body) // fails only if the client disconnected
	})
}

// digest returns the SHA-256 hash of data in base64.
func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return base64.StdEncoding.EncodeToString(sum[:])
}
