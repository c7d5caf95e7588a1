//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestBuysWithoutJavaScript completes a purchase using only forms and links.
func TestBuysWithoutJavaScript(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	cleo := newFan(t, startChromium(t), "Cleo", 390)
	cleo.scriptless = true
	cleo.do("open the page without scripts", withoutJavaScript(), chromedp.Navigate(demo.Site+"/buy/"))
	cleo.enterWithoutJavaScript()
	cleo.cancelWithoutJavaScript()
	cleo.buyWithoutJavaScript()
}

// cancelWithoutJavaScript holds a child's seat, has a payment declined, abandons the next one, and cancels the order.
func (f *fan) cancelWithoutJavaScript() {
	f.t.Helper()
	f.saveScreenshot("the form without JavaScript") // enabling scripts for axe would hide this form; it is audited later
	f.do("take a child along", typeText(`[value="child"] + label input`, "1"), click(`form[action="/buy/seats"] .primary`))
	f.expectText(".plain ul", "child")
	f.do("be declined", typeText(`[name="name"]`, "Cleo"), typeText(`[name="email"]`, "cleo@example.org"),
		acceptTerms(), click("form .primary"), visible("main a.primary"), click("main a.primary"), visible("button.pay"),
		click(`button[value="decline"]`))
	f.expectText("h1", "The bank declined the payment")
	f.auditShopPage("declined without JavaScript")
	f.do("try again, and leave the bank", click(`button[value="pay"]`), visible("main a.primary"), click("main a.primary"),
		visible("button.pay"), click(".back a"))
	f.expectText("h1", "You haven’t paid yet")
	f.auditShopPage("unpaid without JavaScript")
	f.do("release the seats", click(`button[value="release"]`))
	f.expectText("h1", "Order cancelled")
	f.auditShopPage("released without JavaScript")
}

// buyWithoutJavaScript buys the best available seats through forms and waits for the tickets.
func (f *fan) buyWithoutJavaScript() {
	f.t.Helper()
	f.do("find seats", click(`form[action="/buy/seats"] .primary`), visible(".plain li"))
	f.expectText("h1", "Held for you")
	f.auditShopPage("seats are held without JavaScript")
	f.do("go to the bank", typeText(`[name="name"]`, "Cleo"), typeText(`[name="email"]`, "cleo@example.org"),
		acceptTerms(), click("form .primary"),
		visible("main a.primary"), click("main a.primary"), visible("button.pay"), click(`button[value="success"]`))
	f.expectText("h1", "Thank you")
	f.auditShopPage("paid without JavaScript")
	f.until("see two tickets", `(() => {
		const link = document.querySelector('a.primary');
		if (link) location.assign(link.href);
		else if (document.querySelectorAll('img, svg').length < 2) location.reload();
		return !link && document.querySelectorAll('img, svg').length >= 2;
	})()`)
}
