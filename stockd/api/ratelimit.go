package api

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"

	"ticketrush/pass"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
)

// An address may stand for many people: a company, a mobile network. It gets so many times what one visitor gets. More
// of them write than read at the same moment, when a sale without a waiting room opens.
const (
	readersBehindAddress = 10
	writersBehindAddress = 50
)

// client names the visitor whom an edge has signed, else the address. A made-up visitor, address or API key brings no
// further allowance.
func (s *server) client(r *http.Request, behindAddress float64) (name string, weight float64) {
	if tid := r.Header.Get("X-Wr-Tid"); tid != "" && pass.Vouched(s.InternalKey, r.Header, s.Now()) {
		return "tid " + tid, 1
	}
	return s.AddressKey(r, behindAddress)
}

// countRead refuses reads over the limit. An API key that was found lately has a limit of its own.
func (s *server) countRead(rt route, r *http.Request) error {
	if !rt.read || s.reads == nil {
		return nil
	}
	name, weight := s.client(r, readersBehindAddress)
	if text, ok := rest.BearerToken(r); ok {
		if sum := sha256.Sum256([]byte(text)); s.KnownKeys.Contains(sum) {
			name, weight = "key "+hex.EncodeToString(sum[:8]), readersBehindAddress
		}
	}
	if wait, ok := s.reads.Allow(name, weight, s.Now()); !ok {
		return problem.New(problem.RateLimited, "Read less often, or follow the stream of availability.").WithRetryAfter(wait)
	}
	return nil
}

// countWrite refuses writes over the limit. Writes with a wrong token count for their address.
func (s *server) countWrite(r *http.Request, who rateLimitKey, wrong bool) (giveBack func(), err error) {
	name, weight := string(who), 1.0
	switch {
	case who == partner && !wrong, s.writes == nil:
		return func() {}, nil
	case wrong, who == unknownKey:
		name, weight = s.AddressKey(r, writersBehindAddress)
	case who == stranger:
		name, weight = s.client(r, writersBehindAddress)
	}
	if wait, ok := s.writes.Allow(name, weight, s.Now()); !ok {
		return nil, problem.New(problem.RateLimited, "Wait a moment, and repeat the request with the same key.").
			WithRetryAfter(wait)
	}
	return func() { s.writes.Refund(name) }, nil
}

// repeatsAtOnce reports whether edges repeat a request by themselves, many times a second, after this answer: their
// visitor has asked once.
func repeatsAtOnce(err error) bool {
	if err == nil {
		return false
	}
	kind := problem.From(err).Type
	return kind == problem.WrongNode || kind == problem.SegmentMoving || kind == problem.LedgerUnavailable ||
		kind == problem.LimitBusy
}
