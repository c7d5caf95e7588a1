package rooms

import (
	"time"

	"ticketrush/room"
	"ticketrush/stockd/node"
)

// aboutRoom returns the event details to show for a room, such as name, venue and dates. For a room with several
// events, it returns the details that they share. It ignores drafts and cancelled events, and uses events whose sale is
// over only if there are no others.
func aboutRoom(name string, events []*node.Event, now time.Time) room.About {
	var selling, over []room.About
	for _, e := range events {
		if e.Room != name || e.State == "draft" || !e.CancelledAt.IsZero() {
			continue
		}
		if isSelling(e, now) {
			selling = append(selling, aboutEvent(e))
		} else {
			over = append(over, aboutEvent(e))
		}
	}
	if len(selling) == 0 {
		return commonAbout(over)
	}
	return commonAbout(selling)
}

func aboutEvent(e *node.Event) room.About {
	about := room.About{Name: e.Name, Venue: e.Venue, Zone: e.TimeZone,
		Starts: max(0, e.StartsAt.UnixMilli()), Ends: max(0, e.EndsAt.UnixMilli())}
	if e.About.Picture != "" {
		about.Image = "/v1/events/" + e.Slug + "/picture?v=" + e.About.Picture
	}
	return about
}

func commonAbout(events []room.About) room.About {
	if len(events) == 0 {
		return room.About{}
	}
	all := events[0]
	for _, e := range events[1:] {
		if e.Name != all.Name {
			return room.About{}
		}
		if e.Venue != all.Venue {
			all.Venue = ""
		}
		all.Starts, all.Ends, all.Zone = 0, 0, ""
	}
	return all
}
