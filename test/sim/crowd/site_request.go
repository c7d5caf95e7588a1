package crowd

import (
	"errors"
	"time"

	"ticketrush/room"
)

// How long an edge waits for the owner to refresh a session and to decide a claim. The values are copied from
// caddymodule.
const (
	refreshWait   = 250 // ms
	siteClaimWait = 1500 * time.Millisecond
)

// status is the kind of response that a client receives.
type status uint8

const (
	statusServed      status = iota
	statusStreamEnded        // the site served a stream, which has ended
	statusToEnter            // a redirect to the room's enter endpoint
	statusToPage             // a redirect to the site's page
	statusQueued             // the waiting page
	statusFailed             // no response
)

// request models one request in caddymodule's Handler with `queue when_full`, `renew auto` and `release`. Every request
// counts as activity, and the bot filter confirms all places.
type request struct {
	s       *site
	b       *browser
	k       *keeper
	pass    *passCookie // valid, or nil
	newPass bool        // the response sets the pass cookie
	place   *placeCookie
	respond func(status)
}

// guard handles a request for the site.
func (r *request) guard() {
	r.refresh(func() {
		r.s.check.requested(r.b, r.pass != nil)
		if r.pass != nil {
			r.forward()
			return
		}
		r.b.active = false
		r.admitDirectly(func(outcome room.Outcome) {
			switch {
			case outcome == room.OutcomeAdmitted:
				r.forward()
			case outcome == room.OutcomeCookie && r.stamp():
				r.respond(statusToEnter)
			case r.place == nil:
				r.stamp()
				r.respond(statusQueued)
			default:
				r.poll()
			}
		})
	})
}

// enter handles the URL to which the edge redirects a new client to test whether it keeps cookies. It retries the
// admission that bypasses the queue, and redirects back to the page.
func (r *request) enter() { r.admitDirectly(func(room.Outcome) { r.respond(statusToPage) }) }

// refresh validates the request's pass, and confirms, renews or replaces it.
func (r *request) refresh(then func()) {
	p, k := r.b.pass, r.k
	if p == nil {
		then()
		return
	}
	err := k.accepts(p)
	valid, expired := err == nil, k.now() >= p.Expires
	if valid {
		r.pass = p
	}
	due := valid && (p.Provisional || k.now() >= p.Issued+(p.Expires-p.Issued)/4)
	if !due && !expired && !errors.Is(err, room.ErrUnsure) {
		then()
		return
	}
	waiting := true
	resume := once(func() {
		waiting = false
		then()
	})
	if valid {
		r.s.w.after(refreshWait, resume)
	}
	k.refresh(p, room.PurposeActivity, func(s room.Session, err error) {
		if waiting && err == nil && (!valid || p.Provisional || s.Expires != p.Expires) {
			r.replacePass(p, s, expired)
		}
		resume()
	})
}

func (r *request) replacePass(old *passCookie, s room.Session, expired bool) {
	p := &passCookie{Session: s, tid: old.tid}
	if expired {
		if r.k.accepts(p) != nil {
			return
		}
		r.s.result.Replaced++
	}
	r.issuePass(p)
	if old.Provisional && (r.place == nil || !r.place.settled) {
		r.issuePlace()
	}
}

func (r *request) issuePass(p *passCookie) {
	r.pass, r.newPass = p, true
	r.s.check.issued(p)
}

func (r *request) issuePlace() {
	r.place = &placeCookie{tid: r.pass.tid, rank: r.pass.Rank, settled: !r.pass.Provisional}
}

// admitDirectly requests a direct admission, and holds the request back until the rate allows it.
func (r *request) admitDirectly(then func(room.Outcome)) {
	entry := room.Entry{Presented: r.place != nil || r.b.pass != nil}
	switch {
	case r.place != nil && r.place.settled:
		entry.Tid, entry.Rank = r.place.tid, r.place.rank
	case r.place != nil:
		entry.Tid = r.place.tid
	case r.b.pass != nil:
		entry.Tid = r.b.pass.tid
	default:
		entry.Tid = r.s.newTid()
	}
	r.k.admit(entry, func(entered room.Entered, first bool) {
		if entered.Outcome == room.OutcomeAdmitted {
			r.issuePass(&passCookie{Session: entered.Session, tid: entry.Tid, first: first})
			r.issuePlace()
		}
		r.s.w.after(min(moment(entered.DelayMs), ms(room.EntryDelayMax)), func() { then(entered.Outcome) })
	})
}

// stamp issues a queue place that the bot filter has not confirmed yet, and reports whether that succeeded.
func (r *request) stamp() bool {
	e, tid := r.k.edge, r.s.newTid()
	rank, _, err := e.room.Stamp(e.clock(), tid, room.ClassArrival)
	if err == nil {
		r.place = &placeCookie{tid: tid, rank: rank}
	}
	return err == nil
}

// poll confirms the request's queue place, and claims a pass if the frontier has reached the place.
func (r *request) poll() {
	e := r.k.edge
	if !r.k.running() || r.place == nil && !r.stamp() {
		r.respond(statusFailed)
		return
	}
	if !r.place.settled {
		rank, err := e.room.Settle(e.clock(), r.place.tid, r.place.rank, false)
		if err != nil {
			r.respond(statusQueued)
			return
		}
		r.place = &placeCookie{tid: r.place.tid, rank: rank, settled: true}
		if e.room.Urgent() {
			r.k.nudge()
		}
	}
	if e.room.Look(e.clock(), r.place.rank).Standing != room.StandingEligible {
		r.respond(statusQueued)
		return
	}
	r.claim()
}

func (r *request) claim() {
	w, place := r.s.w, r.place
	w.send(r.k.edge, func(answer func(func())) {
		at := w.now.time()
		c := room.Claim{Tid: place.tid, Rank: place.rank, Until: at.Add(siteClaimWait)}
		r.s.check.claiming(c)
		w.owner.claim(c, func(s room.Session, granted bool, err error) {
			answer(func() {
				if granted {
					r.issuePass(&passCookie{Session: s, tid: c.Tid, first: s.Admitted >= at.UnixMilli()})
					r.respond(statusToPage)
					return
				}
				if moved, ok := errors.AsType[*room.MovedError](err); ok {
					r.place = &placeCookie{tid: c.Tid, rank: moved.Rank, settled: true}
				}
				r.respond(statusQueued)
			})
		})
	}, func() { r.respond(statusQueued) })
}

// forward passes the request to the site.
func (r *request) forward() {
	if !r.k.running() {
		r.respond(statusFailed)
		return
	}
	r.s.check.reachedSite(r.pass)
	switch r.b.page {
	case pageOrdinary:
		r.respond(statusServed)
	case pageStream:
		r.stream()
	case pageRelease:
		r.release()
	}
}

// stream keeps the visitor's slot while a streaming response is open. The simulated client gets the cookies only when
// the stream ends. That makes no difference, because it sends no requests meanwhile.
func (r *request) stream() {
	w, k := r.s.w, r.k
	r.s.result.Streams++
	ends := w.now + w.between(streamMin, streamMax)
	w.at(ends, event{any: func() { r.respond(statusStreamEnded) }})
	var keepSlot func(expires int64, pause moment)
	keepSlot = func(expires int64, pause moment) {
		w.after(max(pause, moment(expires-k.now())/4), func() {
			if w.now >= ends || !k.running() {
				return
			}
			k.refresh(r.pass, room.PurposeStream, func(s room.Session, err error) {
				if err == nil {
					keepSlot(s.Expires, 100)
				} else if !errors.Is(err, room.ErrNotInside) {
					keepSlot(expires, 1000)
				}
			})
		})
	}
	keepSlot(r.pass.Expires, 100)
}

// release ends the session after the site has served the release page.
func (r *request) release() {
	var at moment
	r.b.active = false
	r.k.call(func(rm *room.Room, now time.Time) error {
		_, err := rm.Release(now, r.pass.tid)
		at = r.s.check.releasing(r.pass.tid)
		return err
	}, func(err error) {
		if err == nil {
			r.s.check.released(r.pass, at)
			r.k.edge.room.Forget(r.pass.tid)
			r.place = nil
		}
		r.respond(statusServed)
	})
}
