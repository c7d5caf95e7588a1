package line

import (
	"time"

	"ticketrush/caddymodule/page"
	"ticketrush/room"
)

// Event returns the room's event as reported by the owner, or nil. The pointer changes only when the event does.
func (k *Room) Event() *page.Event { return k.event.Load() }

// setEvent stores the event from a sync response. The caller holds the lock.
func (k *Room) setEvent(about room.About) {
	if about == k.about {
		return
	}
	if k.about = about; about.Name == "" {
		k.event.Store(nil)
		return
	}
	e := &page.Event{Name: about.Name, Venue: about.Venue, Image: about.Image}
	if zone, err := time.LoadLocation(about.Zone); err == nil && about.Starts != 0 {
		e.Starts, e.Ends = time.UnixMilli(about.Starts).In(zone), time.UnixMilli(about.Ends)
	}
	k.event.Store(e)
}
