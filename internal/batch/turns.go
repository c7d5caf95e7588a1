package batch

import "time"

const (
	// turnsAtOnce lets one call compute while another waits for its commit.
	turnsAtOnce = 2
	// turnWaitMax limits the delay that slow calls, such as those waiting for a lock, cause to others.
	turnWaitMax = 20 * time.Millisecond
	// largeBatch is the number of requests from which a call's fixed cost no longer matters.
	largeBatch = 32
)

// Turns makes the small batches of one database take turns. A purchase passes through a dozen kinds of call, and each
// call costs Postgres about as much as ten requests. If all kinds ran at once, they would compete for the CPU with a
// few requests each. A batch that waits for its turn grows instead. A nil *Turns never waits.
type Turns struct{ slots chan struct{} }

// NewTurns returns a Turns.
func NewTurns() *Turns { return &Turns{slots: make(chan struct{}, turnsAtOnce)} }

// Take waits for the turn of a call that has the given number of requests so far. The caller must call release when the
// call has ended.
func (t *Turns) Take(requests int) (release func()) {
	if t == nil || requests >= largeBatch {
		return func() {}
	}
	select {
	case t.slots <- struct{}{}:
		return func() { <-t.slots }
	case <-time.After(turnWaitMax):
		return func() {}
	}
}
