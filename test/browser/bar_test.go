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

// TestBar follows the choice, its total and the clock from the first view to the payment.
func TestBar(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	chromium := startChromium(t)
	shop := clubNight(t, demo, "club", nil)
	t.Run("in sight", func(t *testing.T) { keepsTheBarInSight(newFan(t, chromium, "Ann and friends", 390), shop) })
	t.Run("languages", func(t *testing.T) { choosesInAllLanguages(newFan(t, chromium, "Noor", 320), shop) })
	t.Run("no more time", func(t *testing.T) {
		ben := newFan(t, chromium, "Ben is slow", 390)
		ben.opensMap(clubNight(t, demo, "strict", map[string]any{"max_hold_ttl_s": 600}))
		ben.do("hold seats", click("#find"), seen("#held"))
		ben.ages(545)
		ben.says("#clock", "Last minute")
		ben.finds("no promise of more time", `!shown('#extend').length`)
	})
	t.Run("the last extension", func(t *testing.T) {
		fay := newFan(t, chromium, "Fay wants more time", 390)
		fay.opensMap(clubNight(t, demo, "tight", map[string]any{"max_hold_ttl_s": 602}))
		fay.do("hold seats", click("#find"), seen("#held"))
		fay.until("see two seconds pass", `/^9:[0-5][0-7]$/.test(document.querySelector('#time').textContent)`)
		fay.ages(430)
		fay.do("ask for more time", click("#extend"))
		fay.says("#notice", "You’ve used all the extra time")
	})
	t.Run("time runs out", func(t *testing.T) {
		gil := newFan(t, chromium, "Gil is too slow", 390)
		gil.opensMap(clubNight(t, demo, "short", map[string]any{"hold_ttl_s": 10}))
		gil.do("hold seats", click("#find"))
		gil.says("#notice", "Time ran out and your seats were released")
		gil.reviewed("time ran out")
	})
	t.Run("a release that fails", func(t *testing.T) {
		hal := newFan(t, chromium, "Hal keeps his seats", 390)
		hal.opensMap(shop)
		hal.do("hold seats", click("#find"), seen("#held"))
		ask[any](hal, `window.fetch = async () => new Response('{}', {status: 400}); null`)
		presses(hal, "#release")
		hal.do("read that it failed, and come back", seen("#notice"), chromedp.Reload(), seen("#held"))
	})
	t.Run("back online", func(t *testing.T) {
		cleo := newFan(t, chromium, "Cleo in a tunnel", 390)
		// The browser has given up the stream, and the next poll, known by its jitter, never comes.
		cleo.do("have no stream", before(`delete window.EventSource; { const later = setTimeout;
			window.setTimeout = (act, ms, ...more) => later(act, ms > 3000 && ms % 1 ? 1e9 : ms, ...more); }`))
		cleo.opensMap(shop)
		cleo.connects(network.Conditions{Offline: true})
		cleo.says("#live", "Reconnecting")
		cleo.audited("offline")
		cleo.connects(network.Conditions{})
		cleo.says("#live", "Live")
	})
	t.Run("only the map", func(t *testing.T) {
		eve := newFan(t, chromium, "Eve without counts", 390)
		eve.do("lose all other answers", before(`delete window.EventSource; { const real = fetch;
			window.fetch = (url, options) => real(/availability|club$/.test(url) ? '/v1/lost' : url, options); }`))
		eve.opensMap(shop)
		eve.finds("nothing sold out", `!one('#cats').textContent.includes('Sold out')`)
		eve.do("hold seats all the same", click("#find"), seen("#held"))
	})
	t.Run("no map", func(t *testing.T) {
		dora := newFan(t, chromium, "Dora without a map", 390)
		dora.do("ask for an event that is gone", before(`document.addEventListener('readystatechange',
			() => { document.body.dataset.event = 'gone'; })`), chromedp.Navigate(shop.Site+"/buy/"))
		dora.says("#notice button", "Try again")
		dora.audited("no map")
	})
}

// alwaysSees checks elements on each screen, at the top of the page and at its end.
func (f *fan) alwaysSees(selector string) {
	f.t.Helper()
	for _, l := range looks[:4] {
		f.uses(l)
		for _, y := range []int{0, 9999} {
			f.finds(fmt.Sprintf("%s at %d, %s", selector, y, l.Name),
				fmt.Sprintf(`(scrollTo(0, %d), all(%q).every(inSight)) && %s`, y, selector, oneButton))
		}
	}
}

func keepsTheBarInSight(f *fan, shop place) {
	f.opensMap(shop)
	f.says("#summary", "2 tickets €60.00 – €100.00")
	f.alwaysSees("#find, #bar-total")
	presses(f, `[data-section="L-1"]`)
	for _, n := range []int{2, 1, 10, 3} {
		presses(f, fmt.Sprintf(`[data-seat="L-1-A-%d"]`, n))
	}
	f.says("#summary", "Section L-1 · Row A, seats 1–3, 10 €200.00")
	f.alwaysSees("#find, #picked-hold, #bar-total")
	for _, l := range looks[1:4] {
		f.uses(l)
		f.finds("the page's end just above the bar, "+l.Name,
			`(scrollTo(0, 9999), Math.abs(box('#bar').top - box('#sale-code').bottom - 15) < 15)`)
		f.finds("room for each part of the list, "+l.Name, `all('#picked :is(.what, select, .cost, button)').every(
			(e, _, parts) => inside(e, '#picked') && !parts.some((other) => other !== e && overlap(e, other)))`)
		f.finds("no focus under the bar, "+l.Name,
			`(scrollTo(0, 0), shown('#choose :is(select, .items button)').every((e) => (e.focus(), inSight(e))))`)
	}
	f.audited("four seats")
	presses(f, "#picked-hold")
	f.says("#held-items", "4 × €50.00")
	f.finds("no offer of more time yet", `!shown('#extend').length`)
	f.alwaysSees("#time, #bar-total")
	f.ages(430)
	f.do("be offered more time", seen("#extend"))
	f.audited("the last minutes")
	presses(f, "#extend")
	f.do("have more time", notSeen("#extend"))
	f.finds("no word against it", `one('#notice').hidden`)
	presses(f, "#release")
	f.do("be back at the choice", seen("#best"))
}

func choosesInAllLanguages(f *fan, shop place) {
	for _, language := range locale.All {
		f.do("change the language", speaks(string(language)))
		f.opensMap(shop)
		presses(f, `[data-section="R"]`, `[data-seat="R-B-2-9"]`, `[data-seat="R-B-2-10"]`)
		f.finds("all texts in "+string(language), `!/buy\.|code\.|[{}]|undefined|NaN/.test(document.body.innerText) &&
			shown('#bar button').every((b) => inside(b, '#bar')) && document.documentElement.scrollWidth <= 320`)
	}
	f.finds("the page mirrored, but not the map", `document.dir === 'rtl' && box('#back').x > box('#zoom-in').x &&
		box('[data-seat="R-B-2-1"]').x < box('[data-seat="R-B-2-9"]').x`)
	f.audited("the map in Arabic")
	ask[any](f, `{ const real = fetch; window.fetch = (url, options) => {
		if (url.endsWith('/order')) sessionStorage.order = options.body;
		return real(url, options); }; null }`)
	f.do("pay", click("#picked-hold"), seen("#held"), write(`[name="name"]`, "Noor"),
		write(`[name="email"]`, "noor@example.org"), click("#pay"), seen("button.pay"))
	if order := ask[string](f, `sessionStorage.order`); !strings.Contains(order, `"language":"ar"`) {
		f.t.Errorf("the order is %s", order)
	}
}
