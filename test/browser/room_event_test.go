//go:build browser

package browser

import (
	"archive/zip"
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"ticketrush/internal/testkit"
)

const northernLights = `about "Northern Lights" {
	venue "Harbour Arena"
	starts 2027-02-18T19:00:00Z
	zone Europe/Berlin
}`

// clickOption clicks a button of the waiting page, first expanding "Options" if that contains it.
func clickOption(selector string) step {
	return chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		closed, err := chromedp.Run(ctx,
			chromedp.Evaluate[bool](`document.querySelector('#options:not([open]) `+selector+`') !== null`))
		if err == nil && closed {
			err = chromedp.Do(ctx, click("#options summary"))
		}
		if err != nil {
			return err
		}
		return chromedp.Do(ctx, click(selector))
	})
}

// auditRoomPage runs auditScreens, and checks that the page or its open dialog has at most one primary button.
func (f *fan) auditRoomPage(what string) {
	f.t.Helper()
	f.auditScreens(what)
	if main := eval[[]string](f, `[...(document.querySelector('dialog[open]') ?? document).querySelectorAll('.primary')]
		.filter((e) => e.checkVisibility()).map((e) => e.textContent)`); len(main) > 1 {
		f.t.Errorf("%s, %s: the main buttons are %q", f.name, what, main)
	}
}

// TestRoomShowsEventAndEstimate checks the event details and wait estimate in a slow queue while the room has free
// slots.
func TestRoomShowsEventAndEstimate(t *testing.T) {
	e := startEdge(t, northernLights, fewLeft)
	e.visitor().enter()
	e.runActionWith("rate", `{"rate":0.01}`)
	chromium := startChromium(t)
	ada, ben, cleo := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Ben", 390), newFan(t, chromium, "Cleo", 320)
	ada.do("open the page", chromedp.Navigate(e.url+"/buy/"))
	ada.expectText("#heading", "You’re next")
	ada.do("wait", visible("#reference"))
	// With free slots the state "next" is brief, so render it directly from these documents.
	for doc, want := range map[string]string{
		"inside: 600": "as soon as someone leaves", "": "Any second now.", "stock: {left: 0}": "a few at a time",
		"rate: 0.01": "a few at a time",
	} {
		if got := eval[string](ada, importModule("view.js")+`.then((view) => {
			view.show('next', {ahead: 0, wait: 0, asks: false, doc: {inside: 7, max_active: 600, rate: 4, `+doc+`}});
			return document.querySelector('#lead').textContent; })`); !strings.Contains(got, want) {
			t.Errorf("next in line, with %q: %s", doc, got)
		}
	}
	const buttons = `[...document.querySelectorAll('main button')].filter((e) => e.checkVisibility())
		.map((e) => e.id + (e.matches('.primary') ? '!' : '')).join()`
	if got := eval[string](ada, buttons); got != "notify!,have" {
		t.Errorf("a laptop has the buttons %s", got)
	}

	for range 20 {
		e.visitor().join()
	}
	e.runActionWith("rate", `{"max_active":600}`)
	e.until("the room has free slots", func() bool {
		v := e.visitor()
		v.send("GET", "/.wr/v1/demo/frontier", "")
		return strings.Contains(string(v.body), `"max_active":600`)
	})
	ben.setScreen(screenProfile{Width: 390, Height: 844, Scale: 1, Scheme: "light", Touch: true})
	ben.do("open the page", chromedp.Navigate(e.url+"/buy/"), visible("#around"))
	ben.expectText("#event", "Northern LightsThursday, 18 February 2027 at 20:00 CETHarbour Arena")
	ben.expectText("#valid", "at least 24 hours")
	ben.until("read the tab", `/^\d+ ahead · Northern Lights$/.test(document.title)`)
	ben.until("read a time of day in half an hour", `[20, 25, 30, 35, 40].some((minutes) => 'around ' +
		new Date(Math.ceil((Date.now() + minutes * 6e4) / 3e5) * 3e5).toLocaleTimeString('en', {timeStyle: 'short'}) ===
		document.querySelector('#around').textContent)`)
	if got := eval[string](ben, buttons); got != "sound!,have" {
		t.Errorf("a phone has the buttons %s", got)
	}
	ben.auditRoomPage("an event")
	ben.do("open the options", clickOption("#ask"))
	ben.auditRoomPage("the options")
	ben.do("read Arabic", acceptLanguage("ar"), chromedp.Reload(), visible("#around"))
	ben.auditRoomPage("an event in Arabic")

	cleo.scriptless = true
	cleo.do("open the page", withoutJavaScript(), acceptLanguage("de"), chromedp.Navigate(e.url+"/buy/?refresh=0"))
	cleo.expectText("#event", "Donnerstag, 18. Februar 2027 um 20:00 CET")
	cleo.expectText("title", " vor Ihnen · Northern Lights")
	cleo.auditRoomPage("an event without JavaScript")
}

// TestRoomWithReleasedPageOverrides uses the first release's waiting page as an operator's override, both whole and
// file by file. The archive is `git archive df72658:caddymodule/page static locales`.
func TestRoomWithReleasedPageOverrides(t *testing.T) {
	checkPageOverrides(t, "testdata/released-page.zip", ".")
}

// TestRoomWithLastReleasePageOverrides does the same with the last release's page.
func TestRoomWithLastReleasePageOverrides(t *testing.T) {
	checkPageOverrides(t, testkit.Released(t, testkit.LastRelease, "source"), "caddymodule/page")
}

// TestRoomWithSchema31PageOverrides does the same with the page of the release between those two.
func TestRoomWithSchema31PageOverrides(t *testing.T) {
	checkPageOverrides(t, testkit.Released(t, testkit.ReleaseOfSchema31, "source"), "caddymodule/page")
}

// checkPageOverrides takes a visitor through rooms that use the page in a directory of a zip archive.
func checkPageOverrides(t *testing.T, archive, dir string) {
	files, err := zip.OpenReader(archive)
	if err != nil {
		t.Fatal(err)
	}
	defer files.Close()
	released, err := fs.Sub(files, dir)
	if err != nil {
		t.Fatal(err)
	}
	chromium := startChromium(t)
	for _, pattern := range strings.Fields("* *.js *.json page.html page.css page.js view.js line.js alerts.js " +
		"handover.js key.js proof.js") {
		t.Run(pattern, func(t *testing.T) {
			e := startEdge(t, northernLights+"\npage "+themeDir(t, released, "*/"+pattern), fewLeft)
			inside := e.visitor()
			inside.enter()
			ada := newFan(t, chromium, "Ada", 390)
			ada.do("open the page", chromedp.Navigate(e.url+"/buy/"), visible("#reference"))
			ada.expectText("#heading", "re next")
			ada.expectText("title", "Northern Lights")
			ada.until("read whole texts", `!/undefined|[{}]/.test(document.title + document.body.innerText)`)
			ada.do("use the options", clickOption("#sound"), clickOption("#ask"), clickOption("#other"), visible(".hand-code"),
				chromedp.KeyEvent(kb.Escape), hidden("#trouble"))
			ada.checkPage("a brand's page")
			inside.leave()
			ada.do("enter", click("#enter"))
			ada.until("be in the shop", `document.title === 'Shop'`)
			ada.checkConsole("a brand's page")
		})
	}
}

// themeDir copies the page's files that match pattern to a temporary directory and returns its path.
func themeDir(t *testing.T, page fs.FS, pattern string) string {
	t.Helper()
	dir := t.TempDir()
	names, _ := fs.Glob(page, pattern)
	if err := os.Mkdir(filepath.Join(dir, "locales"), 0o700); err != nil || len(names) == 0 {
		t.Fatalf("%d files match %s: %v", len(names), pattern, err)
	}
	for _, name := range names {
		text, err := fs.ReadFile(page, name)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, strings.TrimPrefix(name, "static/")), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// TestRoomFollowsTheEventOfStockd checks that the waiting page takes the event's name, date and venue from stockd when
// the Caddyfile omits them.
func TestRoomFollowsTheEventOfStockd(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	e := &edge{t: t, url: demo.Site}
	shows := func(words string) {
		e.until("the room's page says "+words, func() bool {
			v := e.visitor()
			v.send("GET", "/.wr/v1/demo/page", "")
			return strings.Contains(string(v.body), words)
		})
	}
	shows("Northern Lights")
	demo.runStockd(t, "event", "change", "arena", "--name", "Southern Cross", "--venue", "Quay Hall")
	shows("Southern Cross")
	shows("Quay Hall")
	demo.callAsOperator(t, "POST", "/v1/events/arena/postponement", `{"starts_at":"2035-07-06T18:00:00Z"}`)
	shows("Friday, 6 July 2035 at 20:00 CEST")
}

// TestRoomBeforeTheSale audits the states before the sale, which pass too quickly in TestRoomFromTheLobbyToTheShop.
func TestRoomBeforeTheSale(t *testing.T) {
	chromium := startChromium(t)
	opens := "\nopens " + time.Now().Add(50*time.Hour).Format(time.RFC3339)
	for heading, lobby := range map[string]string{"The line isn’t open yet": "\nlobby 1h", "The sale opens soon": ""} {
		e := startEdge(t, northernLights+opens+lobby, fewLeft)
		ada := newFan(t, chromium, "Ada", 0)
		ada.do("arrive before the sale", chromedp.Navigate(e.url+"/buy/"), visible("#live"))
		ada.expectText("title", heading+" · Northern Lights")
		ada.expectText("#ahead", "2 days ")
		ada.auditRoomPage(heading)
		cleo := newFan(t, chromium, "Cleo", 0)
		cleo.scriptless = true
		cleo.do("arrive before the sale", withoutJavaScript(), chromedp.Navigate(e.url+"/buy/?refresh=0"))
		cleo.auditRoomPage(heading + " without JavaScript")
		if lobby != "" {
			continue
		}
		cleo.do("join", click(`form[action$="/join"] button`))
		cleo.expectText("#wait", "You’re in")
		cleo.auditRoomPage("the lobby without JavaScript")
		// The draw lasts only five seconds, so patch the room's response instead.
		ada.do("see the draw", patchResponses("/join", `delete doc.frontier`),
			patchResponses("/frontier", `doc.state = 'drawing'`), chromedp.Reload())
		ada.expectText("#heading", "being drawn")
		ada.auditRoomPage("the draw")
	}
}
