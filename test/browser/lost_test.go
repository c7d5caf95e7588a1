//go:build browser

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// loses has the browser not get a file of the page; without a name it gets all again.
func loses(names ...string) step {
	var blocked []*network.BlockPattern
	for _, name := range names {
		blocked = append(blocked, &network.BlockPattern{URLPattern: "*://*:*/*/" + name, Block: true})
	}
	return command(network.SetBlockedURLs, network.SetBlockedURLsParams{URLPatterns: blocked})
}

// TestRoomWithoutOneOfItsModules: whichever is lost on its way, the visitor sees the page that works without scripts,
// and comes in without doing anything.
func TestRoomWithoutOneOfItsModules(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	still := newFan(t, chromium, "without page.js, standing still", 320) // so that no reload ends the look at it
	still.do("come", loses("page.js"), chromedp.Navigate(e.url+"/buy/?refresh=0"), seen("a.primary"))
	still.audited("a page that lost a module")
	var all []*fan
	for _, module := range []string{"page.js", "view.js", "line.js", "alerts.js", "proof.js", "key.js", "text.en.js"} {
		f := newFan(t, chromium, "without "+module, 320)
		f.do("come", loses(module), chromedp.Navigate(e.url+"/buy/"))
		all = append(all, f)
	}
	for _, f := range all {
		f.until("see how the page goes on", `document.body.innerText.includes('This page refreshes every')`)
		f.until("have a button", `document.querySelector('a.primary').checkVisibility()`)
	}
	e.change("rate", `{"max_active":50,"reason":"a test"}`)
	for _, f := range all {
		f.until("be in the shop", `document.title === 'Shop'`)
	}
}

// TestRoomFindsItsModulesAgain: in the lobby a page that lost a module has the button to join. It loads itself
// again, and joins by itself once everything is there.
func TestRoomFindsItsModulesAgain(t *testing.T) {
	e := startEdge(t, "opens "+time.Now().Add(time.Hour).UTC().Format(time.RFC3339), fewLeft)
	chromium := startChromium(t)
	ada, ben := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Ben", 320)
	for _, f := range []*fan{ada, ben} {
		f.do("come", loses("line.js"), chromedp.Navigate(e.url+"/buy/"), seen(`form[action$="/join"] button`))
		f.audited("a lobby that lost a module")
	}
	ada.do("join", click(`form[action$="/join"] button`))
	ada.says("#wait", "You’re in")
	ben.do("have a better connection", loses(), chromedp.Reload())
	ben.says("#wait", "You’re in")
	ben.until("see the page as it should be",
		`!document.querySelector('form[action$="/join"]') && !document.querySelector('#actions').hidden`)
}

// TestRoomInAnOldBrowser has none of what came after 2021: dialogs and the newer functions.
func TestRoomInAnOldBrowser(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	ada := newFan(t, startChromium(t), "Ada", 320)
	const old = `for (const does of ['showModal', 'close']) delete HTMLDialogElement.prototype[does];
		delete window.HTMLDialogElement;
		for (const kind of [Array, String]) delete kind.prototype.at;
		delete Array.prototype.findLast; delete Object.hasOwn; delete window.structuredClone; delete AbortSignal.timeout;`
	ada.do("come", before(old), chromedp.Navigate(e.url+"/buy/"))
	ada.until("have a reference", `document.querySelector('#code').textContent.length === 9`)
	ada.do("ask for a code", option("#other"), seen(".hand-code"))
	ada.audited("a code in an old browser")
	ada.do("close it", chromedp.KeyEvent(kb.Escape))
	ada.until("see it closed", `!document.querySelector('#hand-box') && document.activeElement.id === 'other'`)
	ada.do("think about leaving", option("#leave"), seen("#leave-dialog"), click(`#leave-dialog button[value="no"]`),
		notSeen("#leave-dialog"))
	ada.says("#heading", "You’re next")
	ada.do("leave", option("#leave"), seen("#leave-dialog"), click(`#leave-dialog button[value="yes"]`))
	ada.says("#heading", "You’ve left the line")
	ada.quiet("an old browser")
}

// TestRoomWithAnotherPageMeanwhile: an open page of an earlier version loads no modules of the new one. It begins anew
// when somebody wants what it has not loaded yet, also by a link with a code.
func TestRoomWithAnotherPageMeanwhile(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	ada, ben := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Ben", 0)
	for _, f := range []*fan{ada, ben} {
		f.do("come", chromedp.Navigate(e.url+"/buy/"))
		f.until("have a reference", `document.querySelector('#code').textContent.length === 9`)
	}
	place := ask[string](ada, `document.querySelector('#code').textContent`)
	e.takesPage("brand.css", ":root { --radius: 7px; }")
	const fresh = `getComputedStyle(document.documentElement).getPropertyValue('--radius') === '7px'`
	ada.do("want a code", option("#other"))
	ada.until("have the new page", fresh)
	ada.until("have the same place", `document.querySelector('#code').textContent === '`+place+`'`)
	ada.do("get a code", option("#other"), seen(".hand-code"))
	ben.do("follow a link", chromedp.Navigate(e.url+"/buy/#place=ABCDE-FGHJK"))
	ben.until("have the new page", fresh)
	ben.until("see the code", `document.querySelector('#hand-in')?.value === 'ABCDE-FGHJK' && location.hash === ''`)
	ada.quiet("another page")
	ben.quiet("another page")
}
