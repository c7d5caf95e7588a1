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
	ops.audited("arena zoomed")
}

// TestBoardsOfALongSale: the browser changes the nodes' answers to those of a sale that has run for a while.
func TestBoardsOfALongSale(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	newFan(t, chromium, "Ada", 390).buys(demo, 2)
	f := newFan(t, chromium, "ops", 0)
	// 100 are sold in a minute, and 3,000 are left.
	f.do("change answers", changesAnswers("/admin/status", `
		const section = (id, free) => ({id, name: id, capacity: 2000, free, held: 0, paying: 0, sold: 2000 - free});
		doc.events = [{...doc.events[0], sections: [section('gone', 0), section('half', 1000), section('all', 2000)]}];
		doc.history = [{at: '2035-07-06T10:09:00Z', sold: 2900}, {at: '2035-07-06T10:10:00Z', sold: 3000}]`),
		changesAnswers("/admin/finance/overview", `
		const sale = (at) => ({at, currency: 'EUR', sold_minor: 1000, refunded_minor: 0});
		Object.assign(doc, {at: '2035-07-06T10:10:00Z', sales_width_s: 10,
			sales: [sale('2035-07-06T10:00:00Z'), sale('2035-07-06T10:10:00Z')]});
		const table = doc.tables.find((t) => t.amounts && t.rows.length);
		table.rows[0][table.amounts[0]] = '-1578664.22'`))
	ops := signsIn(f, demo, demo.Admin, demo.APIKey)
	ops.says("#figures", "Sold per minute100sold out at about "+
		ask[string](f, `new Date('2035-07-06T10:40:00Z').toLocaleTimeString([], {timeStyle: 'short'})`))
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
	ops.audited("a long sale")

	ops.press("Finance")
	ops.says("#tables", "-1,578,664.22")
	ops.until("see no sales between the two", `(() => {
		const line = document.querySelector('#charts figure:last-child .line');
		const zero = line.ownerSVGElement.querySelector('.grid').y1.baseVal.value;
		const at = (share) => line.getPointAtLength(share * line.getTotalLength()).y;
		return [0.4, 0.5, 0.6].every((share) => Math.abs(at(share) - zero) < 0.1) && at(1) < zero - 50;
	})()`)
}
