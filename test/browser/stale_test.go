//go:build browser

package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// failRequests makes the page's requests for matching URLs fail, until the page sets window.repaired.
func failRequests(pattern string) step {
	return injectScript(fmt.Sprintf(`{ const send = fetch;
		window.fetch = (url, ...rest) => !window.repaired && new RegExp(%q).test(url)
			? Promise.resolve(new Response('{}', {status: 500})) : send(url, ...rest); }`, pattern))
}

// testEventLoadsLate opens the shop while the request for the event fails.
func testEventLoadsLate(t *testing.T, demo demoInfo, f *fan) {
	shop := startFestival(t, demo, "late")
	f.do("fail to load the event", failRequests(`/v1/events/late(\?|$)`))
	f.openList(shop)
	eval[bool](f, `window.repaired = true`)
	f.expectText("#areas", "Fri, Jul 20")

	shop.callAsOperator(t, "POST", "/v1/events/late/cancellation", `{"reason":"Storm"}`)
	f.expectText("#heading", "This event was cancelled")
	f.do("reload", chromedp.Reload())
	f.expectText("#heading", "Sales have ended")
	f.checkLayout("nothing to buy", nothingToBuy)
}

// testSaleIsExtended moves the end of a sale, and then lets the old end pass on the page's clock.
func testSaleIsExtended(t *testing.T, demo demoInfo, f *fan) {
	until := func(d time.Duration) string { return time.Now().UTC().Add(d).Format(time.RFC3339) }
	shop := startClubShop(t, demo, "extended", map[string]any{"sales_until": until(time.Hour)})
	f.do("record long timers", injectScript(`{ const set = setTimeout, now = Date.now, timers = [];
		window.setTimeout = (f, ms) => { if (ms > 3e6) timers.push(f); return set(f, ms); };
		window.passAnHour = () => {
			Date.now = () => now() + 3.6e6;
			return Promise.all(timers.splice(0).map((f) => f()));
		}; }`))
	f.openMap(shop)
	shop.callAsOperator(t, "PATCH", "/v1/events/extended", `{"sales_until":"`+until(72*time.Hour)+`"}`, "*")
	eval[any](f, `passAnHour()`)
	f.do("choose a ticket", increment("#areas", "Dance floor · adult"))
	f.checkLayout("the map", `shown('#map').length === 1`)
}

// testDetailsOfOpenOrder checks that the form accepts no corrections that the open order would ignore.
func testDetailsOfOpenOrder(t *testing.T, demo demoInfo, f *fan) {
	f.do("fail to start the payment", failRequests(`/payments$`))
	f.openMap(startClubShop(t, demo, "typo", nil))
	f.do("hold seats", click("#find"))
	f.do("submit a typo", append(fillBuyerForm("aad@example.org"), clickPay(), visible("#notice.bad"))...)
	f.checkLayout("the submitted address", `document.querySelector('[name=email]').readOnly`)
	f.do("start again", click("#release"), visible("#find"), click("#find"), visible("#held"))
	f.checkLayout("an editable address", `!document.querySelector('[name=email]').readOnly`)
}
