package caddymodule

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
)

// TestKeyChange changes the current key while people are inside, in line, and on their way with a code. Nobody loses
// anything, and the withdrawn key opens nothing.
func TestKeyChange(t *testing.T) {
	e := newEdge(t)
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
	code := e.ops("POST", "/waiting_room/rooms/demo/codes", `{"count":1,"uses":9}`).json(t)["codes"].([]any)[0].(string)

	check := func(what string) {
		t.Helper()
		if a := inside.get("/buy/"); a.StatusCode != 200 {
			t.Errorf("%s: a pass is answered %d", what, a.StatusCode)
		}
		if again := e.fan(); again.joinWith(b).json(t)["tid"] != waiting.get("/.wr/v1/demo/place").json(t)["tid"] {
			t.Errorf("%s: a browser without its cookies gets a second place", what)
		}
		if a := e.fan().do("POST", "/.wr/v1/demo/join", fmt.Sprintf(`{"code":%q}`, code)); a.StatusCode != 200 {
			t.Errorf("%s: an access code is answered %d %s", what, a.StatusCode, a.text)
		}
		if key := waiting.get("/.wr/v1/demo/log/key").text; key != logKey {
			t.Errorf("%s: the log has another key", what)
		}
		signed(t, waiting.get("/.wr/v1/demo/frontier"))
	}
	check("before")
	change(line("current", 1), line("next", 2))
	check("the next key is known")
	change(line("previous", 1), line("current", 2))
	check("another key is current")
	change(line("withdrawn", 1), line("current", 2))
	if a := inside.get("/buy/"); a.StatusCode == 200 {
		t.Error("a pass of a key that was withdrawn lets in")
	}
}

// TestAFileThatSharesAKeyIsNotForeign: an edge lets people in while its file is steps behind that of the nodes, or
// ahead.
func TestAFileThatSharesAKeyIsNotForeign(t *testing.T) {
	line := func(state string, id byte) string {
		return fmt.Sprintln(state, id, base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{id}, 32)))
	}
	e, c := newEdge(t), newNodes(t, 1)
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
