package shop

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Problem is an RFC 9457 error response.
type Problem struct {
	Type   string `json:"type"`
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail"`
	// Errors lists the invalid fields of the request.
	Errors []struct {
		Pointer string `json:"pointer"`
		Detail  string `json:"detail"`
	} `json:"errors"`
	NextPollMs int64    `json:"next_poll_ms"`
	LargestRun int      `json:"largest_run"` // longest run of adjacent free seats
	Position   int      `json:"position"`    // position on the waitlist
	NextAskS   int      `json:"next_ask_s"`  // seconds until the hold should be retried; 0 if unknown
	Conflicts  []string `json:"conflicts"`   // seats that are already taken

	Tries      int `json:"-"` // number of attempts made
	retryAfter time.Duration
}

// Error returns the title, status, type and detail, followed by one line per field error.
func (p *Problem) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s (%d %s)", p.Title, p.Status, p.Kind())
	if p.Detail != "" {
		b.WriteString(": " + p.Detail)
	}
	for _, e := range p.Errors {
		place := e.Pointer
		if place == "" && e.Detail == p.Detail {
			continue // already printed as the detail
		}
		if line, ok := strings.CutPrefix(place, "/line/"); ok {
			place = "line " + line
		}
		fmt.Fprintf(&b, "\n  %s: %s", place, e.Detail)
	}
	return b.String()
}

// Kind returns the type without its prefix, such as "sold-out". It is "none" if the response had no problem document.
func (p *Problem) Kind() string { return strings.TrimPrefix(p.Type, "/problems/") }

// Is reports whether err wraps a *Problem of one of the given kinds.
func Is(err error, kinds ...string) bool {
	p, ok := errors.AsType[*Problem](err)
	return ok && slices.Contains(kinds, p.Kind())
}

func readProblem(resp *http.Response, text []byte) *Problem {
	p := &Problem{Type: "none", Title: http.StatusText(resp.StatusCode)}
	_ = json.Unmarshal(text, p) // the body need not be a problem document
	p.Status, p.retryAfter = resp.StatusCode, retryAfter(resp.Header)
	return p
}

// retryAfter returns the delay that the server requested, or 0.
func retryAfter(h http.Header) time.Duration {
	if ms, err := strconv.Atoi(h.Get("X-Stockd-Retry-After-Ms")); err == nil {
		return time.Duration(ms) * time.Millisecond
	}
	if s, err := strconv.Atoi(h.Get("Retry-After")); err == nil {
		return time.Duration(s) * time.Second
	}
	return 0
}

// Answer is the result of one attempt of a call.
type Answer struct {
	Call   Call
	Status int           // 0 if there was no response
	Err    error         // a *Problem, an *Unanswered or a decoding error; nil on success
	Try    int           // attempt number, starting at 1
	Took   time.Duration // since the first attempt started
}

// Problem returns the error response, or nil.
func (a *Answer) Problem() *Problem {
	p, _ := errors.AsType[*Problem](a.Err)
	return p
}

const (
	retryMax   = 20 * time.Second
	backoffMin = 50 * time.Millisecond
	backoffMax = 2 * time.Second
)

// Retry is the default retry policy. For up to 20 seconds, it retries network errors, the statuses 421, 425, 429, 502,
// 503 and 504, and an idempotency key whose first request is still in flight. It honours the server's Retry-After, and
// otherwise backs off exponentially.
func Retry(a Answer) (wait time.Duration, again bool) {
	wait = min(backoffMin<<min(a.Try, 10), backoffMax)
	p := a.Problem()
	switch {
	case p == nil:
		return wait, a.Status == 0 && a.Took+wait < retryMax
	case p.Kind() == "queued" || p.Kind() == "no-place":
		return 0, false // the waiting room's 429 means "queued", not "overloaded"
	case p.Status == http.StatusServiceUnavailable, p.Status == http.StatusTooManyRequests,
		p.Status == http.StatusTooEarly, p.Kind() == "key-in-flight":
		wait = max(p.retryAfter, backoffMin/2)
	case p.Status != http.StatusBadGateway && p.Status != http.StatusGatewayTimeout &&
		p.Status != http.StatusMisdirectedRequest:
		return 0, false
	}
	return wait, a.Took+wait < retryMax
}

// Once is a retry policy that never retries.
func Once(Answer) (wait time.Duration, again bool) { return 0, false }
