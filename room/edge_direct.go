package room

import "time"

// Sessions reports whether the owner's version supports admission without queueing and session management (Admit,
// Refresh, Release), and accepts reports of local passthrough changes (Report.Switches).
func (e *Edge) Sessions() bool { return e.owner.Sessions }

// Idle reports whether the room is open and has no queue, according to the owner's last document.
func (e *Edge) Idle(now time.Time) bool {
	return e.doc != nil && e.doc.Waiting == 0 && e.Phase(now) == PhaseOpen
}

// Unreported reports whether this edge has counted places that the owner has not acknowledged.
func (e *Edge) Unreported() bool {
	for class := range classes {
		if e.issued[class].Total() > e.acked[class] {
			return true
		}
	}
	return false
}
