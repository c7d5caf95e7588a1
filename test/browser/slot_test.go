//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"

	"ticketrush/client/shop"
)

// TestPurchaseFreesTheSlot runs buyers through a room with one slot and passes of ten minutes, so each of them gets in
// only if the previous one has released the slot.
func TestPurchaseFreesTheSlot(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--max-active", "1")
	chromium := startChromium(t)
	run := func(name string, visit func(*slotBuyer)) {
		for _, scripts := range []bool{true, false} {
			ok := t.Run(fmt.Sprintf("%s, scripts %t", name, scripts), func(t *testing.T) {
				b := &slotBuyer{fan: newFan(t, chromium, "buyer", 0), demo: demo}
				if b.scriptless = !scripts; b.scriptless {
					b.do("switch scripts off", withoutJavaScript())
				}
				visit(b)
			})
			if !ok {
				t.FailNow() // the slot may still be taken
			}
		}
	}
	run("declined, then paid", payOnSecondAttempt)
	run("an earlier order", openEarlierOrder)
	makeArenaFree(t, demo)
	run("free", func(b *slotBuyer) {
		b.enter()
		b.order()
		b.seeTickets()
		b.awaitRelease()
	})
}

func payOnSecondAttempt(b *slotBuyer) {
	b.enter()
	b.order()
	b.do("be declined", click(`button[value="decline"]`))
	b.expectText("h1", "The bank declined the payment")
	b.requirePass("after a declined payment")
	b.do("try again", click(".buttons button.primary"))
	if b.scriptless {
		b.do("go to the bank", click("main a.primary"))
	}
	b.do("pay", click(`button[value="success"]`))
	b.seeTickets()
	b.awaitRelease()
	b.do("reload the tickets", chromedp.Reload())
	b.seeTickets()
}

// openEarlierOrder pays without returning from the bank, and first sees that order while shopping again.
func openEarlierOrder(b *slotBuyer) {
	b.enter()
	b.order()
	b.do("reach the bank", visible("button.pay"))
	bank := eval[string](b.fan, "location.href")
	var paid struct {
		ReturnURL string `json:"return_url"`
	}
	callAPI(b.t, b.demo, "", shop.Call{Method: http.MethodPost, Path: bank, Into: &paid,
		Body: map[string]string{"action": "success"}})
	b.do("leave the bank", chromedp.Navigate(b.demo.Site+"/"))
	b.until("have a paid order", `(() => { const r = new XMLHttpRequest(); r.open('GET', '/v1/orders', false); r.send();
		return JSON.parse(r.responseText).orders[0].state === 'issued'; })()`)
	lookAtIt := func(when string) {
		b.enter()
		b.do("open the earlier order", chromedp.Navigate(b.demo.Site+paid.ReturnURL))
		b.seeTickets()
		b.requirePass(when)
	}
	lookAtIt("after the first look at an earlier order")
	b.buyAgain()
	lookAtIt("in a new visit, after a look at an earlier order")
	b.buyAgain()
}

// slotBuyer performs the steps of a purchase, with or without JavaScript.
type slotBuyer struct {
	*fan
	demo demoInfo
}

func (b *slotBuyer) enter() {
	b.t.Helper()
	b.do("open the shop", chromedp.Navigate(b.demo.Site+"/buy/"))
	if b.scriptless {
		b.enterWithoutJavaScript()
		return
	}
	b.until("see the map", `document.querySelector('#map .section') !== null`)
	b.until("have no earlier hold", `localStorage.getItem('hold_of_arena') === null`)
}

// order holds two seats and continues to the payment page, or to the tickets if they are free.
func (b *slotBuyer) order() {
	b.t.Helper()
	name, email := typeText(`[name="name"]`, "Ada"), typeText(`[name="email"]`, "ada@example.org")
	if b.scriptless {
		b.do("order", click(`form[action="/buy/seats"] .primary`), visible(".plain li"), name, email,
			acceptTerms(), click("form .primary"), click("main a.primary"))
		return
	}
	b.do("order", click("#find"), visible("#held"), name, email, clickPay())
}

func (b *slotBuyer) buyAgain() {
	b.t.Helper()
	b.enter()
	b.order()
	b.do("pay", click(`button[value="success"]`))
	b.seeTickets()
	b.awaitRelease()
}

func (b *slotBuyer) seeTickets() {
	b.t.Helper()
	if b.scriptless {
		b.until("see the link to the tickets", `(() => {
			document.querySelector('a.primary[href^="/paid"]')?.click(); // the bank's message is late
			return document.querySelector('a[href*="tickets.html"]') !== null; })()`)
		return
	}
	b.until("see two tickets", `[...document.querySelectorAll('.ticket img')].filter((i) => i.naturalWidth).length === 2`)
}

// hasPass is a JavaScript expression that is true if the room reports the browser as admitted.
const hasPass = `(() => { const r = new XMLHttpRequest(); r.open('GET', '/.wr/v1/demo/place', false); r.send();
	return JSON.parse(r.responseText).state === 'admitted'; })()`

func (b *slotBuyer) requirePass(when string) {
	b.t.Helper()
	if !eval[bool](b.fan, hasPass) {
		b.t.Fatalf("the buyer has no pass %s", when)
	}
}

func (b *slotBuyer) awaitRelease() {
	b.t.Helper()
	b.until("give up the pass", "!"+hasPass)
}

func makeArenaFree(t *testing.T, demo demoInfo) {
	t.Helper()
	ops := shop.New(shop.Options{URL: demo.API[0], Key: demo.APIKey})
	event, err := ops.Event(t.Context(), "arena")
	if err != nil {
		t.Fatal(err)
	}
	for i, p := range event.Prices {
		event.Prices[i] = shop.Price{Category: p.Category, Type: p.Type}
	}
	if _, err := ops.ChangeEvent(t.Context(), event, map[string]any{"prices": event.Prices}); err != nil {
		t.Fatal(err)
	}
}
