//go:build browser

package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// TestLatePayment checks the page of a buyer who paid after the seats were resold, and who can accept other seats or a
// refund.
func TestLatePayment(t *testing.T) {
	demo := startDemo(t, "--nodes", "2", "--rate", "50")
	chromium := startChromium(t)
	ben := newFan(t, chromium, "Ben buys", 0)
	ben.openShop(demo)
	t.Run("takes the other seats", func(t *testing.T) { testAcceptOtherSeats(t, demo, chromium, ben.inSubtest(t)) })
	t.Run("wants the money back", func(t *testing.T) { testChooseRefund(t, demo, chromium, ben.inSubtest(t)) })
}

func (f *fan) openShop(demo demoInfo) {
	f.t.Helper()
	f.do("open the shop", chromedp.Navigate(demo.Site+"/buy/"), visible("#best"))
}

// startPayment holds seats with the given TTL and starts a payment, using the shop's JavaScript modules. It navigates
// to the provider's page and returns the order ID.
func (f *fan) startPayment(seconds int, seats ...string) string {
	f.t.Helper()
	var items []map[string]string
	for _, seat := range seats {
		items = append(items, map[string]string{"seat": seat})
	}
	req, _ := json.Marshal(map[string]any{"items": items, "ttl_s": seconds})
	order := eval[string](f, fmt.Sprintf(`(async () => {
		const [{post, newKey}, {openOrder, pay}] = await Promise.all([import('/assets/api.js'), import('/assets/checkout.js')]);
		const {body: hold} = await post('/v1/events/' + document.body.dataset.event + '/holds', %s, {key: newKey()});
		const order = await openOrder(hold, {name: 'Ada Lovelace', email: 'ada@example.org'});
		const {pay_url} = await pay(order.id);
		setTimeout(() => location.assign(pay_url));
		return order.id;
	})()`, req))
	f.do("come to the bank", visible("button.pay"))
	return order
}

// payAfterResale declines the payment, calls ends to end the order, has ben buy its seats, and then completes the
// payment.
func (f *fan) payAfterResale(ben *fan, demo demoInfo, ends func(), seats ...string) {
	f.t.Helper()
	bank := eval[string](f, `location.href`)
	f.do("decline", click(`button[value="decline"]`))
	f.expectText("#heading", "The bank declined the payment")
	ends()
	ben.openShop(demo)
	ben.startPayment(600, seats...)
	ben.do("pay", click(`button[value="success"]`))
	ben.expectText("#heading", "Enjoy the show")
	f.do("go back to the bank", chromedp.Navigate(bank))
	f.do("pay after all", click(`button[value="after-all"]`), visible("table.offer"))
}

func testAcceptOtherSeats(t *testing.T, demo demoInfo, chromium context.Context, ben *fan) {
	had := []string{"105-4-3", "105-4-4"}
	ada := newFan(t, chromium, "Ada pays late", 0)
	ada.openShop(demo)
	order := ada.startPayment(10, had...)
	other := ada.secondTab("Ada's other device")
	ada.payAfterResale(ben, demo, func() {
		ada.expectText("#heading", "Time ran out")
		other.do("look on a phone, in the dark", chromedp.EmulateViewport(320, 800), darkMode(),
			chromedp.Navigate(demo.Site+"/tickets?order="+order))
		other.expectText("#heading", "Time ran out")
	}, had...)
	ada.expectText("#heading", "Your seats are gone. Take these instead?")
	ada.expectText("#lead", "at the price you paid. If you don’t answer in time")
	ada.expectText("table.offer tbody tr:first-child td:first-child", "Row 4, seat 3")
	if n := eval[int](ada, `document.querySelectorAll('table.offer td:last-child .place').length`); n != len(had) {
		t.Errorf("%d seats are offered for %d", n, len(had))
	}
	offered := eval[[]string](ada,
		`[...document.querySelectorAll('table.offer td:last-child')].map((e) => e.querySelector('.place').textContent)`)
	ada.auditShopPage("other seats")

	other.do("see it by itself", visible("table.offer"))
	other.auditShopPage("other seats on a phone")

	ada.do("take them", click("#buttons .primary"))
	ada.until("have the focus on the result", `document.activeElement?.id === 'heading'`)
	ada.expectText("#heading", "Enjoy the show")
	ada.expectText("#note", "The new seats are yours.")
	shown := eval[[]string](ada, `[...document.querySelectorAll('.ticket .seat')].map((e) => e.textContent)`)
	if !slices.Equal(slices.Sorted(slices.Values(shown)), slices.Sorted(slices.Values(offered))) {
		t.Errorf("offered were %v, the tickets are for %v", offered, shown)
	}
	ada.until("see no offer any more", `!document.querySelector('table.offer')?.checkVisibility()`)
	ada.auditShopPage("tickets for other seats")
	other.expectText("#heading", "Enjoy the show")
	other.expectText("#note", "accepted the new seats on another device")
	other.auditShopPage("taken on another device")
}

// expiredOfferScript makes a 15-minute offer appear expired once window.ahead is set.
const expiredOfferScript = `{
	const {fetch, Date: {now}} = window;
	Date.now = () => now() + (window.ahead ? 3_600_000 : 0);
	window.fetch = async (...call) => {
		const answer = await fetch(...call);
		if (!window.ahead || !answer.ok || !/^\/v1\/orders\/[^/]+$/.test(call[0])) return answer;
		const order = await answer.json();
		if (order.offer) order.offer.until_in_s = 0;
		return Response.json(order);
	};
}`

func testChooseRefund(t *testing.T, demo demoInfo, chromium context.Context, ben *fan) {
	const had = "205-4-3"
	cleo := newFan(t, chromium, "Cleo pays late", 320)
	cleo.openShop(demo)
	order := cleo.startPayment(600, had)
	cleo.payAfterResale(ben, demo, func() {
		cleo.do("let the seat go", click("#buttons .quiet:last-child"))
		cleo.expectText("#heading", "Order cancelled")
	}, had)
	cleo.expectText("#heading", "Your seat is gone. Take this one instead?")
	cleo.auditShopPage("another seat")

	cleo.do("look for the order", chromedp.Navigate(demo.Site+"/tickets"))
	cleo.until("find it without an address",
		`location.search.startsWith('?order=ord_') && document.querySelector('table.offer')?.checkVisibility()`)

	at := demo.Site + "/tickets?order=" + order
	other := cleo.secondTab("Cleo's other device")
	other.do("look at the order", chromedp.Navigate(at), visible("table.offer"))
	slow := cleo.secondTab("Cleo's slow device")
	slow.do("look at the order", command(page.AddScriptToEvaluateOnNewDocument,
		page.AddScriptToEvaluateOnNewDocumentParams{Source: expiredOfferScript}), chromedp.Navigate(at),
		visible("table.offer"))
	eval[any](slow, `void (window.ahead = true)`)
	slow.expectText("#heading", "Time ran out")
	slow.auditShopPage("the time is over")
	if eval[bool](slow, `document.querySelector('#buttons').children.length > 0`) {
		t.Error("an expired offer still has buttons")
	}

	cleo.do("want the money back", click("#buttons .quiet"))
	cleo.until("have the focus on the result", `document.activeElement?.id === 'heading'`)
	cleo.expectText("#note", "You asked for your money back.")
	cleo.expectText("#heading", "Refunded")
	cleo.auditShopPage("the money is back")
	other.expectText("#heading", "Refunded")
	other.expectText("#note", "You asked for a refund on another device.")
	other.auditShopPage("answered on another device")
	slow.expectText("#note", "The offer of other seats has ended")
	slow.auditShopPage("not answered in time")
}
