package returns

import (
	"time"

	"github.com/google/uuid"
)

// MessageKind is the kind of a message to a line.
type MessageKind string

// The kinds of messages.
const (
	Asks    MessageKind = "asks"    // asks to try a hold
	Refused MessageKind = "refused" // a hold found nothing
	Got     MessageKind = "got"     // has a hold, in Word.Hold
	Left    MessageKind = "left"    // wants something else, or nothing
)

// Message is a message to a line.
type Message struct {
	Say   MessageKind `json:"say"`
	Asker Asker       `json:"asker"`
	Hold  uuid.UUID   `json:"hold"`
}

// Hear handles a message and returns the answer.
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
