package line

import (
	"testing"

	"ticketrush/room"
)

// A new pointer after each sync would invalidate all of the edge's cached pages.
func TestEventPointerIsStableUntilChange(t *testing.T) {
	k := New("demo", "edge")
	k.setEvent(room.About{Name: "Tour"})
	first := k.Event()
	if k.setEvent(room.About{Name: "Tour"}); k.Event() != first || !first.Starts.IsZero() {
		t.Errorf("the same event again: %p, before %p %+v", k.Event(), first, first)
	}
	if k.setEvent(room.About{Name: "Tour", Image: "/poster"}); k.Event().Image != "/poster" {
		t.Errorf("an event with an image: %+v", k.Event())
	}
	if k.setEvent(room.About{}); k.Event() != nil {
		t.Errorf("after clearing the event: got %+v, want nil", k.Event())
	}
}
