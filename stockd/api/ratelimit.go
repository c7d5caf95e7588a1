package api

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"

	"ticketrush/pass"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// Many visitors can share an IP address, for example in a company or a mobile network, so the rate limit of an address
// is a multiple of the limit per visitor. The multiplier is higher for writes, because all those visitors write at once
// when a sale without a waiting room opens.
const (
	addressReadWeight  = 10
	addressWriteWeight = 50
)

// clientKey returns a request's rate-limit key and the multiplier for its limit. The key is the visitor ID if an edge
// has signed that ID, and otherwise the IP address. Forged headers therefore do not raise a client's limit.
func (s *server) clientKey(r *http.Request, addressWeight float64) (name string, weight float64) {
	if tid := r.Header.Get("X-Wr-Tid"); tid != "" && pass.Vouched(s.InternalKey, r.Header, s.Now()) {
		return "tid " + tid, 1
	}
	return s.AddressKey(r, addressWeight)
}

// limitRead applies the read rate limit. A recently verified API key has its own allowance.
func (s *server) limitRead(rt route, r *http.Request) error {
	if !rt.read || s.reads == nil {
		return nil
	}
	name, weight := s.clientKey(r, addressReadWeight)
	if text, ok := rest.BearerToken(r); ok {
		if sum := sha256.Sum256([]byte(text)); s.KnownKeys.Contains(sum) {
			name, weight = "key "+hex.EncodeToString(sum[:8]), addressReadWeight
		}
	}
	if wait, ok := s.reads.Allow(name, weight, s.Now()); !ok {
		return problem.New(problem.RateLimited,
			"Too many reads. Poll less often, or use the availability stream.").WithRetryAfter(wait)
	}
	return nil
}

// limitWrite applies the write rate limit. Writes that failed authentication are charged to the IP address.
func (s *server) limitWrite(r *http.Request, key rateLimitKey, authFailed bool) (refund func(), err error) {
	name, weight := string(key), 1.0
	switch {
	case key == unlimited && !authFailed, s.writes == nil:
		return func() {}, nil
	case authFailed, key == unverifiedKey:
		name, weight = s.AddressKey(r, addressWriteWeight)
	case key == anonymous:
		name, weight = s.clientKey(r, addressWriteWeight)
	}
	if wait, ok := s.writes.Allow(name, weight, s.Now()); !ok {
		return nil, problem.New(problem.RateLimited, "Too many writes. Wait, then retry the request with the same key.").
			WithRetryAfter(wait)
	}
	return func() { s.writes.Refund(name) }, nil
}

// isRetriedByEdge reports whether err is an error that edges retry automatically, many times a second. Such retries do
// not count against the visitor's rate limit.
func isRetriedByEdge(err error) bool {
	if err == nil {
		return false
	}
	kind := problem.From(err).Type
	return kind == problem.WrongNode || kind == problem.SegmentMoving || kind == problem.LedgerUnavailable ||
		kind == problem.LimitBusy
}
