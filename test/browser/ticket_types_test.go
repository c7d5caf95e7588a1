//go:build browser

package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestTicketTypes checks that every way of choosing seats supports mixed ticket types and shows their prices.
func TestTicketTypes(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	chromium := startChromium(t)
	shop := startClubShop(t, demo, "club", nil)
	t.Run("best available", func(t *testing.T) {
		testBestAvailableTypes(t, shop, newFan(t, chromium, "Ada and family", 0))
	})
	t.Run("standing, on a phone", func(t *testing.T) {
		testAreaTypes(t, shop,
			newFan(t, chromium, "Ben and child", 390))
	})
	t.Run("by hand", func(t *testing.T) { testChosenSeatTypes(t, shop, newFan(t, chromium, "Cleo by keyboard", 0)) })
	t.Run("wheelchair spaces", func(t *testing.T) {
		testWheelchairConfirmation(t, shop, newFan(t, chromium, "Dora walks", 390))
	})
	t.Run("a companion", func(t *testing.T) { testWheelchairRequest(t, shop, newFan(t, chromium, "Eve and friend", 0)) })
	t.Run("price change", func(t *testing.T) { testPriceChange(t, shop, newFan(t, chromium, "Finn hesitates", 0)) })
}

func testPriceChange(t *testing.T, shop demoInfo, finn *fan) {
	finn.do("choose standing", chromedp.Navigate(shop.Site+"/buy/"), visible("#standing"),
		increment("#standing", "Dance floor · adult"), increment("#standing", "Dance floor · adult"))
	finn.expectText("#bar-total", "€30.00")
	shop.callAsOperator(t, "PATCH", "/v1/events/club", `{"prices":[{"category":"Floor","type":"adult","face":2100}]}`, "*")
	finn.do("hold", click("#picked-hold"), visible("#held"))
	finn.expectText("#held-note", "The price has changed from €30.00 to €42.00.")
	finn.expectText(`.chip[value="Floor"]`, "€21.00")
	finn.auditScreens("a changed price")
	finn.do("release", click("#release"), visible("#standing"))
	finn.expectText("#areas", "€21.00")
	finn.expectText("#bar-total", "€42.00")
	finn.do("hold again", click("#picked-hold"), visible("#held"))
	finn.until("see no notice", `document.querySelector('#held-note').hidden`)
}

// increment clicks the button that adds one ticket of a type.
func increment(form, kind string) step {
	return click(fmt.Sprintf(`%s [aria-label="%s: one more"]`, form, kind))
}

func decrement(form, kind string) step {
	return click(fmt.Sprintf(`%s [aria-label="%s: one less"]`, form, kind))
}

// texts returns the text of each selected element, with whitespace collapsed.
func texts(f *fan, selector string) []string {
	f.t.Helper()
	return eval[[]string](f, fmt.Sprintf(
		`[...document.querySelectorAll(%q)].map((e) => e.innerText.replaceAll(/\s+/g, ' ').trim())`, selector))
}

func testBestAvailableTypes(t *testing.T, shop demoInfo, ada *fan) {
	ada.do("open the site", chromedp.Navigate(shop.Site+"/"))
	ada.expectText("#from", "adult from €15.00 · child from €5.00 · reduced from €25.00")
	ada.auditScreens("what the club costs")
	ada.do("open the shop", chromedp.Navigate(shop.Site+"/buy/"), visible("#best"))
	ada.expectText("#cats", "€50.00 Front")
	ada.expectText("#legend", "Prices for adult tickets · child from €5.00 · reduced from €25.00")
	ada.do("take a child along", increment("#best", "child"))
	ada.expectText("#cats-for", "There are no child tickets in Back.")
	ada.expectText("#summary", "3 tickets €120.00")
	ada.auditScreens("a party")
	ada.do("look for seats", click("#find"), visible("#held"))
	items := texts(ada, "#held-items li")
	if len(items) != 2 || eval[string](ada, `document.querySelector('#held-total').textContent`) != "€120.00" {
		t.Errorf("the party has %q", items)
	}
	for i, want := range [][]any{{"seats 4–5", "adult 2 × €50.00"}, {"seat 6", "child €20.00"}} {
		if got := items[i]; got != fmt.Sprintf("Row A, %s Section L-1, Left-hand <b>box</b> · %s", want...) {
			t.Errorf("ticket %d is %q", i, got)
		}
	}
	ada.auditScreens("seats for a party")
	ada.advanceClock(450)
	ada.do("ask for more time", click("#extend"))
	ada.until("have it", `performance.getEntriesByType('resource').some((e) => e.name.includes('/v1/holds/hold_'))`)
	if !eval[bool](ada, `document.querySelector('#notice').hidden`) {
		t.Errorf("there is more time, and the shop says: %s", ada.describePage())
	}
	ada.do("let them go", click("#release"), visible("#best"))
}

func testAreaTypes(t *testing.T, shop demoInfo, ben *fan) {
	ben.do("open the shop", chromedp.Navigate(shop.Site+"/buy/"), visible("#standing"))
	if kinds := texts(ben, "#areas .row"); len(kinds) != 2 {
		t.Errorf("the floor is sold to %q", kinds)
	}
	ben.do("stand with one child", increment("#standing", "Dance floor · adult"),
		increment("#standing", "Dance floor · child"), click("#picked-hold"), visible("#held"))
	if items := texts(ben, "#held-items li"); len(items) != 2 ||
		eval[string](ben, `document.querySelector('#held-total').textContent`) != "€20.00" {
		t.Errorf("they have %q", items)
	}
	ben.expectText("#held-items", "Dance floor")
	ben.auditScreens("standing with a child")
	ben.do("let them go", click("#release"), visible("#standing"))
}

func testChosenSeatTypes(t *testing.T, shop demoInfo, cleo *fan) {
	cleo.do("open a section", chromedp.Navigate(shop.Site+"/buy/"), visible(`[data-section="R"]`),
		chromedp.Focus(chromedp.CSS(`[data-section="R"]`)), chromedp.KeyEvent(kb.Enter))
	cleo.do("take a seat", chromedp.Focus(chromedp.CSS(`[data-seat="R-B-2-7"]`)), chromedp.KeyEvent(" "),
		visible("#picked"))
	if kinds := texts(cleo, "#picked select option"); fmt.Sprint(kinds) != "[adult reduced]" {
		t.Errorf("the seat is sold to %q", kinds)
	}
	cleo.do("pay less", chromedp.Focus(chromedp.CSS("#picked select")), chromedp.KeyEvent("r"))
	cleo.expectText("#bar-total", "€25.00")
	cleo.until("still be where they were", `document.activeElement?.matches('#picked select')`)
	cleo.do("hold it", chromedp.Focus(chromedp.CSS("#picked-hold")), chromedp.KeyEvent(kb.Enter), visible("#held"))
	cleo.expectText("#held-items", "reduced")
	cleo.expectText("#held-total", "€25.00")
	cleo.do("let it go", click("#release"), visible("#best"))
}

// testWheelchairConfirmation checks that holding a wheelchair space from the map requires one confirmation.
func testWheelchairConfirmation(t *testing.T, shop demoInfo, dora *fan) {
	take := func(seat string) {
		t.Helper()
		dora.do("take "+seat, chromedp.Focus(chromedp.CSS(fmt.Sprintf(`[data-seat=%q]`, seat))),
			chromedp.KeyEvent(" "), visible("#picked"))
	}
	dora.do("open a section", chromedp.Navigate(shop.Site+"/buy/"), visible(`[data-section="R"]`),
		chromedp.Focus(chromedp.CSS(`[data-section="R"]`)), chromedp.KeyEvent(kb.Enter))
	dora.until("see the sign on the map and in the legend",
		`document.querySelectorAll('.seat .sign').length === 2 && document.querySelector('#legend .sign') !== null`)
	take("R-B-2-1")
	dora.expectText("#picked-items", "Wheelchair space")
	dora.auditScreens("a wheelchair space is chosen")
	dora.do("hold it", click("#picked-hold"), visible("#kept"))
	dora.expectText("#kept-places", "Section R, row B-2, seat 1 has room for a wheelchair, and no chair.")
	dora.auditScreens("the question about a wheelchair space")
	dora.do("leave it to others", click(`#kept [value="no"]`), hidden("#kept"))
	if eval[bool](dora, `document.querySelector('#picked').hidden || !document.querySelector('#held').hidden`) {
		t.Error("the space was held, or is not in the choice any more")
	}
	dora.do("ask again", click("#picked-hold"), visible("#kept"), chromedp.KeyEvent(kb.Escape), hidden("#kept"))
	dora.do("need it after all", click("#picked-hold"), visible("#kept"), click(`#kept [value="yes"]`), visible("#held"))
	dora.expectText("#held-items", "Wheelchair space")
	dora.do("let it go", click("#release"), visible("#best"))
	take("R-B-2-2")
	dora.do("hold the seat beside it without another question", click("#picked-hold"), visible("#held"))
	dora.expectText("#held-items", "Companion seat")
	dora.do("let it go", click("#release"), visible("#best"))
}

// testWheelchairRequest requests a wheelchair space, and checks its label on the hold, the ticket and the receipt.
func testWheelchairRequest(t *testing.T, shop demoInfo, eve *fan) {
	want := []string{"Wheelchair space", "Companion seat"}
	eve.do("open the shop", chromedp.Navigate(shop.Site+"/buy/"), visible("#best"))
	eve.do("ask for a wheelchair space", click("#accessible"), click("#find"), visible("#held"))
	if got := texts(eve, "#held-items .space"); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the held seats are %q", got)
	}
	eve.auditScreens("a wheelchair space is held")
	eve.do("pay", typeText(`[name="name"]`, "Eve"), typeText(`[name="email"]`, "eve@example.org"), clickPay(),
		visible("button.pay"), click(`button[value="success"]`), visible(".ticket img"))
	if got := texts(eve, ".ticket .space"); fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("the tickets are for %q", got)
	}
	eve.expectText("#receipt", "Section R, row B-2, seat 3 · Wheelchair space · adult")
	eve.auditScreens("a ticket for a wheelchair space")
}
