package page

import (
	"cmp"
	"time"

	languages "ticketrush/stockd/locale"
)

// Event is the event that visitors wait for. It must not be modified, because the page cache is keyed by its pointer.
type Event struct {
	Name, Venue string
	// Image is a URL or a path, for link previews.
	Image string
	// Starts is in the venue's time zone. A zero time means unknown.
	Starts, Ends time.Time
}

// Title returns the event's name, or else the room's title.
func (d Data) Title() string {
	if d.Event != nil {
		return d.Event.Name
	}
	return cmp.Or(d.RoomTitle, d.Room)
}

// When returns the event's date in the visitor's language, or "" if it is unknown.
func (d Data) When() string {
	if d.Event == nil || d.Event.Starts.IsZero() {
		return ""
	}
	return languages.Language(d.Lang).When(d.Event.Starts, d.Event.Ends)
}
