package client

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"ticketrush/pass"
)

// errSlow cancels an attempt whose response headers are late. It does not eject the node, which may only be busy.
var errSlow = errors.New("the node did not respond in time")

// errOwnerChanged cancels an attempt when the partition has a new owner or the node has left the cluster. Such a node
// may be frozen, and would otherwise use up the whole timeout.
var errOwnerChanged = errors.New("another node has taken over")

// send makes one HTTP request. Its timeout covers only the response headers, so that event streams can stay open.
func (c *Client) send(k *call, addr string) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(k.req.Context())
	out := k.req.Clone(ctx)
	out.URL.Scheme, out.URL.Host = "http", addr // the dialer adds TLS
	out.RequestURI = ""
	stripHeaders(out.Header)
	out.Header.Set("X-Stockd-Direct", "1")
	if k.internal {
		out.Header.Set(KeyHeader, c.cfg.InternalKey)
	} else {
		pass.Vouch(c.cfg.InternalKey, out.Header, time.Now())
	}
	if k.rebuildBody != nil {
		k.body = k.rebuildBody()
	}
	out.Body, out.ContentLength, out.TransferEncoding = bodyReader(k.body), int64(len(k.body)), nil
	out.GetBody = func() (io.ReadCloser, error) { return bodyReader(k.body), nil }
	if k.upload { // keep the body open for the next node, in case this dial fails
		out.Body, out.ContentLength, out.GetBody = io.NopCloser(k.req.Body), k.req.ContentLength, nil
	}
	timer := time.AfterFunc(c.headerTimeout(k, addr), func() { cancel(errSlow) })
	unwatch := c.watch(k, addr, cancel)
	resp, err := c.transport.RoundTrip(out)
	if inTime, same := timer.Stop(), unwatch(); err == nil && (!inTime || !same) {
		resp.Body.Close()
		err = context.Cause(ctx)
	}
	if err != nil {
		if cause := context.Cause(ctx); errors.Is(cause, errSlow) || errors.Is(cause, errOwnerChanged) {
			err = cause
		}
		cancel(err)
		return nil, err
	}
	resp.Request = k.req
	resp.Body = &body{resp.Body, cancel}
	return resp, nil
}

// watch cancels an idempotent attempt as soon as the routes point to another node. The retry then finds the first
// attempt's outcome by its idempotency key. The returned function stops watching, and returns false if the attempt was
// cancelled.
func (c *Client) watch(k *call, addr string, cancel context.CancelCauseFunc) (end func() bool) {
	before, changed := c.routes.isStale(addr, k)
	if !k.idempotent || before { // before means that the node was chosen as a last resort
		return func() bool { return true }
	}
	done := make(chan struct{})
	var ended atomic.Bool
	go func() {
		for overtaken := false; !overtaken; overtaken, changed = c.routes.isStale(addr, k) {
			select {
			case <-changed:
			case <-done:
				return
			}
		}
		if !ended.Swap(true) {
			cancel(errOwnerChanged)
		}
	}()
	return func() bool {
		close(done)
		return !ended.Swap(true)
	}
}

// nonMemberTimeout is the timeout of a request to a node that has left the cluster. It is short because the node may be
// frozen. The node is still tried because it may only be cut off from the other nodes, and still selling.
const nonMemberTimeout = 300 * time.Millisecond

// headerTimeout returns the response header timeout for the next attempt.
func (c *Client) headerTimeout(k *call, addr string) time.Duration {
	if k.idempotent && !c.routes.isLive(addr, k.internal) {
		return min(nonMemberTimeout, max(time.Until(k.deadline), time.Millisecond))
	}
	wait := c.cfg.WriteWait
	if k.req.Method == http.MethodGet || k.req.Method == http.MethodHead {
		wait = c.cfg.ReadWait
		if k.tries > 0 {
			wait *= 2
		}
	}
	if k.headerTimeout > 0 {
		wait = k.headerTimeout
	}
	return min(wait, max(time.Until(k.deadline), time.Millisecond))
}

// body cancels its attempt's context when it is closed.
type body struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (b *body) Close() error {
	err := b.ReadCloser.Close()
	b.cancel(context.Canceled)
	return err
}

// notSent reports whether the request cannot have reached the node.
func notSent(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "dial"
}

// problem builds an RFC 9457 error response for a failure in the client.
func problem(req *http.Request, status int, kind, title string) *http.Response {
	text, err := json.Marshal(map[string]any{"type": kind, "title": title, "status": status})
	if err != nil {
		panic(err) // impossible: the map has only strings and a number
	}
	resp := &http.Response{
		Status: http.StatusText(status), StatusCode: status, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Request: req,
		Header: http.Header{"Content-Type": {"application/problem+json"}, "Cache-Control": {"no-store"}},
		Body:   bodyReader(text), ContentLength: int64(len(text)),
	}
	if status == http.StatusServiceUnavailable {
		resp.Header.Set("Retry-After", "1")
	}
	return resp
}
