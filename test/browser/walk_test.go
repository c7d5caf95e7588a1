//go:build browser

package browser

import (
	"context"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// roomBytesMax is the transfer budget of the waiting page with all its assets, which a whole crowd loads at once.
const roomBytesMax = 30 << 10

// TestWalk runs a sale through a room with one slot: Ada buys, Ben waits, and Cleo waits without JavaScript. It also
// visits the staff pages.
func TestWalk(t *testing.T) {
	demo := startDemo(t, "--nodes", "2", "--max-active", "1", "--rate", "20")
	chromium := startChromium(t)

	ada := newFan(t, chromium, "Ada", 0)
	ada.do("open the site", chromedp.Navigate(demo.Site+"/"))
	ada.expectText("#state", "Now")
	ada.checkPage("the landing page")
	ada.do("ask for tickets", click(`a[href="/buy/"]`))
	ada.until("see the map", `document.querySelectorAll('#map .section').length > 50`)
	ada.checkPage("the shop")

	ben := newFan(t, chromium, "Ben", 320)
	ben.waitInQueue(demo)
	cleo := newFan(t, chromium, "Cleo", 0)
	cleo.waitWithoutJavaScript(demo)

	ada.chooseInTwoSections(demo)
	ada.chooseByKeyboard()
	ada.holdChosenSeats()
	ada.checkHoldInSecondTab(demo)
	ada.payAfterDecline()
	ada.findOrderAgain(demo)

	ben.until("be let in by himself",
		`location.pathname === '/buy/' && document.querySelectorAll('#map .section').length > 50`)
	ben.checkPage("the shop at 320 pixels")
	ben.checkSalePause(demo, chromium)
	testFinancePage(t, chromium, demo.Admin, demo.APIKey)
	testKeysPage(t, chromium, demo.Admin, demo.APIKey)
	ben.leaveShop(demo)
	cleo.enterWithoutJavaScript()
}

// strictPolicy allows only the site's own files, and the page's inline script and style by their hashes.
var strictPolicy = regexp.MustCompile(
	`^default-src 'none'; script-src 'self' 'sha256-[^']+'; style-src 'self' 'sha256-[^']+';`)

func (f *fan) waitInQueue(demo demoInfo) {
	f.t.Helper()
	f.do("open the shop", chromedp.Navigate(demo.Site+"/buy/"))
	f.expectText("#heading", "You’re next")
	f.expectText("#lead", "as soon as someone leaves")
	f.expectText("#wait", "not known yet") // the room is full, and no departure has been observed
	f.until("see live updates", `document.querySelector('#live-text').textContent === 'Live'`)
	f.checkPage("the room")
	if n := f.bytesLoaded("/.wr/") + f.bytesLoaded("/buy/"); n == 0 || n > roomBytesMax {
		f.t.Errorf("the waiting page took %.0f bytes, want 1 to %d", n, roomBytesMax)
	} else {
		f.t.Logf("the waiting page took %.0f bytes", n)
	}
	policy := fetchHeader(f.t, demo.Site+"/buy/").Get("Content-Security-Policy")
	if !strictPolicy.MatchString(policy) || strings.Contains(policy, "unsafe") {
		f.t.Errorf("the room's policy is %q", policy)
	}
	f.do("think about giving up", clickOption("#leave"), visible("#leave-dialog"))
	f.checkPage("the question whether to give up")
	f.do("stay", chromedp.KeyEvent(kb.Escape), hidden("#leave-dialog"))
}

func (f *fan) waitWithoutJavaScript(demo demoInfo) {
	f.t.Helper()
	f.do("open the shop", withoutJavaScript(), chromedp.Navigate(demo.Site+"/buy/"))
	f.expectText("h1", "You’re")
	f.checkPage("the room without JavaScript")
	f.do("stop the page from loading itself", click(`noscript a[href*="refresh=0"]`))
	f.until("read that it stopped",
		`location.search === '?refresh=0' && !document.querySelector('meta[http-equiv=refresh]')`)
	f.do("look again by hand", click("noscript a.primary"))
	f.expectText("h1", "You’re")
	f.checkPage("the room without JavaScript, standing still")
}

// chooseByKeyboard selects two adjacent seats with Enter, an arrow key and Space.
func (f *fan) chooseByKeyboard() {
	f.t.Helper()
	f.do("open a section", chromedp.Focus(chromedp.CSS(`[data-section="105"]`)), chromedp.KeyEvent(kb.Enter))
	f.until("have the focus on a seat", `document.activeElement?.dataset?.seat?.startsWith('105-')`)
	f.do("choose two seats", chromedp.KeyEvent(" "), chromedp.KeyEvent(kb.ArrowDown), chromedp.KeyEvent(" "))
	f.expectText("#picked-hold", "Hold 2 seats")
	f.do("go to the button", chromedp.Focus(chromedp.CSS("#picked-hold")))
	f.until("see the button uncovered",
		`(() => { const b = document.querySelector('#picked-hold'); const r = b.getBoundingClientRect();
		return b.contains(document.elementFromPoint(r.x + r.width / 2, r.y + r.height / 2)); })()`)
	f.checkPage("the choice")
}

func (f *fan) holdChosenSeats() {
	f.t.Helper()
	f.do("hold them", click("#picked-hold"), visible("#held"))
	f.until("see the clock", `/^9:5\d$|^10:00$/.test(document.querySelector('#time').textContent)`)
	f.until("see the seats on the map", `document.querySelectorAll('.seat.mine').length === 2`)
	if !eval[bool](f, `document.querySelector('#notice').hidden`) {
		f.t.Errorf("the fan's own hold triggered a notice: %s", f.describePage())
	}
	f.checkPage("the hold")
}

func (f *fan) checkHoldInSecondTab(demo demoInfo) {
	f.t.Helper()
	tab := f.secondTab("Ada's second tab")
	tab.do("open the shop again", chromedp.Navigate(demo.Site+"/buy/"), visible("#held"))
	tab.advanceClock(450)
	tab.do("ask for more time", click("#extend"), hidden("#extend"))
	tab.until("have more time", `document.querySelector('#notice').hidden`)
	tab.do("let the seats go", click("#release"), visible("#best"))
	f.do("see it in the first tab", visible("#best"))
	f.do("take the best that there is", click("#find"), visible("#held"))
	tab.do("see it in the second tab", visible("#held"))
	tab.checkConsole("the shop in a second tab")
}

// payAfterDecline has a payment declined, then pays with a delayed webhook.
func (f *fan) payAfterDecline() {
	f.t.Helper()
	f.do("pay", typeText(`[name="name"]`, "Ada Lovelace"), typeText(`[name="email"]`, "ada@example.org"),
		clickPay(), visible("button.pay"))
	f.checkPage("the bank")
	f.do("decline", click(`button[value="decline"]`))
	f.expectText("#heading", "The bank declined the payment")
	f.expectText("#lead", "still held")
	f.checkPage("a declined payment")
	f.do("try again", click("#buttons button"), visible("button.pay"))
	bank := eval[string](f, `location.href`)
	f.do("pay slowly", click(`button[value="slow"]`))
	f.expectText("#heading", "Confirming your payment")
	f.until("see two tickets with codes",
		`[...document.querySelectorAll('.ticket img')].filter((i) => i.naturalWidth > 0).length === 2`)
	f.expectText(".ticket .when", "Harbour Arena")
	f.expectText("#receipt", "Total paid")
	f.checkPage("the tickets")
	f.do("go back to the bank", chromedp.Navigate(bank))
	f.expectText(".done", "You’ve paid.")
	f.checkPage("a settled payment")
	f.do("follow a broken link", chromedp.Navigate(bank+"0"))
	f.expectText("h1", "We can’t find this payment")
	f.checkPage("a payment that is not there")
}

func (f *fan) findOrderAgain(demo demoInfo) {
	f.t.Helper()
	f.do("look for the tickets", chromedp.Navigate(demo.Site+"/tickets"))
	f.until("find them without an address",
		`location.search.startsWith('?order=ord_') && document.querySelectorAll('.ticket').length === 2`)
	f.do("open another one's order",
		chromedp.Navigate(demo.Site+"/tickets?order=ord_0190f000-0000-7000-8000-000000000000"))
	f.expectText("#heading", "We can’t show this order here")
	f.checkPage("an order of somebody else")
}

func (f *fan) leaveShop(demo demoInfo) {
	f.t.Helper()
	f.do("leave the shop", chromedp.Navigate(demo.Site+"/"))
	status := eval[int](f,
		`fetch('/.wr/v1/demo/leave', {method: 'POST', headers: {'Content-Type': 'application/json', Accept: 'application/json'}, body: '{}'})
		.then((r) => r.status)`)
	if status/100 != 2 {
		f.t.Fatalf("%s cannot leave: status %d", f.name, status)
	}
}

// checkSalePause has an operator pause and resume the sale on the admin page while the fan views the map.
func (f *fan) checkSalePause(demo demoInfo, chromium context.Context) {
	f.t.Helper()
	ops := newFan(f.t, chromium, "ops", 0)
	ops.do("open the admin page", chromedp.Navigate(demo.Admin), typeText("#key", "wrong"+kb.Enter))
	ops.expectText("#sign-error", "The API key is unknown")
	ops.checkPage("the sign-in form")
	ops.do("sign in", typeText("#key", demo.APIKey+kb.Enter), visible("#board"))
	ops.until("see both nodes", `document.querySelectorAll('#nodes tbody tr').length === 2`)
	ops.checkPage("the admin page")
	if kept := eval[string](ops,
		`JSON.stringify([{...sessionStorage}, {...localStorage}, document.cookie])`); strings.Contains(kept, demo.APIKey) {
		f.t.Errorf("scripts of the site can read the key: %s", kept)
	}
	ops.do("pause the sale", click(".event .buttons button"), visible("#confirm"), click("#confirm-yes"))
	ops.expectText(".event .state", "Paused")
	f.expectText("#notice", "Sales are paused for a moment")
	f.do("try all the same", chromedp.ScrollIntoView(chromedp.CSS("#find")), click("#find"))
	f.until("see the rejection", `document.querySelector('#notice').classList.contains('bad') && `+
		`document.querySelector('#notice').textContent.includes('Sales are paused')`)
	ops.do("go on", click(".event button.primary"), visible("#confirm"), click("#confirm-yes"))
	ops.expectText(".event .state", "On sale")
	f.expectText("#notice", "Sales are open again")
	ops.do("look from a phone", chromedp.EmulateViewport(320, 640))
	ops.checkPage("the admin page at 320 pixels")
	f.checkConsole("the shop while ops paused it")
}

func (f *fan) enterWithoutJavaScript() {
	f.t.Helper()
	// The page does not refresh itself, and an earlier visitor may be a no-show, so reload until admitted.
	f.until("have the turn", `(() => {
		if (document.querySelector('form[action$="/claim"] button') || document.querySelector('h1')?.textContent.includes('needs JavaScript')) return true;
		location.reload();
		return false;
	})()`)
	if eval[bool](f, `document.querySelector('form[action$="/claim"] button') !== null`) {
		f.do("enter", click(`form[action$="/claim"] button`))
	}
	f.expectText("main.plain h1", "Choosing seats needs JavaScript")
	f.until("see nothing that needs scripts", `!document.querySelector('.shop').checkVisibility()`)
	f.checkPage("the shop without JavaScript")
}
