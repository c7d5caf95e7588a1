package rehearse

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/waitpage"
)

var roomName = regexp.MustCompile(`^[a-z0-9-]{1,32}$`)

// room is a waiting room at one origin.
type room struct {
	name string
	base url.URL // the directory of its endpoints
	// latest is the last status document. Visitors share it, because a decoded copy for each would take kilobytes.
	latest atomic.Pointer[taggedFrontier]
}

type taggedFrontier struct {
	*waitpage.Frontier
	etag string
}

// roomAt returns the named room at the origin of u. The report shows the status of the first room that is seen.
func (r *rehearsal) roomAt(u *url.URL, name string) *room {
	base := url.URL{Scheme: u.Scheme, Host: u.Host, Path: "/.wr/v1/" + name + "/"}
	found, ok := r.rooms.Load(base)
	if !ok {
		found, _ = r.rooms.LoadOrStore(base, &room{name: name, base: base})
		r.firstRoom.CompareAndSwap(nil, found.(*room))
	}
	return found.(*room)
}

// call sends a request to an endpoint of the room. A status of 400 or above yields a *shop.Problem.
func (m *room) call(ctx context.Context, c *client, jar *cookies, call waitpage.Request,
	etag string) (waitpage.Response, error) {
	target := m.base
	target.Path += call.Endpoint
	r := request{method: call.Method, url: &target, header: http.Header{"Accept": {"application/json"}}, keep: true}
	if call.Body != nil {
		r.body, _ = json.Marshal(call.Body) // a map of strings always encodes
		r.header.Set("Content-Type", "application/json")
	}
	if call.IncludeFrontier {
		r.header.Set("Wr-Include", "frontier")
	}
	if etag != "" {
		r.header.Set("If-None-Match", etag)
	}
	res, err := c.send(ctx, jar, r)
	if call.Endpoint != "frontier" { // loadFrontier rarely needs the body
		res = inflate(res)
	}
	if err == nil && res.Status >= http.StatusMultipleChoices && res.Status != http.StatusNotModified {
		err = problemOf(res)
	}
	return res, err
}

// loadFrontier fetches the status document. The cached parameter is the caller's previous result, or nil.
func (m *room) loadFrontier(ctx context.Context, c *client, jar *cookies,
	cached *taggedFrontier) (*taggedFrontier, error) {
	etag := ""
	if cached != nil {
		etag = cached.etag
	}
	res, err := m.call(ctx, c, jar, waitpage.Request{Method: http.MethodGet, Endpoint: "frontier"}, etag)
	if err != nil || res.Status == http.StatusNotModified && cached != nil {
		return cached, err
	}
	etag = res.Header.Get("ETag")
	if latest := m.latest.Load(); latest != nil && etag != "" && latest.etag == etag {
		return latest, nil
	}
	doc, err := waitpage.DecodeFrontier(inflate(res))
	if err != nil {
		return cached, err
	}
	latest := &taggedFrontier{doc, etag}
	m.latest.Store(latest)
	return latest, nil
}

// observeRoom records the room's own counts. A failure leaves a gap in the charts.
func (c *client) observeRoom(ctx context.Context) {
	if m := c.firstRoom.Load(); m != nil {
		if doc, err := m.loadFrontier(ctx, c, new(cookies), nil); err == nil {
			c.recorder.recordRoomStatus(doc.Frontier)
		}
	}
}

// waitingTab is an open waiting page.
type waitingTab struct {
	waitpage.Page
	frontier *taggedFrontier // the browser's cached copy
}

// parsedPage is a waiting page with the facts that determine its settings and files.
type parsedPage struct {
	key      parsedPageKey
	document waitpage.Document
}

type parsedPageKey struct {
	url             url.URL
	state, nextPoll string
	second          time.Duration
}

// parseWaitingPage parses a response of the room. Visitors who arrive in the same second, behind the head of the queue,
// share the result, because decompressing and parsing each page would double the CPU time of an arrival.
func (r *rehearsal) parseWaitingPage(at *url.URL, res waitpage.Response) waitpage.Document {
	key := parsedPageKey{*at, res.Header.Get("Wr-State"), res.Header.Get("Wr-Next-Poll"), r.recorder.now() / time.Second}
	position, _ := strconv.Atoi(res.Header.Get("Wr-Position")) // a lobby has none
	if last := r.lastPage.Load(); last != nil && last.key == key && position != 1 {
		return last.document
	}
	document := waitpage.ParseDocument(inflate(res).Body)
	if document.Waiting != nil && position != 1 {
		r.lastPage.Store(&parsedPage{key, document})
	}
	return document
}

// openWaitingPage loads the files of the waiting page, and schedules its script.
func (v *visitor) openWaitingPage(ctx context.Context, c *client, at *url.URL, document waitpage.Document) {
	if document.Waiting == nil || !roomName.MatchString(document.Waiting.Room) {
		c.recorder.recordRoomResponse(v.due, errors.New("the waiting page names no valid room"))
		v.finish(c, gaveUp)
		return
	}
	c.queues[v.page].Store(true)
	c.recorder.recordRoomResponse(v.due, nil)
	c.recorder.recordQueueing(v.inside, v.admitted)
	cached := v.key != waitpage.DeviceKey{} // the visitor has seen the page before
	v.room, v.queuedAt, v.inside, v.renewAt, v.attempts = c.roomAt(at, document.Waiting.Room), v.due, false, never, 0
	if !cached {
		v.key = waitpage.NewDeviceKey()
	}
	v.tab = &waitingTab{Page: waitpage.Page{Key: v.key, Return: at.RequestURI()}}
	for _, file := range document.Files {
		if endpoint, ok := strings.CutPrefix(file, v.room.base.Path); ok && !cached {
			v.loadAsset(ctx, c, endpoint)
		}
	}
	v.schedule(waiting, c.recorder.now()+document.FirstStep())
}

func (v *visitor) loadAsset(ctx context.Context, c *client, endpoint string) {
	target, began := v.room.base, c.recorder.now()
	target.Path += endpoint
	res, err := c.send(ctx, &v.cookies, request{method: http.MethodGet, url: &target})
	if err == nil && res.Status >= http.StatusBadRequest {
		err = problemOf(res)
	}
	if ctx.Err() == nil {
		c.recorder.recordRoomResponse(began, err)
	}
}

// wait runs one step of the waiting page's script.
func (v *visitor) wait(ctx context.Context, c *client) {
	challenged := v.tab.Challenged
	next, err := v.tab.Step(ctx, &browser{visitor: v, client: c, since: v.due})
	if v.tab.Challenged && !challenged {
		c.recorder.update(func(t *Totals, _ *second) { t.Challenged++ })
	}
	if ctx.Err() != nil {
		return
	}
	if errors.Is(err, shop.ErrEnded) {
		v.finish(c, roomEnded)
		return
	}
	if err != nil {
		c.recorder.recordRoomError(err)
	}
	switch {
	case v.tab.NeedsAccount():
		v.finish(c, needsAccount)
	case v.tab.Admitted:
		v.enter(c, v.tab.PassTTL)
		v.schedulePage(c.recorder.now() + waitpage.EnterDelay)
	default:
		v.schedule(waiting, c.recorder.now()+next)
	}
}

// browser implements waitpage.Browser for one step of a visitor.
type browser struct {
	visitor *visitor
	client  *client
	since   time.Duration // when the next request was due
}

// recordLatency records the request that has just ended. The step's result decides whether it counts as an error.
func (b *browser) recordLatency(ctx context.Context) {
	if ctx.Err() == nil {
		b.client.recorder.recordRoomResponse(b.since, nil)
	}
	b.since = b.client.recorder.now()
}

// Call sends a request to the room. It does not record the latency of a claim, which the room delays on purpose.
func (b *browser) Call(ctx context.Context, r waitpage.Request) (waitpage.Response, error) {
	if r.Endpoint != "claim" {
		defer b.recordLatency(ctx)
	}
	return b.visitor.room.call(ctx, b.client, &b.visitor.cookies, r, "")
}

// LoadFrontier fetches the room's status document.
func (b *browser) LoadFrontier(ctx context.Context) (_ *waitpage.Frontier, err error) {
	defer b.recordLatency(ctx)
	v := b.visitor
	if v.tab.frontier, err = v.room.loadFrontier(ctx, b.client, &v.cookies, v.tab.frontier); err != nil {
		return nil, err
	}
	return v.tab.frontier.Frontier, nil
}

// Solve computes a proof of work if a solver is free. Otherwise the visitor tries again at the next poll, or waits out
// the bot filter's delay, like a browser without web workers.
func (b *browser) Solve(ctx context.Context, challenge json.RawMessage) (string, error) {
	select {
	case b.client.solvers <- struct{}{}:
	default:
		return "", nil
	}
	type result struct {
		solution string
		err      error
	}
	solved := make(chan result, 1)
	go func() { // shop.Solve cannot be cancelled, and must not delay the end of the rehearsal
		solution, err := shop.Solve(challenge)
		<-b.client.solvers
		solved <- result{solution, err}
	}()
	select {
	case r := <-solved:
		b.since = b.client.recorder.now()
		if r.err == nil {
			b.client.recorder.update(func(t *Totals, _ *second) { t.ProofsOfWork++ })
		}
		return r.solution, r.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// renewRetry is the delay after a renewal that failed because the room was unavailable.
const renewRetry = 5 * time.Second

// renewPass extends the visitor's pass. After a rejection, the visitor browses on until the room queues them again.
func (v *visitor) renewPass(ctx context.Context, c *client) {
	res, err := v.post(ctx, c, "renew")
	if ctx.Err() != nil {
		return
	}
	now := c.recorder.now()
	p, _ := errors.AsType[*shop.Problem](err)
	switch {
	case err == nil:
		var pass struct {
			ExpiresInS int32 `json:"expires_in_s"`
		}
		_ = json.Unmarshal(res.Body, &pass) // an unknown TTL gets the shortest interval
		v.renewAt = now + max(time.Duration(pass.ExpiresInS), 1)*time.Second/2
		c.recorder.update(func(t *Totals, _ *second) { t.Renewals++ })
	case p != nil && (p.Status == http.StatusUnauthorized || p.Status == http.StatusConflict):
		v.renewAt, err = never, nil // the pass or the turn has ended
	default:
		v.renewAt = now + max(renewRetry, retryAfter(res.Header))
	}
	c.recorder.recordRoomResponse(v.due, err)
	v.schedulePage(v.pageAt)
}

// leave frees the visitor's slot and ends the visit.
func (v *visitor) leave(ctx context.Context, c *client) {
	res, err := v.post(ctx, c, "leave")
	if ctx.Err() != nil {
		return
	}
	if res.Status == http.StatusUnauthorized { // the site has released the slot, or the pass has expired
		err = nil
	}
	c.recorder.recordRoomResponse(v.due, err)
	v.finish(c, completed)
}

func (v *visitor) post(ctx context.Context, c *client, endpoint string) (waitpage.Response, error) {
	call := waitpage.Request{Method: http.MethodPost, Endpoint: endpoint, Body: map[string]string{}}
	return v.room.call(ctx, c, &v.cookies, call, "")
}
