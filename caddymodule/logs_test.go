package caddymodule

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var credentialHeaders = []string{"X-Wr-Pass", "X-Hold-Token", "X-Order-Token", "X-Ticket-Token", "X-Account-Token",
	"X-Sale-Code"}

// loadWithLog starts a site whose default log has the given options, and returns a function that waits for a text in
// that log and returns the log.
func (e *edge) loadWithLog(options, site string) (await func(string) string) {
	e.t.Helper()
	global := strings.Replace(fmt.Sprintf(globals, ""), "level ERROR", "output file DIR/default.log\n"+options, 1)
	config, err := e.adapt(global + "HTTP {\nwaiting_room /buy/* demo {\nrate 200\n}\n" + site + "\n}\n")
	if err == nil {
		err = e.loadConfig(config)
	}
	if err != nil {
		e.t.Fatal(err)
	}
	e.waitForRoom()
	return func(want string) (log string) {
		e.until("the log has "+want, func() bool {
			text, _ := os.ReadFile(filepath.Join(e.dir, "default.log")) // created with the first entry
			log = string(text)
			return strings.Contains(log, want)
		})
		return log
	}
}

// abortingServer streams an event and then aborts the response. At /v1/open it waits for the client to leave instead.
func abortingServer(t *testing.T) *httptest.Server {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Stockd-Internal-Key") != "" {
			if r.URL.Query().Get("since") == "1" {
				<-r.Context().Done() // long poll without changes
			}
			fmt.Fprintf(w, `{"version":"1","nodes":[{"node":"n1","api":%q,"internal":%[1]q}],"routes":[]}`, r.Host)
			return
		}
		w.Header().Set("Content-Type", "text/event-stream")
		fmt.Fprintf(w, "data: %s %s\n\n", r.Header.Get("X-Wr-Pass"), r.Header.Get("X-Order-Token"))
		_ = http.NewResponseController(w).Flush()
		if r.URL.Path == "/v1/open" {
			<-r.Context().Done()
		}
		panic(http.ErrAbortHandler)
	}))
	t.Cleanup(s.Close)
	return s
}

// openStream sends a request with all credentials, and returns the response with its body unread.
func (f *fan) openStream(path string) *http.Response {
	f.t.Helper()
	r, _ := http.NewRequestWithContext(f.t.Context(), http.MethodGet, f.http+path, nil)
	for _, name := range credentialHeaders {
		r.Header.Set(name, "hunter2")
	}
	resp, err := f.client.Do(r)
	if err != nil {
		f.t.Fatal(err)
	}
	return resp
}

func TestStockdProxyLogsNoCredentials(t *testing.T) {
	t.Parallel()
	node, e := abortingServer(t), newChildEdge(t)
	await := e.loadWithLog("level DEBUG", "stockd /v1/* "+node.URL+" {\nkey "+
		e.write("edge.key", "a shared secret")+"\n}")
	f := e.fan()
	pass := f.enter()["pass"].(string)
	f.openStream("/v1/open").Body.Close()
	resp := f.openStream("/v1/aborted")
	defer resp.Body.Close()
	if body, _ := io.ReadAll(resp.Body); !strings.Contains(string(body), pass+" hunter2") {
		t.Errorf("the node did not receive the credentials: %q", body)
	}
	await("aborting with incomplete response")
	e.mustLoad("", "respond ok") // waits for the open stream's handler
	for line := range strings.Lines(await("/v1/aborted")) {
		if strings.Contains(line, "aborting") && strings.Contains(line, "/v1/open") {
			t.Errorf("a visitor who closed a stream caused a warning: %s", line)
		}
		if strings.Contains(line, pass) || strings.Contains(line, "hunter2") || strings.Contains(line, "shared secret") ||
			strings.Contains(line, "Vouch") {
			t.Errorf("the log contains a credential: %s", line)
		}
	}
}

func TestShippedLogFiltersRemoveCredentials(t *testing.T) {
	t.Parallel()
	var filter string
	for _, file := range []string{"Caddyfile", "deploy/compose/Caddyfile", "docs/reference/caddyfile.md",
		"deploy/helm/ticketrush/templates/_caddyfile.tpl", "stockd/internal/setup/templates/Caddyfile.tmpl",
		"deploy/etc/Caddyfile"} {
		filter = regexp.MustCompile(`format filter \{[^}]*\}`).FindString(read(t, "../"+file))
		for _, name := range credentialHeaders {
			if !strings.Contains(filter, "request>headers>"+name+" delete") {
				t.Errorf("the first log filter in %s lacks %s", file, name)
			}
		}
	}
	site, e := abortingServer(t), newChildEdge(t)
	await := e.loadWithLog(filter, "reverse_proxy "+site.URL+"\nerror /broken 500")
	f := e.fan()
	pass := f.enter()["pass"].(string)
	f.openStream("/broken").Body.Close()
	defer f.openStream("/buy/").Body.Close()
	await("/broken")
	if log := await("aborting with incomplete response"); strings.Contains(log, pass) || strings.Contains(log, "hunter2") {
		t.Errorf("the log contains a credential: %s", log)
	}
}
