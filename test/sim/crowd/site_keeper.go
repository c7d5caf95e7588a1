package crowd

import (
	"errors"
	"time"

	"ticketrush/room"
)

// Timings of an edge's client for the room's owner, in milliseconds. They are copied from caddymodule/line.
const (
	syncGather  = 100  // shortest pause between two syncs
	syncFailed  = 1500 // the edge counts as disconnected once its last sync is this old
	cookiePause = 50
)

var (
	errUnreachable = errors.New("the owner is unreachable")
	errUnchanged   = errors.New("nothing to store")
)

// keeper models line.Keeper, an edge's client for the room's owner. It does not coalesce session refreshes, because a
// simulated browser sends one request at a time.
type keeper struct {
	edge        *edge
	cookieUntil moment
	lastSync    int    // number of the last sync that got a response
	lastSyncAt  moment // time of that response
	nudged      bool
	waiters     []syncWaiter
}

// syncWaiter is a request that waits for the edge's next exchange of state with the owner (a sync). Its callback runs
// once the owner responds to a sync whose sequence number exceeds the after field.
type syncWaiter struct {
	after int
	then  func()
}

// running reports whether the keeper's process is still running.
func (k *keeper) running() bool { return k.edge.up && k.edge.keeper == k }

func (k *keeper) connected() bool {
	return k.running() && k.edge.room.Away(k.edge.clock()) < syncFailed*time.Millisecond
}

func (k *keeper) accepts(p *passCookie) error {
	return k.edge.room.Alive(k.edge.clock(), p.tid, time.UnixMilli(p.Issued), time.UnixMilli(p.Expires))
}

// now returns the edge's estimate of the owner's time, in Unix milliseconds.
func (k *keeper) now() int64 { return k.edge.room.Time(k.edge.clock()) }

// nudge starts a sync as soon as possible.
func (k *keeper) nudge() {
	k.nudged = true
	k.syncIfNudged()
}

func (k *keeper) syncIfNudged() {
	if k.nudged && k.running() && k.lastSync == k.edge.syncs && k.edge.w.now >= k.lastSyncAt+syncGather {
		k.nudged = false
		k.edge.sync()
	}
}

// synced is called when the owner has responded to the edge's periodic report (a sync). It resumes the requests that
// were waiting for that response.
func (k *keeper) synced() {
	w := k.edge.w
	k.lastSync, k.lastSyncAt = k.edge.syncs, w.now
	for len(k.waiters) > 0 && k.waiters[0].after < k.lastSync {
		w.after(0, k.waiters[0].then)
		k.waiters = k.waiters[1:]
	}
	w.after(syncGather, k.syncIfNudged)
}

// call runs the do function at the owner, and passes its error to the then callback once the change is stored.
func (k *keeper) call(do func(*room.Room, time.Time) error, then func(error)) {
	w := k.edge.w
	if !k.connected() {
		then(errUnreachable)
		return
	}
	w.send(k.edge, func(answer func(func())) {
		w.owner.call(func(r *room.Room) error { return do(r, w.now.time()) }, func(err error) {
			answer(func() { then(err) })
		})
	}, func() { then(errUnreachable) })
}

// admit requests an admission that bypasses the queue. The callback's second argument is false if the owner returned an
// existing session.
func (k *keeper) admit(entry room.Entry, then func(entered room.Entered, first bool)) {
	w := k.edge.w
	entered, first := room.Entered{Outcome: room.OutcomeQueue}, false
	k.idle(func(idle bool) {
		if idle && !entry.Presented && w.now < k.cookieUntil {
			idle, entered.Outcome = false, room.OutcomeCookie
		}
		if !idle {
			then(entered, false)
			return
		}
		k.call(func(r *room.Room, now time.Time) (err error) {
			if entered, err = r.Admit(now, entry); err == nil && entered.Outcome != room.OutcomeAdmitted {
				return errUnchanged
			}
			if first = err == nil && entered.Session.Admitted == now.UnixMilli(); first {
				w.site.check.admittedDirectly(entry, entered.Session)
			}
			return err
		}, func(err error) {
			if err != nil && !errors.Is(err, errUnchanged) {
				entered = room.Entered{Outcome: room.OutcomeQueue}
			}
			if entered.Outcome == room.OutcomeCookie {
				k.cookieUntil = w.now + cookiePause
			}
			then(entered, first)
		})
	})
}

// idle waits until the edge has reported its latest places, and then reports to the callback whether the room's queue
// is empty.
func (k *keeper) idle(then func(bool)) {
	e := k.edge
	idle := func() bool { return k.connected() && e.room.Idle(e.clock()) }
	if !idle() || !e.room.Unreported() {
		then(idle())
		return
	}
	resume := once(func() { then(idle()) })
	k.waiters = append(k.waiters, syncWaiter{e.syncs, resume})
	e.w.after(ownerTimeout, resume)
	k.nudge()
}

// refresh requests the current session of a pass.
func (k *keeper) refresh(p *passCookie, purpose room.Purpose, then func(room.Session, error)) {
	var grant room.Grant
	k.call(func(r *room.Room, now time.Time) (err error) {
		grant, err = r.Refresh(now, room.Refresh{Tid: p.tid, Renewal: p.Renewal, Issued: p.Issued, Purpose: purpose})
		return err
	}, func(err error) { then(grant.Session, err) })
}

// once wraps a function so that only the first call runs it.
func once(do func()) func() {
	return func() {
		if first := do; first != nil {
			do = nil
			first()
		}
	}
}
