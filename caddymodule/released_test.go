//go:build compat

package caddymodule

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/ledgertest"
)

// released is a directory with a release's files and commands, as its manual showed them, copied from
// testdata/released. Only ports, paths and secrets differ.
type released struct {
	*edge
	dsn          string
	env          []string
	localValues  *strings.Replacer // replaces the manual's addresses and paths with local ones
	manualValues *strings.Replacer // reverses that
}

// newReleased writes the files, creates an empty database and installs a stockd program.
func newReleased(t *testing.T, stockd string) *released {
	t.Helper()
	r := &released{edge: newChildEdge(t), dsn: ledgertest.EmptyDurable(t).DSN}
	r.install(stockd)
	addresses := []string{"/etc/ticketrush", r.dir}
	for _, node := range []string{"10.0.0.11", "10.0.0.12", "10.0.0.13"} {
		for _, port := range []string{"7101", "7201", "7301"} {
			addresses = append(addresses, node+":"+port, fmt.Sprintf("127.0.0.1:%d", freePort(t)))
		}
	}
	r.localValues = strings.NewReplacer(addresses...)
	slices.Reverse(addresses)
	r.manualValues = strings.NewReplacer(addresses...)
	for _, name := range []string{"stockd.toml", "hall.json", "concert.json"} {
		r.write(name, r.localValues.Replace(read(t, "testdata/released/"+name)))
	}
	r.write("postgres.dsn", r.dsn)
	r.env = append(os.Environ(), "STOCKD_SANDBOX=true", "STOCKD_BALANCE_AFTER=100ms", "STOCKD_SESSION_TTL=1m")
	return r
}

// install makes the given program the bin/stockd that shell and serve run.
func (r *released) install(stockd string) {
	r.t.Helper()
	link := filepath.Join(r.dir, "bin/stockd")
	err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o700), os.RemoveAll(link), os.Symlink(stockd, link))
	if err != nil {
		r.t.Fatal(err)
	}
}

// shell runs a file of commands and returns what they print.
func (r *released) shell(file string, env ...string) string {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), "bash", "-euxo", "pipefail", "-c", read(r.t, "testdata/released/"+file))
	cmd.Dir, cmd.Env = r.dir, append(r.env, env...)
	return commandOutput(r.t, cmd)
}

// serve runs a node until the end of the test.
func (r *released) serve(env ...string) *serverProcess {
	r.t.Helper()
	cmd := exec.Command(filepath.Join(r.dir, "bin/stockd"), "serve", "--config", "stockd.toml")
	cmd.Dir, cmd.Env = r.dir, append(r.env, env...)
	return startServerProcess(r.t, cmd)
}

// waitReady waits until the first node is ready.
func (r *released) waitReady() {
	r.t.Helper()
	r.until("the first node is ready", func() bool {
		resp, err := http.Get(r.localValues.Replace("http://10.0.0.11:7101/readyz"))
		if err == nil {
			resp.Body.Close()
		}
		return err == nil && resp.StatusCode == http.StatusOK
	})
}

// startEdge starts Caddy with the Caddyfile of the release.
func (r *released) startEdge() {
	r.t.Helper()
	port := freePort(r.t)
	r.http = fmt.Sprintf("http://127.0.0.1:%d", port)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		fmt.Fprint(w, "the shop, room "+req.Header.Get("X-Wr-Room"))
	}))
	r.t.Cleanup(site.Close)
	r.loadDemo(expandVariables(read(r.t, "testdata/released/Caddyfile"), map[string]string{
		"HTTP_PORT": fmt.Sprint(port), "HTTPS_PORT": fmt.Sprint(freePort(r.t)), "CADDY_ADMIN": "unix/" + r.admin,
		"ROOM_KEYS_FILE": filepath.Join(r.dir, "room.keys"), "INTERNAL_KEY_FILE": filepath.Join(r.dir, "internal.key"),
		"SITE":         strings.TrimPrefix(site.URL, "http://"),
		"STOCKD_NODES": r.localValues.Replace("http://10.0.0.11:7301 http://10.0.0.12:7301"),
	}))
	r.waitForRoom()
}

// want sends a request and fails the test unless the response has the given status.
func (f *fan) want(status int, method, path, body string, header ...string) response {
	f.t.Helper()
	a := f.do(method, path, body, append(header, "Idempotency-Key", method+path)...)
	if a.StatusCode != status {
		f.t.Fatalf("%s %s: %d, want %d: %s", method, path, a.StatusCode, status, a.text)
	}
	return a
}

// buy holds a seat through the edge, pays with the sandbox provider, and returns the ticket's code.
func (f *fan) buy() string {
	f.t.Helper()
	text := func(from map[string]any, name string) string { value, _ := from[name].(string); return value }
	f.want(http.StatusForbidden, "POST", "/v1/events/concert/holds", `{"items": [{"seat": "N-1-1", "type": "adult"}]}`)
	f.enter()
	if a := f.get("/buy/"); a.text != "the shop, room demo" {
		f.t.Errorf("with a pass the site returns %d %q", a.StatusCode, a.text)
	}
	hold := f.want(http.StatusCreated, "POST", "/v1/events/concert/holds",
		`{"items": [{"seat": "N-1-2", "type": "adult"}]}`).json(f.t)
	order := f.want(http.StatusCreated, "POST", "/v1/holds/"+text(hold, "id")+"/order",
		`{"buyer": {"name": "Ada", "email": "ada@example.org"}}`, "X-Hold-Token", text(hold, "token")).json(f.t)
	if fmt.Sprint(order["total"]) != "5320" {
		f.t.Errorf("the order: %v", order)
	}
	path, token := "/v1/orders/"+text(order, "id"), text(order, "token")
	payment := f.want(http.StatusCreated, "POST", path+"/payments", `{"provider": "sandbox", "return_url": "/tickets"}`,
		"X-Order-Token", token).json(f.t)
	f.want(http.StatusOK, "POST", text(payment, "pay_url"), `{"action": "success"}`)
	f.until("the tickets are issued", func() bool {
		return f.do("GET", path, "", "X-Order-Token", token).json(f.t)["state"] == "issued"
	})
	var have struct {
		Tickets []struct{ ID, Code, Seat string }
	}
	a := f.want(http.StatusOK, "GET", path+"/tickets", "", "X-Order-Token", token)
	if err := json.Unmarshal([]byte(a.text), &have); err != nil || len(have.Tickets) != 1 ||
		have.Tickets[0].Seat != "N-1-2" {
		f.t.Fatalf("%v, the tickets: %s", err, a.text)
	}
	for _, kind := range []string{".svg", ".png", ".html", ".pdf"} {
		f.want(http.StatusOK, "GET", "/v1/tickets/"+have.Tickets[0].ID+kind, "", "X-Order-Token", token)
	}
	return have.Tickets[0].Code
}

// TestFirstReleaseSetupStillWorks sets up nodes, an edge and an event with the files and commands of the first release.
// It then buys a ticket, changes the running room, and scans the ticket at the gate.
func TestFirstReleaseSetupStillWorks(t *testing.T) {
	t.Parallel()
	r := newReleased(t, testkit.Stockd(t))
	key := regexp.MustCompile(`trk_\S+`).FindString(r.shell("steps.sh"))
	r.env = append(r.env, "STOCKD_API_KEY="+key, "STOCKD_URL="+r.localValues.Replace("http://10.0.0.11:7101"))
	r.serve()
	r.serve(strings.Split(r.localValues.Replace("STOCKD_NODE=n2 STOCKD_API_ADDR=10.0.0.12:7101 "+
		"STOCKD_INTERNAL_ADDR=10.0.0.12:7301"+
		" STOCKD_GOSSIP_ADDR=10.0.0.12:7201 STOCKD_JOIN=10.0.0.11:7201"), " ")...)
	r.waitReady()
	if output := r.shell("sale.sh"); !strings.Contains(output, "on_sale") {
		t.Errorf("the sale:\n%s", output)
	}
	r.startEdge()
	code := r.fan().buy()
	r.mustChangeRoom(`/rate`, `{"rate":80,"max_active":500,"reason":"the bank is slow"}`)
	r.mustChangeRoom(`/pause`, `{"reason":"the shop is mended"}`)
	r.mustChangeRoom(`/resume`, `{}`)
	if room := r.callAdmin("GET", "/waiting_room/rooms/demo", "").json(t); fmt.Sprint(room["rate"],
		room["max_active"]) != "80 500" {
		t.Errorf("the room: %v", room)
	}
	codes, _ := r.mustChangeRoom(`/codes`, `{"count":1,"uses":1}`).json(t)["codes"].([]any)
	if len(codes) != 1 {
		t.Fatalf("access codes: %v", codes)
	}
	r.fan().want(http.StatusOK, "POST", "/.wr/v1/demo/join", fmt.Sprintf(`{"code":%q}`, codes[0]))
	if a := r.fan().want(http.StatusOK, "GET", "/v1/events/concert/gate-bundle", "", "Authorization",
		"Bearer "+key).json(t); a["format"] !=
		"ticketrush-gate/1" {
		t.Errorf("the bundle of a gate: %v", a)
	}
	output := r.shell("doors.sh", "CODE="+code) + r.shell("books.sh")
	for _, want := range []string{"GREEN", "again at gate south", "everything adds up"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output of the gate and accounting commands lacks %q:\n%s", want, output)
		}
	}
}

// mustChangeRoom changes the room through the admin API, and expects status 200.
func (r *released) mustChangeRoom(action, body string) response {
	r.t.Helper()
	a := r.callAdmin("POST", "/waiting_room/rooms/demo"+action, body)
	if a.StatusCode != http.StatusOK {
		r.t.Errorf("%s %s: %d %s", action, body, a.StatusCode, a.text)
	}
	return a
}
