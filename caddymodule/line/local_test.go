package line

import (
	"testing"
	"time"

	"go.uber.org/zap"

	"ticketrush/internal/testkit"
	"ticketrush/room"
)

// The host calls supply while holding its own lock, and the admin API calls the host while holding the owner's lock. If
// supply took the owner's lock, they would deadlock.
func TestSupplyDoesNotTakeOwnerLock(t *testing.T) {
	t.Parallel()
	l := &local{}
	l.configure(RoomConfig{Supply: func() *room.Supply { return &room.Supply{Left: 7} }}, zap.NewNop())
	l.mu.Lock()
	defer l.mu.Unlock()
	got := make(chan *room.Supply, 1)
	go func() { got <- l.supply() }()
	select {
	case s := <-got:
		if s == nil || s.Left != 7 {
			t.Errorf("supply = %+v, want 7 left", s)
		}
	case <-time.After(testkit.Timeout):
		t.Error("supply blocked on the owner's lock")
	}
}
