package admin

import (
	"encoding/json"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger/money"
)

func get(t *testing.T, path string, header ...string) (*http.Response, string) {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, path, nil)
	if len(header) == 2 {
		r.Header.Set(header[0], header[1])
	}
	w := httptest.NewRecorder()
	Handler().ServeHTTP(w, r)
	body, err := io.ReadAll(w.Result().Body)
	if err != nil {
		t.Fatal(err)
	}
	return w.Result(), string(body)
}

// TestEveryReferenceIsServed crawls the page's assets and module imports, and checks that it reaches every embedded
// file.
func TestEveryReferenceIsServed(t *testing.T) {
	t.Parallel()
	reference := regexp.MustCompile(`(?:(?:src|href)="(/admin/assets/[^"]+)"|from '\./([^']+)')`)
	todo, seen := []string{"/admin/"}, map[string]bool{}
	for len(todo) > 0 {
		path := todo[0]
		todo = todo[1:]
		if seen[path] {
			continue
		}
		seen[path] = true
		res, body := get(t, path)
		if res.StatusCode != http.StatusOK || res.Header.Get("Content-Type") == "" ||
			res.Header.Get("Content-Security-Policy") != csp {
			t.Errorf("%s: status %d", path, res.StatusCode)
		}
		for _, m := range reference.FindAllStringSubmatch(body, -1) {
			if m[2] != "" {
				m[1] = "/admin/assets/" + m[2]
			}
			todo = append(todo, m[1])
		}
	}
	if files, err := static.ReadDir("static"); err != nil || len(seen) != len(files) {
		t.Errorf("%d files are reached: %v", len(seen), seen)
	}
}

func TestEdgePageIsCompleteAndHasCSP(t *testing.T) {
	t.Parallel()
	reference := regexp.MustCompile(`(?:src="|stylesheet" href="|from ')([^"']+)`)
	handler, seen := EdgeHandler(), map[string]bool{}
	for todo := []*url.URL{{Path: "/"}}; len(todo) > 0; todo = todo[1:] {
		at := todo[0]
		if seen[at.Path] {
			continue
		}
		seen[at.Path] = true
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodGet, at.Path, nil))
		if w.Code != http.StatusOK || w.Header().Get("Content-Security-Policy") != csp {
			t.Errorf("%s: status %d, headers %v", at, w.Code, w.Header())
		}
		for _, m := range reference.FindAllStringSubmatch(w.Body.String(), -1) {
			todo = append(todo, at.ResolveReference(&url.URL{Path: m[1]}))
		}
	}
	if files, err := fs.Glob(edgeFiles, "*/*"); err != nil || len(seen) != len(files) {
		t.Errorf("reached %v of %v", seen, files)
	}
}

func TestWorksUnderCSP(t *testing.T) {
	t.Parallel()
	for _, page := range []string{"/admin", "/admin/finance", "/admin/keys", "/admin/events", "/admin/counter"} {
		checkCSP(t, page)
	}
}

func checkCSP(t *testing.T, page string) {
	t.Helper()
	res, body := get(t, page)
	if res.StatusCode != http.StatusOK {
		t.Errorf("%s: status %d", page, res.StatusCode)
	}
	if found := regexp.MustCompile(`<style|\sstyle=|\son[a-z]+=|<script(?: ` +
		`type="module")?>|="(?:https?:)?//`).FindString(body); found != "" {
		t.Errorf("the page contains %q, which the CSP blocks", found)
	}
}

func TestMatchingETagReturnsNotModified(t *testing.T) {
	t.Parallel()
	res, _ := get(t, "/admin/assets/app.js")
	if again, _ := get(t, "/admin/assets/app.js", "If-None-Match",
		res.Header.Get("ETag")); again.StatusCode != http.StatusNotModified {
		t.Errorf("status %d", again.StatusCode)
	}
}

// TestScriptsAndStatusShareFields checks that each listed JSON field exists in Status and is read by the scripts.
func TestScriptsAndStatusShareFields(t *testing.T) {
	t.Parallel()
	full := Status{Rooms: []Room{{Why: "x", Owner: "x"}}, Nodes: []Node{{}},
		Events: []Event{{Sections: []Section{{}}}}, Alarms: []Alarm{{Do: "x"}},
		Calls: []Call{{DeadAt: &time.Time{}, Error: "x"}}, History: []Sample{{}}, Version: "x"}
	text, err := json.Marshal(full)
	if err != nil {
		t.Fatal(err)
	}
	var scripts strings.Builder
	for _, name := range []string{"static/live.js", "static/parts.js"} {
		body, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		scripts.Write(body)
	}
	for _, field := range []string{
		"now", "node", "version", "rooms", "nodes", "events", "alarms", "history", "waiting", "inside", "max_active",
		"rate", "admitted", "why", "alive", "partitions",
		"flush_p50_ms", "flush_p99_ms", "batch_mean", "queue", "queue_max", "ops_per_second", "sections", "capacity",
		"free", "held", "paying", "sold", "stale",
		"calls", "calls_dead", "topic", "about", "attempts", "dead_at", "error", "state", "owner", "slug", "level",
		"since", "do", "at", "addr", "area",
		"gross", "over", "declined",
	} {
		if !strings.Contains(string(text), `"`+field+`":`) {
			t.Errorf("Status has no %s", field)
		}
		if !regexp.MustCompile(`[.']` + field + `\b`).MatchString(scripts.String()) {
			t.Errorf("the page does not read %s", field)
		}
	}
}

// TestCurrencyDecimalsMatchLedger compares the currency tables in format.js with the ledger's. A mismatch would scale
// an entered price by a factor of up to a thousand.
func TestCurrencyDecimalsMatchLedger(t *testing.T) {
	t.Parallel()
	_, script := get(t, "/admin/assets/format.js")
	lists := regexp.MustCompile(`const whole = '(.*)';\nconst thousandths = '(.*)'`).FindStringSubmatch(script)
	for n := range rune(26 * 26 * 26) {
		code := string([]rune{'A' + n/26/26, 'A' + n/26%26, 'A' + n%26})
		if want, err := money.Exponent(code); err == nil &&
			(strings.Contains(lists[1], code) != (want == 0) || strings.Contains(lists[2], code) != (want == 3)) {
			t.Errorf("%s has %d decimals", code, want)
		}
	}
}
