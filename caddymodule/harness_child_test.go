package caddymodule

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/caddyserver/caddy/v2"

	"ticketrush/caddymodule/line"
)

// This file has the code that runs in a child edge, which is a second process of the test program.

// childAdmin is the environment variable that makes the test program run as an edge, with the admin socket that it
// names.
const childAdmin = "TICKETRUSH_TEST_EDGE"

func TestMain(m *testing.M) {
	socket := os.Getenv(childAdmin)
	if socket == "" {
		os.Exit(m.Run())
	}
	if err := runChild(socket); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runChild starts Caddy without a site, reports that with one byte on standard output, and runs until standard input
// is closed, which also happens when the parent dies.
func runChild(socket string) error {
	caddy.TrapSignals()
	caddy.RegisterModule(childControl{})
	line.OwnersNow = func() time.Time { return childClock.Load().now() }
	childClock.Store(new(testClock))
	// Otherwise the speed of the machine decides whether a response has the renewed pass, or confirms a lobby place.
	refreshWait, lobbyTimeout = time.Minute, time.Minute
	config := fmt.Appendf(nil, `{"admin":{"listen":%q,"config":{"persist":false}}}`, "unix/"+socket)
	if err := caddy.Load(config, true); err != nil {
		return err
	}
	fmt.Println()
	_, _ = io.Copy(io.Discard, os.Stdin)
	return caddy.Stop()
}

// testClock is the clock of the rooms that a child edge owns. The zero value shows the real time.
type testClock struct {
	Offset time.Duration
	Frozen time.Time // if set, the clock always shows this time
}

var childClock atomic.Pointer[testClock]

func (c testClock) now() time.Time {
	if !c.Frozen.IsZero() {
		return c.Frozen
	}
	return time.Now().Add(c.Offset)
}

// childControl adds the routes through which a test controls a child edge to the admin API.
type childControl struct{}

// CaddyModule returns the Caddy module information.
func (childControl) CaddyModule() caddy.ModuleInfo {
	return caddy.ModuleInfo{ID: "admin.api.test", New: func() caddy.Module { return childControl{} }}
}

// Routes implements caddy.AdminRouter.
func (childControl) Routes() []caddy.AdminRoute {
	return []caddy.AdminRoute{
		{Pattern: "/test/load", Handler: caddy.AdminHandlerFunc(serveLoad)},
		{Pattern: "/test/clock", Handler: caddy.AdminHandlerFunc(serveClock)},
	}
}

// serveLoad is like Caddy's /load, but responds only when the previous configuration has stopped serving.
func serveLoad(_ http.ResponseWriter, r *http.Request) error {
	text, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	return loadConfig(text)
}

// serveClock sets the clock, and responds when each room's own clock and frontier document have caught up with it.
func serveClock(_ http.ResponseWriter, r *http.Request) error {
	var clock testClock
	if err := json.NewDecoder(r.Body).Decode(&clock); err != nil {
		return err
	}
	childClock.Store(&clock)
	app := activeApp.Load()
	if app == nil {
		return nil
	}
	// The edge estimates the owner's time in whole milliseconds.
	want := clock.now().Truncate(time.Millisecond)
	for _, shared := range app.rooms {
		for k := shared.keeper; k.Now().Before(want) || k.Document() == nil || k.Document().Now.Before(want); {
			if k.Refresh(r.Context()); r.Context().Err() != nil {
				return r.Context().Err()
			}
		}
	}
	return nil
}
