package returns

import (
	"time"

	"github.com/google/uuid"
)

// Say is the kind of a message to a line.
type Say string

// The kinds of messages.
const (
	Asks    Say = "asks"    // asks to try a hold
	Refused Say = "refused" // a hold found nothing
	Got     Say = "got"     // has a hold, in Word.Hold
	Left    Say = "left"    // wants something else, or nothing
)

// Word is a message to a line.
type Word struct {
	Say   Say       `json:"say"`
	Asker Asker     `json:"asker"`
	Hold  uuid.UUID `json:"hold"`
}

// Hear handles a message and returns the answer.
func (l *Line) Hear(now time.Time, w Word) (t Turn) {
	switch w.Say {
	case Asks:
		return l.ask(now, w.Asker)
	case Refused:
		return l.refused(now, w.Asker)
	case Got:
		l.got(now, w.Asker.Tid, w.Hold)
	case Left:
		l.leave(w.Asker.Tid)
	}
	return t
}
