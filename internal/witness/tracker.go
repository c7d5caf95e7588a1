package witness

import (
	"maps"
	"slices"

	"github.com/google/uuid"
)

// Tracker collects the acknowledged commits (see [Marks]) that a node must find in the ledger to rule out data loss:
// those of its own process, and the unverified ones of other processes. It is not safe for concurrent use.
type Tracker struct {
	own        Marks
	unverified []Marks // at most one per run
}

// NewTracker returns a tracker for the node process with the given run ID.
func NewTracker(node string, run uuid.UUID) *Tracker {
	return &Tracker{own: Marks{Node: node, Run: run, Flushes: map[int]Flush{}}}
}

// Own returns a copy of this process's commit marks.
func (t *Tracker) Own() Marks {
	own := t.own
	own.Flushes = maps.Clone(own.Flushes)
	return own
}

// All returns this process's commit marks, followed by the unverified marks of other processes.
func (t *Tracker) All() []Marks { return append([]Marks{t.Own()}, t.unverified...) }

// RecordFlush records an acknowledged flush. Call it before any client learns the flush's result.
func (t *Tracker) RecordFlush(lane int, f Flush) {
	t.own.Flushes[lane] = f
	t.own.Version++
}

// Receive adds commit marks from peers or from the state file. It keeps the newest version of each process's marks.
func (t *Tracker) Receive(marks ...Marks) {
	for _, m := range marks {
		switch i := slices.IndexFunc(t.unverified, func(u Marks) bool { return u.Run == m.Run }); {
		case m.Run == t.own.Run:
		case i < 0:
			t.unverified = append(t.unverified, m)
		case m.Version > t.unverified[i].Version:
			t.unverified[i] = m
		}
	}
}

// RecordCheck records a completed check for lost commits. The caller must have compared the checked marks (a result of
// All) with the ledger, halted sales if one was missing, and then committed a write to its session row on the same
// server.
//
// That write follows all checked commits in the write-ahead log, so the ledger cannot lose one of them without losing
// the write too. Its mark therefore replaces theirs, and reveals such a loss even after the other process has died.
func (t *Tracker) RecordCheck(checked []Marks, ledger *Ledger, session Session) {
	if t.own.Ledger != ledger.ID || t.own.Generation != ledger.Generation {
		t.own.Ledger, t.own.Generation = ledger.ID, ledger.Generation
		clear(t.own.Flushes)
	}
	t.own.Session, t.own.Halted = session, ledger.Halted
	t.own.Version++
	t.unverified = slices.DeleteFunc(t.unverified, func(u Marks) bool {
		return slices.ContainsFunc(checked, func(c Marks) bool { return c.Run == u.Run && c.Version >= u.Version })
	})
}
