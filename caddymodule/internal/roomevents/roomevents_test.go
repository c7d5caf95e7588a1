package roomevents

import (
	"net/http"
	"strings"
	"testing"

	"ticketrush/room"
)

func mustSelector(t *testing.T, path, event string) Selector {
	t.Helper()
	s, err := NewSelector(path, event)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func listOf(previous *List, tag string, events ...room.Event) *List {
	return previous.Update(&room.Answer{EventsTag: tag, Events: events})
}

func TestNewSelectorRejectsBadPaths(t *testing.T) {
	for _, path := range []string{"*", "/buy/", "buy/*", "/buy*", "/buy/*x", "/*/*", "/buy/*/?a", "/buy//*", "/{a}/*"} {
		if _, err := NewSelector(path, ""); err == nil || !strings.Contains(err.Error(), PathForm) {
			t.Errorf("%s: got %v", path, err)
		}
	}
}

func TestSlug(t *testing.T) {
	for _, c := range [][3]string{
		{"/buy/demo/*", "/buy/demo/club/?a=/b", "club"}, {"/buy/demo/*", "/buy/demo/club?a", "club"},
		{"/buy/demo/*", "/buy/", ""}, {"/buy/demo/*", "/buy/demo/", ""}, {"/*", "/" + strings.Repeat("a", 64), ""},
		{"/e/*/buy/", "/e/club/buy/seats", "club"}, {"/e/*/buy", "/e/club/buyer", ""}, {"", "/buy/club", ""},
	} {
		if got := mustSelector(t, c[0], "arena").Slug(c[1]); got != c[2] {
			t.Errorf("%s in %s: got %q, want %q", c[0], c[1], got, c[2])
		}
	}
}

func TestSelect(t *testing.T) {
	arena, club := room.Event{Slug: "arena", State: room.EventCancelled}, room.Event{Slug: "club", State: room.EventOpen}
	both := listOf(nil, "a", arena, club)
	byPath, plain := mustSelector(t, "/buy/*", "arena"), mustSelector(t, "", "arena")
	for name, c := range map[string]struct {
		event *Event
		want  string
	}{
		"the path's event":            {byPath.Select(both, "club"), `{"slug":"club","state":"open"}`},
		"the default event":           {byPath.Select(both, ""), `{"slug":"arena","state":"cancelled"}`},
		"an unknown slug":             {byPath.Select(both, "other"), `{"state":"unknown"}`},
		"an owner that lists nothing": {byPath.Select(listOf(both, ""), "club"), ""},
		"no path, another on sale":    {plain.Select(both, ""), ""},
		"no path, the only event":     {plain.Select(listOf(nil, "b", arena), ""), ""},
	} {
		header := http.Header{}
		if c.event.SetHeader(header); header.Get("Wr-Event") != c.want {
			t.Errorf("%s: got %s, want %s", name, header.Get("Wr-Event"), c.want)
		}
	}
}

func TestSaleChangesETagButKeepsCachedPages(t *testing.T) {
	club := room.Event{Slug: "club", State: room.EventOpen, About: room.About{Name: "Club"}, Left: new(int64(2))}
	first := listOf(nil, "a", club)
	club.Left = new(int64(1))
	before, after := first.find("club"), listOf(first, "b", club).find("club")
	if before.Page != after.Page || before.ETag(`W/"x"`) == after.ETag(`W/"x"`) {
		t.Errorf("before %+v, after %+v", before, after)
	}
	if listOf(first, "a") != first {
		t.Error("a response with the same tag replaced the list")
	}
}

func TestApply(t *testing.T) {
	for _, c := range []struct {
		state    room.EventState
		in, want room.Standing
	}{
		{room.EventOpen, room.StandingEligible, room.StandingEligible},
		{room.EventSoldOut, room.StandingEligible, room.StandingSoldOut},
		{room.EventSoldOut, room.StandingPaused, room.StandingPaused},
		{room.EventSoldOut, room.StandingAdmitted, room.StandingAdmitted},
		{room.EventClosed, room.StandingQueued, room.StandingEnded},
		{room.EventCancelled, room.StandingEligible, room.StandingCancelled},
	} {
		if got := newEvent(room.Event{State: c.state}, nil).Apply(room.View{Standing: c.in}); got.Standing != c.want {
			t.Errorf("%+v: got %s", c, got.Standing)
		}
	}
}

func TestExcludes(t *testing.T) {
	s, l := mustSelector(t, "/buy/*", "arena"), listOf(nil, "a", room.Event{Slug: "club"})
	for event, want := range map[string]bool{"jazz": true, "club": false, "arena": false, "evt_1": false} {
		if got := s.Excludes(l, event); got != want {
			t.Errorf("%s: got %t", event, got)
		}
	}
	if s.Excludes(nil, "jazz") {
		t.Error("an event is excluded without a list")
	}
	if mustSelector(t, "/buy/*", "evt_1").Excludes(l, "jazz") {
		t.Error("an event is excluded although it may be the default event")
	}
}
