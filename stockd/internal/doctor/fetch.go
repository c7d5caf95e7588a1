package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"
)

// bodyMax limits a response. The largest is an edge's metrics.
const bodyMax = 16 << 20

// endpoint is an HTTP server to be probed. It uses no proxy and follows no redirect, so that a request and its key
// reach only the given address.
type endpoint struct {
	base    string // scheme and host
	header  http.Header
	dial    func(ctx context.Context, network, addr string) (net.Conn, error) // nil dials the URL's host
	timeout time.Duration
}

// response is a successful response, with the local times between which the server produced it.
type response struct {
	header         http.Header
	body           []byte
	sent, received time.Time
}

// statusError is a response other than 200 OK.
type statusError int

func (s statusError) Error() string {
	return fmt.Sprintf("the response has status %d %s", int(s), http.StatusText(int(s)))
}

// get requests a path. If into is not nil, it decodes the JSON body into it.
func (p endpoint) get(ctx context.Context, path string, into any) (*response, error) {
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, p.base+path, nil)
	if err != nil {
		return nil, err
	}
	if p.header != nil {
		request.Header = p.header
	}
	out := &response{sent: time.Now()}
	resp, err := (&http.Transport{DialContext: p.dial, DisableKeepAlives: true}).RoundTrip(request)
	if err == nil {
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return nil, statusError(resp.StatusCode)
		}
		out.header, out.received = resp.Header, time.Now()
		out.body, err = io.ReadAll(io.LimitReader(resp.Body, bodyMax))
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return nil, fmt.Errorf("no response within %v", p.timeout)
	case err != nil:
		return nil, err
	case into != nil && json.Unmarshal(out.body, into) != nil:
		return nil, errors.New("the response is not the expected JSON")
	}
	return out, nil
}

// parseOrigin parses a URL, and reports whether it has a host and no credentials.
func parseOrigin(text string) (*url.URL, bool) {
	u, err := url.Parse(text)
	return u, err == nil && u.Hostname() != "" && u.User == nil
}
