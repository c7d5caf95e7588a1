package caddymodule

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestUntrustedLocalProxyIsReported(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		global, header string
		warnings       int
	}{
		"forgotten": {"", "X-Forwarded-For", 1},
		"real IP":   {"", "X-Real-IP", 1},
		"trusted":   {"servers {\ntrusted_proxies static 127.0.0.1/32\n}", "X-Forwarded-For", 0},
		"no proxy":  {"", "X-Other", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newChildEdge(t)
			e.mustLoad(c.global+"\nlog warnings {\n output file DIR/caddy.log\n level WARN\n}", shop)
			for range 3 {
				e.fan().do("POST", "/.wr/v1/demo/join", "{}", c.header, "198.51.100.7")
			}
			if log := read(t, filepath.Join(e.dir, "caddy.log")); strings.Count(log, "trusted_proxies") != c.warnings {
				t.Errorf("want %d warnings in the log: %s", c.warnings, log)
			}
			a := e.callAdmin("GET", "/waiting_room/rooms/demo/filter", "")
			if strings.Count(a.text, `"untrusted_proxy":{"address":"127.0.0.1"`) != c.warnings {
				t.Errorf("filter: %s", a.text)
			}
		})
	}
}
