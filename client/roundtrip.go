package client

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"time"

	"ticketrush/stockd/stock"
)

// call is the state of one request across its attempts.
type call struct {
	req           *http.Request
	body          []byte
	part          stock.PartitionID
	hasPart       bool
	idempotent    bool
	upload        bool          // the body is streamed from req, and cannot be resent
	internal      bool          // send to the internal listener, with the key
	headerTimeout time.Duration // per attempt; 0 selects the configured timeout
	rebuildBody   func() []byte // if set, builds the body for each attempt
	hint          string
	deadline      time.Time
	tries         int
}

// RoundTrip sends a request to its owner. The package comment describes its retries and errors.
func (c *Client) RoundTrip(req *http.Request) (*http.Response, error) {
	if isUpload(req) {
		defer req.Body.Close()
		return c.doWithRetries(&call{req: req, upload: true, headerTimeout: uploadTimeout,
			deadline: time.Now().Add(uploadTimeout)})
	}
	k := &call{req: req, deadline: time.Now().Add(c.cfg.Budget)}
	var err error
	if k.body, err = readBody(req); errors.Is(err, errBodyTooLarge) {
		return problem(req, http.StatusRequestEntityTooLarge, "/problems/invalid", "The request body is larger than 64 KiB."),
			nil
	} else if err != nil {
		return nil, err
	}
	k.part, k.hasPart = PartitionOf(req)
	k.idempotent = req.Method == http.MethodGet || req.Method == http.MethodHead || req.Method == http.MethodOptions ||
		req.Header.Get("Idempotency-Key") != ""
	return c.doWithRetries(k)
}

// uploadTimeout limits the time from the start of an upload to its response headers.
const uploadTimeout = 3 * time.Minute

// isUpload reports whether req is a large chart or event upload with an API key. The node checks the key before it
// reads the body, and limits the size.
func isUpload(req *http.Request) bool {
	if req.ContentLength <= BodyMax {
		return false
	}
	scheme, _, _ := strings.Cut(req.Header.Get("Authorization"), " ")
	path := req.URL.Path
	return strings.EqualFold(scheme, "Bearer") &&
		(path == "/v1/charts" || strings.HasPrefix(path, "/v1/events") && !strings.HasSuffix(path, "/holds"))
}

// doWithRetries makes attempts until it has a final response, or runs out of attempts or time.
func (c *Client) doWithRetries(k *call) (*http.Response, error) {
	req := k.req
	if len(c.routes.Nodes()) == 0 {
		c.ensureRoutes(req.Context())
	}
	for ; k.tries < c.cfg.Tries && time.Now().Before(k.deadline); k.tries++ {
		addr, ok := c.pick(k, time.Now())
		if !ok {
			if c.ensureRoutes(req.Context()); !k.pause(100 * time.Millisecond) {
				break
			}
			continue
		}
		resp, again, err := c.try(k, addr)
		if resp != nil || err != nil {
			return resp, err
		}
		if !again {
			break
		}
	}
	if err := req.Context().Err(); err != nil {
		return nil, context.Cause(req.Context())
	}
	return problem(req, http.StatusServiceUnavailable, "/problems/segment-moving",
		"The node that owns this resource is temporarily unavailable. Retry in a moment."), nil
}

// try makes one attempt. It returns either a final response or whether to retry.
func (c *Client) try(k *call, addr string) (resp *http.Response, again bool, err error) {
	k.hint = ""
	resp, err = c.send(k, addr)
	if ctx := k.req.Context(); err != nil && ctx.Err() != nil {
		return nil, false, context.Cause(ctx)
	}
	if err != nil {
		// A timeout or an ownership change does not imply that the node is unhealthy. Eject it only for other errors, or if
		// it timed out and has also left the cluster.
		if !errors.Is(err, errSlow) && !errors.Is(err, errOwnerChanged) || errors.Is(err, errSlow) &&
			!c.routes.isLive(addr, k.internal) {
			c.nodes.eject(addr, time.Now())
		}
		again = (k.idempotent || notSent(err)) && k.pause(time.Duration(k.tries)*5*time.Millisecond)
		return nil, again, nil
	}
	c.nodes.restore(addr)
	switch retry := resp.Header.Get("X-Stockd-Retry-After-Ms"); {
	case resp.StatusCode == http.StatusMisdirectedRequest:
		discard(resp)
		return nil, c.follow421(k, addr, resp), nil
	case resp.StatusCode == http.StatusServiceUnavailable && retry != "" && (k.idempotent || k.internal):
		ms, _ := strconv.Atoi(retry)
		wait := time.Duration(min(max(ms, 1), 1000)) * time.Millisecond
		wait += rand.N(wait/2 + 1) // jitter
		if time.Now().Add(wait).Before(k.deadline) && k.tries+1 < c.cfg.Tries {
			discard(resp)
			return nil, k.pause(wait), nil
		}
	}
	stripHeaders(resp.Header)
	return resp, false, nil
}

// follow421 records the owner named in a 421 response, and backs off before the next attempt.
func (c *Client) follow421(k *call, addr string, resp *http.Response) (again bool) {
	owner := resp.Header.Get("X-Stockd-Owner")
	epoch, _ := strconv.ParseInt(resp.Header.Get("X-Stockd-Epoch"), 10, 64)
	if k.hasPart && c.routes.hint(k.part, owner, epoch, k.internal) {
		c.nodes.restore(owner) // a restarted node has reclaimed the partition, so end its ejection
	}
	if owner == "" || owner == addr {
		return k.pause(20 * time.Millisecond)
	}
	k.hint = owner
	// backoff, in case two nodes redirect to each other
	return k.pause(time.Duration(max(k.tries-1, 0)) * 10 * time.Millisecond)
}

// pause sleeps for d, or until the call's deadline. It returns false if the request is cancelled.
func (k *call) pause(d time.Duration) bool {
	if d <= 0 {
		return k.req.Context().Err() == nil
	}
	timer := time.NewTimer(min(d, max(time.Until(k.deadline), 0)))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-k.req.Context().Done():
		return false
	}
}

var errBodyTooLarge = errors.New("the body is too large")

func readBody(req *http.Request) ([]byte, error) {
	if req.Body == nil || req.Body == http.NoBody {
		return nil, nil
	}
	defer req.Body.Close()
	if req.ContentLength > BodyMax {
		return nil, errBodyTooLarge
	}
	body, err := io.ReadAll(io.LimitReader(req.Body, BodyMax+1))
	if err != nil {
		return nil, err
	}
	if len(body) > BodyMax {
		return nil, errBodyTooLarge
	}
	return body, nil
}

var hopHeaders = []string{"Connection", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Proxy-Connection",
	"Te", "Trailer", "Transfer-Encoding", "Upgrade"}

// stripHeaders removes hop-by-hop headers and the cluster's X-Stockd-* headers.
func stripHeaders(h http.Header) {
	for _, line := range h.Values("Connection") {
		for name := range strings.SplitSeq(line, ",") {
			if name = strings.TrimSpace(name); name != "" {
				h.Del(name)
			}
		}
	}
	for _, name := range hopHeaders {
		h.Del(name)
	}
	for name := range h {
		if strings.HasPrefix(name, "X-Stockd-") {
			delete(h, name)
		}
	}
}

func discard(resp *http.Response) {
	_, _ = io.CopyN(io.Discard, resp.Body, 4096) // so that the connection can be reused
	resp.Body.Close()
}

func bodyReader(b []byte) io.ReadCloser {
	if b == nil {
		return http.NoBody
	}
	return io.NopCloser(bytes.NewReader(b))
}
