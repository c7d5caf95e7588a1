package returns

import (
	"time"

	"github.com/google/uuid"
)

// MessageKind is the type of a Message.
type MessageKind string

// Message kinds.
const (
	Asks    MessageKind = "asks"    // the visitor wants to try a hold
	Refused MessageKind = "refused" // the hold found no tickets
	Got     MessageKind = "got"     // the hold succeeded; see Message.Hold
	Left    MessageKind = "left"    // the visitor no longer wants these tickets
)

// Message is a visitor's request for permission to try a hold, or a notification to the waitlist that the hold
// succeeded or failed or that the visitor left.
type Message struct {
	Say   MessageKind `json:"say"`
	Asker Asker       `json:"asker"`
	Hold  uuid.UUID   `json:"hold"`
}

// Hear handles a message to the waitlist. It returns a decision for the message kinds Asks and Refused, and the zero
// Turn for the other kinds.
func (l *Waitlist) Hear(now time.Time, w Message) (t Turn) {
	switch w.Say {
	case Asks:
		return l.requestAttempt(now, w.Asker)
	case Refused:
		return l.recordRejection(now, w.Asker)
	case Got:
		l.recordHold(now, w.Asker.Tid, w.Hold)
	case Left:
		l.remove(w.Asker.Tid)
	}
	return t
}
