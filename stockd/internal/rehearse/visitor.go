package rehearse

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"

	"ticketrush/client/shop"
	"ticketrush/internal/waitpage"
)

// state selects a visitor's next step.
type state uint8

const (
	arriving state = iota
	browsing
	waiting
	renewing
	leaving
	finished
	observing // not a visitor: reads the room's status for the report
)

// attemptsMax is the number of times that a visitor loads an unavailable page before giving up.
const attemptsMax = 3

// visitor is one simulated browser. Times are relative to the start of the rehearsal.
type visitor struct {
	due      time.Duration // of the next step
	started  bool          // that step has started
	state    state
	page     int // index of the next URL
	attempts int // failed loads of that URL
	cookies  cookies

	room     *room
	tab      *waitingTab // nil unless the waiting page is open
	key      waitpage.DeviceKey
	queuedAt time.Duration // when the request that got the waiting page was due
	inside   bool
	admitted bool          // at least once
	pageAt   time.Duration // when the next page is due
	renewAt  time.Duration // never, if the pass is not renewed
}

const never = time.Duration(1<<63 - 1)

func (v *visitor) lane() lane {
	switch {
	case v.state == waiting && v.tab.Called:
		return laneClaim
	case v.inside || v.state == observing:
		return laneSite
	}
	return laneQueue
}

// step sends the visitor's next requests, and sets the next state and due time. If ctx is done first, it leaves both
// unchanged, for recordStop.
func (v *visitor) step(ctx context.Context, c *client) {
	if v.state == observing {
		c.observeRoom(ctx)
		v.due = c.recorder.now().Truncate(time.Second) + time.Second
		return
	}
	v.started = true
	c.recorder.recordLag(v.due)
	switch v.state {
	case arriving:
		c.recorder.recordArrival()
		v.state, v.renewAt = browsing, never
		v.loadPage(ctx, c)
	case browsing:
		v.loadPage(ctx, c)
	case waiting:
		v.wait(ctx, c)
	case renewing:
		v.renewPass(ctx, c)
	case leaving:
		v.leave(ctx, c)
	}
}

func (v *visitor) schedule(next state, due time.Duration) {
	v.state, v.due, v.started = next, due, false
}

// schedulePage schedules the next page, and a renewal before it if one is due earlier.
func (v *visitor) schedulePage(due time.Duration) {
	if v.pageAt = due; v.renewAt < due {
		v.schedule(renewing, v.renewAt)
	} else {
		v.schedule(browsing, due)
	}
}

// loadPage requests the visitor's current URL, and gets the site's page or the waiting page.
func (v *visitor) loadPage(ctx context.Context, c *client) {
	res, at, err := c.follow(ctx, &v.cookies, request{url: c.pages[v.page], header: navigationHeader})
	if ctx.Err() != nil {
		return
	}
	if err == nil && isWaitingPage(res) {
		if document := c.parseWaitingPage(at, res); document.Waiting != nil || res.Status < http.StatusBadRequest {
			v.openWaitingPage(ctx, c, at, document)
			return
		}
	}
	if err == nil && !v.inside {
		c.queues[v.page].Store(isWaitingPage(res))
		if name := v.cookies.passRoom(); name != "" && !isWaitingPage(res) {
			v.room = c.roomAt(at, name)
			v.enter(c, 0)
		}
	}
	if err == nil && res.Status >= http.StatusBadRequest {
		err = problemOf(res)
	}
	if isWaitingPage(res) || res.Status == 0 && v.expectsRoom(c.rehearsal) {
		c.recorder.recordRoomResponse(v.due, err)
	} else {
		c.recorder.recordPage(v.page, v.due, err)
	}
	v.continueAfter(c, err)
}

// expectsRoom reports whether the visitor's request for the current URL is likely to get the waiting page. A request
// without a response is attributed by it.
func (v *visitor) expectsRoom(r *rehearsal) bool { return !v.inside && r.queues[v.page].Load() }

// continueAfter schedules the step after a page: a reload if it was unavailable, and otherwise the next page.
func (v *visitor) continueAfter(c *client, err error) {
	now := c.recorder.now()
	if delay, retry := reloadDelay(err, v.attempts); retry {
		if v.attempts++; v.attempts < attemptsMax {
			v.schedulePage(now + delay)
		} else {
			v.finish(c, gaveUp)
		}
		return
	}
	switch v.page, v.attempts = v.page+1, 0; {
	case v.page < len(c.pages):
		v.schedulePage(now + time.Duration(float64(c.Think)*(0.5+rand.Float64())))
	case c.Leave && v.inside:
		v.schedule(leaving, now)
	default:
		v.finish(c, completed)
	}
}

// reloadDelay reports whether a visitor reloads a page after err, and when.
func reloadDelay(err error, attempts int) (delay time.Duration, reload bool) {
	delay = shop.Jitter(2 * time.Second << attempts)
	if p, ok := errors.AsType[*shop.Problem](err); ok {
		return max(delay, waitpage.JitterUp(time.Duration(p.NextPollMs)*time.Millisecond)),
			p.Status == http.StatusTooManyRequests || p.Status >= http.StatusInternalServerError
	}
	_, unnamed := errors.AsType[unnamedOriginError](err)
	return delay, err != nil && !unnamed && !errors.Is(err, errRedirectLoop)
}

// enter records an admission. The TTL of the pass is 0 if it is unknown, and the first renewal then reports it.
func (v *visitor) enter(c *client, ttl time.Duration) {
	now, direct := c.recorder.now(), v.tab == nil
	wait := now - v.queuedAt
	if direct {
		wait = 0
	}
	c.recorder.recordAdmission(wait, direct, !v.admitted)
	v.inside, v.admitted, v.tab = true, true, nil
	if c.Renew && v.cookies.passRoom() != "" { // passthrough admits without a pass
		v.renewAt = now + ttl/2
	}
}

func (v *visitor) finish(c *client, o outcome) {
	c.recorder.recordDeparture(o, v.tab != nil, v.inside, v.admitted)
	*v = visitor{state: finished}
}

// recordStop records a visitor who has not finished when the rehearsal stops. Omitting overdue requests would omit the
// slowest ones, so each counts with the time that it has taken so far.
func (v *visitor) recordStop(r *rehearsal) {
	if v.state == waiting {
		r.recorder.recordUnfinishedWait(v.queuedAt)
	}
	if v.state == observing || v.due >= r.recorder.now() {
		return
	}
	if !v.started {
		r.recorder.recordLag(v.due)
	}
	if v.state == browsing && !v.expectsRoom(r) {
		r.recorder.recordUnfinishedPage(v.page, v.due)
	}
}
