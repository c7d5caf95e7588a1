package live_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/caddyserver/caddy/v2"
	"github.com/caddyserver/caddy/v2/caddyconfig"
	_ "github.com/caddyserver/caddy/v2/modules/standard"

	_ "ticketrush/caddymodule"
	"ticketrush/caddymodule/internal/live"
	"ticketrush/internal/testkit"
	"ticketrush/test/freeport"
)

// startEdge runs Caddy in this process with the room demo, and returns the URL of its public site.
func startEdge(t *testing.T, admin string) (site string) {
	t.Helper()
	testkit.SkipIfShort(t, "runs a Caddy server")
	site = "http://" + freeport.Addr()
	config, _, err := caddyconfig.GetAdapter("caddyfile").Adapt(fmt.Appendf(nil, `{
		admin %s
		persist_config off
		storage file_system %s
		default_bind 127.0.0.1
		log {
			level ERROR
		}
	}
	%s {
		waiting_room /buy/* demo {
			mode shadow
			rate auto 5 50
		}
		respond "the site"
	}`, admin, t.TempDir(), site), nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := caddy.Load(config, true); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = caddy.Stop() })
	return site
}

// page is a client of the command's server.
type page struct {
	t           *testing.T
	url, secret string
}

// startPage runs the command, and waits until it reports that the room is ready.
func startPage(t *testing.T, address string) page {
	t.Helper()
	output, w := io.Pipe()
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.CloseWithError(live.Run(t.Context(), address, "127.0.0.1:0", w))
	}()
	t.Cleanup(func() { <-done })
	text := make([]byte, 1024)
	if _, err := output.Read(text); err != nil {
		t.Fatal(err)
	}
	p := page{t: t}
	p.url, p.secret, _ = strings.Cut(strings.Fields(string(text))[1], "/#")
	testkit.Poller{}.Until(t, "the room is ready", func() bool {
		_, body := p.call("GET", "/waiting_room/live", "")
		return strings.Contains(body, `"available":true`)
	})
	return p
}

// call sends a request with the secret. The headers, as pairs of a name and a value, can replace it.
func (p page) call(method, path, body string, headers ...string) (int, string) {
	p.t.Helper()
	r, err := http.NewRequestWithContext(p.t.Context(), method, p.url+path, strings.NewReader(body))
	if err != nil {
		p.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+p.secret)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host = r.Header.Get("Host")
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		p.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text)
}

func (p page) want(status int, part, method, path, body string, headers ...string) {
	p.t.Helper()
	if got, text := p.call(method, path, body, headers...); got != status || !strings.Contains(text, part) {
		p.t.Errorf("%s %s %q: got %d %.300s, want %d with %s", method, path, headers, got, text, status, part)
	}
}

const room = "/waiting_room/rooms/demo"

func TestWorksWithEachKindOfAdminEndpoint(t *testing.T) {
	socket, tcp := "unix/"+filepath.Join(t.TempDir(), "s")+"|0220", freeport.Addr()
	for address, options := range map[string]string{socket: "", tcp: " {\nenforce_origin\n}"} {
		t.Run(address[:4], func(t *testing.T) {
			startEdge(t, address+options)
			p := startPage(t, address)
			p.want(200, "<h1>Waiting rooms", "GET", "/", "", "Authorization", "")
			p.want(200, `"mode":"shadow","auto_rate":true`, "GET", "/waiting_room/live?span=4h", "")
			p.want(200, `"state":"paused"`, "POST", room+"/pause", `{"reason":"a test"}`,
				"Host", "localhost:9", "Origin", "http://localhost:9") // through a tunnel
			p.want(400, "must be a number", "POST", room+"/rate", `{"rate":"fast"}`)
			for _, span := range []string{"5h", "1s", "-1h", "soon"} {
				p.want(400, "want a duration from 1m to 4h", "GET", "/waiting_room/live?span="+span, "")
			}
		})
	}
}

func TestRejectsCallsThatAreNotThePagesOwn(t *testing.T) {
	address := "unix/" + filepath.Join(t.TempDir(), "s")
	site := startEdge(t, address)
	p := startPage(t, address)
	for _, c := range []struct {
		status        int
		header, value string
	}{
		{401, "Authorization", ""}, {401, "Authorization", "Bearer "}, {401, "Authorization", "Bearer other"},
		{403, "Host", "shop.example"}, {403, "Host", "localhost.shop.example:2020"},
		{403, "Origin", "https://shop.example"}, {403, "Origin", "null"}, {403, "Sec-Fetch-Site", "same-site"},
	} {
		p.want(c.status, `"error"`, "POST", room+"/pause", "", c.header, c.value)
	}
	p.want(401, `"error"`, "GET", "/waiting_room/live", "", "Authorization", "")
	p.want(403, `"error"`, "GET", "/waiting_room/live", "", "Host", "shop.example")
	p.want(400, "16 kB", "POST", room+"/pause", "{}"+strings.Repeat(" ", 16<<10))
	for _, path := range []string{"/config/", "/stop", room + "/end", room + "/edition", room + "/codes",
		room + "%2Fend%3F/pause"} {
		p.want(404, "", "POST", path, "")
		p.want(404, "", "GET", path, "")
	}
	p.want(404, "", "GET", room+"/pause", "")
	public := page{t, site, p.secret}
	public.want(200, "the site", "GET", "/waiting_room/live", "")
	public.want(200, "the site", "POST", room+"/pause", "")
	p.want(200, `"state":"open"`, "GET", "/waiting_room/live", "")
}

func TestStartErrorsNameTheRemedy(t *testing.T) {
	old := httptest.NewServer(http.NotFoundHandler())
	defer old.Close()
	absent := "unix/" + filepath.Join(t.TempDir(), "s")
	for _, c := range []struct{ address, listen, want string }{
		{absent, ":0", "want a loopback address"},
		{absent, "shop.example:0", "want a loopback address"},
		{absent, "2020", "want a loopback address"},
		{"localhost", "127.0.0.1:0", "want an admin endpoint such as"},
		{absent, "127.0.0.1:0", "name its endpoint with --address"},
		{old.Listener.Addr().String(), "127.0.0.1:0", "restart it with this version"},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		err := live.Run(ctx, c.address, c.listen, cancelOnWrite(cancel))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
		cancel()
	}
}

// cancelOnWrite stops a command that has started although it should not have.
type cancelOnWrite context.CancelFunc

func (cancel cancelOnWrite) Write(p []byte) (int, error) { cancel(); return len(p), nil }
