package caddymodule

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig"
	"github.com/caddyserver/certmagic"
	"go.uber.org/zap"

	"ticketrush/caddymodule/internal/admin"
	"ticketrush/caddymodule/line"
	"ticketrush/pass"
	"ticketrush/room"
)

// FuzzCaddyfile checks that any room block either fails with an error that has a position, or adapts deterministically
// to JSON that Caddy can read. Settings that pass validation must produce a room.
func FuzzCaddyfile(f *testing.F) {
	for _, block := range []string{
		"protect /buy/*\nrate 100", "rate auto 20 200\nlatency 800ms",
		"opens 2026-12-01T10:00:00+01:00\nlobby 30m\nends 2026-12-01T12:00:00+01:00\nevery 168h",
		"beacon drand\nslow_share 2.5%", "beacon entered \"lotto\"\nmode shadow",
		"bypass @staff /x\nbypass {\nmethod POST\npath /a\n}", "cookie_domain example.com",
		"bypass {\nexpression `{method} == \"GET\"`\n}", "bypass {\nnot {\nremote_ip 10.0.0.0/8\n}\n}", "mode", "bypass {",
		"rate NaN", "every 1ns", "slow_share 1e-320", "pass 9999999h",
		"bypass `{path}.startsWith(\"/x\")`", "title \"\\\"\"\nplace 1d", "max_active 99999999999999999999", "}",
	} {
		f.Add(block)
	}
	adapter := caddyconfig.GetAdapter("caddyfile")
	f.Fuzz(func(t *testing.T, block string) {
		if strings.Contains(block, "import") || len(block) > 4<<10 {
			t.Skip() // would read other files
		}
		text := []byte("example.com {\n@staff header X-Staff yes\nwaiting_room demo {\n" + block + "\n}\n}\n")
		out, _, err := adapter.Adapt(text, map[string]any{"filename": "Caddyfile"})
		if err != nil {
			// Text after an early closing brace is outside the room's block, and Caddy reports heredoc lines itself.
			if !strings.ContainsAny(block, "}") && !strings.Contains(err.Error(), "Caddyfile:") &&
				!strings.Contains(err.Error(), " on line #") {
				t.Errorf("%q: the error has no position: %v", block, err)
			}
			return
		}
		if again, _, err := adapter.Adapt(text, map[string]any{"filename": "Caddyfile"}); err != nil ||
			!bytes.Equal(out, again) {
			t.Errorf("%q adapts differently the second time: %v", block, err)
		}
		for _, h := range roomsIn(t, out) {
			if set, _ := h.settings(); set.Validate() == nil {
				if _, err := room.New(set, time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)); err != nil {
					t.Errorf("%q: valid settings do not produce a room: %v", block, err)
				}
			}
			_ = h.Validate()
		}
	})
}

// roomsIn returns the waiting-room handlers in a JSON configuration.
func roomsIn(t *testing.T, config []byte) (all []*Handler) {
	t.Helper()
	var tree any
	if err := json.Unmarshal(config, &tree); err != nil {
		t.Fatal(err)
	}
	var walk func(any)
	walk = func(v any) {
		switch v := v.(type) {
		case []any:
			for _, x := range v {
				walk(x)
			}
		case map[string]any:
			if v["handler"] != "waiting_room" {
				for _, x := range v {
					walk(x)
				}
				return
			}
			delete(v, "handler")
			text, _ := json.Marshal(v)
			h := new(Handler)
			if err := caddy.StrictUnmarshalJSON(text, h); err != nil {
				t.Errorf("%s: %v", text, err)
			}
			all = append(all, h)
		}
	}
	walk(tree)
	return all
}

// FuzzAdmin checks that any admin request either succeeds, or fails with a 4xx error and leaves the room unchanged.
func FuzzAdmin(f *testing.F) {
	for _, seed := range [][3]string{
		{"POST", "demo/pause", `{"reason":"x"}`}, {"POST", "demo/resume", ""}, {"POST", "demo/rate", `{"rate":1e308}`},
		{"POST", "demo/rate", `{"rate":5,"max_active":-1}`},
		{"POST", "demo/passthrough", `{}`}, {"POST", "demo/enforce", `null`}, {"POST", "demo/edition", `[]`},
		{"POST", "demo/frontier", `{"open":18446744073709551615}`},
		{"POST", "demo/codes", `{"count":2,"uses":255}`}, {"POST", "demo/codes", `{"count":4294967295}`},
		{"POST", "demo/codes", "{}"}, {"POST", "demo/revoke_code", `{"code":"AAAA"}`},
		{"POST", "demo/revoke_code", `{"serial":9}`}, {"POST", "demo/beacon", `{"beacon":"7"}`}, {"POST", "demo/dance", ""},
		{"GET", "demo", ""}, {"GET", "", ""}, {"DELETE", "demo", ""},
		{"PUT", "demo/rate", `{"rate":5}`}, {"POST", "none/pause", ""}, {"POST", "demo/pause/again", ""},
		{"POST", "demo/", "{"}, {"POST", "demo/rate", `{"rate":5}{"rate":6}`},
		{"POST", "demo/pause", `{"reason":"` + strings.Repeat("x", 5000) + `"}`}, {"POST", "demo/end", `{"reason":"\u0000"}`},
	} {
		f.Add(seed[0], seed[1], seed[2])
	}
	text, err := pass.NewKeysFile()
	if err != nil {
		f.Fatal(err)
	}
	keys, err := pass.ParseKeyring(text)
	if err != nil {
		f.Fatal(err)
	}
	value, _, err := line.Rooms.LoadOrNew("demo", func() (caddy.Destructor, error) {
		return line.New("demo", "edge"),
			nil
	})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { _, _ = line.Rooms.Delete("demo") })
	k := value.(*line.Room)
	k.Start(line.RoomConfig{Settings: room.Settings{}.WithDefaults(), Storage: &certmagic.FileStorage{Path: f.TempDir()}},
		keys, zap.NewNop())
	for !admin.Describe(f.Context(), k).Ready {
	}
	handler := new(Admin).Routes()[1].Handler
	f.Fuzz(func(t *testing.T, method, path, body string) {
		r := httptest.NewRequest("POST", admin.BasePath, strings.NewReader(body))
		r.Method, r.URL = method, &url.URL{Path: admin.BasePath + "/" + path}
		before, w := admin.Describe(t.Context(), k), httptest.NewRecorder()
		err := handler.ServeHTTP(w, r)
		after := admin.Describe(t.Context(), k)
		if err == nil {
			if w.Code != http.StatusOK || !json.Valid(w.Body.Bytes()) {
				t.Errorf("%s %s %q: %d %s", method, path, body, w.Code, w.Body)
			}
			return
		}
		var api caddy.APIError
		if !errors.As(err, &api) || api.HTTPStatus < 400 || api.HTTPStatus > 499 || api.Err.Error() == "" {
			t.Errorf("%s %s %q: %v", method, path, body, err)
		}
		if !reflect.DeepEqual(before, after) {
			t.Errorf("%s %s %q was rejected, but the room changed from %+v to %+v", method, path, body, before, after)
		}
	})
}
