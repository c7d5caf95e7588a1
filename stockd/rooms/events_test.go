package rooms

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"ticketrush/room"
	"ticketrush/stockd/node"
)

func TestEventsOfSharedRoom(t *testing.T) {
	t.Parallel()
	now := time.UnixMilli(5000)
	event := func(slug, state string) *node.Event {
		return &node.Event{Room: "a", Slug: slug, State: state, StartsAt: now}
	}
	arena, cancelled, past := event("arena", "on_sale"), event("cancelled", "closed"), event("past", "closed")
	cancelled.CancelledAt, past.EndsAt = now, now
	all := []*node.Event{past, cancelled, event("closed", "closed"), event("club", "on_sale"), arena,
		event("draft", "draft"), {Room: "b", Slug: "other", State: "on_sale"}}
	supplyOf := func(e *node.Event) *room.Supply {
		if e == arena {
			return &room.Supply{SoldOut: true}
		}
		return &room.Supply{Left: 166}
	}
	list := listEvents("a", all, now, supplyOf)
	var got []string
	for _, e := range list.events {
		got = append(got, fmt.Sprint(e.Slug, " ", e.State))
	}
	if want := []string{"arena soldout", "club open", "cancelled cancelled", "closed closed"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if total := totalSupply("a", all, now, supplyOf); *total != (room.Supply{Left: 166}) {
		t.Errorf("one sold-out event of two: %+v", total)
	}
	if total := totalSupply("a", []*node.Event{arena, cancelled}, now, supplyOf); !total.SoldOut {
		t.Errorf("the only event on sale is sold out: %+v", total)
	}
	for tag, want := range map[string]int{"": 0, room.NoEvents: 4, list.tag: 0} {
		var answer room.Answer
		list.addTo(&answer, &room.Report{EventsTag: tag})
		if len(answer.Events) != want || (answer.EventsTag == "") != (tag == "") {
			t.Errorf("an edge with the tag %q got %+v", tag, answer)
		}
	}
}
