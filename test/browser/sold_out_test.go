//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

const nothingToBuy = `!shown('#map, #choose, #bar, #held, .ticket img, .give, a[href*="/buy/"], .primary').length`

// testSoldOutArea checks that a hold of two areas takes both or neither, and waits for the one that is gone.
func testSoldOutArea(t *testing.T, demo demoInfo, f *fan) {
	shop := startFestival(t, demo, "shortage")
	f.do("have no live updates", injectScript(`window.EventSource = class { addEventListener() {} close() {} }`))
	f.openList(shop)
	f.do("choose two days", increment("#areas", "Friday · adult"), increment("#areas", "Saturday · adult"))
	friday := shop.holdAsOperator(t, "shortage", `{"area":"Friday","quantity":4}`)
	f.until("have the counts published", `(window.counts ??= {}, fetch('/v1/events/shortage/availability')
		.then((r) => r.json()).then((doc) => { window.counts = doc.totals; }), counts.held === 4)`)
	f.do("hold them", click("#picked-hold"), visible("#notice.bad"), hidden("#held"))
	f.expectText("#areas .badge", "All on hold")
	f.expectText("#picked-hold", "Wait for returns")
	f.auditShopPage("one area is gone")
	f.do("wait", click("#picked-hold"), visible("#again"), hidden("#bar"))
	f.auditShopPage("waiting for an area")
	f.do("change the choice", increment("#areas", "Saturday · adult"), hidden("#again"))
	f.do("wait again", click("#picked-hold"), visible("#again"))
	shop.callAsOperator(t, "DELETE", friday, "")
	f.expectText("#held-total", "€155.00")
}

// testSoldOutEvent sells the last tickets while the shop is open, and returns to an order that was given up.
func testSoldOutEvent(t *testing.T, demo demoInfo, f *fan) {
	tiny := meadowChart()
	tiny.Areas, tiny.Categories = tiny.Areas[:1], tiny.Categories[:1]
	tiny.Areas[0].Capacity = 1
	shop := startShopIn(t, demo, "tiny", tiny)
	f.openList(shop)
	f.do("choose", increment("#areas", "Golden circle"), click("#picked-hold"))
	f.do("give up at the bank", append(fillBuyerForm("ada@example.org"), clickPay(), visible("button.pay"),
		click(`a[href*="payment=cancelled"]`), visible("#buttons .primary"), click("#buttons .quiet:last-child"))...)
	f.expectText("#heading", "Order cancelled")
	order := eval[string](f, `location.href`)
	f.openList(shop)
	other := newFan(t, f.ctx, "the last buyer", 0)
	other.openList(shop)
	other.do("choose", increment("#areas", "Golden circle"))
	other.buyChoice()
	f.expectText("#heading", "Sold out")
	f.checkLayout("only the waitlist", `!shown('#bar, .stepper').length && shown('#areas .button').length === 1`)
	f.auditShopPage("sold out")
	pressEnter(f, "#areas .button")
	f.checkLayout("a quantity to wait for", `document.activeElement.matches('[data-step]') &&
		shown('#bar .button').map((b) => b.textContent).join() === 'Wait for returns'`)
	f.do("open the old order", chromedp.Navigate(order))
	f.expectText("#note", "This event is sold out.")
	f.expectText("#buttons", "Wait for returns")
	f.auditShopPage("an order of a sold-out event")

	f.openMap(startClubShop(t, demo, "full", nil))
	f.do("filter by a price without seats", click(`.chip[value="Floor"]`))
	demo.callAsOperator(t, "PUT", "/v1/events/full/allocations/house", `{"access":"nobody"}`)
	demo.callAsOperator(t, "POST", "/v1/events/full/moves", `{"to":"house","quantity":70}`)
	f.expectText("#heading", "Sold out")
	f.checkLayout("no map, and no hold", `!shown('#map').length &&
		shown('#bar .button').map((b) => b.textContent).join() === 'Wait for returns'`)
	f.auditShopPage("sold out with seats")
}

// testCancelledEvent cancels an event while its checkout, an order, a ticket and a transfer are open.
func testCancelledEvent(t *testing.T, demo demoInfo, buyer *fan) {
	shop := startClubShop(t, demo, "cancelled", nil)
	buyer.setScreen(screenProfiles[0])
	buyer.orderBestSeats(shop)
	buyer.do("pay", click(`button[value="success"]`), visible(".ticket img"))
	friend := newFan(t, buyer.ctx, "friend", 0)
	friend.do("accept a ticket", chromedp.Navigate(buyer.offerTicket()), visible(".ticket .seat"),
		click("#buttons .primary"), visible(".ticket img"))
	link := friend.offerTicket()
	invited := newFan(t, buyer.ctx, "invited", 390)
	invited.do("look at an offer", chromedp.Navigate(link), visible(".ticket .seat"))
	unpaid := newFan(t, buyer.ctx, "unpaid", 390)
	unpaid.orderBestSeats(shop)
	unpaid.do("be declined", click(`button[value="decline"]`), visible("#lead.bad"))
	shopper := newFan(t, buyer.ctx, "shopper", 390)
	shopper.openMap(shop)
	shopper.do("hold seats", click("#find"), visible("#held"))

	shop.callAsOperator(t, "POST", "/v1/events/cancelled/cancellation", `{"reason":"Storm"}`)
	shopper.expectText("#heading", "This event was cancelled")
	for _, f := range []*fan{shopper, buyer, friend, invited, unpaid} {
		eval[any](f, `void document.dispatchEvent(new Event('visibilitychange'))`) // instead of the next poll
		f.expectText("#heading", "This event was cancelled")
		f.checkLayout("nothing to buy or use", nothingToBuy)
		f.checkWithAxe("a cancelled event")
	}
	buyer.until("be refunded", `(document.dispatchEvent(new Event('visibilitychange')),
		document.querySelector('#receipt').textContent.includes('Refunded'))`)
	for _, f := range []*fan{shopper, buyer, invited} {
		f.do("reload", chromedp.Reload())
		f.expectText("#heading", "This event was cancelled")
		f.checkLayout("nothing to buy or use after a reload", nothingToBuy)
	}
}
