//go:build browser

package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"ticketrush/stockd/locale"
)

// TestSummaryBar checks the bar with the selection, total and countdown, from the first view to the payment.
func TestSummaryBar(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	chromium := startChromium(t)
	shop := startClubShop(t, demo, "club", nil)
	t.Run("in sight", func(t *testing.T) { testBarStaysVisible(newFan(t, chromium, "Ann and friends", 390), shop) })
	t.Run("languages", func(t *testing.T) { testAllLanguages(newFan(t, chromium, "Noor", 320), shop) })
	t.Run("no more time", func(t *testing.T) {
		ben := newFan(t, chromium, "Ben is slow", 390)
		ben.openMap(startClubShop(t, demo, "strict", map[string]any{"max_hold_ttl_s": 600}))
		ben.do("hold seats", click("#find"), visible("#held"))
		ben.advanceClock(545)
		ben.expectText("#clock", "Last minute")
		ben.checkLayout("no promise of more time", `!shown('#extend').length`)
	})
	t.Run("the last extension", func(t *testing.T) {
		fay := newFan(t, chromium, "Fay wants more time", 390)
		fay.openMap(startClubShop(t, demo, "tight", map[string]any{"max_hold_ttl_s": 602}))
		fay.do("hold seats", click("#find"), visible("#held"))
		fay.until("see two seconds pass", `/^9:[0-5][0-7]$/.test(document.querySelector('#time').textContent)`)
		fay.advanceClock(430)
		fay.do("ask for more time", click("#extend"))
		fay.expectText("#notice", "You’ve used all the extra time")
	})
	t.Run("time runs out", func(t *testing.T) {
		gil := newFan(t, chromium, "Gil is too slow", 390)
		gil.openMap(startClubShop(t, demo, "short", map[string]any{"hold_ttl_s": 10}))
		gil.do("hold seats", click("#find"))
		gil.expectText("#notice", "Time ran out and your seats were released")
		gil.auditShopPage("time ran out")
	})
	t.Run("a release that fails", func(t *testing.T) {
		hal := newFan(t, chromium, "Hal keeps his seats", 390)
		hal.openMap(shop)
		hal.do("hold seats", click("#find"), visible("#held"))
		eval[any](hal, `window.fetch = async () => new Response('{}', {status: 400}); null`)
		pressEnter(hal, "#release")
		hal.do("read that it failed, and come back", visible("#notice"), chromedp.Reload(), visible("#held"))
	})
	t.Run("back online", func(t *testing.T) {
		cleo := newFan(t, chromium, "Cleo in a tunnel", 390)
		// Disable the stream and suppress the polls, which are the only timers with a fractional delay.
		cleo.do("have no stream", injectScript(`delete window.EventSource; { const later = setTimeout;
			window.setTimeout = (act, ms, ...more) => later(act, ms > 3000 && ms % 1 ? 1e9 : ms, ...more); }`))
		cleo.openMap(shop)
		cleo.setNetwork(network.Conditions{Offline: true})
		cleo.expectText("#live", "Reconnecting")
		cleo.auditScreens("offline")
		cleo.setNetwork(network.Conditions{})
		cleo.expectText("#live", "Live")
	})
	t.Run("only the map", func(t *testing.T) {
		eve := newFan(t, chromium, "Eve without counts", 390)
		eve.do("fail all other requests", injectScript(`delete window.EventSource; { const real = fetch;
			window.fetch = (url, options) => real(/availability|club$/.test(url) ? '/v1/lost' : url, options); }`))
		eve.openMap(shop)
		eve.checkLayout("nothing sold out", `!one('#cats').textContent.includes('Sold out')`)
		eve.do("hold seats all the same", click("#find"), visible("#held"))
	})
	t.Run("no map", func(t *testing.T) {
		dora := newFan(t, chromium, "Dora without a map", 390)
		dora.do("ask for an event that is gone", injectScript(`document.addEventListener('readystatechange',
			() => { document.body.dataset.event = 'gone'; })`), chromedp.Navigate(shop.Site+"/buy/"))
		dora.expectText("#notice button", "Try again")
		dora.auditScreens("no map")
	})
}

// checkAlwaysVisible checks that elements are visible at each screen size, at the top and the bottom of the page.
func (f *fan) checkAlwaysVisible(selector string) {
	f.t.Helper()
	for _, l := range screenProfiles[:4] {
		f.setScreen(l)
		for _, y := range []int{0, 9999} {
			f.checkLayout(fmt.Sprintf("%s at %d, %s", selector, y, l.Name),
				fmt.Sprintf(`(scrollTo(0, %d), all(%q).every(inSight)) && %s`, y, selector, oneButton))
		}
	}
}

func testBarStaysVisible(f *fan, shop demoInfo) {
	f.openMap(shop)
	f.expectText("#summary", "2 tickets €60.00 – €100.00")
	f.checkAlwaysVisible("#find, #bar-total")
	pressEnter(f, `[data-section="L-1"]`)
	for _, n := range []int{2, 1, 10, 3} {
		pressEnter(f, fmt.Sprintf(`[data-seat="L-1-A-%d"]`, n))
	}
	f.expectText("#summary", "Section L-1 · Row A, seats 1–3, 10 €200.00")
	f.checkAlwaysVisible("#find, #picked-hold, #bar-total")
	for _, l := range screenProfiles[1:4] {
		f.setScreen(l)
		f.checkLayout("the page's end just above the bar, "+l.Name,
			`(scrollTo(0, 9999), Math.abs(box('#bar').top - box('.seller').bottom) < 2)`)
		f.checkLayout("room for each part of the list, "+l.Name, `all('#picked :is(.what, select, .cost, button)').every(
			(e, _, parts) => inside(e, '#picked') && !parts.some((other) => other !== e && overlap(e, other)))`)
		f.checkLayout("no focus under the bar, "+l.Name,
			`(scrollTo(0, 0), shown('#choose :is(select, .items button)').every((e) => (e.focus(), inSight(e))))`)
	}
	f.auditScreens("four seats")
	pressEnter(f, "#picked-hold")
	f.expectText("#held-items", "4 × €50.00")
	f.checkLayout("no offer of more time yet", `!shown('#extend').length`)
	f.checkAlwaysVisible("#time, #bar-total")
	f.advanceClock(430)
	f.do("be offered more time", visible("#extend"))
	f.auditScreens("the last minutes")
	pressEnter(f, "#extend")
	f.do("have more time", hidden("#extend"))
	f.checkLayout("no error notice", `one('#notice').hidden`)
	pressEnter(f, "#release")
	f.do("be back at the choice", visible("#best"))
}

func testAllLanguages(f *fan, shop demoInfo) {
	for _, language := range locale.All {
		f.do("change the language", acceptLanguage(string(language)))
		f.openMap(shop)
		pressEnter(f, `[data-section="R"]`, `[data-seat="R-B-2-9"]`, `[data-seat="R-B-2-10"]`)
		f.checkLayout("all texts in "+string(language), `!/buy\.|code\.|[{}]|undefined|NaN/.test(document.body.innerText) &&
			shown('#bar button').every((b) => inside(b, '#bar')) && document.documentElement.scrollWidth <= 320`)
	}
	f.checkLayout("the page mirrored, but not the map", `document.dir === 'rtl' && box('#back').x > box('#zoom-in').x &&
		box('[data-seat="R-B-2-1"]').x < box('[data-seat="R-B-2-9"]').x`)
	f.auditScreens("the map in Arabic")
	eval[any](f, `{ const real = fetch; window.fetch = (url, options) => {
		if (url.endsWith('/order')) sessionStorage.order = options.body;
		return real(url, options); }; null }`)
	f.do("pay", click("#picked-hold"), visible("#held"), typeText(`[name="name"]`, "Noor"),
		typeText(`[name="email"]`, "noor@example.org"), clickPay(), visible("button.pay"))
	if order := eval[string](f, `sessionStorage.order`); !strings.Contains(order, `"language":"ar"`) {
		f.t.Errorf("the order is %s", order)
	}
}
