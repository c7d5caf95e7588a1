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

// errSlow ends a try whose first byte did not come in time. The node may be busy and healthy: it is not left out.
var errSlow = errors.New("the node did not answer in time")

// errOvertaken cancels a try when the partition has another owner by now, or the node has left the cluster. Such a node
// may be frozen, and would use up the whole time.
var errOvertaken = errors.New("another node has taken over")

// send is one try. The time limit ends when the headers arrive; from then on the body may take as long as it likes
// (event streams).
func (c *Client) send(k *call, addr string) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(k.req.Context())
	out := k.req.Clone(ctx)
	out.URL.Scheme, out.URL.Host = "http", addr // the dialer encrypts
	out.RequestURI = ""
	stripHeaders(out.Header)
	out.Header.Set("X-Stockd-Direct", "1")
	if k.internal {
		out.Header.Set(KeyHeader, c.cfg.InternalKey)
	} else {
		pass.Vouch(c.cfg.InternalKey, out.Header, time.Now())
	}
	if k.remake != nil {
		k.body = k.remake()
	}
	out.Body, out.ContentLength, out.TransferEncoding = bodyReader(k.body), int64(len(k.body)), nil
	out.GetBody = func() (io.ReadCloser, error) { return bodyReader(k.body), nil }
	if k.upload { // it stays open for the next node when this one cannot be dialled
		out.Body, out.ContentLength, out.GetBody = io.NopCloser(k.req.Body), k.req.ContentLength, nil
	}
	timer := time.AfterFunc(c.wait(k, addr), func() { cancel(errSlow) })
	unwatch := c.watch(k, addr, cancel)
	resp, err := c.transport.RoundTrip(out)
	if inTime, same := timer.Stop(), unwatch(); err == nil && (!inTime || !same) {
		resp.Body.Close()
		err = context.Cause(ctx)
	}
	if err != nil {
		if cause := context.Cause(ctx); errors.Is(cause, errSlow) || errors.Is(cause, errOvertaken) {
			err = cause
		}
		cancel(err)
		return nil, err
	}
	resp.Request = k.req
	resp.Body = &body{resp.Body, cancel}
	return resp, nil
}

// watch cancels a repeatable try once the routes name another node. The retry finds by its key what the try did. The
// returned function ends the watch, and reports whether the try was left alone.
func (c *Client) watch(k *call, addr string, cancel context.CancelCauseFunc) (end func() bool) {
	before, changed := c.routes.overtaken(addr, k)
	if !k.repeatable || before { // it was sent here knowing better, as to the last node there is
		return func() bool { return true }
	}
	done := make(chan struct{})
	var ended atomic.Bool
	go func() {
		for overtaken := false; !overtaken; overtaken, changed = c.routes.overtaken(addr, k) {
			select {
			case <-changed:
			case <-done:
				return
			}
		}
		if !ended.Swap(true) {
			cancel(errOvertaken)
		}
	}()
	return func() bool {
		close(done)
		return !ended.Swap(true)
	}
}

// countedOutWait bounds a try at a node that the others have counted out. It may be frozen, and it may be that only the
// others do not reach it while it sells what it owns.
const countedOutWait = 300 * time.Millisecond

// wait is the time to the first byte of the next try.
func (c *Client) wait(k *call, addr string) time.Duration {
	if k.repeatable && !c.routes.lives(addr, k.internal) {
		return min(countedOutWait, max(time.Until(k.deadline), time.Millisecond))
	}
	wait := c.cfg.WriteWait
	if k.req.Method == http.MethodGet || k.req.Method == http.MethodHead {
		wait = c.cfg.ReadWait
		if k.tries > 0 {
			wait *= 2
		}
	}
	if k.patience > 0 {
		wait = k.patience
	}
	return min(wait, max(time.Until(k.deadline), time.Millisecond))
}

// body ends its try's context when it is closed.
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

// problem is an answer of the client's own (RFC 9457).
func problem(req *http.Request, status int, kind, title string) *http.Response {
	text, err := json.Marshal(map[string]any{"type": kind, "title": title, "status": status})
	if err != nil {
		panic(err) // strings and a number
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
