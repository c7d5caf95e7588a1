package line

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"

	"ticketrush/room"
	"ticketrush/room/host"
)

const (
	// sessionCallsMax limits the concurrent calls to the owner. Direct admissions and pass refreshes each have this limit.
	sessionCallsMax = 128
	// sessionTimeout is the timeout of one admission or pass refresh call to the owner.
	sessionTimeout = 3 * time.Second
	// cookiePause is how long an edge reuses the outcome room.OutcomeCookie, so that a flood of requests without
	// cookies does not reach the owner.
	cookiePause = 50 * time.Millisecond
	// refreshReuse is how long the result of a pass refresh is cached for other requests with the same pass.
	refreshReuse = time.Second
	// refreshesMax limits the number of cached pass refresh results.
	refreshesMax = 1 << 14
)

// ErrOldOwner means that the room's owner runs an unsupported version, without direct admission, refresh and delayed
// release.
var ErrOldOwner = errors.New("the room's owner runs an older version of stockd")

// sessions limits and coalesces a Room's calls to its owner to admit visitors without queueing and to refresh passes.
type sessions struct {
	admitting, refreshing chan struct{} // semaphores
	cookieUntil           atomic.Pointer[time.Time]
	warnOldOwner          sync.Once

	mu        sync.Mutex
	refreshes *simplelru.LRU[room.Refresh, *refreshCall]
}

func newSessions() *sessions {
	refreshes, _ := simplelru.NewLRU[room.Refresh, *refreshCall](refreshesMax, nil) // fails only for a size below 1
	return &sessions{
		admitting: make(chan struct{}, sessionCallsMax), refreshing: make(chan struct{}, sessionCallsMax),
		refreshes: refreshes,
	}
}

// sessionOwner returns the owner if it responded to the last sync and implements host.SessionOwner.
func (k *Room) sessionOwner() (host.SessionOwner, error) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if !k.edge.Ready() || k.syncErr != nil {
		return nil, host.ErrNotReady
	}
	owner, ok := k.owner.owner().(host.SessionOwner)
	if ok && k.edge.Sessions() {
		return owner, nil
	}
	k.sessions.warnOldOwner.Do(func() {
		k.log.Warn("the room's owner runs an older version of stockd: `queue when_full`, `renew auto` and `release` " +
			"do not work until it is upgraded")
	})
	return nil, ErrOldOwner
}

// Admit asks the owner to admit a visitor without queueing; see room.Room.Admit. While the room has a queue, it returns
// room.OutcomeQueue without making that call.
func (k *Room) Admit(ctx context.Context, entry room.Entry) (room.Entered, error) {
	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	owner, err := k.sessionOwner()
	if err != nil {
		return room.Entered{}, err
	}
	if !k.idle(ctx) {
		return room.Entered{Outcome: room.OutcomeQueue}, nil
	}
	s := k.sessions
	if until := s.cookieUntil.Load(); !entry.Presented &&
		(until != nil && time.Now().Before(*until) || len(s.admitting) >= sessionCallsMax/2) {
		return room.Entered{Outcome: room.OutcomeCookie}, nil
	}
	select {
	case s.admitting <- struct{}{}:
		defer func() { <-s.admitting }()
	case <-ctx.Done():
		return room.Entered{}, host.ErrNotReady
	}
	entered, err := owner.Admit(ctx, entry)
	if entered.Outcome == room.OutcomeCookie {
		s.cookieUntil.Store(new(time.Now().Add(cookiePause)))
	}
	return entered, err
}

// idle reports whether the room is open and has no queue. It first reports this edge's latest places to the owner, so
// that no newcomer overtakes them.
func (k *Room) idle(ctx context.Context) bool {
	state := func() (idle, unreported bool) {
		k.mu.RLock()
		defer k.mu.RUnlock()
		return k.edge.Idle(time.Now()) && !k.ownerUnavailable(), k.edge.Unreported()
	}
	idle, unreported := state()
	if idle && unreported {
		k.Refresh(ctx)
		idle, _ = state()
	}
	return idle && ctx.Err() == nil
}

// PassRefresh is a request for the current pass of a session.
type PassRefresh struct {
	room.Refresh
	// Expired means that the presented pass is not valid any more.
	//
	// Deprecated: It has no effect, because the owner decides.
	Expired bool
	// Wait limits how long the request waits for the result, measured from the start of the shared call. If it is 0, the
	// request waits until the call ends.
	Wait time.Duration
	// OnConfirm is called if the call confirms a provisional pass, even if the request has stopped waiting. It may be nil.
	OnConfirm func()
}

// refreshCall is one pass refresh call to the owner. Its result may be read once the done channel is closed.
type refreshCall struct {
	started time.Time
	ended   time.Time // by the owner's clock
	done    chan struct{}
	session room.Session
	err     error
}

// reusable reports whether another request may share the call's result. That is the case if the call is in flight, has
// just finished, or found that the session has ended, which is final.
func (c *refreshCall) reusable(now time.Time) bool {
	select {
	case <-c.done:
		reuse := refreshReuse
		if c.err == nil { // the result must not hide that a short pass is due again
			reuse = min(reuse, time.Duration(c.session.Expires-c.session.Issued)*time.Millisecond/8)
		}
		return now.Sub(c.ended) < reuse || errors.Is(c.err, room.ErrNotInside)
	default:
		return true
	}
}

// RefreshPass returns the current session of a pass; see room.Room.Refresh. Concurrent requests with the same pass
// share one call, which continues when they stop waiting.
func (k *Room) RefreshPass(ctx context.Context, p PassRefresh) (room.Session, error) {
	s := k.sessions
	s.mu.Lock()
	call, ok := s.refreshes.Get(p.Refresh)
	if !ok || !call.reusable(k.Now()) {
		// optional refreshes are dropped; required ones wait for a permit
		if p.Wait > 0 && len(s.refreshing) == sessionCallsMax {
			s.mu.Unlock()
			return room.Session{}, host.ErrNotReady
		}
		call = &refreshCall{started: time.Now(), done: make(chan struct{})}
		s.refreshes.Add(p.Refresh, call)
		go func() {
			call.session, call.err = k.callRefresh(p)
			call.ended = k.Now()
			close(call.done)
		}()
	}
	s.mu.Unlock()
	if p.Wait > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, call.started.Add(p.Wait))
		defer cancel()
	}
	select {
	case <-call.done:
	case <-ctx.Done():
	}
	select {
	case <-call.done:
		return call.session, call.err
	default:
		return room.Session{}, host.ErrNotReady
	}
}

func (k *Room) callRefresh(p PassRefresh) (room.Session, error) {
	ctx, cancel := context.WithTimeout(context.Background(), sessionTimeout)
	defer cancel()
	select {
	case k.sessions.refreshing <- struct{}{}:
		defer func() { <-k.sessions.refreshing }()
	case <-ctx.Done():
		return room.Session{}, host.ErrNotReady
	}
	owner, err := k.sessionOwner()
	if err != nil {
		return room.Session{}, err
	}
	grant, err := owner.Refresh(ctx, p.Refresh)
	if err == nil && grant.Confirmed && p.OnConfirm != nil {
		p.OnConfirm()
	}
	return grant.Session, err
}

// Release frees a visitor's slot. The pass stays valid for room.ReleaseLinger, so that the last page can load its
// assets.
func (k *Room) Release(ctx context.Context, tid room.Tid) (released room.Released, err error) {
	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	owner, err := k.sessionOwner()
	if err != nil {
		return released, err
	}
	if released, err = owner.Release(ctx, tid); err == nil {
		k.Forget(tid)
	}
	return released, err
}
