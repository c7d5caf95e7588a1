package room

import "time"

// A refresh changes only a session's expiry. Unlike Renew it voids no earlier pass, because the client may never
// receive the new one: each pass of the session stays valid until its own expiry.

// ReleaseLinger is how long a pass stays valid after Release, so that the last page can load its assets.
const ReleaseLinger = 10 * time.Second

// Purpose is the reason why an edge calls Refresh. It determines whether the call extends the visitor's session, and
// whether it turns a provisional pass into a regular one.
type Purpose string

// The purposes of a refresh.
const (
	// PurposeActivity confirms a provisional pass and extends the session.
	PurposeActivity Purpose = "activity"
	// PurposePresented confirms a provisional pass, but does not extend a confirmed one.
	PurposePresented Purpose = "presented"
	// PurposeStream extends the session of an open connection. A provisional pass stays provisional. The edge must not
	// give the result to the client, because the connection's pass may have been renewed since.
	PurposeStream Purpose = "stream"
	// PurposeVerify changes nothing.
	PurposeVerify Purpose = "verify"
)

// Refresh is a request for the current pass of a session. It identifies the session by a pass, which may have expired.
type Refresh struct {
	Tid     Tid     `json:"tid"`
	Renewal uint16  `json:"renewal,omitempty"`
	Issued  int64   `json:"issued"` // Unix milliseconds
	Purpose Purpose `json:"purpose"`
}

// Grant is the owner's response to an admission or refresh: the visitor's session, from which the edge signs a pass.
type Grant struct {
	Session Session `json:"session"`
	// Confirmed means that this call issued the visitor's first non-provisional pass.
	Confirmed bool `json:"confirmed,omitempty"`
}

// Refresh returns the current pass of the session that a pass belongs to. It returns ErrNotInside if that session has
// ended, and ErrOldPass if Renew has replaced the pass. Respond once the change is stored.
func (r *Room) Refresh(now time.Time, f Refresh) (Grant, error) {
	at := r.advanceClock(now)
	if f.Purpose == PurposeStream {
		f.Renewal = r.state.Inside[f.Tid].Renewal
	}
	s, err := r.validSession(at, f.Tid, f.Renewal)
	switch {
	case err != nil:
		return Grant{}, err
	case f.Issued < s.Admitted: // a pass of an earlier session, perhaps on a device that has handed the place over
		return Grant{}, ErrNotInside
	}
	confirm := f.Purpose == PurposeActivity || f.Purpose == PurposePresented
	return r.reissue(at, f.Tid, s, confirm, f.Purpose == PurposeActivity || f.Purpose == PurposeStream), nil
}

// reissue returns a valid session with the current time as its issue time. If confirm is true, it turns a provisional
// pass into a regular one; if extend is true, it extends the session. The stored issue time does not change, so that no
// owner treats the session's earlier passes as revoked.
func (r *Room) reissue(at int64, tid Tid, s Session, confirm, extend bool) Grant {
	confirmed := confirm && s.Provisional
	life := r.set.PassLife.Milliseconds()
	if s.Provisional = s.Provisional && !confirm; s.Provisional {
		life = r.provisionalLife()
	}
	limit := r.stayLimit(at, &s)
	expires := min(at+life, limit)
	// To limit journal writes, skip an extension of less than an eighth of the TTL, unless it reaches the stay limit.
	if confirmed || extend && expires > s.Expires && expires >= min(s.Expires+life/8, limit) {
		s.Expires = max(s.Expires, expires)
		s.Free = max(s.Free, r.slotEnd(s.Expires+clockBound))
		stored := s
		r.record(Record{Kind: KindRenew, Tid: &tid, Session: &stored})
	}
	s.Issued = at
	return Grant{Session: r.withTurnEnd(at, s), Confirmed: confirmed}
}

// Released is the result of Release.
type Released struct {
	// ReloadUntil is the deadline, in Unix milliseconds, for reloading the last page without a slot.
	ReloadUntil int64 `json:"reload_until"`
}

// Release is like GiveUp, but delayed: the pass cannot be renewed any more, and is revoked after ReleaseLinger. A retry
// within that time has the same result. Respond once the change is stored.
func (r *Room) Release(now time.Time, tid Tid) (Released, error) {
	at := r.advanceClock(now)
	s, ok := r.state.Inside[tid]
	switch {
	case !ok || at >= s.Expires || s.Left && at >= s.Out:
		return Released{}, ErrNotInside
	case !s.Left:
		s.Left, s.GaveUp, s.Out = true, true, min(s.Expires, at+ReleaseLinger.Milliseconds())
		r.record(Record{Kind: KindLeave, Tid: &tid, Session: &s})
		r.voidOnLeave(at, tid, s)
	}
	return Released{ReloadUntil: s.Out + r.set.PassLife.Milliseconds()}, nil
}
