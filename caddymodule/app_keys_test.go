package caddymodule

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
)

// Passes, places and access codes survive a key rotation, and tokens signed by a withdrawn key are rejected.
func TestKeyRotation(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	change := func(lines ...string) {
		t.Helper()
		e.write("room.keys", strings.Join(lines, ""))
		e.mustLoad("waiting_room {\nkeys DIR/room.keys\n}", shop)
	}
	line := func(state string, id byte) string {
		return fmt.Sprintln(state, id, base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{id}, 32)))
	}
	change(line("current", 1))
	inside, waiting, b := e.fan(), e.fan(), newBrowser(t)
	inside.enter()
	waiting.joinWith(b)
	logKey := waiting.get("/.wr/v1/demo/log/key").text
	code := e.callAdmin("POST", "/waiting_room/rooms/demo/codes",
		`{"count":1,"uses":9}`).json(t)["codes"].([]any)[0].(string)

	check := func(what string) {
		t.Helper()
		if a := inside.get("/buy/"); a.StatusCode != 200 {
			t.Errorf("%s: status %d with a pass", what, a.StatusCode)
		}
		if again := e.fan(); again.joinWith(b).json(t)["tid"] != waiting.get("/.wr/v1/demo/place").json(t)["tid"] {
			t.Errorf("%s: a browser without its cookies gets a second place", what)
		}
		if a := e.fan().do("POST", "/.wr/v1/demo/join", fmt.Sprintf(`{"code":%q}`, code)); a.StatusCode != 200 {
			t.Errorf("%s: an access code: %d %s", what, a.StatusCode, a.text)
		}
		if key := waiting.get("/.wr/v1/demo/log/key").text; key != logKey {
			t.Errorf("%s: the log has another key", what)
		}
		checkSignature(t, waiting.get("/.wr/v1/demo/frontier"))
	}
	check("before")
	change(line("current", 1), line("next", 2))
	check("the next key is known")
	change(line("previous", 1), line("current", 2))
	check("another key is current")
	change(line("withdrawn", 1), line("current", 2))
	if a := inside.get("/buy/"); a.StatusCode == 200 {
		t.Error("a pass signed by a withdrawn key was accepted")
	}
}

// An edge keeps admitting visitors while its keys file is at an earlier or later step of a rotation than the nodes'.
func TestOverlappingKeyringsAreCompatible(t *testing.T) {
	t.Parallel()
	line := func(state string, id byte) string {
		return fmt.Sprintln(state, id, base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{id}, 32)))
	}
	e, c := newChildEdge(t), newNodes(t, 1)
	c.keys = []byte(line("previous", 1) + line("current", 2))
	c.start(0)
	global := c.global(e, "shares")
	for _, keys := range []string{line("current", 1), line("current", 2), line("current", 2) + line("next", 3)} {
		e.write("room.keys", keys)
		e.mustLoad(global, shop)
		f := e.fan()
		f.enter()
		f.do("POST", "/.wr/v1/demo/leave", "{}")
	}
}
