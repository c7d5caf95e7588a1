package rooms

import (
	"testing"
	"time"

	"ticketrush/room"
	"ticketrush/stockd/node"
)

func TestAboutRoom(t *testing.T) {
	t.Parallel()
	at := time.UnixMilli(5000)
	event := func(name, venue, state string) *node.Event {
		return &node.Event{Room: "a", Name: name, Venue: venue, State: state, StartsAt: at, TimeZone: "Asia/Tokyo"}
	}
	tour, cancelled := event("Tour", "Hall", "on_sale"), event("Tour", "Hall", "closed")
	cancelled.CancelledAt = at
	whole := room.About{Name: "Tour", Venue: "Hall", Starts: 5000, Zone: "Asia/Tokyo"}
	check := func(what string, want room.About, events ...*node.Event) {
		if got := aboutRoom("a", events, at); got != want {
			t.Errorf("%s: %+v, want %+v", what, got, want)
		}
	}
	check("one event on sale", whole, event("Old", "", "closed"), tour, &node.Event{Room: "b", Name: "Other"})
	check("only a closed event", whole, event("Tour", "Hall", "closed"))
	check("draft and cancelled events", room.About{}, event("Tour", "Hall", "draft"), cancelled)
	check("two events at one venue", room.About{Name: "Tour", Venue: "Hall"}, tour, event("Tour", "Hall", "paused"))
	check("different venues", room.About{Name: "Tour"}, tour, event("Tour", "Club", "on_sale"))
	poster := event("Tour", "Hall", "on_sale")
	poster.Slug, poster.About.Picture = "tour", "3f2a"
	check("an image", room.About{Name: "Tour", Venue: "Hall", Image: "/v1/events/tour/picture?v=3f2a"}, poster, tour)
	check("different names", room.About{}, tour, event("Gala", "Hall", "on_sale"))
}
