package fake

import "net/http"

// rateLimitFault is Stripe's response to a request over the global rate limit.
var rateLimitFault = Fault{
	Status: http.StatusTooManyRequests, Type: "invalid_request_error", Code: "rate_limit",
	Header: map[string]string{"Stripe-Rate-Limited-Reason": "global-rate"},
}

// Allow simulates a rate limit. The fake accepts the given number of further requests and responds 429 to all later
// ones, until Allow is called again. A negative number removes the limit.
func (s *Stripe) Allow(requests int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remaining = &requests
	if requests < 0 {
		s.remaining = nil
	}
}

// limited counts a request and reports whether it exceeds the limit.
func (s *Stripe) limited() bool {
	if s.remaining == nil {
		return false
	}
	*s.remaining--
	return *s.remaining < 0
}

// AskedVersion returns the Stripe-Version header of the last request.
func (s *Stripe) AskedVersion() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.version
}
