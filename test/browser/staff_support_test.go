//go:build browser

package browser

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"ticketrush/client/shop"
)

// TestSupportRefundsAnOrder finds an online order among the buyers and refunds it in two parts, and then follows the
// session across a reload and a second tab.
func TestSupportRefundsAnOrder(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	s := signIn(newFan(t, chromium, "support", 0), demo, demo.Admin+"/events?event=arena&tab=buyers", demo.APIKey)
	s.expectText(".buyers", "Nobody has bought yet")
	s.auditScreens("no buyers")

	ada := newFan(t, chromium, "Ada", 0)
	ada.do("open the shop", chromedp.Navigate(demo.Site+"/buy/"), visible("#best"))
	ada.do("take the best seats", click("#find"), visible("#held"))
	ada.do("order", typeText(`[name="name"]`, "Ada <b>Lovelace</b>"), typeText(`[name="email"]`, "ada@example.org"),
		clickPay())
	ada.do("pay in the sandbox", visible("button.pay"), click("button.pay"), visible(".ticket img"))

	s.do("reload", chromedp.Reload())
	s.expectRow("Buyers", "Ada <b>Lovelace</b> ada@example.org|Tickets issued|2|0|")
	s.auditScreens("buyers")
	s.press("CSV")
	s.expectDownload("buyers-arena.csv", "ada@example.org")
	s.press(texts(s.fan, ".buyers tbody a")[0])
	s.refundOneTicket()
	s.checkSpecialOrders()
	s.pageThroughBuyers()
	s.checkSession(chromium)
}

func (s *staff) refundOneTicket() {
	s.press("Refund")
	s.expectText("#refund-summary", "Nothing is selected")
	s.press("Refund")
	s.expectText(".faults", "Select the tickets to refund")
	s.press("Cancel", "Refund", "All tickets")
	s.expectText("#refund-summary", "For 2 tickets")
	s.press(texts(s.fan, ".refund-lines label")[0])
	s.expectText("#refund-summary", "goes back to the buyer's payment method")
	s.fill("Reason", "Ill")
	s.auditScreens("refund")
	eval[any](s.fan, `[1, 2].forEach(() => document.querySelector('#confirm-yes').click())`)
	s.expectText("#note", "Refunded 1 ticket.")
	s.expectRow("Payments", "Refund Ill|Sent")
	s.expectTexts(`[aria-label="Seats, table"] .state`, "Refunded")
	s.auditScreens("partly refunded")
}

// checkSpecialOrders patches the responses for the open order to show the other states, and refunds its last ticket.
func (s *staff) checkSpecialOrders() {
	id := eval[string](s.fan, `new URLSearchParams(location.search).get('order')`)
	s.do("patch the order", patchResponses(id, `Object.assign(doc, JSON.parse(sessionStorage.order))`),
		patchResponses("/ticket-states", `Object.assign(doc.lines[0], {checked_in: true, transferred: true})`),
		patchResponses("/v1/me", `if (sessionStorage.order?.includes('desk')) doc.roles = ['support']`))
	show := func(patch string) {
		eval[string](s.fan, fmt.Sprintf(`sessionStorage.order = JSON.stringify(%s)`, patch))
		s.do("reload", chromedp.Reload())
	}
	for patch, want := range map[string]string{`{state: 'disputed'}`: "disputed the payment",
		`{payments: [{id: 'pay_1', provider: 'desk', state: 'captured'}]}`: "only the box office can refund it"} {
		show(patch)
		s.expectText("#order .alarm", want)
		s.expectTexts(`[aria-label="Refund"]`)
		s.auditScreens(want)
	}
	show(`{payments: [{id: 'pay_1', provider: 'adyen', reference: 'A-1', state: 'captured'}]}`)
	s.expectTexts(`[aria-label="Seats, table"] .state`, "Checked in", "Transferred", "Refunded")
	s.press("Refund")
	for _, words := range []string{"is checked in", "was transferred", "The shop that took the payment"} {
		s.expectText("#refund-summary", words)
	}
	s.auditScreens("refund with warnings")
	s.press("Refund")
	s.expectText("#note", "Refunded 1 ticket.")
	var order struct{ Refunds []struct{ Restock bool } }
	callAPI(s.t, s.demo, s.key, shop.Call{Method: http.MethodGet, Path: "/v1/orders/" + id, Into: &order})
	if len(order.Refunds) != 2 || !order.Refunds[0].Restock || order.Refunds[1].Restock {
		s.t.Errorf("want a refund that restocks, and one of a checked-in ticket that does not: %+v", order)
	}
}

func (s *staff) pageThroughBuyers() {
	var guests []any
	for i := range 50 {
		guests = append(guests, map[string]any{"name": fmt.Sprint("Guest ", i)})
	}
	callAPI(s.t, s.demo, s.key, shop.Call{Method: http.MethodPost, Path: "/v1/events/arena/guests",
		Body: map[string]any{"guests": guests}})
	s.press("All buyers", "Older orders")
	s.expectRow("Buyers", "ada@example.org|Refunded|0|0|")
	s.auditScreens("older buyers")
	s.press("Newer orders")
	s.expectRow("Buyers", "|Guest 7|")
}

func (s *staff) checkSession(chromium context.Context) {
	readable, cookies := eval[string](s.fan, `JSON.stringify([localStorage, sessionStorage, document.cookie])`), 0
	s.do("read the cookies", readCookies(func(c *network.Cookie) {
		if cookies++; !c.HTTPOnly || strings.Contains(readable, c.Value) || strings.Contains(readable+c.Value, s.key) {
			s.t.Errorf("scripts can read %s or the key in %s", c.Name, readable)
		}
	}))
	if cookies != 1 {
		s.t.Errorf("the browser has %d cookies, want the session's", cookies)
	}
	tab := s.secondTab("second tab")
	tab.do("open the shop", chromedp.Navigate(s.demo.Site))
	if status := eval[int](tab, `fetch('/v1/me').then((response) => response.status)`); status != 401 {
		s.t.Errorf("a page of the shop gets status %d for the staff's key", status)
	}
	tab.do("open the orders", chromedp.Navigate(s.demo.Admin+"/orders"), visible("#search"))
	s.press("Sign out")
	tab.do("be signed out too", visible("#sign-in"))
	s.do("reload", chromedp.Reload(), visible("#sign-in"))
	s.auditScreens("sign-in")

	shared := newFan(s.t, chromium, "shared origin", 0)
	shared.do("put the shop on this origin", patchResponses("/v1/me", `doc.shop_url = location.origin`))
	signIn(shared, s.demo, s.demo.Admin, s.key).expectText("#note", "only in this tab")
	shared.do("reload", chromedp.Reload(), visible("#sign-in"))
}
