package caddymodule

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/caddyserver/caddy/v2/caddyconfig/caddyfile"
)

// The repository's Caddyfile is formatted, adapts, and starts with the test's ports and files.
func TestShippedCaddyfile(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	c := newNodes(t, 1)
	c.start(0)
	port, admin := freePort(t), freePort(t)
	e.http = fmt.Sprintf("http://127.0.0.1:%d", port)
	environment := map[string]string{
		"HTTP_PORT": fmt.Sprint(port), "HTTPS_PORT": fmt.Sprint(freePort(t)), "CADDY_ADMIN": "unix/" + e.admin,
		"ADMIN_PORT":     fmt.Sprint(admin),
		"ROOM_KEYS_FILE": e.write("room.keys", string(c.keys)), "INTERNAL_KEY_FILE": e.write("internal.key", nodesKey),
		"SITE": fmt.Sprintf("127.0.0.1:%d", freePort(t)), "STOCKD_NODES": "http://" + c.internal[0],
	}
	text, err := os.ReadFile("../Caddyfile")
	if err != nil {
		t.Fatal(err)
	}
	if formatted := caddyfile.Format(text); !bytes.Equal(formatted, text) {
		t.Errorf("run `caddy fmt --overwrite Caddyfile`; it should be\n%s", formatted)
	}
	for name, value := range environment { // t.Setenv would make the test serial
		text = regexp.MustCompile(`\{\$`+name+`(:[^}]*)?\}`).ReplaceAllLiteral(text, []byte(value))
	}
	e.loadDemo(text)
	f := e.fan()
	e.until("the room is ready", func() bool { return f.get("/.wr/v1/demo/frontier").StatusCode == 200 })
	if a := f.navigate("/buy/"); a.StatusCode != 202 {
		t.Errorf("a protected page: %d", a.StatusCode)
	}
	if a := f.do("POST", "/v1/events/arena/holds", "{}"); a.StatusCode != 403 {
		t.Errorf("a hold without a pass: %d", a.StatusCode)
	}
	f.enter()
	if got := e.demoRoom(); got["owner"] != "stockd" {
		t.Errorf("the room: %v", got)
	}
	if a := f.get("/buy/"); a.StatusCode != 502 {
		t.Errorf("admitted, with the site down: %d", a.StatusCode)
	}
	if a := f.get("/admin"); a.StatusCode != 502 {
		t.Errorf("the admin path at the shop's address was not passed to the site: %d", a.StatusCode)
	}
	e.http = fmt.Sprintf("http://127.0.0.1:%d", admin)
	if a := e.fan().get("/admin"); a.StatusCode != apiStatus {
		t.Errorf("the admin port returned %d instead of routing to a node", a.StatusCode)
	}
}

// loadDemo starts a Caddyfile that has the demo's sites and reads its other settings from the environment.
func (e *edge) loadDemo(text []byte) {
	e.t.Helper()
	config, warnings, err := adaptCaddyfile(string(text))
	if err != nil || len(warnings) > 0 {
		e.t.Fatalf("%v %v", warnings, err)
	}
	// Do not use the real storage of the user who runs the tests.
	config = bytes.Replace(config, []byte(`{`), fmt.Appendf(nil, `{"storage":{"module":"file_system","root":%q},`,
		e.dir+"/storage"), 1)
	if err := e.loadConfig(config); err != nil {
		e.t.Fatal(err)
	}
	// Caddy creates certificates in the background and does not wait for that when it stops. Wait here, or they would be
	// written while the directory is being removed.
	for _, name := range []string{"localhost", "127.0.0.1"} {
		e.until("the certificate of "+name+" is made", func() bool {
			_, err := os.Stat(filepath.Join(e.dir, "storage/certificates/local", name, name+".json"))
			return err == nil
		})
	}
}

// TestManualCaddyfile starts the edge from docs/operate/install.md with the test's addresses and files.
func TestManualCaddyfile(t *testing.T) {
	t.Parallel()
	e := newChildEdge(t)
	c := newNodes(t, 1)
	c.start(0)
	c.global(e, "manual") // writes the key files
	_, text, _ := strings.Cut(read(t, "../docs/operate/install.md"), "```caddyfile\n")
	text, _, _ = strings.Cut(text, "```\n")
	if formatted := string(caddyfile.Format([]byte(text))); formatted != text {
		t.Errorf("it should be\n%s", formatted)
	}
	text = strings.NewReplacer("/etc/ticketrush", e.dir,
		"http://10.0.0.11:7301 http://10.0.0.12:7301 http://10.0.0.13:7301",
		"http://"+c.internal[0], "tickets.example.com {", "HTTP {", "spring-tour", "demo", "127.0.0.1:7401",
		fmt.Sprintf("127.0.0.1:%d", freePort(t))).Replace(text)
	config, err := e.adapt(strings.Replace(text, "{\n",
		"{\nadmin ADMIN\npersist_config off\ndefault_bind 127.0.0.1\nstorage file_system DIR/storage\n", 1))
	if err != nil {
		t.Fatal(err)
	}
	if err := e.loadConfig(config); err != nil {
		t.Fatal(err)
	}
	e.waitForRoom()
	f := e.fan()
	if a := f.do("POST", "/v1/events/demo/holds", "{}"); a.StatusCode != 403 {
		t.Errorf("a hold without a pass: %d", a.StatusCode)
	}
	f.enter()
	if a := f.get("/buy/"); a.StatusCode != 502 {
		t.Errorf("admitted, with the shop down: %d", a.StatusCode)
	}
}
