package rehearse

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"ticketrush/internal/testkit"
	"ticketrush/internal/testkit/edgetest"
	"ticketrush/stockd/command/failure"
	"ticketrush/test/freeport"
)

func TestMain(m *testing.M) {
	edgetest.RunIfEdge()
	os.Exit(m.Run())
}

// smallCrowd returns options whose limits a test reaches only if it hangs.
func smallCrowd(visitors int, urls ...string) Options {
	return Options{URLs: urls, Visitors: visitors, Duration: testkit.Timeout, Connections: 64, MaxRate: 10_000,
		Timeout: testkit.Timeout}
}

// result holds the outputs of a rehearsal.
type result struct {
	Report
	code             int
	text, html, json string
}

func exitCode(err error) int {
	if f, ok := errors.AsType[*failure.Error](err); ok {
		return f.Code
	}
	if err != nil {
		return failure.Failed
	}
	return failure.Done
}

// rehearse runs a rehearsal and reads its reports.
func rehearse(ctx context.Context, t *testing.T, o Options) result {
	t.Helper()
	dir := t.TempDir()
	o.Report = filepath.Join(dir, "report.html")
	var out bytes.Buffer
	err := Run(ctx, o, &out)
	html, htmlErr := os.ReadFile(o.Report)
	data, jsonErr := os.ReadFile(filepath.Join(dir, "report.json"))
	r := result{code: exitCode(err), text: out.String(), html: string(html), json: string(data)}
	if readErr := errors.Join(htmlErr, jsonErr, json.Unmarshal(data, &r.Report)); readErr != nil {
		t.Fatalf("Run returned %v, and the reports cannot be read: %v", err, readErr)
	}
	t.Log(r.text)
	return r
}

func (r result) warns(text string) bool {
	return strings.Contains(strings.Join(r.Warnings, "\n"), text) && strings.Contains(r.html, text) &&
		strings.Contains(r.text, text)
}

func startSite(t *testing.T, handler http.HandlerFunc) string {
	site := httptest.NewServer(handler)
	t.Cleanup(site.Close)
	return site.URL
}

// startRoom starts an edge whose room "sale" protects /buy/*.
func startRoom(t testing.TB, options, site string) edgetest.Edge {
	t.Helper()
	edge := edgetest.Start(t, fmt.Sprintf("waiting_room /buy/* sale {\n%s\n}\nreverse_proxy %s", options, site))
	testkit.Until(t, "the room", func() bool { return readRoom(t, edge).Ready })
	return edge
}

type roomCounts struct {
	Ready                    bool
	Waiting, Joined, Granted int
}

// readRoom returns the edge's own counts, from its admin API.
func readRoom(t testing.TB, edge edgetest.Edge) (counts roomCounts) {
	t.Helper()
	res, err := http.Get(edge.Admin + "/waiting_room/rooms/sale")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	if err := json.NewDecoder(res.Body).Decode(&counts); err != nil {
		t.Fatal(err)
	}
	return counts
}

// control calls an action of the room's admin API.
func control(t *testing.T, edge edgetest.Edge, action, body string) {
	t.Helper()
	res, err := http.Post(edge.Admin+"/waiting_room/rooms/sale/"+action, "application/json", strings.NewReader(body))
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("%s: %v, %v", action, res, err)
	}
	res.Body.Close()
}

// nginxConfig is a site whose first page starts a session that the second requires.
const nginxConfig = `daemon off; master_process off; pid DIR/pid;
events {}
http {
	client_body_temp_path DIR/body; proxy_temp_path DIR/proxy; fastcgi_temp_path DIR/fastcgi;
	uwsgi_temp_path DIR/uwsgi; scgi_temp_path DIR/scgi;
	log_format visits '$http_x_wr_tid $uri $status';
	access_log DIR/access.log visits;
	absolute_redirect off;
	server {
		listen ADDR;
		location = / { return 200 'front page'; }
		location = /buy/ { add_header Set-Cookie "session=$http_x_wr_tid; Path=/buy"; return 302 /buy/seats; }
		location = /buy/seats { return 200 'seats'; }
		location = /buy/cart {
			if ($cookie_session != $http_x_wr_tid) { return 403; }
			return 200 'cart';
		}
		location / { return 404; }
	}
}`

// startNginx returns the site's URL and the path of its access log.
func startNginx(t testing.TB) (url, accessLog string) {
	t.Helper()
	testkit.SkipIfShort(t, "needs nginx")
	dir, addr := t.TempDir(), freeport.Addr()
	config := filepath.Join(dir, "nginx.conf")
	text := strings.NewReplacer("DIR", dir, "ADDR", addr).Replace(nginxConfig)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"nginx", "/usr/sbin/nginx", "../../../bin/nginx"} {
		if path, err := exec.LookPath(name); err == nil {
			edgetest.Serve(t, exec.CommandContext(t.Context(), path, "-p", dir, "-e", "stderr", "-c", config), addr)
			return "http://" + addr, filepath.Join(dir, "access.log")
		}
	}
	t.Fatal("nginx not found in PATH, /usr/sbin or bin: run scripts/need-nginx.sh")
	return "", ""
}

// delay makes a test site slow.
func delay(r *http.Request, d time.Duration) {
	select {
	case <-time.After(d):
	case <-r.Context().Done():
	}
}
