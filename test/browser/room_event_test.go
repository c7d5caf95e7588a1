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
)

const northernLights = `about "Northern Lights" {
	venue "Harbour Arena"
	starts 2027-02-18T19:00:00Z
	zone Europe/Berlin
}`

// option presses a button of the waiting room, and first opens "Options" if the button is in there.
func option(selector string) step {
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

// roomAudited is audited, and allows one main button on the page or in its open dialog.
func (f *fan) roomAudited(what string) {
	f.t.Helper()
	f.audited(what)
	if main := ask[[]string](f, `[...(document.querySelector('dialog[open]') ?? document).querySelectorAll('.primary')]
		.filter((e) => e.checkVisibility()).map((e) => e.textContent)`); len(main) > 1 {
		f.t.Errorf("%s, %s: the main buttons are %q", f.name, what, main)
	}
}

// TestRoomSaysWhatFansWaitFor has a slow line in front of a house with free slots.
func TestRoomSaysWhatFansWaitFor(t *testing.T) {
	e := startEdge(t, northernLights, fewLeft)
	e.visitor().enter()
	e.change("rate", `{"rate":0.01}`)
	chromium := startChromium(t)
	ada, ben, cleo := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Ben", 390), newFan(t, chromium, "Cleo", 320)
	ada.do("come", chromedp.Navigate(e.url+"/buy/"))
	ada.says("#heading", "You’re next")
	ada.do("wait", seen("#reference"))
	// With free slots "next" lasts only a moment, so the page is handed those documents.
	for doc, want := range map[string]string{
		"inside: 600": "as soon as someone leaves", "": "Any second now.", "stock: {left: 0}": "a few at a time",
		"rate: 0.01": "a few at a time",
	} {
		if got := ask[string](ada, `import(document.querySelector('link[href$="view.js"]').href).then((view) => {
			view.show('next', {ahead: 0, wait: 0, asks: false, doc: {inside: 7, max_active: 600, rate: 4, `+doc+`}});
			return document.querySelector('#lead').textContent; })`); !strings.Contains(got, want) {
			t.Errorf("next in line, with %q: %s", doc, got)
		}
	}
	const buttons = `[...document.querySelectorAll('main button')].filter((e) => e.checkVisibility())
		.map((e) => e.id + (e.matches('.primary') ? '!' : '')).join()`
	if got := ask[string](ada, buttons); got != "notify!,have" {
		t.Errorf("a laptop has the buttons %s", got)
	}

	for range 20 {
		e.visitor().join()
	}
	e.change("rate", `{"max_active":600}`)
	e.until("the house has free slots", func() bool {
		v := e.visitor()
		v.try("GET", "/.wr/v1/demo/frontier", "")
		return strings.Contains(string(v.text), `"max_active":600`)
	})
	ben.uses(look{Width: 390, Height: 844, Scale: 1, Scheme: "light", Touch: true})
	ben.do("come", chromedp.Navigate(e.url+"/buy/"), seen("#around"))
	ben.says("#event", "Northern LightsThursday, 18 February 2027 at 20:00 CETHarbour Arena")
	ben.says("#valid", "at least 24 hours")
	ben.until("read the tab", `/^\d+ ahead · Northern Lights$/.test(document.title)`)
	ben.until("read a time of day in half an hour", `[20, 25, 30, 35, 40].some((minutes) => 'around ' +
		new Date(Math.ceil((Date.now() + minutes * 6e4) / 3e5) * 3e5).toLocaleTimeString('en', {timeStyle: 'short'}) ===
		document.querySelector('#around').textContent)`)
	if got := ask[string](ben, buttons); got != "sound!,have" {
		t.Errorf("a phone has the buttons %s", got)
	}
	ben.roomAudited("an event")
	ben.do("open the options", option("#ask"))
	ben.roomAudited("the options")
	ben.do("read Arabic", speaks("ar"), chromedp.Reload(), seen("#around"))
	ben.roomAudited("an event in Arabic")

	cleo.scriptless = true
	cleo.do("come", withoutJavaScript(), speaks("de"), chromedp.Navigate(e.url+"/buy/?refresh=0"))
	cleo.says("#event", "Donnerstag, 18. Februar 2027 um 20:00 CET")
	cleo.says("title", " vor Ihnen · Northern Lights")
	cleo.roomAudited("an event without JavaScript")
}

// TestRoomWithReleasedBrandFolders uses the page of the first release as a brand's: whole, and file by file. The
// archive is `git archive df72658:caddymodule/page static locales`.
func TestRoomWithReleasedBrandFolders(t *testing.T) {
	released, err := zip.OpenReader("testdata/released-page.zip")
	if err != nil {
		t.Fatal(err)
	}
	defer released.Close()
	chromium := startChromium(t)
	for _, pattern := range strings.Fields("* *.js *.json page.html page.css page.js view.js line.js alerts.js " +
		"handover.js key.js proof.js") {
		t.Run(pattern, func(t *testing.T) {
			e := startEdge(t, northernLights+"\npage "+brandFolder(t, released, "*/"+pattern), fewLeft)
			inside := e.visitor()
			inside.enter()
			ada := newFan(t, chromium, "Ada", 390)
			ada.do("come", chromedp.Navigate(e.url+"/buy/"), seen("#reference"))
			ada.says("#heading", "re next")
			ada.says("title", "Northern Lights")
			ada.until("read whole texts", `!/undefined|[{}]/.test(document.title + document.body.innerText)`)
			ada.do("use the options", option("#sound"), option("#ask"), option("#other"), seen(".hand-code"),
				chromedp.KeyEvent(kb.Escape), notSeen("#trouble"))
			ada.sane("a brand's page")
			inside.leave()
			ada.do("enter", click("#enter"))
			ada.until("be in the shop", `document.title === 'Shop'`)
			ada.quiet("a brand's page")
		})
	}
}

// brandFolder returns a directory with those files of a page that match the pattern.
func brandFolder(t *testing.T, page fs.FS, pattern string) string {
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

// TestRoomFollowsTheEventOfStockd: the demo's Caddyfile says nothing of name, date or venue.
func TestRoomFollowsTheEventOfStockd(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	e := &edge{t: t, url: demo.Site}
	shows := func(words string) {
		e.until("the room's page says "+words, func() bool {
			v := e.visitor()
			v.try("GET", "/.wr/v1/demo/page", "")
			return strings.Contains(string(v.text), words)
		})
	}
	shows("Northern Lights")
	demo.stockd(t, "event", "change", "arena", "--name", "Southern Cross", "--venue", "Quay Hall")
	shows("Southern Cross")
	shows("Quay Hall")
	demo.ops(t, "POST", "/v1/events/arena/postponement", `{"starts_at":"2035-07-06T18:00:00Z"}`)
	shows("Friday, 6 July 2035 at 20:00 CEST")
}

// TestRoomBeforeTheSale looks at the states that the walk from the lobby to the shop has little time for.
func TestRoomBeforeTheSale(t *testing.T) {
	chromium := startChromium(t)
	opens := "\nopens " + time.Now().Add(50*time.Hour).Format(time.RFC3339)
	for heading, lobby := range map[string]string{"The line isn’t open yet": "\nlobby 1h", "The sale opens soon": ""} {
		e := startEdge(t, northernLights+opens+lobby, fewLeft)
		ada := newFan(t, chromium, "Ada", 0)
		ada.do("come early", chromedp.Navigate(e.url+"/buy/"), seen("#live"))
		ada.says("title", heading+" · Northern Lights")
		ada.says("#ahead", "2 days ")
		ada.roomAudited(heading)
		cleo := newFan(t, chromium, "Cleo", 0)
		cleo.scriptless = true
		cleo.do("come early", withoutJavaScript(), chromedp.Navigate(e.url+"/buy/?refresh=0"))
		cleo.roomAudited(heading + " without JavaScript")
		if lobby != "" {
			continue
		}
		cleo.do("join", click(`form[action$="/join"] button`))
		cleo.says("#wait", "You’re in")
		cleo.roomAudited("the lobby without JavaScript")
		// The draw takes five seconds, so the browser changes the room's answer.
		ada.do("see the draw", changesAnswers("/frontier", `doc.state = 'drawing'`), chromedp.Reload())
		ada.says("#heading", "being drawn")
		ada.roomAudited("the draw")
	}
}
