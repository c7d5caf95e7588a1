package room

// EventsMax is the maximum number of events that an owner lists for a room.
const EventsMax = 1000

// NoEvents is the value of Report.EventsTag for an edge that wants the list of events and has none yet.
const NoEvents = "none"

// EventState is the state of an event's sale, as far as it matters to waiting visitors.
type EventState string

// Values of EventState.
const (
	EventOpen      EventState = "open"    // tickets are on sale, or will be
	EventSoldOut   EventState = "soldout" // no ticket is available or held, but some may be returned
	EventClosed    EventState = "closed"  // the sale is over
	EventCancelled EventState = "cancelled"
)

// Event is one of the events that share a room. Edges use it to show each visitor their own event.
type Event struct {
	Slug  string     `json:"slug"`
	State EventState `json:"state"`
	About About      `json:"about"`
	Left  *int64     `json:"left,omitempty"` // available tickets; nil if unknown, or if the sale is over
	Held  int64      `json:"held,omitempty"` // tickets that are held or being paid for
}
