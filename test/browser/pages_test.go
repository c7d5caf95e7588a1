//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// auditShopPage runs auditScreens and adds checks that axe lacks: at most one primary button, a border and icon on
// errors, and no message key or placeholder in the text.
func (f *fan) auditShopPage(what string) {
	f.t.Helper()
	f.auditScreens(what)
	for _, fault := range eval[[]string](f, `(() => {
		const shown = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility());
		const bare = (e) => getComputedStyle(e).borderTopStyle === 'none'
			|| getComputedStyle(e, '::before').content === 'none';
		return [...shown('.primary').slice(1).map((e) => 'a second main button: ' + e.textContent),
			...shown('.bad').filter(bare).map((e) => 'an error by colour alone: ' + e.textContent),
			...document.body.innerText.match(/undefined|NaN|\{\w+\}|\b(order|problem|ticket)\.\w+/g) ?? []]; })()`) {
		f.t.Errorf("%s, %s: %s", f.name, what, fault)
	}
}

// awaitFullyVisible waits until an element is entirely in the viewport and takes at least share of its width.
func (f *fan) awaitFullyVisible(selector string, share float64) {
	f.t.Helper()
	f.until("see all of "+selector, fmt.Sprintf(`(() => {
		const box = document.querySelector(%q).getBoundingClientRect();
		return box.width >= %f * innerWidth && box.top >= 0 && box.bottom <= innerHeight
			&& box.left >= 0 && box.right <= innerWidth; })()`, selector, share))
}

// TestOrderOnAPhone checks the order page on a phone, from the payment countdown to the full-screen ticket code.
func TestOrderOnAPhone(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	ada := newFan(t, startChromium(t), "Ada on a phone", 0)
	ada.setScreen(screenProfile{Width: 390, Height: 664, Scale: 1, Scheme: "dark"})
	ada.do("open the site", chromedp.Navigate(demo.Site+"/"))
	ada.expectText("#line", "No wait")
	ada.awaitFullyVisible("#buy", 0.8)
	ada.auditShopPage("the front page")
	ada.do("mistype an address", chromedp.Navigate(demo.Site+"/nope"))
	ada.auditShopPage("an unknown address")

	ada.orderBestSeats(demo)
	ada.auditShopPage("the bank")
	ada.do("be declined", click(`button[value="decline"]`), visible("#lead.bad"))
	ada.auditShopPage("a declined payment")
	ada.checkOrderCountdown()
	ada.payWhileOffline()

	ada.awaitFullyVisible(".ticket img", 0.9)
	if first := eval[string](ada, `document.querySelector('main :is(a, button, summary)').className`); first != "qr" {
		t.Errorf("%q comes before the code", first)
	}
	ada.auditShopPage("the tickets")
	eval[any](ada, `void document.querySelector('#tickets').scrollBy(250, 0)`)
	ada.awaitFullyVisible(".ticket:last-child img", 0.9)
	ada.do("enlarge the code", click(".ticket:last-child .qr"))
	ada.awaitFullyVisible("#large img", 1)
	ada.expectText("#large", "Ticket 2 of 2")
	ada.auditShopPage("the code on the whole screen")
	ada.do("show the other ticket", click("#large-next"))
	ada.until("see its code on white", `document.querySelector('#large img').src === document.querySelector('.qr img').src
		&& getComputedStyle(document.querySelector('#large')).backgroundColor === 'rgb(255, 255, 255)'
		&& getComputedStyle(document.querySelector('.ticket')).boxShadow === 'none'`)
	ada.do("close it", chromedp.KeyEvent(kb.Escape), hidden("#large"))
}

func (f *fan) checkOrderCountdown() {
	f.t.Helper()
	f.expectText("#time", "Reserved: ")
	f.expectText("#due", "€")
	f.do("turn the phone", chromedp.EmulateViewport(664, 250))
	eval[any](f, `void scrollTo(0, 9999)`)
	f.awaitFullyVisible("#deadline", 0.8)
	f.do("turn it back", chromedp.EmulateViewport(390, 664))
	eval[any](f, `{
		const [minutes, seconds] = document.querySelector('#time').textContent.match(/\d+/g).map(Number);
		const late = Date.now() + 1000 * (60 * minutes + seconds - 50);
		void (Date.now = () => late); }`)
	f.expectText("#hurry", "Less than a minute")
}

// payWhileOffline disables the page's timers, so that only the online event can trigger the retry.
func (f *fan) payWhileOffline() {
	f.t.Helper()
	eval[any](f, `void (window.setTimeout = () => {})`)
	f.do("pay in a tunnel", blockFiles("payments"), click("#buttons .primary"))
	f.expectText(".offline", "We’re trying again")
	f.do("leave the tunnel", blockFiles())
	eval[any](f, `void dispatchEvent(new Event('online'))`)
	f.do("pay", visible("button.pay"), click("button.pay"), visible(".ticket img"), hidden("#deadline"))
}
