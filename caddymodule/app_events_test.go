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

// heard is what the recorder of this process's only Caddy was told.
var heard struct {
	sync.Mutex
	events []caddy.Event
}

// recorder is an event handler, as ops would have one.
type recorder struct{}

// CaddyModule returns the Caddy module information.
func (*recorder) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "events.handlers.recorder", New: func() caddy.Module { return new(recorder) }}
}

// Handle keeps the event.
func (*recorder) Handle(_ context.Context, e caddy.Event) error {
	heard.Lock()
	defer heard.Unlock()
	if strings.HasPrefix(e.Name(), "waiting_room") {
		heard.events = append(heard.events, e)
	}
	return nil
}

// TestChangesAreTold walks a room through what ops do, with a reload in between, and hears of each once.
func TestChangesAreTold(t *testing.T) {
	e := newEdge(t)
	heard.events = nil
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
		e.kept()
	}
	start()
	var want []string
	for _, step := range []struct{ action, event string }{
		{"pause", "waiting_room_paused"}, {"resume", "waiting_room_resumed"}, {"passthrough", "waiting_room_passthrough"},
		{"", ""}, {"enforce", "waiting_room_enforced"}, {"edition", "waiting_room_edition"},
		{"end", "waiting_room_ended"},
	} {
		if step.action == "" {
			start() // a reload is no change
			continue
		}
		if a := e.ops("POST", "/waiting_room/rooms/demo/"+step.action, ""); a.StatusCode != 200 {
			t.Fatalf("%s: %d %s", step.action, a.StatusCode, a.text)
		}
		want = append(want, step.event)
	}
	names := func() (got []string) {
		heard.Lock()
		defer heard.Unlock()
		for _, e := range heard.events {
			got = append(got, e.Name())
		}
		return got
	}
	e.until("the last event is heard", func() bool { return slices.Contains(names(), "waiting_room_ended") })
	if got := names(); !slices.Equal(got, want) {
		t.Errorf("heard %v, want %v", got, want)
	}
	if d := heard.events[0].Data; d["room"] != "demo" || d["state"] != "paused" || d["edition"] != uint16(1) {
		t.Errorf("the first event's data: %v", d)
	}
	if origin := heard.events[0].Origin(); origin == nil || origin.CaddyModule().ID != "waiting_room" {
		t.Errorf("its origin: %v", origin)
	}
}
