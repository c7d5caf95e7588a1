package caddymodule

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/caddyserver/caddy/v2"
)

func TestCaddyfileErrorsShowTheCorrection(t *testing.T) {
	t.Parallel()
	const site, global = "localhost\nwaiting_room demo {\n%s\n}\n", "{\nwaiting_room {\n%s\n}\n}\nlocalhost\n"
	check := func(frame, line, want string) {
		t.Helper()
		_, err := (&edge{t: t}).adapt(fmt.Sprintf(frame, line))
		if err == nil || !strings.Contains(err.Error(), want+", at Caddyfile:") {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
	for line, want := range map[string]string{
		"opens 2027-01-05 10:00": "write 2027-01-05T10:00:00Z for UTC, or add your offset, " +
			"as in 2027-01-05T10:00:00+01:00",
		"ends 2027-01-05T10:00:30":        "as in 2027-01-05T10:00:30+01:00",
		"opens next monday":               `"next monday": want a time with its zone, such as 2026-12-01T10:00:00+01:00`,
		"about x {\nstarts 2027-01-05\n}": "as in 2027-01-05T00:00:00+01:00",
		"pass 5 minutes":                  `"5 minutes": want a duration such as 90s, 10m or 2h`,
		"pass":                            "pass has no value: want a duration such as 90s, 10m or 2h",
		"max_active 3,000":                "without commas or other separators: write 3000",
		"max_active 1 000 000":            "write 1000000",
		"max_active 3.000":                "write 3000",
		"max_active 3k":                   "in digits only",
		"max_active 2.5":                  "without commas or decimals",
		"places 1,000":                    "write 1000",
		"places 32 1,000":                 "write 1000",
		"rate 200/m":                      "in visitors per second and without a unit: write 3.33333",
		"rate 120 per minute":             "write 2",
		"rate 10r/s":                      "write 10",
		"rate auto 5 7200/h":              "write 2",
		"rate 5/day":                      "in visitors per second and without a unit",
		"rate 0/s":                        "want a number over 0",
		"rate 1,000":                      "write 1000",
		"rate 0,500":                      "with a decimal point: write 0.500",
		"title Spring tour":               "got 2; put a value with spaces in quotes",
		"max-active 5":                    "(did you mean max_active?)",
	} {
		check(site, line, want)
	}
	for name := range new(Handler).subdirectives() {
		check(global, name+" 1", name+" belongs in a site's waiting_room block, not in the global options")
	}
	for name := range new(App).subdirectives() {
		check(site, name+" 1", name+" belongs in the waiting_room block of the global options, not in a site")
	}
}

// Caddy expands {$KEYS} before parsing, so a key file in a variable becomes several arguments.
func TestCaddyfileErrorsOmitKeys(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"keys 1 current s3cret", "stockd 127.0.0.1:7301 {\nkey edge s3cret\n}"} {
		_, err := (&edge{t: t}).adapt("{\nwaiting_room {\n" + line + "\n}\n}\nlocalhost\n")
		if err == nil || !strings.Contains(err.Error(), "takes one argument") || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestWarnsOfHostsOutsideCookieDomain(t *testing.T) {
	for name, apply := range map[string]func([]byte) error{
		"load": loadConfig,
		"validate": func(text []byte) error {
			var config caddy.Config
			if err := json.Unmarshal(text, &config); err != nil {
				return err
			}
			return caddy.Validate(&config)
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := newEdge(t)
			text, err := e.adapt(strings.ReplaceAll(`{
				admin ADMIN
				persist_config off
				storage file_system DIR/storage
				default_bind 127.0.0.1
				log {
					output file DIR/log
				}
			}
			http://localhost:PORT, http://example.com:PORT, http://*.example.com:PORT, http://notexample.com:PORT {
				waiting_room demo {
					cookie_domain example.com
				}
			}
			http://example.org:PORT {
				waiting_room other
			}`, "PORT", fmt.Sprint(freePort(t))))
			if err != nil {
				t.Fatal(err)
			}
			if err := apply(text); err != nil {
				t.Fatal(err)
			}
			if err := caddy.Stop(); err != nil {
				t.Fatal(err)
			}
			var hosts []string
			warning := regexp.MustCompile(`cookie_domain does not cover.*"host":"([^"]*)"`)
			for _, m := range warning.FindAllStringSubmatch(read(t, filepath.Join(e.dir, "log")), -1) {
				hosts = append(hosts, m[1])
			}
			if slices.Sort(hosts); !slices.Equal(hosts, []string{"localhost", "notexample.com"}) {
				t.Errorf("warnings for %q", hosts)
			}
		})
	}
}
