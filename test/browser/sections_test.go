//go:build browser

package browser

import (
	"fmt"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// chooseInTwoSections selects seats in two sections, in a tab without live updates, and has one of them taken. The shop
// must name the lost seat and offer a similar one together with the other.
func (f *fan) chooseInTwoSections(demo demoInfo) {
	f.t.Helper()
	const mine, taken = "105-2-3", "205-2-3"
	tab := f.secondTab(f.name + " in two sections")
	deaf := page.AddScriptToEvaluateOnNewDocumentParams{Source: `window.EventSource = class { addEventListener() {} ` +
		`close() {} }`}
	tab.do("open the shop", command(page.AddScriptToEvaluateOnNewDocument, deaf), chromedp.Navigate(demo.Site+"/buy/"))
	tab.until("see the map", `document.querySelectorAll('#map .section').length > 50`)
	for _, seat := range []string{mine, taken} {
		tab.do("open the section of "+seat, chromedp.Focus(chromedp.CSS(fmt.Sprintf(`[data-section=%q]`, seat[:3]))),
			chromedp.KeyEvent(kb.Enter))
		tab.do("choose "+seat, chromedp.Focus(chromedp.CSS(fmt.Sprintf(`[data-seat=%q]`, seat))), chromedp.KeyEvent(" "))
	}
	tab.expectText("#picked-note", "in different sections")
	tab.do("look at the whole map", visible("#picked-note"), click("#back"))
	tab.until("see both on the map", `document.querySelectorAll('#map .pin').length === 2`)
	tab.checkPage("a choice in two sections")

	status := eval[int](tab,
		fmt.Sprintf(`fetch('/v1/events/' + document.body.dataset.event + '/holds', {method: 'POST', body: JSON.stringify({items: [{seat: %q}]}),
		headers: {Authorization: 'Bearer ' + %q, 'Idempotency-Key': crypto.randomUUID(), 'Content-Type': 'application/json'}}).then((r) => r.status)`, taken, demo.APIKey))
	if status != 201 {
		f.t.Fatalf("the box office cannot take %s: status %d", taken, status)
	}
	tab.do("hold them", click("#picked-hold"))
	tab.expectText("#notice", "Someone just got Section 205, Upper bowl 5, row 2, seat 3.")
	tab.expectText("#notice button", "Hold instead: Row ")
	tab.expectText("#notice button", " · €71.68")
	tab.expectText("#picked-hold", "Hold this seat")
	tab.do("accept the similar seat", click("#notice .buttons button"), visible("#held"))
	tab.until("have a seat in each section", fmt.Sprintf(`(() => { const held = document.querySelector('#held-items');
		return held.children.length === 2 && held.textContent.includes('Section %s') && held.textContent.includes('Section %s'); })()`, mine[:3], taken[:3]))
	tab.until("see both on the map",
		`document.querySelectorAll('#map .pin').length === 2 && `+
			`document.querySelectorAll('.section.open').length === 0`)
	tab.checkPage("a hold in two sections")
	tab.do("let them go", click("#release"), visible("#best"))
	f.do("see it in the first tab", visible("#best"))
}
