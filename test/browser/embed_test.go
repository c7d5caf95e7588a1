//go:build browser

package browser

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

const embeddingPage = `<!doctype html>
<html lang="en"><meta name="viewport" content="width=device-width"><title>Own shop</title>
<link rel="stylesheet" href="/page.css">
<script type="module" src="%s/v1/embed/map.js"></script>
<main><h1>Own shop</h1>
<ticketrush-map id="first" event="club" max="3"></ticketrush-map>
<ticketrush-map id="second" event="club"></ticketrush-map>
<ticketrush-map id="arena" event="arena"></ticketrush-map>
</main></html>`

// embeddingStyles would hide the map if they reached into the element.
const embeddingStyles = `main { display: grid; gap: 1rem;
	grid-template-columns: repeat(auto-fit, minmax(min(24rem, 100%), 1fr)); }
h1 { grid-column: 1 / -1; }
svg, button, .map { display: none !important; }`

// embeddingHelpers records change events, streams, and the listeners that the element adds to the window and the
// document.
const embeddingHelpers = `
	window.changes = [];
	document.addEventListener('change', (e) => changes.push([e.target.id, e.detail.items]));
	window.streams = [];
	window.EventSource = class extends EventSource { constructor(url) { super(url); streams.push(this); } };
	window.signals = [];
	for (const target of [window, document]) {
		const add = target.addEventListener.bind(target);
		target.addEventListener = (type, listener, options) => {
			if (new Error().stack.includes('/v1/embed/map.js')) signals.push(options?.signal);
			add(type, listener, options);
		};
	}
	window.inside = (id, selector) => document.getElementById(id).shadowRoot.querySelector(selector);`

// serveEmbeddingPage serves a page with a strict content security policy. api points to the edge's URL.
func serveEmbeddingPage(t *testing.T, api *string) string {
	t.Helper()
	return serveSite(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/page.css" {
			w.Header().Set("Content-Type", "text/css")
			_, _ = io.WriteString(w, embeddingStyles)
			return
		}
		// axe-core fetches the page's own style sheet.
		w.Header().Set("Content-Security-Policy", fmt.Sprintf("default-src 'none'; style-src 'self'; img-src 'self'; "+
			"script-src %[1]s; connect-src 'self' %[1]s; require-trusted-types-for 'script'", *api))
		fmt.Fprintf(w, embeddingPage, *api)
	}))
}

// startDemoFor starts a demo whose edge allows origin, with an event "club" behind the waiting room.
func startDemoFor(t *testing.T, origin string) demoInfo {
	t.Helper()
	shipped, err := os.ReadFile("../../Caddyfile")
	if err != nil {
		t.Fatal(err)
	}
	caddyfile := substitute(t, string(shipped), "{$ROOM_OPTIONS}", "origins "+origin,
		"/sandbox/*\n\tstockd @stockd", "/sandbox/*\n\tstockd @stockd {\n\t\torigins "+origin+"\n\t}")
	demo := startDemo(t, "--nodes", "2", "--no-mail", "--caddyfile", writeFile(t, t.TempDir(), "Caddyfile", caddyfile))
	demo.callAsOperator(t, "POST", "/v1/events", fmt.Sprintf(`{"slug": "club", "name": "Club night",
		"venue": "The Club", "currency": "EUR", "open": true, "room": "demo", "chart": %q, "starts_at": %q,
		"types": ["adult", "child"], "prices": [
			{"category": "Front", "type": "adult", "face": 5000},
			{"category": "Front", "type": "child", "face": 2000},
			{"category": "Back", "type": "adult", "face": 3000},
			{"category": "Floor", "type": "adult", "face": 1500}]}`,
		demo.uploadChart(t, clubChart()), time.Now().UTC().AddDate(0, 1, 0).Format(time.RFC3339)))
	return demo
}

// clickInside clicks an element in the shadow root of a map with the mouse.
func (f *fan) clickInside(id, selector string) {
	f.t.Helper()
	element := fmt.Sprintf("inside(%q, %q)", id, selector)
	f.until("find "+selector, element+" !== null")
	f.awaitPaint()
	at := eval[screenPoint](f, `(() => { const e = `+element+`; e.scrollIntoView({block: 'nearest'});
		const box = e.getBoundingClientRect(); return {X: box.x + box.width / 2, Y: box.y + box.height / 2}; })()`)
	f.do("click "+selector, chromedp.MouseClickXY(at.X, at.Y))
}

// expectItems checks the items property of a map, and the detail of its last change event.
func (f *fan) expectItems(id, items string) {
	f.t.Helper()
	f.until("have selected "+items, fmt.Sprintf(`[document.getElementById(%[1]q).items,
		changes.findLast(([id]) => id === %[1]q)[1]].every((items) => JSON.stringify(items) === %[2]q)`, id, items))
}

func (f *fan) expectInside(id, selector, words string) {
	f.t.Helper()
	f.until(fmt.Sprintf("read %q in %s", words, id),
		fmt.Sprintf(`inside(%q, %q).textContent.includes(%q)`, id, selector, words))
}

// holdSelection joins the room, claims a pass and holds the first map's selection, all from the page's origin.
func (f *fan) holdSelection(api string) {
	f.t.Helper()
	result := eval[struct {
		WithoutPass, WithCookies, Replayed string
		Status                             int
		Hold                               struct{ Items []json.RawMessage }
	}](f, fmt.Sprintf(`(async () => {
		const post = (path, body, headers, credentials) => fetch(%q + path,
			{method: 'POST', credentials, body: JSON.stringify(body),
				headers: {'Content-Type': 'application/json', ...headers}});
		const {place} = await (await post('/.wr/v1/demo/join', {})).json();
		let pass;
		const waiting = {Authorization: 'WaitingRoom ' + place};
		while (!pass) ({pass} = await (await post('/.wr/v1/demo/claim', {}, waiting)).json());
		const map = document.getElementById('first');
		map.disabled = true;
		const key = {'Idempotency-Key': crypto.randomUUID()};
		const hold = (headers, credentials) =>
			post('/v1/events/club/holds', {items: map.items}, {...key, ...headers}, credentials);
		const admitted = {Authorization: 'WaitingRoom ' + pass};
		const WithoutPass = (await (await hold()).json()).type;
		const WithCookies = await hold(admitted, 'include').catch((e) => e.name);
		const held = await hold(admitted);
		return {WithoutPass, WithCookies, Status: held.status, Hold: await held.json(),
			Replayed: held.headers.get('Idempotency-Replayed') + ' '
				+ (await hold(admitted)).headers.get('Idempotency-Replayed')};
	})()`, api))
	if result.WithoutPass != "/problems/admission-required" || result.WithCookies != "TypeError" ||
		result.Status != http.StatusCreated || len(result.Hold.Items) != 3 || result.Replayed != "null true" {
		f.t.Fatalf("holding the selection: %+v", result)
	}
}

func TestEmbeddedMap(t *testing.T) {
	var api string
	origin, unlisted := serveEmbeddingPage(t, &api), serveEmbeddingPage(t, &api)
	demo := startDemoFor(t, origin)
	api = demo.Site
	chromium := startChromium(t)
	f := newFan(t, chromium, "embedder", 1400)
	f.do("open the page", injectScript(embeddingHelpers), chromedp.Navigate(origin))
	f.until("see three live maps", `streams.filter((s) => s.readyState === EventSource.OPEN).length === 3`)
	f.expectInside("first", ".jump select", "Left-hand <b>box</b>")

	// The first map gets a seat by keyboard, another by mouse, and a unit of the area.
	eval[any](f, `inside('first', '[data-section="L-1"]').focus()`)
	f.do("choose by keyboard", chromedp.KeyEvent(kb.Enter), chromedp.KeyEvent(kb.ArrowRight), chromedp.KeyEvent(" "))
	f.expectItems("first", `[{"seat":"L-1-A-2","type":"adult"}]`)
	f.clickInside("first", `[data-seat="L-1-A-3"]`)
	eval[any](f, `inside('first', '.rows select').focus()`)
	f.do("choose the ticket type", chromedp.KeyEvent(kb.ArrowDown))
	f.clickInside("first", `[aria-label="Dance floor: one more"]`)
	const selection = `[{"seat":"L-1-A-2","type":"child"},{"seat":"L-1-A-3","type":"adult"},` +
		`{"area":"PIT","quantity":1,"type":"adult"}]`
	f.expectItems("first", selection)
	f.clickInside("first", `[data-seat="L-1-A-4"]`)
	f.expectInside("first", ".frame", "You can buy up to 3 tickets.")

	// The second map has its own selection, and loses the seat that the first one holds.
	f.clickInside("second", `[data-seat="L-1-A-3"]`)
	f.clickInside("second", `[data-seat="L-1-A-4"]`)
	f.expectItems("second", `[{"seat":"L-1-A-3","type":"adult"},{"seat":"L-1-A-4","type":"adult"}]`)
	f.holdSelection(api)
	f.expectItems("second", `[{"seat":"L-1-A-4","type":"adult"}]`)
	f.expectInside("second", ".frame", "Taken: Section L-1, Left-hand <b>box</b>, row A, seat 3")
	f.expectInside("first", ".frame", "49 left (1 on hold)")
	f.expectItems("first", selection)
	f.checkConsoleAllows("credentials")
	f.auditScreens("embedded maps")

	eval[any](f, `void (document.getElementById('first').disabled = false)`)
	f.expectItems("first", `[{"area":"PIT","quantity":1,"type":"adult"}]`)
	f.checkRemoval()

	stranger := newFan(t, chromium, "stranger", 0)
	stranger.do("open an unlisted origin", chromedp.Navigate(unlisted))
	availability := api + "/v1/events/club/availability"
	if eval[bool](stranger, fmt.Sprintf(`fetch(%q).then(() => true, () => false)`, availability)) {
		t.Error("an unlisted origin can read the availability")
	}
}

// checkRemoval moves a map, gives one an unknown event, and removes all of them.
func (f *fan) checkRemoval() {
	f.t.Helper()
	eval[any](f, `document.querySelector('main').append(document.getElementById('second'))`)
	f.expectInside("second", ".frame", "row A, seat 4")
	eval[any](f, `document.getElementById('first').setAttribute('event', '../no such event')`)
	f.expectInside("first", "[role=alert]", "We couldn’t load the map.")
	f.expectItems("first", `[]`)
	eval[any](f, `document.querySelector('main').replaceChildren()`)
	f.until("see all streams closed", `streams.every((s) => s.readyState === EventSource.CLOSED)`)
	removed := eval[[]bool](f, `signals.map((signal) => Boolean(signal?.aborted))`)
	if len(removed) == 0 || slices.Contains(removed, false) {
		f.t.Errorf("listeners remain on the window or the document: %v", removed)
	}
	f.checkConsole("after the removal")
}

// checkConsoleAllows is checkConsole, except that it ignores the errors that contain words.
func (f *fan) checkConsoleAllows(words string) {
	f.t.Helper()
	f.mu.Lock()
	f.consoleErrors = slices.DeleteFunc(f.consoleErrors,
		func(text string) bool { return strings.Contains(text, words) })
	f.mu.Unlock()
	f.checkConsole("apart from " + words)
}
