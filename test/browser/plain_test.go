//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestBuysWithoutJavaScript goes from the room to the tickets by forms and links alone.
func TestBuysWithoutJavaScript(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	cleo := newFan(t, startChromium(t), "Cleo", 390)
	cleo.scriptless = true
	cleo.do("come without scripts", withoutJavaScript(), chromedp.Navigate(demo.Site+"/buy/"))
	cleo.isLetInWithoutJavaScript()
	cleo.changesHerMindWithoutJavaScript()
	cleo.buysWithoutJavaScript()
}

// changesHerMindWithoutJavaScript holds a seat for a child, has her card declined, leaves the bank, and releases it.
func (f *fan) changesHerMindWithoutJavaScript() {
	f.t.Helper()
	f.shot("the form without JavaScript") // axe needs scripts, which hide it here; it sees it after the release
	f.do("take a child along", write(`[value="child"] + label input`, "1"), click(`form[action="/buy/seats"] .primary`))
	f.says(".plain ul", "child")
	f.do("be declined", write(`[name="name"]`, "Cleo"), write(`[name="email"]`, "cleo@example.org"),
		click("form .primary"), seen("main a.primary"), click("main a.primary"), seen("button.pay"),
		click(`button[value="decline"]`))
	f.says("h1", "The bank declined the payment")
	f.reviewed("declined without JavaScript")
	f.do("try again, and leave the bank", click(`button[value="pay"]`), seen("main a.primary"), click("main a.primary"),
		seen("button.pay"), click(".back a"))
	f.says("h1", "You haven’t paid yet")
	f.reviewed("unpaid without JavaScript")
	f.do("release the seats", click(`button[value="release"]`))
	f.says("h1", "Order cancelled")
	f.reviewed("released without JavaScript")
}

// buysWithoutJavaScript takes the best seats by forms, and sees the tickets.
func (f *fan) buysWithoutJavaScript() {
	f.t.Helper()
	f.do("find seats", click(`form[action="/buy/seats"] .primary`), seen(".plain li"))
	f.says("h1", "Held for you")
	f.reviewed("seats are held without JavaScript")
	f.do("go to the bank", write(`[name="name"]`, "Cleo"), write(`[name="email"]`, "cleo@example.org"),
		click("form .primary"),
		seen("main a.primary"), click("main a.primary"), seen("button.pay"), click(`button[value="success"]`))
	f.says("h1", "Thank you")
	f.reviewed("paid without JavaScript")
	f.until("see two tickets", `(() => {
		const link = document.querySelector('a.primary');
		if (link) location.assign(link.href);
		else if (document.querySelectorAll('img, svg').length < 2) location.reload();
		return !link && document.querySelectorAll('img, svg').length >= 2;
	})()`)
}
