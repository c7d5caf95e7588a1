package rest

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/stockd/internal/rest/problem"
)

var timeType = reflect.TypeFor[time.Time]()

// FormatTime formats t as RFC 3339 in UTC, truncated to milliseconds.
func FormatTime(t time.Time) string {
	return t.UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano)
}

// SecondsUntil returns the whole seconds from now until t, for JSON fields named …_in_s. It rounds down, so that it
// never overstates the remaining time, and is never negative.
func SecondsUntil(t, now time.Time) int64 { return max(0, int64(t.Sub(now)/time.Second)) }

// WriteJSON sends body as a JSON response. It forbids caching unless the handler has set Cache-Control.
func WriteJSON(w http.ResponseWriter, status int, body any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	h := w.Header()
	if h.Get("Cache-Control") == "" {
		h.Set("Cache-Control", "no-store")
	}
	h.Set("Content-Type", "application/json")
	h.Set("Content-Length", strconv.Itoa(len(text)))
	w.WriteHeader(status)
	w.Write(text)
	return nil
}

// MarkReplayed marks the response as the replay of an earlier request with the same idempotency key.
func MarkReplayed(w http.ResponseWriter) { w.Header().Set("Idempotency-Replayed", "true") }

// WarningHeader is the response header that reports a probable mistake in a request that is served anyway.
const WarningHeader = "X-Stockd-Warning"

// Warn adds a warning to the response, unless it already has it. The message must be printable ASCII.
func Warn(w http.ResponseWriter, message string) {
	if h := w.Header(); !slices.Contains(h[WarningHeader], message) {
		h.Add(WarningHeader, message)
	}
}

// EntityTag returns a strong ETag for body.
func EntityTag(body []byte) string {
	sum := sha256.Sum256(body)
	return `"` + base64.RawURLEncoding.EncodeToString(sum[:12]) + `"`
}

// NotModified sets the ETag header. If If-None-Match has the tag, it sends 304 and returns true. It uses weak
// comparison (RFC 9110, 13.1.2).
func NotModified(w http.ResponseWriter, r *http.Request, tag string) bool {
	w.Header().Set("ETag", tag)
	if !tagMatches(r.Header.Get("If-None-Match"), strings.TrimPrefix(tag, "W/")) {
		return false
	}
	w.WriteHeader(http.StatusNotModified)
	return true
}

// tagMatches reports whether an If-None-Match list contains tag or "*".
func tagMatches(list, tag string) bool {
	for one := range strings.SplitSeq(list, ",") {
		if one = strings.TrimPrefix(strings.TrimSpace(one), "W/"); one == tag || one == "*" {
			return true
		}
	}
	return false
}

// UnknownPath returns the problem for a path that is not part of the API.
func UnknownPath(http.ResponseWriter, *http.Request) error {
	return problem.New(problem.NotFound, "Unknown path. /v1/openapi.yaml lists the paths of the API.")
}
