//go:build browser

package browser

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"ticketrush/client/shop"
	"ticketrush/stockd/rush"
)

// TestRushFanSendsTheRequestsOfABrowser takes Chromium and one fan of the rush through the same visit, each behind a
// recording proxy in front of the edge, and compares their requests page by page.
func TestRushFanSendsTheRequestsOfABrowser(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-mail")
	chromium := startChromium(t)
	room := func(t *testing.T, action string) {
		callAPI(t, demo, demo.APIKey, shop.Call{Method: http.MethodPost, Path: "/v1/rooms/demo/changes",
			Body: map[string]string{"action": action, "reason": "a test"}})
	}
	// The seeds select fans who take the best seats and then behave as the case requires.
	for _, c := range []struct {
		name  string
		fan   rush.Config
		slow  bool // waits in the queue, and stays on the map until the pass is renewed
		visit func(*fan)
	}{
		{"queue, renewal and purchase", rush.Config{Seed: 1, Abandon: -1, Decline: -1}, true, func(f *fan) {
			f.submitOrder()
			f.payAndAwaitTickets()
		}},
		{"declined payment", rush.Config{Seed: 1, Abandon: -1, Decline: 1}, false, func(f *fan) {
			f.submitOrder()
			f.do("be declined", click(`button[value="decline"]`))
			f.expectText("#heading", "The bank declined the payment")
			f.do("try again", click("#buttons button"))
			f.payAndAwaitTickets()
		}},
		{"released hold", rush.Config{Seed: 4, Abandon: 1, Decline: -1}, false, func(f *fan) {
			f.do("release the seats", click("#release"), visible("#best"))
			f.until("reload the seats",
				`performance.getEntriesByType('resource').filter((r) => r.name.endsWith('?seats=1')).length > 1`)
		}},
		{"cancelled order", rush.Config{Seed: 15, Abandon: 1, Decline: -1}, false, func(f *fan) {
			f.submitOrder()
			f.do("leave the bank", click(".back a"))
			f.expectText("#heading", "You haven’t paid yet")
			f.do("release the seats", click("#buttons button:last-child"))
			f.expectText("#heading", "Order cancelled")
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			browser, simulated := newRecorder(t, demo.Site, c.slow), newRecorder(t, demo.Site, c.slow)
			if c.slow {
				room(t, "pause")
			}
			finished := startFan(t, c.fan, simulated.url)
			f := newFan(t, chromium, "a real browser", 0)
			f.do("open the front page", chromedp.Navigate(browser.url+"/"))
			f.until("see the counts", `![...document.querySelectorAll('#left, #line')].some((e) => e.textContent === '–')`)
			f.do("go to the shop", click("#buy"))
			if c.slow {
				browser.await(t, "GET /.wr/v1/demo/frontier", 4)
				simulated.await(t, "GET /.wr/v1/demo/frontier", 4)
				room(t, "resume")
			}
			f.until("see the live map", `document.querySelector('#map .section') && `+
				`document.querySelector('#live').dataset.mode === 'stream'`)
			f.do("take the best seats", click("#find"))
			browser.await(t, "POST /v1/events/arena/holds", 1)
			f.do("see them held", visible("#held"))
			c.visit(f)
			finished()
			if got, want := simulated.transcript(), browser.transcript(); got != want {
				t.Errorf("the fan sent\n%s\nChromium sent\n%s", got, want)
			} else {
				t.Logf("both sent\n%s", got)
			}
		})
	}
}

func (f *fan) submitOrder() {
	f.t.Helper()
	f.do("go to the bank", typeText(`[name="name"]`, "Ada"), typeText(`[name="email"]`, "ada@example.org"), clickPay(),
		visible("button.pay"))
}

func (f *fan) payAndAwaitTickets() {
	f.t.Helper()
	f.do("pay", click(`button[value="success"]`), visible(".ticket img"))
	f.until("have released the slot",
		`performance.getEntriesByType('resource').some((r) => new URL(r.name).pathname === '/release')`)
}

// startFan runs a rush of one fan who wants two seats. The returned function waits for its end.
func startFan(t *testing.T, c rush.Config, edge string) (wait func()) {
	t.Helper()
	c.URL, c.Fans, c.Visits, c.Arrive, c.PartyMin, c.PartyMax, c.Late, c.Fight = edge, 1, 1, time.Millisecond, 2, 2, -1, -1
	var running sync.WaitGroup
	running.Go(func() {
		s, err := rush.Run(t.Context(), c, nil)
		if err != nil {
			t.Errorf("the rush: %v", err)
		} else if !s.Pages || s.Holds != 1 || s.GaveUp > 0 || len(s.Faults) > 0 {
			t.Errorf("the fan did not complete its visit: %+v, %v", s.Counts, s.Faults)
		}
	})
	t.Cleanup(running.Wait)
	return running.Wait
}

// recorder is a proxy that records one visitor's requests.
type recorder struct {
	url  string
	slow bool // the visitor waits in the queue, and its holds are delayed until it has renewed the pass

	mu      sync.Mutex
	pages   [][]string // each navigation, followed by the requests of that page
	files   []string   // static files; the browser may finish with an icon after it has left the page
	changed chan struct{}
}

var cachedForASecond = regexp.MustCompile(`\bmax-age=1\b`)

// newRecorder starts a proxy for an edge.
func newRecorder(t *testing.T, edge string, slow bool) *recorder {
	t.Helper()
	target, err := url.Parse(edge)
	if err != nil {
		t.Fatal(err)
	}
	rec, proxy := &recorder{slow: slow, changed: make(chan struct{})}, httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy.ModifyResponse = func(r *http.Response) error {
		if cachedForASecond.MatchString(r.Header.Get("Cache-Control")) {
			r.Header.Set("Cache-Control", "no-cache") // otherwise a fast visitor would send fewer requests
		}
		return nil
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if slow && strings.HasSuffix(r.URL.Path, "/holds") {
			rec.wait(r.Context(), "POST /.wr/v1/demo/renew", 1)
		}
		if !strings.HasPrefix(r.UserAgent(), "ticketrush-client/") { // not the rush's own checks
			rec.add(r)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(func() { _ = server.Config.Close() }) // server.Close would wait for the stream of an open tab
	rec.url = server.URL
	return rec
}

var resourceID = regexp.MustCompile(`\b(evt|hold|ord|tkt)_[0-9a-f-]{36}|(/sandbox/pay/)[\w-]+`)

// add records a request's method, URL and body, with IDs masked, and the presence of its significant headers.
func (rec *recorder) add(r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	line := strings.TrimSpace(r.Method + " " + r.URL.RequestURI() + " " + describeBody(body))
	for _, name := range []string{"Authorization", "Idempotency-Key", "X-Hold-Token", "X-Order-Token", "Wr-Include"} {
		if r.Header.Get(name) != "" {
			line += " +" + name
		}
	}
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		line += " +gzip"
	}
	line = strings.Replace(line, "?wait_s=10", "", 1) // whether a long poll is needed depends on the machine's speed
	line = resourceID.ReplaceAllString(line, "${1}${2}…")
	rec.mu.Lock()
	defer rec.mu.Unlock()
	switch {
	case strings.Contains(r.URL.Path, "/assets/") || strings.HasSuffix(r.URL.Path, ".css"):
		rec.files = append(rec.files, line)
	case r.Header.Get("Sec-Fetch-Dest") == "document" || len(rec.pages) == 0:
		rec.pages = append(rec.pages, []string{line})
	default:
		rec.pages[len(rec.pages)-1] = append(rec.pages[len(rec.pages)-1], line)
	}
	close(rec.changed)
	rec.changed = make(chan struct{})
}

var personalValue = regexp.MustCompile(`"(key|challenge|signature|name|email)":"[^"]*"`)

// describeBody returns a body with sorted JSON fields, and without the values that differ between visitors.
func describeBody(body []byte) string {
	var fields map[string]any
	if json.Unmarshal(body, &fields) != nil {
		return string(body)
	}
	sorted, _ := json.Marshal(fields)
	return personalValue.ReplaceAllString(strings.ReplaceAll(string(sorted), `\u0026`, "&"), `"$1":…`)
}

// wait reports whether n requests with a prefix were recorded before ctx ended.
func (rec *recorder) wait(ctx context.Context, prefix string, n int) bool {
	for {
		rec.mu.Lock()
		lines, changed := slices.Concat(rec.pages...), rec.changed
		rec.mu.Unlock()
		if len(slices.DeleteFunc(lines, func(l string) bool { return !strings.HasPrefix(l, prefix) })) >= n {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

func (rec *recorder) await(t *testing.T, prefix string, n int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second+stepTimeout) // the first renewal is due after 90 s
	defer cancel()
	if !rec.wait(ctx, prefix, n) {
		t.Fatalf("fewer than %d requests %q in\n%s", n, prefix, rec.transcript())
	}
}

// polled matches the requests that a page repeats on a timer, so that their number depends on the machine's speed.
var polled = regexp.MustCompile(`^GET (/\.wr/v1/demo/frontier|/v1/orders/ord…|/v1/events/arena(/availability)?) |` +
	`^POST /\.wr/v1/demo/claim \{"challenge"`)

// transcript lists the pages in order, each with its requests and their counts, followed by the static files.
func (rec *recorder) transcript() string {
	rec.mu.Lock()
	defer rec.mu.Unlock()
	var out strings.Builder
	for _, page := range append(slices.Clone(rec.pages), append([]string{"files"}, rec.files...)) {
		fmt.Fprintln(&out, page[0])
		counts := map[string]int{}
		for _, line := range page[1:] {
			counts[line]++
		}
		if !rec.slow && strings.HasPrefix(page[0], "GET /buy/") {
			// Without a queue, the waiting page polls only if it joined just before the frontier moved.
			delete(counts, "GET /.wr/v1/demo/frontier +gzip")
		}
		for _, line := range slices.Sorted(maps.Keys(counts)) {
			if polled.MatchString(line) {
				fmt.Fprintf(&out, "  1+ %s\n", line)
			} else {
				fmt.Fprintf(&out, "  %d  %s\n", counts[line], line)
			}
		}
	}
	return out.String()
}
