package caddymodule

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/caddyserver/caddy/v2"
)

func init() { caddy.RegisterModule(new(recorder)) }

// recordedEvents collects the events that recorder receives. There is only one Caddy per process.
var recordedEvents struct {
	sync.Mutex
	events []caddy.Event
}

// recorder is a Caddy event handler that appends to recordedEvents.
type recorder struct{}

// CaddyModule returns the Caddy module information.
func (*recorder) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "events.handlers.recorder", New: func() caddy.Module { return new(recorder) }}
}

// Handle records the event.
func (*recorder) Handle(_ context.Context, e caddy.Event) error {
	recordedEvents.Lock()
	defer recordedEvents.Unlock()
	if strings.HasPrefix(e.Name(), "waiting_room") {
		recordedEvents.events = append(recordedEvents.events, e)
	}
	return nil
}

// Each admin action emits exactly one event, even with a reload in between.
func TestRoomChangesEmitEvents(t *testing.T) {
	e := newEdge(t)
	recordedEvents.events = nil
	start := func() {
		t.Helper()
		text, err := e.adapt(strings.Replace(globals, "%s", "", 1) + "HTTP {\n" + shop + "\n}\n")
		if err == nil {
			err = loadConfig([]byte(strings.Replace(string(text), `"apps":{`,
				`"apps":{"events":{"subscriptions":[{"handlers":[{"handler":"recorder"}]}]},`, 1)))
		}
		if err != nil {
			t.Fatal(err)
		}
		e.waitForRoom()
	}
	start()
	var want []string
	for _, step := range []struct{ action, event string }{
		{"pause", "waiting_room_paused"}, {"resume", "waiting_room_resumed"}, {"passthrough", "waiting_room_passthrough"},
		{"", ""}, {"enforce", "waiting_room_enforced"}, {"edition", "waiting_room_edition"},
		{"end", "waiting_room_ended"},
	} {
		if step.action == "" {
			start() // a reload emits no event
			continue
		}
		if a := e.callAdmin("POST", "/waiting_room/rooms/demo/"+step.action, ""); a.StatusCode != 200 {
			t.Fatalf("%s: %d %s", step.action, a.StatusCode, a.text)
		}
		want = append(want, step.event)
	}
	names := func() (got []string) {
		recordedEvents.Lock()
		defer recordedEvents.Unlock()
		for _, e := range recordedEvents.events {
			got = append(got, e.Name())
		}
		return got
	}
	e.until("the last event has arrived", func() bool { return slices.Contains(names(), "waiting_room_ended") })
	if got := names(); !slices.Equal(got, want) {
		t.Errorf("got events %v, want %v", got, want)
	}
	if d := recordedEvents.events[0].Data; d["room"] != "demo" || d["state"] != "paused" || d["edition"] != uint16(1) {
		t.Errorf("the first event's data: %v", d)
	}
	if origin := recordedEvents.events[0].Origin(); origin == nil || origin.CaddyModule().ID != "waiting_room" {
		t.Errorf("its origin: %v", origin)
	}
}
