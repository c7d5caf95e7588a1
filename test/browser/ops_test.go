//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestOperatorControlsRoom checks the room controls on the admin page of both nodes, only one of which owns the room.
func TestOperatorControlsRoom(t *testing.T) {
	demo := startDemo(t, "--nodes", "2")
	chromium := startChromium(t)
	ops := signIn(newFan(t, chromium, "ops", 0), demo, demo.Admin, demo.APIKey)
	ops.press("Counter")
	ops.fill("adult", "2")
	ops.press("Go to payment")
	ops.expectText("#sale", "Paid by")
	total := texts(ops.fan, "#sale .big")[0]
	ops.press("Complete the sale", "Next customer", "Live")
	ops.expectText("#figures", "Takings"+total)
	ops.expectText("#chart-sold", "Sold2")
	ops.press("Set the rate")
	ops.fill("People per second", "0", "Reason", "The bank is slow")
	ops.press("Set the rate")
	ops.expectText(".faults", "People per second: Must be above 0")
	ops.fill("People per second", "7.5", "People inside at once", "40")
	ops.press("Set the rate")
	ops.expectText(".room", "0 / 40Let in per second0 / 7.5")
	ops.expectText("#refusals", "1 invalid")

	other := signIn(newFan(t, chromium, "other", 0), demo, demo.API[1]+"/admin", demo.APIKey)
	other.press("Pause the line")
	other.fill("Reason", "The bank is down")
	other.press("Pause the line")
	other.expectText(".room .state", "Paused")
	other.do("ask for tickets", chromedp.Navigate(demo.Site+"/buy/"))
	other.until("wait", `/paused/i.test(document.body.innerText)`)
	ops.expectText(".room", "Wait at the back")
	ops.press("Resume the line")
	ops.fill("Reason", "The bank is back")
	ops.press("Resume the line")
	other.until("be let in", `document.querySelectorAll('#map .section').length > 50`)

	ops.press("Start passthrough")
	ops.fill("Reason", "A drill")
	ops.press("Start passthrough")
	ops.expectTexts(".room .state", "Open", "Passthrough")
	ops.press("End passthrough")
	ops.fill("Reason", "The drill is over")
	ops.press("End passthrough")
	ops.expectTexts(".room .state", "Open")

	// Allow only one status response after the reload. It must include the history.
	ops.do("block all later responses", injectScript(`{ const send = fetch; let n = 0;
		window.fetch = (url, o) => (url === '/admin/status' && n++ ? new Promise(() => {}) : send(url, o)); }`))
	ops.do("reload", chromedp.Navigate(demo.Admin))
	ops.expectText("#chart-sold", "Sold2")
	ops.auditScreens("live")
	ops.press("Finance")
	ops.expectText("#verdict", "nothing open")
	ops.until("read the names of accounts", `/[a-z]{4}/.test(document.querySelector('#tables .named')?.textContent ?? '')`)
	ops.auditScreens("finance")
	ops.press("Events")
	ops.do("open the arena", click(".tile a"), visible("canvas"))
	ops.press("Add to the selection", "Hold back") // more seats than one request could list
	ops.fill("Name of the allocation", "later")
	ops.press("Hold back")
	ops.expectRow("Allocations", "later|Box office only|20,676|0")
	ops.auditScreens("arena")
	ops.press("Zoom in", "Zoom in", "Zoom in", "Zoom in")
	ops.auditScreens("arena zoomed")
}

// TestDashboardsOfLongSale patches the nodes' responses to render the dashboards of a long-running sale.
func TestDashboardsOfLongSale(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	newFan(t, chromium, "Ada", 390).buy(demo, 2)
	f := newFan(t, chromium, "ops", 0)
	// 100 tickets sell per minute, and 3,000 remain.
	f.do("patch responses", patchResponses("/admin/status", `
		const section = (id, free) => ({id, name: id, capacity: 2000, free, held: 0, paying: 0, sold: 2000 - free});
		doc.events = [{...doc.events[0], sections: [section('gone', 0), section('half', 1000), section('all', 2000)]}];
		doc.history = [{at: '2035-07-06T10:09:00Z', sold: 2900}, {at: '2035-07-06T10:10:00Z', sold: 3000}]`),
		patchResponses("/admin/finance/overview", `
		const sale = (at) => ({at, currency: 'EUR', sold_minor: 1000, refunded_minor: 0});
		Object.assign(doc, {at: '2035-07-06T10:10:00Z', sales_width_s: 10,
			sales: [sale('2035-07-06T10:00:00Z'), sale('2035-07-06T10:10:00Z')]});
		const table = doc.tables.find((t) => t.amounts && t.rows.length);
		table.rows[0][table.amounts[0]] = '-1578664.22'`))
	ops := signIn(f, demo, demo.Admin, demo.APIKey)
	ops.expectText("#figures", "Sold per minute100sold out at about "+
		eval[string](f, `new Date('2035-07-06T10:40:00Z').toLocaleTimeString([], {timeStyle: 'short'})`))
	ops.until("see green where seats are free, and none where they are gone", `(() => {
		const paint = new OffscreenCanvas(1, 1).getContext('2d');
		const [gone, half, all] = [...document.querySelectorAll('.cell')].map((cell) => {
			paint.fillStyle = getComputedStyle(cell).backgroundColor;
			paint.fillRect(0, 0, 1, 1);
			const [red, green] = paint.getImageData(0, 0, 1, 1).data;
			return green - red;
		});
		return gone < 10 && gone < half && half < all; })()`)
	ops.until("see rooms and nodes above the sections", `(() => {
		const box = (part) => document.querySelector(part).getBoundingClientRect();
		return ['#rooms', '#nodes'].every((part) => box(part).bottom <= box('.heat').top); })()`)
	ops.auditScreens("a long sale")

	ops.press("Finance")
	ops.expectText("#tables", "-1,578,664.22")
	ops.until("see no sales between the two", `(() => {
		const line = document.querySelector('#charts figure:last-child .line');
		const zero = line.ownerSVGElement.querySelector('.grid').y1.baseVal.value;
		const at = (share) => line.getPointAtLength(share * line.getTotalLength()).y;
		return [0.4, 0.5, 0.6].every((share) => Math.abs(at(share) - zero) < 0.1) && at(1) < zero - 50;
	})()`)
}
