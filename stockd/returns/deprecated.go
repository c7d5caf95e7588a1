package returns

// Deprecated: Use Message.
type Word = Message

// Deprecated: Use MessageKind.
type Say = MessageKind

// Deprecated: Use Request.
type Wish = Request

// Deprecated: Use Waitlist.
type Line = Waitlist

// Deprecated: Use NewWaitlist.
func NewLine(places []Place) *Waitlist { return NewWaitlist(places) }
