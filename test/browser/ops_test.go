//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestOpsSteerTheRoom: one of the two nodes owns the room, and the page works at both.
func TestOpsSteerTheRoom(t *testing.T) {
	demo := startDemo(t, "--nodes", "2")
	chromium := startChromium(t)
	ops := signsIn(newFan(t, chromium, "ops", 0), demo, demo.Admin, demo.APIKey)
	ops.press("Counter")
	ops.fills("adult", "2")
	ops.press("Go to payment")
	ops.says("#sale", "Paid by")
	total := texts(ops.fan, "#sale .big")[0]
	ops.press("Complete the sale", "Next customer", "Live")
	ops.says("#figures", "Takings"+total)
	ops.says("#chart-sold", "Sold2")
	ops.press("Set the rate")
	ops.fills("People per second", "0", "Reason", "The bank is slow")
	ops.press("Set the rate")
	ops.says(".faults", "People per second: Over 0")
	ops.fills("People per second", "7.5", "People inside at once", "40")
	ops.press("Set the rate")
	ops.says(".room", "0 / 40Let in per second0 / 7.5")
	ops.says("#refusals", "1 invalid")

	other := signsIn(newFan(t, chromium, "other", 0), demo, demo.API[1]+"/admin", demo.APIKey)
	other.press("Pause the line")
	other.fills("Reason", "The bank is down")
	other.press("Pause the line")
	other.says(".room .state", "Paused")
	other.do("ask for tickets", chromedp.Navigate(demo.Site+"/buy/"))
	other.until("wait", `/paused/i.test(document.body.innerText)`)
	ops.says(".room", "Wait at the back")
	ops.press("Resume the line")
	ops.fills("Reason", "The bank is back")
	ops.press("Resume the line")
	other.until("be let in", `document.querySelectorAll('#map .section').length > 50`)

	// After a reload the page gets one answer only, and that has the history.
	ops.do("lose all later answers", before(`{ const send = fetch; let n = 0;
		window.fetch = (url, o) => (url === '/admin/status' && n++ ? new Promise(() => {}) : send(url, o)); }`))
	signsIn(ops.fan, demo, demo.Admin, demo.APIKey).says("#chart-sold", "Sold2")
	ops.audited("live")
	ops.press("Finance")
	ops.says("#verdict", "nothing open")
	ops.until("read the names of accounts", `/[a-z]{4}/.test(document.querySelector('#tables .named')?.textContent ?? '')`)
	ops.audited("finance")
	ops.press("Events")
	ops.do("open the arena", click(".tile a"), seen("canvas"))
	ops.press("Add to the selection", "Hold back") // more seats than a request could name
	ops.fills("Name of the allocation", "later")
	ops.press("Hold back")
	ops.row("Allocations", "later|Box office only|20,676|0")
	ops.audited("arena")
	ops.press("Zoom in", "Zoom in", "Zoom in", "Zoom in")
	ops.do("look in the dark", inTheDark())
	ops.checked("arena zoomed")
}
