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
	cleo.buysWithoutJavaScript()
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
