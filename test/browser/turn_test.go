//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// almostOver has the shop renew its pass at once, and others wait: the turn ends in 100 s, or later for who asks.
const almostOver = `{
	const later = setTimeout, real = fetch;
	window.setTimeout = (act, ms, ...more) => later(act, ms === 90_000 ? 0 : ms, ...more);
	window.fetch = async (url, options) => {
		if (!String(url).endsWith('/renew')) return real(url, options);
		const turn_s = JSON.parse(options.body).more_time ? 1000 : 100;
		return new Response(JSON.stringify({pass: 'a', expires_in_s: 600, turn_s}));
	};
	document.addEventListener('readystatechange', () => { document.body.dataset.room = 'demo'; });
}`

// TestATurnEndsInTheShop warns somebody in the shop, who gets more time by one button and keeps what they hold.
func TestATurnEndsInTheShop(t *testing.T) {
	shop := clubNight(t, startDemo(t, "--nodes", "1", "--no-edge"), "long", nil)
	ann := newFan(t, startChromium(t), "Ann, whose turn ends", 390)
	ann.do("choose for long", before(almostOver), chromedp.Navigate(shop.Site+"/buy/"), seen("#turn button"))
	ann.says("#turn", "In two minutes you return to the line")
	ann.says("#turn-time", "Time left to choose: ")
	ann.audited("the end of a turn")
	ann.until("see the map", `document.querySelector('#map .section') !== null`)
	ann.do("hold seats meanwhile", click("#find"), seen("#held"))
	ann.says("#turn", "Seats you hold stay yours")
	ann.do("ask for more time", click("#turn button"))
	ann.says("#turn", "You have 15 more minutes")
	ann.until("see no button, and what they hold",
		`!document.querySelector('#turn button') && document.querySelector('#held').checkVisibility()`)
	ann.audited("more time")
}
