//go:build browser

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// blockFiles makes requests for the named files fail. Without names, it unblocks all.
func blockFiles(names ...string) step {
	var blocked []*network.BlockPattern
	for _, name := range names {
		blocked = append(blocked, &network.BlockPattern{URLPattern: "*://*:*/*/" + name, Block: true})
	}
	return command(network.SetBlockedURLs, network.SetBlockedURLsParams{URLPatterns: blocked})
}

// TestRoomFallsBackWhenModuleFails blocks the bundle, and each module that replaces it in turn. The page must fall
// back to its no-script version and still admit the visitor automatically.
func TestRoomFallsBackWhenModuleFails(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	// no auto-refresh, which would interrupt the audit
	still := newFan(t, chromium, "without page.js, standing still", 320)
	still.do("open the page", blockFiles(bundle, "page.js"), chromedp.Navigate(e.url+"/buy/?refresh=0"),
		visible("a.primary"))
	still.auditScreens("a page that lost a module")
	var all []*fan
	for _, module := range []string{"page.js", "view.js", "line.js", "alerts.js", "proof.js", "key.js", "text.en.js"} {
		f := newFan(t, chromium, "without "+module, 320)
		f.do("open the page", blockFiles(bundle, module), chromedp.Navigate(e.url+"/buy/"))
		all = append(all, f)
	}
	for _, f := range all {
		f.until("see how the page goes on", `document.body.innerText.includes('This page refreshes every')`)
		f.until("have a button", `document.querySelector('a.primary').checkVisibility()`)
	}
	e.runActionWith("rate", `{"max_active":50,"reason":"a test"}`)
	for _, f := range all {
		f.until("be in the shop", `document.title === 'Shop'`)
	}
}

// TestRoomRecoversFromFailedModule checks that a lobby page with a failed module shows a join button, and joins
// automatically after a reload that succeeds.
func TestRoomRecoversFromFailedModule(t *testing.T) {
	e := startEdge(t, "opens "+time.Now().Add(time.Hour).UTC().Format(time.RFC3339), fewLeft)
	chromium := startChromium(t)
	ada, ben := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Ben", 320)
	for _, f := range []*fan{ada, ben} {
		f.do("open the page", blockFiles(bundle, "line.js"), chromedp.Navigate(e.url+"/buy/"),
			visible(`form[action$="/join"] button`))
		f.auditScreens("a lobby that lost a module")
	}
	ada.do("join", click(`form[action$="/join"] button`))
	ada.expectText("#wait", "You’re in")
	ben.do("have a better connection", blockFiles(), chromedp.Reload())
	ben.expectText("#wait", "You’re in")
	ben.until("see the page as it should be",
		`!document.querySelector('form[action$="/join"]') && !document.querySelector('#actions').hidden`)
}

// TestRoomInAnOldBrowser runs the page without the dialog element and other APIs added after 2021.
func TestRoomInAnOldBrowser(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	ada := newFan(t, startChromium(t), "Ada", 320)
	const old = `for (const does of ['showModal', 'close']) delete HTMLDialogElement.prototype[does];
		delete window.HTMLDialogElement;
		for (const kind of [Array, String]) delete kind.prototype.at;
		delete Array.prototype.findLast; delete Object.hasOwn; delete window.structuredClone; delete AbortSignal.timeout;`
	ada.do("open the page", injectScript(old), chromedp.Navigate(e.url+"/buy/"))
	ada.until("have a reference", `document.querySelector('#code').textContent.length === 9`)
	ada.do("ask for a code", clickOption("#other"), visible(".hand-code"))
	ada.auditScreens("a code in an old browser")
	ada.do("close it", chromedp.KeyEvent(kb.Escape))
	ada.until("see it closed", `!document.querySelector('#hand-box') && document.activeElement.id === 'other'`)
	ada.do("think about leaving", clickOption("#leave"), visible("#leave-dialog"),
		click(`#leave-dialog button[value="no"]`),
		hidden("#leave-dialog"))
	ada.expectText("#heading", "You’re next")
	ada.do("leave", clickOption("#leave"), visible("#leave-dialog"), click(`#leave-dialog button[value="yes"]`))
	ada.expectText("#heading", "You’ve left the line")
	ada.checkConsole("an old browser")
}

// TestRoomReloadsAfterPageUpdate checks that an open page never loads modules of a newer version. It reloads instead
// when it needs one, also for a handover link.
func TestRoomReloadsAfterPageUpdate(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	ada, ben := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Ben", 0)
	for _, f := range []*fan{ada, ben} {
		f.do("open the page", chromedp.Navigate(e.url+"/buy/"))
		f.until("have a reference", `document.querySelector('#code').textContent.length === 9`)
	}
	place := eval[string](ada, `document.querySelector('#code').textContent`)
	e.overridePageFile("brand.css", ":root { --radius: 7px; }")
	const fresh = `getComputedStyle(document.documentElement).getPropertyValue('--radius') === '7px'`
	ada.do("want a code", clickOption("#other"))
	ada.until("have the new page", fresh)
	ada.until("have the same place", `document.querySelector('#code').textContent === '`+place+`'`)
	ada.do("get a code", clickOption("#other"), visible(".hand-code"))
	ben.do("follow a link", chromedp.Navigate(e.url+"/buy/#place=ABCDE-FGHJK"))
	ben.until("have the new page", fresh)
	ben.until("see the code", `document.querySelector('#hand-in')?.value === 'ABCDE-FGHJK' && location.hash === ''`)
	ada.checkConsole("another page")
	ben.checkConsole("another page")
}
