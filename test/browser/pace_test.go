//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestRoomEstimateUsesShowRate checks that with a show rate of 0.1 the page assumes a queue speed of ten times the
// admission rate, before it has samples of its own.
func TestRoomEstimateUsesShowRate(t *testing.T) {
	e := startEdge(t, "", fewLeft)
	inside := e.visitor()
	inside.enter()
	ada := newFan(t, startChromium(t), "Ada", 0)
	ada.do("open the page", chromedp.Navigate(e.url+"/buy/"))
	ada.until("load line.js", `(() => {
		window.loading ||= `+importModule("line.js")+`.then((m) => { window.line = m; });
		return Boolean(window.line);
	})()`)
	ada.until("compute the queue's speed",
		`new line.Pace().speed({rate: 10, show_rate: 0.1, inside: 1, max_active: 1000}, {class: 2}) === 100`)
}
