package caddymodule

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig"
	"github.com/caddyserver/caddy/v2/modules/caddyhttp"
	_ "github.com/caddyserver/caddy/v2/modules/standard"

	"ticketrush/internal/testkit"
	"ticketrush/pass"
	"ticketrush/test/freeport"
)

// edge is a real Caddy, in a child process or in the test process.
type edge struct {
	*child // nil in the test process

	t     testing.TB
	dir   string // storage and site files
	http  string // http://127.0.0.1:port
	admin string // path of the admin socket
}

// freePort returns the port of a [freeport.Addr].
func freePort(t testing.TB) int {
	t.Helper()
	addr, err := net.ResolveTCPAddr("tcp", freeport.Addr())
	if err != nil {
		t.Fatal(err)
	}
	return addr.Port
}

// newEdge prepares a Caddy in the test process, for a test that inspects its internals. Caddy is a singleton, so such a
// test cannot run in parallel; all others use newChildEdge. Call load to start it.
func newEdge(t testing.TB) *edge {
	t.Helper()
	e := prepareEdge(t)
	t.Cleanup(e.stop)
	return e
}

// prepareEdge chooses an edge's addresses and writes the files of a static site.
func prepareEdge(t testing.TB) *edge {
	t.Helper()
	testkit.SkipIfShort(t, "runs a Caddy server")
	e := &edge{t: t, dir: t.TempDir(), http: "http://" + freeport.Addr()}
	e.admin = filepath.Join(e.dir, "admin.sock")
	e.write("site/index.html", "the front page")
	e.write("site/buy/index.html", "the shop")
	return e
}

func (e *edge) write(name, text string) string {
	e.t.Helper()
	path := filepath.Join(e.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		e.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		e.t.Fatal(err)
	}
	return path
}

// adaptMu serializes the Caddyfile adapter, which has global state.
var adaptMu sync.Mutex

func adaptCaddyfile(text string) ([]byte, []caddyconfig.Warning, error) {
	adaptMu.Lock()
	defer adaptMu.Unlock()
	return caddyconfig.GetAdapter("caddyfile").Adapt([]byte(text), map[string]any{"filename": "Caddyfile"})
}

// adapt replaces the markers HTTP, DIR and ADMIN in a Caddyfile, and converts it to JSON.
func (e *edge) adapt(text string) ([]byte, error) {
	text = strings.NewReplacer("HTTP", e.http, "DIR", e.dir, "ADMIN", "unix/"+e.admin).Replace(text)
	out, warnings, err := adaptCaddyfile(text)
	for _, w := range warnings {
		if !strings.Contains(w.Message, "not formatted") {
			e.t.Logf("warning: %v", w)
		}
	}
	return out, err
}

// loadConfig loads a JSON configuration into the Caddy of this process. Caddy stops the previous servers in the
// background, so loadConfig waits until they have closed their listeners.
func loadConfig(text []byte) error {
	if err := caddy.Load(text, true); err != nil {
		return err
	}
	app, err := caddy.ActiveContext().App("http")
	if err != nil {
		return err
	}
	tick := time.Tick(time.Millisecond)
	for _, server := range app.(*caddyhttp.App).Servers {
		for _, address := range server.Listen {
			for caddy.ListenerUsage("tcp", address) > 1 {
				<-tick
			}
		}
	}
	return nil
}

// loadConfig starts or reloads the edge with a JSON configuration.
func (e *edge) loadConfig(text []byte) error {
	e.t.Helper()
	if e.child == nil {
		return loadConfig(text)
	}
	return e.loadInChild(text)
}

// stop stops the edge gracefully, if it is running. The next load starts it again.
func (e *edge) stop() {
	e.t.Helper()
	var err error
	if e.child == nil {
		err = caddy.Stop()
	} else if e.cmd != nil {
		e.stdin.Close()
		err = e.wait()
	}
	if err != nil {
		e.t.Errorf("stop the edge: %v", err)
	}
}

func read(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

const globals = `{
	admin ADMIN
	persist_config off
	storage file_system DIR/storage
	default_bind 127.0.0.1
	grace_period 1s
	log {
		level ERROR
	}
	%s
}
`

// load starts or reloads Caddy with the given global options and site block.
func (e *edge) load(global, site string) error {
	e.t.Helper()
	options := globals
	if e.child != nil { // its log is shown only if the test fails
		options = strings.Replace(globals, "level ERROR", "level WARN", 1)
	}
	text, err := e.adapt(fmt.Sprintf(options, global) + "HTTP {\n" + site + "\n}\n")
	if err != nil {
		return err
	}
	return e.loadConfig(text)
}

func (e *edge) mustLoad(global, site string) {
	e.t.Helper()
	e.start(global, site)
	for _, room := range roomsOf.FindAllStringSubmatch(site, -1) {
		e.waitForNamedRoom(room[1])
	}
}

var roomsOf = regexp.MustCompile(`(?m)^\s*waiting_room (?:[@/*]\S* )?([a-z][a-z0-9-]*)`)

// waitForRoom waits until the room demo is ready. It takes its lock and reads its journal after Caddy has started.
func (e *edge) waitForRoom() { e.t.Helper(); e.waitForNamedRoom("demo") }

func (e *edge) waitForNamedRoom(name string) {
	e.t.Helper()
	e.until("the room "+name+" is ready", func() bool {
		// during a reload the old server may accept a connection and then close it
		resp, err := e.fan().client.Get(e.http + "/.wr/v1/" + name + "/frontier")
		if err != nil {
			return false
		}
		resp.Body.Close()
		return resp.StatusCode == http.StatusOK
	})
}

// until polls ok until it returns true, and fails the test after a timeout.
func (e *edge) until(what string, ok func() bool) {
	e.t.Helper()
	testkit.Poller{Interval: 30 * time.Millisecond}.Until(e.t, what, ok)
}

// fan is a visitor: an HTTP client with a cookie jar.
type fan struct {
	*edge
	client *http.Client
}

func (e *edge) fan() *fan {
	jar, _ := cookiejar.New(nil)
	return &fan{e, &http.Client{
		Jar: jar, Timeout: testkit.Timeout, Transport: visitorTransport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// visitorTransport does not use http.DefaultTransport, whose connections are closed with every httptest.Server.
var visitorTransport = retryingTransport{&http.Transport{MaxIdleConnsPerHost: 1000}, &http.Transport{
	DisableKeepAlives: true,
}}

// retryingTransport retries a request whose connection is closed before a response, as browsers and the page do. A
// Caddy reload closes unaccepted and idle connections at once, and the rest after grace_period.
type retryingTransport struct {
	first http.RoundTripper
	retry http.RoundTripper // must not reuse connections, which the reload may have closed too
}

func (t retryingTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	for tries, transport := 0, t.first; ; tries, transport = tries+1, t.retry {
		resp, err := transport.RoundTrip(r)
		cut := errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) || errors.Is(err, io.EOF) || err != nil &&
			strings.Contains(err.Error(), "server closed idle")
		if !cut || tries == 9 {
			return resp, err
		}
		r = r.Clone(r.Context())
		if r.GetBody != nil {
			if r.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}

// response is an HTTP response whose body has been read.
type response struct {
	*http.Response
	text string
}

func (a response) json(t testing.TB) (m map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(a.text), &m); err != nil {
		t.Fatalf("%d %q: %v", a.StatusCode, a.text, err)
	}
	return m
}

func (f *fan) do(method, path, body string, header ...string) response {
	f.t.Helper()
	req, err := http.NewRequest(method, f.http+path, strings.NewReader(body))
	if err != nil {
		f.t.Fatal(err)
	}
	req.Header.Set("Accept", "application/json")
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := f.client.Do(req)
	if err != nil {
		f.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		f.t.Fatal(err)
	}
	return response{resp, string(text)}
}

func (f *fan) get(path string) response { f.t.Helper(); return f.do("GET", path, "") }

// navigate sends a GET with the headers of a browser's page load.
func (f *fan) navigate(path string) response {
	f.t.Helper()
	return f.do("GET", path, "", "Accept", "text/html,application/xhtml+xml,*/*;q=0.8", "Sec-Fetch-Dest", "document")
}

func (f *fan) join() response { f.t.Helper(); return f.do("POST", "/.wr/v1/demo/join", "{}") }

func (f *fan) claim() response { f.t.Helper(); return f.do("POST", "/.wr/v1/demo/claim", "{}") }

// enter joins and claims until the visitor is admitted, and returns the claim's response.
func (f *fan) enter() (passed map[string]any) {
	f.t.Helper()
	if a := f.join(); a.StatusCode != http.StatusOK {
		f.t.Fatalf("join: %d %s", a.StatusCode, a.text)
	}
	f.until("the visitor is inside", func() bool {
		a := f.claim()
		if a.StatusCode == http.StatusCreated {
			passed = a.json(f.t)
		}
		return passed != nil
	})
	return passed
}

func (f *fan) cookie(name string) string {
	u, _ := url.Parse(f.http)
	for _, c := range f.client.Jar.Cookies(u) {
		if c.Name == name {
			return c.Value
		}
	}
	return ""
}

func (f *fan) setCookie(name, value string) {
	u, _ := url.Parse(f.http)
	f.client.Jar.SetCookies(u, []*http.Cookie{{Name: name, Value: value, Path: "/"}})
}

// generatedKeys returns the keyring that the edge has generated in its storage.
func (e *edge) generatedKeys() *pass.Keyring {
	e.t.Helper()
	keys, err := pass.LoadKeyring(filepath.Join(e.dir, "storage/waiting_room/room.keys"))
	if err != nil {
		e.t.Fatal(err)
	}
	return keys
}

// demoRoom returns the admin API's view of the room demo.
func (e *edge) demoRoom() map[string]any {
	e.t.Helper()
	return e.callAdmin("GET", "/waiting_room/rooms/demo", "").json(e.t)
}

// callAdmin sends a request to Caddy's admin API.
func (e *edge) callAdmin(method, path, body string) response {
	e.t.Helper()
	socket := &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", e.admin)
		},
	}
	client := &http.Client{Timeout: testkit.Timeout, Transport: retryingTransport{socket, socket}}
	req, err := http.NewRequest(method, "http://localhost"+path, bytes.NewReader([]byte(body)))
	if err != nil {
		e.t.Fatal(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		e.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		e.t.Fatal(err)
	}
	return response{resp, string(text)}
}
