package rehearse

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/waitpage"
)

const (
	// userAgent contains no URL, because the room would take the visitor for a crawler.
	userAgent    = "ticketrush-rehearsal/1"
	redirectsMax = 10
	bodyMax      = 2 << 20 // bytes kept of a response of the room
)

// client sends one request at a time, for any visitor. It keeps one connection per origin, even with HTTP/2, so that a
// load balancer can spread the crowd over its edges.
type client struct {
	*rehearsal
	transport *http.Transport
	prepaid   bool // the scheduler has charged the next request to the rate limit
}

func (r *rehearsal) newClient() *client {
	return &client{rehearsal: r, transport: &http.Transport{
		DialContext:            (&net.Dialer{Timeout: r.Timeout}).DialContext,
		TLSClientConfig:        r.tls.Clone(),
		TLSHandshakeTimeout:    r.Timeout,
		ForceAttemptHTTP2:      true,
		MaxConnsPerHost:        1,
		IdleConnTimeout:        30 * time.Second,
		DisableCompression:     true,
		MaxResponseHeaderBytes: 256 << 10,
	}}
}

// unnamedOriginError is returned instead of sending a request to an origin that is not on the command line.
type unnamedOriginError string

func (e unnamedOriginError) Error() string {
	return "redirect to " + string(e) + ", which is not among the URLs"
}

// request is one HTTP request of a visitor.
type request struct {
	method string
	url    *url.URL
	header http.Header
	body   []byte
	keep   bool // keep the response body even if it is not the waiting page
}

// send sends one request and reads the whole response, which may be compressed. All requests pass through it, so it
// enforces the list of origins, the rate limit and the timeout.
func (c *client) send(ctx context.Context, jar *cookies, r request) (res waitpage.Response, err error) {
	if origin := originOf(r.url); !slices.Contains(c.origins, origin) {
		return res, unnamedOriginError(origin)
	}
	if !c.prepaid {
		if err := c.limiter.wait(ctx); err != nil {
			return res, err
		}
	}
	c.prepaid = false
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	out, err := http.NewRequestWithContext(ctx, r.method, r.url.String(), bytes.NewReader(r.body))
	if err != nil {
		return res, err
	}
	out.Header = http.Header{"User-Agent": {userAgent}, "Accept-Encoding": {"gzip"}}
	maps.Copy(out.Header, r.header)
	maps.Copy(out.Header, c.header)
	if own := jar.header(r.url, time.Now()); own != "" {
		out.Header.Set("Cookie", strings.Join(append([]string{own}, c.header["Cookie"]...), "; "))
	}
	c.recorder.recordRequest()
	raw, err := c.transport.RoundTrip(out)
	if err != nil {
		return res, err
	}
	defer raw.Body.Close()
	jar.store(r.url, raw.Cookies(), time.Now())
	res = waitpage.Response{Status: raw.StatusCode, Header: raw.Header}
	if r.keep || isWaitingPage(res) {
		res.Body, err = io.ReadAll(io.LimitReader(raw.Body, bodyMax))
	} else {
		_, err = io.Copy(io.Discard, raw.Body)
	}
	return res, err
}

// isWaitingPage reports whether the room, rather than the site, has responded to a navigation.
func isWaitingPage(res waitpage.Response) bool { return res.Header.Get("Wr-State") != "" }

// inflate returns res with a decompressed body. A corrupt body is truncated, and then fails to parse.
func inflate(res waitpage.Response) waitpage.Response {
	if res.Header.Get("Content-Encoding") != "gzip" {
		return res
	}
	if unzipped, err := gzip.NewReader(bytes.NewReader(res.Body)); err == nil {
		res.Body, _ = io.ReadAll(io.LimitReader(unzipped, bodyMax))
	}
	return res
}

var errRedirectLoop = errors.New("too many redirects")

// navigationHeader is shared by all requests, and must not be modified.
var navigationHeader = http.Header{"Accept": {"text/html,*/*;q=0.8"}, "Sec-Fetch-Dest": {"document"}}

// follow sends a GET request and follows redirects. It returns the last response with its URL.
func (c *client) follow(ctx context.Context, jar *cookies, r request) (waitpage.Response, *url.URL, error) {
	r.method = http.MethodGet
	for range redirectsMax {
		res, err := c.send(ctx, jar, r)
		location := res.Header.Get("Location")
		if err != nil || res.Status/100 != 3 || location == "" {
			return res, r.url, err
		}
		next, err := r.url.Parse(location)
		if err != nil {
			return res, r.url, errors.New("redirect to a malformed URL")
		}
		r.url = next
	}
	return waitpage.Response{}, r.url, errRedirectLoop
}

// problemOf converts an error response. NextPollMs is the delay that the server requested.
func problemOf(res waitpage.Response) *shop.Problem {
	p := &shop.Problem{Type: "none", Title: http.StatusText(res.Status)}
	_ = json.Unmarshal(inflate(res).Body, p) // keep the defaults if the body is not a problem document
	p.Status = res.Status
	p.NextPollMs = min(max(p.NextPollMs, retryAfter(res.Header).Milliseconds()), durationMax.Milliseconds())
	return p
}

// retryAfter returns the delay in a Retry-After header, which is a number of seconds or a date.
func retryAfter(h http.Header) time.Duration {
	value := h.Get("Retry-After")
	if seconds, err := strconv.ParseUint(value, 10, 32); err == nil {
		return time.Duration(seconds) * time.Second
	}
	if at, err := http.ParseTime(value); err == nil {
		return max(time.Until(at), 0)
	}
	return 0
}

// describe returns a short, printable cause of a failed request. It omits port numbers, so that equal causes match.
func describe(err error) string {
	if p, ok := errors.AsType[*shop.Problem](err); ok {
		return printable(fmt.Sprintf("%d %s", p.Status, p.Title))
	}
	if network, ok := errors.AsType[net.Error](err); ok && network.Timeout() {
		return "timeout"
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return printable(err.Error())
}

// printable truncates text from a server, and replaces the characters that could control a terminal.
func printable(text string) string {
	const runesMax = 200
	runes := []rune(text[:min(len(text), 4*runesMax)])
	for i, r := range runes {
		if !strconv.IsPrint(r) {
			runes[i] = '?'
		}
	}
	return string(runes[:min(len(runes), runesMax)])
}
