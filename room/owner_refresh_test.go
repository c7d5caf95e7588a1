package room

import (
	"errors"
	"testing"
	"time"
)

func refreshOf(n int, s Session, p Purpose) Refresh {
	return Refresh{Tid: tid(n), Renewal: s.Renewal, Issued: s.Issued, Purpose: p}
}

func (c *clockedRoom) refresh(n int, s Session, p Purpose) Grant {
	c.t.Helper()
	g, err := c.Refresh(c.now, refreshOf(n, s, p))
	if err != nil {
		c.t.Fatalf("refresh %+v: %v", s, err)
	}
	return g
}

func TestRefreshKeepsPreviousPassValid(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{PassLife: 4 * time.Minute, Overlap: time.Second})
	c.enter(1)
	first, err := c.Renew(c.now, tid(1), Renewal{}) // a new owner derives a void from a renewed session
	if err != nil {
		t.Fatal(err)
	}
	c.run(time.Minute)
	second := c.refresh(1, first, PurposeActivity).Session
	if second.Expires != c.now.Add(4*time.Minute).UnixMilli() {
		t.Errorf("the refreshed session: %+v", second)
	}
	c.restart()
	c.run(2 * time.Minute)
	if err := errors.Join(c.checkPass(c.now, tid(1), first),
		c.Admits(c.now, Admission{Tid: tid(1), Edition: 1, Renewal: first.Renewal})); err != nil {
		t.Errorf("the previous pass: %v", err)
	}
	c.run(90 * time.Second)
	if got := c.refresh(1, first, PurposePresented).Session; got.Expires != second.Expires {
		t.Errorf("the expired pass is replaced by %+v, want the expiry of %+v", got, second)
	}
	if err := c.Leave(c.now, tid(1)); err != nil {
		t.Fatal(err)
	}
	c.sync(c.now)
	if c.checkPass(c.now, tid(1), second) == nil {
		t.Error("a refreshed pass is valid after Leave")
	}
}

func TestRefreshRejectsReplacedPasses(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{PassLife: time.Minute})
	earlier := c.enter(1)
	c.run(2 * time.Minute)
	current := c.enter(1)
	if _, err := c.Refresh(c.now, refreshOf(1, earlier, PurposeActivity)); !errors.Is(err, ErrNotInside) {
		t.Errorf("a pass of an earlier session: %v", err)
	}
	if _, err := c.Renew(c.now, tid(1), Renewal{}); err != nil {
		t.Fatal(err)
	}
	c.run(40 * time.Second)
	if _, err := c.Refresh(c.now, refreshOf(1, current, PurposeActivity)); !errors.Is(err, ErrOldPass) {
		t.Errorf("a pass that Renew replaced: %v", err)
	}
	if s := c.refresh(1, current, PurposeStream).Session; s.Expires != c.now.Add(time.Minute).UnixMilli() {
		t.Errorf("a stream that was opened with that pass: %+v", s)
	}
}

func TestStreamAndVerifyDoNotConfirm(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{})
	first := c.admit(Entry{Tid: tid(1)}, OutcomeAdmitted).Session
	c.run(20 * time.Second)
	if s := c.refresh(1, first, PurposeVerify).Session; c.Dirty() || !s.Provisional || s.Expires != first.Expires {
		t.Errorf("verify changed the session to %+v", s)
	}
	if s := c.refresh(1, first, PurposeStream).Session; !s.Provisional || s.Expires != first.Expires+20_000 {
		t.Errorf("a stream changed the session to %+v", s)
	}
}

func TestTurnBoundsRefreshWhileOthersWait(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{MaxActive: 1, PassLife: 10 * time.Minute})
	s := c.enter(1)
	c.join(c.now, tid(2), ClassArrival)
	for range 11 {
		c.run(150 * time.Second)
		s = c.refresh(1, s, PurposeActivity).Session
	}
	if s.Expires != s.Admitted+defaultTurn.Milliseconds() {
		t.Errorf("the session lasts %d ms, want %v", s.Expires-s.Admitted, defaultTurn)
	}
}

func TestTurnEndsWhileOnlyCalledVisitorsWait(t *testing.T) {
	t.Parallel()
	c := newClockedRoom(t, Settings{MaxActive: 1, PassLife: 10 * time.Minute})
	s := c.enter(1)
	rank := c.calledWithoutSlot(2)
	for range 11 {
		c.run(149 * time.Second)
		c.claim(2, rank)
		s = c.refresh(1, s, PurposeActivity).Session
	}
	if s.Expires != s.Admitted+defaultTurn.Milliseconds() {
		t.Errorf("the session lasts %d ms, want %v", s.Expires-s.Admitted, defaultTurn)
	}
}

func TestReleaseLingersAndFreesTheSlot(t *testing.T) {
	t.Parallel()
	for _, restart := range []bool{false, true} {
		c := newClockedRoom(t, Settings{MaxActive: 1, Grace: time.Second})
		s := c.enter(1)
		released, err := c.Release(c.now, tid(1))
		if want := c.now.Add(ReleaseLinger + 10*time.Minute).UnixMilli(); err != nil || released.ReloadUntil != want {
			t.Fatalf("Release = %+v, %v; want %d", released, err, want)
		}
		if restart {
			c.restart()
		}
		c.run(ReleaseLinger - time.Second)
		if again, err := c.Release(c.now, tid(1)); again != released || err != nil || c.checkPass(c.now, tid(1), s) != nil {
			t.Errorf("while the pass lingers: Release = %+v, %v; the pass: %v", again, err, c.checkPass(c.now, tid(1), s))
		}
		if _, err := c.Refresh(c.now, refreshOf(1, s, PurposeActivity)); !errors.Is(err, ErrNotInside) {
			t.Errorf("a refresh after Release: %v", err)
		}
		c.run(time.Second)
		if c.checkPass(c.now, tid(1), s) == nil {
			t.Error("the pass is valid after ReleaseLinger")
		}
		c.admit(Entry{Tid: tid(2), Presented: true}, OutcomeQueue)
		c.run(time.Second + clockBound*time.Millisecond)
		c.enter(2)
	}
}
