//go:build browser

package browser

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// turnEndingScript makes the shop renew its pass immediately, and stubs the response: the turn ends in 100 s, or in
// 1,000 s if the fan requests more time.
const turnEndingScript = `{
	const later = setTimeout, real = fetch;
	window.setTimeout = (act, ms, ...more) => later(act, ms === 90_000 ? 0 : ms, ...more);
	window.fetch = async (url, options) => {
		if (!String(url).endsWith('/renew')) return real(url, options);
		const turn_s = JSON.parse(options.body).more_time ? 1000 : 100;
		return new Response(JSON.stringify({pass: 'a', expires_in_s: 600, turn_s}));
	};
	document.addEventListener('readystatechange', () => { document.body.dataset.room = 'demo'; });
}`

// TestShopWarnsBeforeTurnEnds checks the warning, the button that extends the turn, and that held seats are kept.
func TestShopWarnsBeforeTurnEnds(t *testing.T) {
	shop := startClubShop(t, startDemo(t, "--nodes", "1", "--no-edge"), "long", nil)
	ann := newFan(t, startChromium(t), "Ann, whose turn ends", 390)
	ann.do("choose for long", injectScript(turnEndingScript), chromedp.Navigate(shop.Site+"/buy/"),
		visible("#turn button"))
	ann.expectText("#turn", "In two minutes you return to the line")
	ann.expectText("#turn-time", "Time left to choose: ")
	ann.auditScreens("the end of a turn")
	ann.until("see the map", `document.querySelector('#map .section') !== null`)
	ann.do("hold seats meanwhile", click("#find"), visible("#held"))
	ann.expectText("#turn", "Seats you hold stay yours")
	ann.do("ask for more time", click("#turn button"))
	ann.expectText("#turn", "You have 15 more minutes")
	ann.until("see no button, and what they hold",
		`!document.querySelector('#turn button') && document.querySelector('#held').checkVisibility()`)
	ann.auditScreens("more time")
}
