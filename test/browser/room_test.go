//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// fewLeft is an availability document with no free tickets and 38 held ones.
const fewLeft = `{"totals":{"capacity":40,"free":0,"held":38,"sold":2},"segments":[{"section":"Standing","free":0},` +
	`{"section":"Balcony","free":0,"held":38}],` +
	`"categories":[{"category":"Gold","free":0},{"category":"Silver","free":0}]}`

// TestRoomFromTheLobbyToTheShop takes three visitors through the lobby and the draw: on a desktop, on a small screen in
// dark mode, and without JavaScript. They must be admitted in the drawn order.
func TestRoomFromTheLobbyToTheShop(t *testing.T) {
	const lobby = 45 * time.Second // enough for three browsers on a busy machine; the draw takes the last 5 s
	opens := time.Now().Add(lobby).UTC()
	e := startEdge(t, "opens "+opens.Format(time.RFC3339), fewLeft)
	chromium := startChromium(t)
	ada, ben, cleo := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Ben", 320), newFan(t, chromium, "Cleo", 0)
	cleo.scriptless = true

	ada.do("arrive before the sale", chromedp.Navigate(e.url+"/buy/"))
	ada.expectText("#wait", "You’re in")
	ben.do("arrive before the sale", darkMode(), chromedp.Navigate(e.url+"/buy/"))
	ben.expectText("#wait", "You’re in")
	cleo.do("arrive before the sale", withoutJavaScript(), chromedp.Navigate(e.url+"/buy/"))
	cleo.expectText("h1", "Join the line")
	cleo.checkWithAxe("the lobby without JavaScript, before joining")
	cleo.do("join", click(`form[action$="/join"] button`))
	cleo.expectText("#wait", "You’re in")
	cleo.checkWithAxe("the lobby without JavaScript")
	ada.expectText("#heading", "The sale opens soon")
	ada.checkWithAxe("the lobby")
	ben.checkWithAxe("the lobby")
	if n := ada.bytesLoaded("/assets/") + ada.bytesLoaded("/buy/"); n == 0 || n > roomBytesMax {
		t.Errorf("the waiting page took %.0f bytes, want 1 to %d", n, roomBytesMax)
	} else {
		t.Logf("the waiting page took %.0f bytes", n)
	}
	ada.expectText("#heading", "being drawn")
	e.runAction("pause") // admit no visitor until the drawn numbers are checked
	ada.checkWithAxe("the draw")
	numbers := map[*fan]int{}
	for _, f := range []*fan{ada, ben} {
		f.expectText("#heading", "The line is paused")
		numbers[f] = f.verifyDrawNumber()
	}
	if numbers[ada] == numbers[ben] {
		t.Errorf("two have the number %d", numbers[ada])
	}
	e.runAction("resume")
	ada.refocusTab()
	ben.refocusTab()
	// Each admitted visitor leaves, and the next must enter automatically. Cleo reloads, because the audit stopped her
	// page's refresh.
	waiting, last := []*fan{ada, ben, cleo}, 0
	for len(waiting) > 0 {
		var in int
		e.until("a visitor is admitted", func() bool {
			if in = slices.IndexFunc(waiting, func(f *fan) bool { return eval[bool](f, `document.title === 'Shop'`) }); in < 0 &&
				slices.Contains(waiting, cleo) {
				cleo.do("check now", chromedp.Reload())
			}
			return in >= 0
		})
		f := waiting[in]
		if drawn := numbers[f]; drawn != 0 && drawn < last { // unknown for Cleo, who has no JavaScript
			t.Errorf("%s drew number %d, but was admitted after number %d", f.name, drawn, last)
		}
		last = max(last, numbers[f])
		f.checkPage("the shop")
		f.releaseSlot(e)
		waiting = slices.Delete(waiting, in, in+1)
	}
}

// verifyDrawNumber runs the page's receipt check by keyboard and returns the fan's drawn number.
func (f *fan) verifyDrawNumber() (number int) {
	f.t.Helper()
	f.until("see their number", `/^(1st|2nd|3rd) of 3$/.test(document.querySelector('#drawn').textContent)`)
	f.do("check it", chromedp.Focus(chromedp.CSS("#verify")), chromedp.KeyEvent(kb.Enter))
	f.expectText("#proof-text", "Checked in this browser")
	f.expectText("#proof-text", "organiser’s secret")
	f.expectText("#status", "Checked in this browser")
	f.auditRoomPage("the line after the draw")
	return eval[int](f, `Number.parseInt(document.querySelector('#drawn').textContent)`)
}

// releaseSlot releases the fan's slot, as the shop does after a payment.
func (f *fan) releaseSlot(e *edge) {
	f.t.Helper()
	v := e.visitor()
	v.pass = f.cookie("wr_demo_pass")
	v.leave()
}

// TestRoomRejectsCopiedPlaceCookie checks that a place cookie copied to another browser cannot claim a pass.
func TestRoomRejectsCopiedPlaceCookie(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	chromium := startChromium(t)
	ada := newFan(t, chromium, "Ada", 0)
	ada.do("open the page", chromedp.Navigate(e.url+"/buy/?from=mail"))
	ada.expectText("#heading", "You’re next")
	ada.until("have a reference", `document.querySelector('#code').textContent.length === 9`)
	code := eval[string](ada, `document.querySelector('#code').textContent`)
	ada.auditRoomPage("the next in line")

	tab := ada.secondTab("Ada's second tab")
	tab.do("open the page again", chromedp.Navigate(e.url+"/buy/?from=mail"))
	tab.until("have a reference", `document.querySelector('#code').textContent.length === 9`)
	if again := eval[string](tab, `document.querySelector('#code').textContent`); again != code {
		t.Errorf("the second tab has the place %s, the first %s", again, code)
	}

	mallory := newFan(t, chromium, "Mallory", 0)
	cookie := ada.cookie("wr_demo_place")
	mallory.do("paste Ada's cookie", command(network.SetCookie,
		network.SetCookieParams{Name: "wr_demo_place", Value: cookie, URL: e.url}),
		chromedp.Navigate(e.url+"/buy/"))
	mallory.expectText("#heading", "This place belongs to another browser")
	mallory.auditRoomPage("somebody else's place")
	if got := eval[string](mallory,
		`fetch('/.wr/v1/demo/claim', {method: 'POST', headers: {'Content-Type': 'application/json'}, body: '{}'})
		.then((r) => r.json()).then((p) => p.status + ' ' + p.type)`); got != "401 /problems/proof-required" {
		t.Errorf("a claim with the copied cookie: %s", got)
	}
	inside.leave()
	ada.until("be let in", `document.title === 'Shop' && location.search === '?from=mail'`)
	mallory.do("try to walk in", chromedp.Navigate(e.url+"/buy/"))
	mallory.expectText("#heading", "This place belongs to another browser")
	mallory.do("join as oneself", click("#rejoin"))
	mallory.until("have a place of one's own",
		fmt.Sprintf(`document.querySelector('#code').textContent.length === 9 && `+
			`document.querySelector('#code').textContent !== %q`, code))
	mallory.expectText("#heading", "You’re")
	mallory.checkConsole("the end of the line")
}

// cookie returns a cookie's value, even if it is HttpOnly. It fails the test if the cookie is missing.
func (f *fan) cookie(name string) string {
	f.t.Helper()
	found := ""
	f.do("look at the cookies", readCookies(func(c *network.Cookie) {
		if c.Name == name {
			found = c.Value
		}
	}))
	if found == "" {
		f.t.Fatalf("%s has no cookie %s", f.name, name)
	}
	return found
}

// TestRoomStates audits the waiting page, in several languages, as the stock and the operator's actions change its
// state.
func TestRoomStates(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	e.until("the room has the availability", func() bool {
		inside.send("GET", "/stock/spring/counts", "")
		return inside.send("GET", "/.wr/v1/demo/frontier", "") == http.StatusOK &&
			strings.Contains(string(inside.body), `"left":0`)
	})
	for range 30 {
		e.visitor().join()
	}
	chromium := startChromium(t)
	ada, noor, cleo := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Noor", 320), newFan(t, chromium, "Cleo", 320)
	cleo.scriptless = true
	ada.do("open the page", chromedp.Navigate(e.url+"/buy/"))
	ada.expectText("#heading", "You’re in line")
	noor.do("open the page", acceptLanguage("ar-EG"), darkMode(), chromedp.Navigate(e.url+"/buy/"))
	noor.expectText("#heading", "أنت في الطابور")
	cleo.do("open the page", withoutJavaScript(), acceptLanguage("de-AT"), chromedp.Navigate(e.url+"/buy/"))
	cleo.expectText("h1", "Sie stehen in der Schlange")
	ada.until("see what is left",
		`!document.querySelector('#stock-line').hidden && !document.querySelector('#honest').hidden`)
	ada.do("open the sections", click("#stock-line summary"))
	ada.expectText("#stock", "0 (38 on hold)")
	ada.expectText("#sections", "Balcony 0 (38 on hold)")
	cleo.expectText("main", "0 (38 reserviert)")
	ada.until("see the categories",
		`document.querySelector('#by-category').checkVisibility() && document.querySelectorAll('#categories li').length `+
			`=== 2`)
	ada.expectText("#by-category", "By price category")
	ada.expectText("#categories", "Silver")
	ada.auditRoomPage("the line")
	noor.auditRoomPage("the line")
	cleo.auditRoomPage("the line")
	cleo.do("stop the page from loading itself", click(`noscript a[href*="refresh=0"]`))
	cleo.until("read that it stopped",
		`location.search === '?refresh=0' && !document.querySelector('meta[http-equiv=refresh]')`)
	cleo.auditRoomPage("the line, standing still")
	if dir := eval[string](noor, `getComputedStyle(document.querySelector('.ticket')).direction`); dir != "rtl" {
		t.Errorf("Arabic runs %s", dir)
	}
	noor.do("ask for a code", clickOption("#other"), visible(".hand-code"))
	noor.auditRoomPage("a code")
	noor.do("close it", chromedp.KeyEvent(kb.Escape))
	noor.until("see it closed", `!document.querySelector('#hand-box')`)
	ada.do("turn off automatic entry", clickOption("#ask"))
	ada.until("see it pressed", `document.querySelector('#ask').getAttribute('aria-pressed') === 'true'`)

	e.runAction("pause")
	ada.refocusTab()
	noor.refocusTab()
	ada.expectText("#heading", "The line is paused")
	ada.auditRoomPage("a pause")
	noor.expectText("#heading", "الطابور متوقف مؤقتًا")
	e.runAction("resume")
	ada.refocusTab()
	ada.expectText("#heading", "You’re in line")
	ada.do("give up", clickOption("#leave"), visible("#leave-dialog"))
	ada.auditRoomPage("the question whether to give up")
	ada.do("do it", click(`#leave-dialog button[value="yes"]`))
	ada.expectText("#heading", "You’ve left the line")
	ada.auditRoomPage("after leaving")
	ada.do("join again", click("#rejoin"))
	ada.expectText("#heading", "You’re in line")
	e.runAction("end")
	ada.refocusTab()
	noor.refocusTab()
	ada.expectText("#heading", "This sale has ended")
	ada.auditRoomPage("the end")
	noor.expectText("#heading", "انتهى هذا البيع")
	cleo.do("look again", chromedp.Reload())
	cleo.expectText("h1", "Dieser Verkauf ist beendet")
	cleo.auditRoomPage("the end")
}

// TestRoomShowsSoldOut checks that the page reports a sold-out event and keeps the visitor's place.
func TestRoomShowsSoldOut(t *testing.T) {
	e := startEdge(t, "", `{"totals":{"capacity":40,"free":0,"held":0,"sold":40}}`)
	inside := e.visitor()
	inside.enter()
	e.until("the room has the availability", func() bool {
		inside.send("GET", "/stock/spring/counts", "")
		return inside.send("GET", "/.wr/v1/demo/frontier", "") == http.StatusOK &&
			strings.Contains(string(inside.body), `"sold_out":true`)
	})
	chromium := startChromium(t)
	ada, cleo := newFan(t, chromium, "Ada", 0), newFan(t, chromium, "Cleo", 0)
	cleo.scriptless = true
	ada.do("open the page", chromedp.Navigate(e.url+"/buy/"))
	ada.until("have a reference", `document.querySelector('#code').textContent.length === 9`)
	ada.expectText("#heading", "Sold out for now")
	ada.auditRoomPage("a sale that is sold out")
	cleo.do("open the page", withoutJavaScript(), chromedp.Navigate(e.url+"/buy/"))
	cleo.expectText("h1", "Sold out for now")
	cleo.auditRoomPage("a sale that is sold out")
}

// refocusTab fires the visibilitychange event, as when the user returns to the tab.
func (f *fan) refocusTab() {
	f.t.Helper()
	eval[bool](f, `document.dispatchEvent(new Event('visibilitychange'))`)
}

// TestRoomWaitsForConfirmationToEnter checks that a visitor who opts out of automatic entry is notified by title and
// alert, and can enter by keyboard.
func TestRoomWaitsForConfirmationToEnter(t *testing.T) {
	plenty := strings.Replace(fewLeft, `"free":0`, `"free":30`, 1)
	e := startEdge(t, "", plenty)
	inside := e.visitor()
	inside.enter()
	ada := newFan(t, startChromium(t), "Ada", 320)
	ada.do("open the page", chromedp.Navigate(e.url+"/buy/"))
	ada.expectText("#heading", "You’re next")
	ada.do("turn off automatic entry", visible("#reference"), chromedp.Focus(chromedp.CSS("#options summary")),
		chromedp.KeyEvent(kb.Enter), visible("#ask"), chromedp.Focus(chromedp.CSS("#ask")), chromedp.KeyEvent(" "))
	ada.until("see it pressed", `document.querySelector('#ask').getAttribute('aria-pressed') === 'true'`)
	inside.leave()
	ada.expectText("#heading", "It’s your turn")
	ada.expectText("#lead", "Enter when you’re ready")
	ada.expectText("#alert", "Enter when you’re ready")
	ada.until("see the title", `document.title.includes('It’s your turn')`)
	ada.auditRoomPage("the turn")
	if eval[bool](ada, `document.activeElement?.id === 'enter'`) {
		t.Error("the focus was moved")
	}
	ada.do("enter by keyboard", chromedp.Focus(chromedp.CSS("#enter")), chromedp.KeyEvent(kb.Enter))
	ada.until("be in the shop", `document.title === 'Shop'`)
	ada.checkConsole("the shop")
}
