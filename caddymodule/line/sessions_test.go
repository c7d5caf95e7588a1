package line

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"ticketrush/room"
	"ticketrush/room/host"
)

// slowOwner responds to Refresh after a second.
type slowOwner struct {
	roomOwner
	host.SessionOwner
	calls atomic.Int64
}

func (o *slowOwner) owner() host.Owner { return o }

func (o *slowOwner) Refresh(context.Context, room.Refresh) (room.Grant, error) {
	o.calls.Add(1)
	<-time.After(time.Second)
	return room.Grant{Session: room.Session{Expires: 60_000}, Confirmed: true}, nil
}

func newTestRoom(owner *slowOwner) *Room {
	k, now := New("demo", "edge"), time.Now()
	k.owner = owner
	k.edge.Took(now, now, &room.Report{}, &room.Answer{Fence: 1, Now: now.UnixMilli(), Sessions: true})
	return k
}

// After a restart, every visitor inside needs a refresh at the same time.
func TestRequiredRefreshesWaitForAPermit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		k := newTestRoom(&slowOwner{})
		var requests sync.WaitGroup
		for n := range 2 * sessionCallsMax {
			requests.Go(func() {
				if _, err := k.RefreshPass(t.Context(), PassRefresh{Refresh: room.Refresh{Issued: int64(n)}}); err != nil {
					t.Errorf("visitor %d: %v", n, err)
				}
			})
		}
		requests.Wait()
	})
}

func TestRequestsShareOneRefreshAndDoNotWaitForASlowOwner(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		owner, began := &slowOwner{}, time.Now()
		k := newTestRoom(owner)
		var confirmed atomic.Int64
		p := PassRefresh{Wait: 250 * time.Millisecond, OnConfirm: func() { confirmed.Add(1) }}
		var requests sync.WaitGroup
		for range 20 {
			requests.Go(func() {
				if _, err := k.RefreshPass(t.Context(), p); !errors.Is(err, host.ErrNotReady) || time.Since(began) != p.Wait {
					t.Errorf("after %v: %v", time.Since(began), err)
				}
			})
		}
		requests.Wait()
		p.Wait = 0
		s, err := k.RefreshPass(t.Context(), p)
		if err != nil || s.Expires != 60_000 || owner.calls.Load() != 1 || confirmed.Load() != 1 {
			t.Errorf("%+v, %v after %d calls and %d confirmations", s, err, owner.calls.Load(), confirmed.Load())
		}
	})
}

func TestOwnerWithoutSessionsIsRejected(t *testing.T) {
	t.Parallel()
	k, now := newTestRoom(&slowOwner{}), time.Now()
	k.edge.Took(now, now, &room.Report{}, &room.Answer{Fence: 2, Now: now.UnixMilli()})
	_, admit := k.Admit(t.Context(), room.Entry{})
	_, refresh := k.RefreshPass(t.Context(), PassRefresh{})
	_, release := k.Release(t.Context(), room.Tid{})
	for call, err := range map[string]error{"Admit": admit, "RefreshPass": refresh, "Release": release} {
		if !errors.Is(err, ErrOldOwner) {
			t.Errorf("%s: %v, want ErrOldOwner", call, err)
		}
	}
}
