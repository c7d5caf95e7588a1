//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// reviewed runs audited, and checks what axe cannot see: at most one main button, errors with border and icon, and no
// key or placeholder in place of a text.
func (f *fan) reviewed(what string) {
	f.t.Helper()
	f.audited(what)
	for _, fault := range ask[[]string](f, `(() => {
		const shown = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility());
		const bare = (e) => getComputedStyle(e).borderTopStyle === 'none'
			|| getComputedStyle(e, '::before').content === 'none';
		return [...shown('.primary').slice(1).map((e) => 'a second main button: ' + e.textContent),
			...shown('.bad').filter(bare).map((e) => 'an error by colour alone: ' + e.textContent),
			...document.body.innerText.match(/undefined|NaN|\{\w+\}|\b(order|problem|ticket)\.\w+/g) ?? []]; })()`) {
		f.t.Errorf("%s, %s: %s", f.name, what, fault)
	}
}

// seesWhole waits until an element is on the screen with at least this share of the screen's width.
func (f *fan) seesWhole(selector string, share float64) {
	f.t.Helper()
	f.until("see all of "+selector, fmt.Sprintf(`(() => {
		const box = document.querySelector(%q).getBoundingClientRect();
		return box.width >= %f * innerWidth && box.top >= 0 && box.bottom <= innerHeight
			&& box.left >= 0 && box.right <= innerWidth; })()`, selector, share))
}

// TestOrderOnAPhone follows an order from the unpaid clock to the code at the door.
func TestOrderOnAPhone(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	ada := newFan(t, startChromium(t), "Ada on a phone", 0)
	ada.uses(look{Width: 390, Height: 664, Scale: 1, Scheme: "dark"})
	ada.do("open the site", chromedp.Navigate(demo.Site+"/"))
	ada.says("#line", "No wait")
	ada.seesWhole("#buy", 0.8)
	ada.reviewed("the front page")
	ada.do("mistype an address", chromedp.Navigate(demo.Site+"/nope"))
	ada.reviewed("an unknown address")

	ada.toTheBank(demo)
	ada.reviewed("the bank")
	ada.do("be declined", click(`button[value="decline"]`), seen("#lead.bad"))
	ada.reviewed("a declined payment")
	ada.watchesTheOrdersClock()
	ada.paysWithoutNetwork()

	ada.seesWhole(".ticket img", 0.9)
	if first := ask[string](ada, `document.querySelector('main :is(a, button, summary)').className`); first != "qr" {
		t.Errorf("%q comes before the code", first)
	}
	ada.reviewed("the tickets")
	ask[any](ada, `void document.querySelector('#tickets').scrollBy(250, 0)`)
	ada.seesWhole(".ticket:last-child img", 0.9)
	ada.do("enlarge the code", click(".ticket:last-child .qr"))
	ada.seesWhole("#large img", 1)
	ada.says("#large", "Ticket 2 of 2")
	ada.reviewed("the code on the whole screen")
	ada.do("show the other ticket", click("#large-next"))
	ada.until("see its code on white", `document.querySelector('#large img').src === document.querySelector('.qr img').src
		&& getComputedStyle(document.querySelector('#large')).backgroundColor === 'rgb(255, 255, 255)'
		&& getComputedStyle(document.querySelector('.ticket')).boxShadow === 'none'`)
	ada.do("close it", chromedp.KeyEvent(kb.Escape), notSeen("#large"))
}

func (f *fan) watchesTheOrdersClock() {
	f.t.Helper()
	f.says("#time", "Reserved: ")
	f.says("#due", "€")
	f.do("turn the phone", chromedp.EmulateViewport(664, 250))
	ask[any](f, `void scrollTo(0, 9999)`)
	f.seesWhole("#deadline", 0.8)
	f.do("turn it back", chromedp.EmulateViewport(390, 664))
	ask[any](f, `{
		const [minutes, seconds] = document.querySelector('#time').textContent.match(/\d+/g).map(Number);
		const late = Date.now() + 1000 * (60 * minutes + seconds - 50);
		void (Date.now = () => late); }`)
	f.says("#hurry", "Less than a minute")
}

// paysWithoutNetwork stops the page's timers, so only the browser's event can make it try again.
func (f *fan) paysWithoutNetwork() {
	f.t.Helper()
	ask[any](f, `void (window.setTimeout = () => {})`)
	f.do("pay in a tunnel", loses("payments"), click("#buttons .primary"))
	f.says(".offline", "We’re trying again")
	f.do("leave the tunnel", loses())
	ask[any](f, `void dispatchEvent(new Event('online'))`)
	f.do("pay", seen("button.pay"), click("button.pay"), seen(".ticket img"), notSeen("#deadline"))
}
