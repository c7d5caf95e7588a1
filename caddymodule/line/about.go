package line

import (
	"ticketrush/caddymodule/internal/roomevents"
	"ticketrush/caddymodule/page"
	"ticketrush/room"
)

// Event returns the room's event as reported by the owner, or nil. The pointer changes only when the event does.
func (k *Room) Event() *page.Event { return k.event.Load() }

// setEvent stores the event from a sync response. The caller holds the lock.
func (k *Room) setEvent(about room.About) {
	if about != k.about {
		k.about = about
		k.event.Store(roomevents.Describe(about))
	}
}

// Events returns the events that share the room, or nil if the owner does not list them.
func (k *Room) Events() *roomevents.List { return k.eventList.Load() }
