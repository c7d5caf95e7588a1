package rush

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
)

// parked takes requests and answers none.
type parked chan string

func (p parked) RoundTrip(r *http.Request) (*http.Response, error) {
	p <- r.URL.Path
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestClaimsLeaveConnectionsToBuyers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := make(parked, 4)
		c := fewClaims{sent, make(chan struct{}, 1)}
		for _, path := range []string{"/demo/claim", "/demo/claim", "/holds"} {
			go c.RoundTrip(httptest.NewRequestWithContext(t.Context(), "POST", path, nil))
			synctest.Wait()
		}
		if first, second := <-sent, <-sent; first != "/demo/claim" || second != "/holds" || len(sent) > 0 {
			t.Errorf("sent %s, %s and %d more; want one claim and the hold", first, second, len(sent))
		}
	})
}
