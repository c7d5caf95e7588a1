//go:build browser

package browser

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// edge is a running bin/caddy with one waiting room in front of static responses, without stockd.
type edge struct {
	t          *testing.T
	url, admin string
	file       string // path of the Caddyfile
}

// roomCaddyfile is the edge's Caddyfile template. It serves a static shop page and a fixed availability document.
const roomCaddyfile = `{
	admin unix/%[1]s/admin.sock
	persist_config off
	storage file_system %[1]s/storage
	grace_period 1s
	log {
		level ERROR
	}
}
http://127.0.0.1:%[2]d {
	encode
	waiting_room demo {
		title "Spring tour"
		protect /buy/*
		rate 50
		max_active 1
		grace 1s
		event spring
		%[3]s
	}
	route /stock/* {
		stock_counts /stock/*/counts 1s
		header Content-Type application/json
		respond ` + "`%[4]s`" + `
	}
	header Content-Type "text/html; charset=utf-8"
	respond "<!doctype html><html lang=en><title>Shop</title><main><h1>The shop</h1></main>"
}
`

// startEdge starts an edge with additional room settings and the given availability JSON.
func startEdge(t *testing.T, settings, stock string) *edge {
	t.Helper()
	return startEdgeProgram(t, filepath.Join("..", "..", "bin", "caddy"), settings, stock)
}

// startEdgeProgram is like startEdge, with the given Caddy program.
func startEdgeProgram(t *testing.T, caddy, settings, stock string) *edge {
	t.Helper()
	dir, err := os.MkdirTemp("", "room") // not t.TempDir: a socket path is limited to 107 bytes
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	port := freePort(t)
	file := filepath.Join(dir, "Caddyfile")
	if err := os.WriteFile(file, fmt.Appendf(nil, roomCaddyfile, dir, port, settings, stock), 0o600); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cmd := exec.CommandContext(ctx, caddy, "run", "--config", file, "--adapter", "caddyfile")
	cmd.Env = append(os.Environ(), "XDG_DATA_HOME="+dir, "XDG_CONFIG_HOME="+dir)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 20 * time.Second
	var output bytes.Buffer
	cmd.Stderr = &output
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v: run `make browser`, which builds what this test runs", err)
	}
	t.Cleanup(func() {
		cancel()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("Caddy's log: %s", output.String())
		}
	})
	e := &edge{t, fmt.Sprintf("http://127.0.0.1:%d", port), filepath.Join(dir, "admin.sock"), file}
	e.until("the room is ready", func() bool {
		return e.visitor().send("GET",
			"/.wr/v1/demo/frontier", "") == http.StatusOK
	})
	return e
}

func (e *edge) until(what string, ok func() bool) {
	e.t.Helper()
	pollUntil(e.t, what, ok)
}

// runAction sends an action, such as pause, to the room's admin API.
func (e *edge) runAction(act string) { e.t.Helper(); e.runActionWith(act, `{"reason":"a test"}`) }

// runActionWith is like runAction, with the given request body.
func (e *edge) runActionWith(act, body string) {
	e.t.Helper()
	e.post("/waiting_room/rooms/demo/"+act, "application/json", body)
}

// overridePageFile reloads the edge with one file of the waiting page replaced.
func (e *edge) overridePageFile(name, text string) {
	e.t.Helper()
	dir := e.t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
		e.t.Fatal(err)
	}
	config, err := os.ReadFile(e.file)
	if err != nil {
		e.t.Fatal(err)
	}
	e.post("/load", "text/caddyfile", strings.Replace(string(config), "rate 50", "rate 50\n\t\tpage "+dir, 1))
}

func (e *edge) post(path, kind, body string) {
	e.t.Helper()
	client := &http.Client{Timeout: stepTimeout, Transport: &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", e.admin)
		}}}
	resp, err := client.Post("http://localhost"+path, kind, strings.NewReader(body))
	if err != nil {
		e.t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusOK {
		e.t.Fatalf("%s: %d %s", path, resp.StatusCode, text)
	}
}

// visitor is a client of the room's JSON API, without a browser.
type visitor struct {
	*edge
	client *http.Client
	pass   string // if set, sent in the Authorization header
	body   []byte
}

func (e *edge) visitor() *visitor {
	jar, _ := cookiejar.New(nil)
	return &visitor{edge: e, client: &http.Client{Jar: jar, Timeout: stepTimeout}}
}

// send sends a request, stores the response body in v.body, and returns the status, or 0 after a network error.
func (v *visitor) send(method, path, body string) int {
	v.t.Helper()
	r, err := http.NewRequestWithContext(v.t.Context(), method, v.url+path, strings.NewReader(body))
	if err != nil {
		v.t.Fatal(err)
	}
	r.Header.Set("Accept", "application/json")
	r.Header.Set("Content-Type", "application/json")
	if v.pass != "" {
		r.Header.Set("Authorization", "WaitingRoom "+v.pass)
	}
	resp, err := v.client.Do(r)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	v.body, _ = io.ReadAll(resp.Body)
	return resp.StatusCode
}

func (v *visitor) join() map[string]any {
	v.t.Helper()
	if status := v.send("POST", "/.wr/v1/demo/join", "{}"); status != http.StatusOK {
		v.t.Fatalf("join: %d %s", status, v.body)
	}
	var place map[string]any
	if err := json.Unmarshal(v.body, &place); err != nil {
		v.t.Fatal(err)
	}
	return place
}

// enter joins the queue and claims the room's only slot.
func (v *visitor) enter() {
	v.t.Helper()
	v.join()
	v.until("the slot is taken", func() bool { return v.send("POST", "/.wr/v1/demo/claim", "{}") == http.StatusCreated })
}

func (v *visitor) leave() {
	v.t.Helper()
	if status := v.send("POST", "/.wr/v1/demo/leave", "{}"); status != http.StatusNoContent {
		v.t.Fatalf("leave: %d %s", status, v.body)
	}
}
