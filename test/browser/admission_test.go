//go:build browser

package browser

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// startFestival starts a shop for three areas without seats: Friday has 4 units, Saturday 40 and Weekend 300.
func startFestival(t *testing.T, demo demoInfo, slug string) demoInfo {
	t.Helper()
	venue := meadowChart()
	venue.Format, venue.Name = "ticketrush-chart/1", slug
	area, category := venue.Areas[0], venue.Categories[0]
	venue.Areas, venue.Categories = nil, nil
	for i, name := range []string{"Friday", "Saturday", "Weekend"} {
		area.ID, area.Name, area.Category, category.Name = name, name, name, name
		area.Capacity = []int{4, 40, 300}[i]
		venue.Areas, venue.Categories = append(venue.Areas, area), append(venue.Categories, category)
	}
	body, err := json.Marshal(venue)
	if err != nil {
		t.Fatal(err)
	}
	return startClubShop(t, demo, slug, map[string]any{
		"name": "Lakeside Festival", "venue": "North Shore", "chart": demo.uploadChart(t, body),
		"starts_at": "2035-07-20T14:00:00Z", "ends_at": "2035-07-22T22:00:00Z",
		"types": []string{"adult", "child", "Full pass"},
		"days":  map[string][]string{"Full pass": {"2035-07-20", "2035-07-21", "2035-07-22"}},
		"prices": json.RawMessage(`[{"category":"Friday","type":"adult","face":4500},
			{"category":"Saturday","type":"adult","face":5500}, {"category":"Saturday","type":"child","face":2000},
			{"category":"Weekend","type":"Full pass","face":11000}]`),
	})
}

// openList opens the shop of an event with general admission.
func (f *fan) openList(shop demoInfo) {
	f.t.Helper()
	f.do("open the list", chromedp.Navigate(shop.Site+"/buy/"), visible("#areas"))
}

// fillBuyerForm enters a name and an email address at the checkout.
func fillBuyerForm(email string) []step {
	return []step{visible("#held"), typeText(`[name="name"]`, "Ada"), typeText(`[name="email"]`, email)}
}

// buyChoice holds the selected tickets and pays for them.
func (f *fan) buyChoice() {
	f.t.Helper()
	f.do("hold the choice", click("#picked-hold"))
	f.do("enter details", fillBuyerForm("ada@example.org")...)
	f.do("pay", clickPay(), visible("button.pay"), click(`button[value="success"]`), visible(".ticket img"))
}

// TestShopChoice checks general admission, small halls, the checkout, and events that are sold out or cancelled.
func TestShopChoice(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	chromium := startChromium(t)
	for name, test := range map[string]func(*testing.T, demoInfo, *fan){
		"list": testAdmissionList, "mixed": testSeatsWithAreas, "code": testCodeForTwo, "hall": testSmallHall,
		"checkout": testCheckoutForm, "shortage": testSoldOutArea, "soldout": testSoldOutEvent,
		"cancelled": testCancelledEvent, "noscript": testAreasWithoutJavaScript, "late": testEventLoadsLate,
		"extended": testSaleIsExtended, "typo": testDetailsOfOpenOrder, "days": testDayTicket,
	} {
		t.Run(name, func(t *testing.T) { test(t, demo, newFan(t, chromium, name, 390)) })
	}
}

func testAdmissionList(t *testing.T, demo demoInfo, f *fan) {
	shop := startFestival(t, demo, "list")
	shop.callAsOperator(t, "POST", "/v1/events/list/holds", `{"items":[{"area":"Saturday","quantity":36}]}`)
	f.openList(shop)
	f.expectText("#areas li:nth-child(2) .badge", "Few left (36 on hold)")
	f.until("read the days", `/Fri, Jul 20\s–\sSun, Jul 22/.test(document.querySelector('#areas').textContent)`)
	f.checkLayout("no map and no word of seats",
		`!shown('#map, #best, #find, .skip').length && !/seat/i.test(document.body.innerText + document.title)`)
	f.do("hold nothing", click("#picked-hold"))
	f.expectText("#notice", "Choose at least one ticket.")
	f.do("choose by keyboard", chromedp.Focus(chromedp.CSS(`[aria-label="Friday · adult: one more"]`)),
		chromedp.KeyEvent("   "+kb.Tab+kb.Tab+kb.Tab+kb.Tab+kb.Enter+kb.Tab+kb.Tab+"  "))
	f.expectText("#summary", "6 tickets €375.00")
	f.auditShopPage("a list")
	f.do("exceed the limit", chromedp.KeyEvent(" "))
	f.expectText("#notice", "You can buy up to 6 tickets.")
	f.do("take one less", decrement("#areas", "Weekend · Full pass"))
	f.expectText("#summary", "5 tickets €265.00")
	pressEnter(f, "#picked-hold")
	f.expectText("#held-total", "€265.00")
	f.expectText("#held-items", "Full pass · Fri, Jul 20")
	f.auditShopPage("three areas are held")
	f.do("read it in Arabic", click("#release"), visible("#areas"), acceptLanguage("ar"))
	f.openList(shop)
	f.checkWithAxe("a list in Arabic")
}

func testDayTicket(t *testing.T, demo demoInfo, f *fan) {
	f.openList(startFestival(t, demo, "pass"))
	f.do("choose a pass", increment("#areas", "Weekend · Full pass"))
	f.buyChoice()
	f.until("read the days", `/^Fri, Jul 20\s–\sSun, Jul 22/.test(document.querySelector('.ticket .when').textContent)`)
	f.expectText(".ticket code", eval[string](f, `document.querySelector('#number').textContent`))
}

func testAreasWithoutJavaScript(t *testing.T, demo demoInfo, f *fan) {
	const quantity = `[value=%q] + input + label input`
	f.scriptless = true
	startFestival(t, demo, "forms")
	site := httptest.NewServer(startSiteProxy(t, "--room", "", "--event", "forms", "--api", demo.API[0]))
	t.Cleanup(site.Close)
	f.do("open the form", withoutJavaScript(), chromedp.Navigate(site.URL+"/buy/"))
	f.expectText(".plain form", "Weekend · Full pass · €110.00")
	f.do("want too many", typeText(fmt.Sprintf(quantity, "Friday"), "5"), typeText(fmt.Sprintf(quantity, "Weekend"), "1"),
		click(".plain .primary"), visible(".notice.bad"))
	f.checkWithAxe("general admission without JavaScript")
	f.do("want fewer", chromedp.Focus(chromedp.CSS(fmt.Sprintf(quantity, "Friday"))), chromedp.KeyEvent(kb.ArrowDown),
		click(".plain .primary"), visible(".plain li"))
	if held := texts(f, ".plain li"); len(held) != 5 {
		t.Errorf("the hold has %q, want four tickets for Friday and a pass", held)
	}
}

func testSeatsWithAreas(t *testing.T, demo demoInfo, f *fan) {
	f.openMap(startClubShop(t, demo, "mixed", nil))
	f.do("choose the area on the map", chromedp.Focus(chromedp.CSS(`[data-area="PIT"]`)), chromedp.KeyEvent(" "))
	f.expectText("#summary", "1 ticket · Dance floor €15.00")
	f.checkLayout("the focus on the stepper, and no offer of seats that would replace the choice",
		`document.activeElement.matches('#areas [data-step]') && !shown('#find').length && one('#best').inert`)
	pressEnter(f, `[data-seat="L-1-A-1"]`, `[aria-label="Dance floor · child: one more"]`)
	f.expectText("#summary", "3 tickets €70.00")
	f.auditShopPage("a seat and general admission")
	f.buyChoice()
	f.expectText("#receipt", "row A, seat 1")
	f.expectText("#receipt", "Dance floor · child")
}

func testCodeForTwo(t *testing.T, demo demoInfo, f *fan) {
	shop := startClubShop(t, demo, "code", nil)
	shop.callAsOperator(t, "POST", "/v1/events/code/codes",
		`{"name":"pair","codes":["PAIR-OFFER-2035"],"terms":{"uses":2,"discount":{"percent":20}}}`)
	f.do("follow the link", chromedp.Navigate(shop.Site+"/buy/#code=PAIR-OFFER-2035"), visible(".seat"))
	f.expectText(`.chip[value="Front"]`, "€40.00 instead of €50.00")
	f.expectText("#areas", "€12.00 instead of €15.00")
	pressEnter(f, `[data-seat="L-1-A-1"]`, `[data-seat="L-1-A-2"]`, `[data-seat="L-1-A-3"]`)
	f.expectText("#notice", "This code is for 2 tickets.")
	f.expectText("#bar-total", "€80.00")
	f.expectText("#picked-items", "€40.00 instead of €50.00")
	f.auditShopPage("a code for two")
	f.do("hold them", click("#picked-hold"), visible("#held"), chromedp.Reload(), visible("#held"))
	f.expectText("#held-items", "2 × €40.00 instead of €50.00")
	f.do("release them", click("#release"))
	f.expectText("#sale-code-says", "valid for 2 tickets")
	pressEnter(f, `[data-seat="L-1-A-10"]`)
	f.expectText("#bar-total", "€40.00")
}

func testSmallHall(t *testing.T, demo demoInfo, f *fan) {
	hall := "section,row,seat,category,capacity\nStehplatz,,,Floor,120\n"
	for i := range 40 {
		hall += fmt.Sprintf("Parkett,%c,%d,%s,\n", 'A'+i/10, 1+i%10, []string{"Front", "Back"}[i/20])
	}
	for i := range 16 {
		hall += fmt.Sprintf("Empore,%c,%d,Back,\n", 'A'+i/8, 1+i%8)
	}
	f.openMap(startClubShop(t, demo, "hall", map[string]any{"chart": demo.uploadChart(t, []byte(hall))}))
	for _, screen := range screenProfiles[:2] {
		f.setScreen(screen)
		f.checkLayout("all seats and both names, "+screen.Name, `shown('.seat').length === 56 && `+
			`all('.caption').map((e) => e.textContent).join() === 'Parkett,Empore'`)
		f.checkLayout("no label over another or over a seat, "+screen.Name, `all('.labels text').every((e, _, labels) =>
			![...labels, ...all('.seat')].some((other) => other !== e && overlap(e, other)))`)
	}
	f.auditShopPage("a small hall")
	pressEnter(f, `[data-seat="Parkett-A-1"]`)
	f.checkLayout("the name alone", `one('#bar-what').textContent === 'Parkett · Row A, seat 1' &&
		!/Section/.test(one('#picked').textContent + one('#jump').textContent)`)
}

func testCheckoutForm(t *testing.T, demo demoInfo, f *fan) {
	const countdown = `document.querySelector('#time').textContent.match(/\d+/g).reduce((m, s) => 60 * m + +s, 0)`
	f.openMap(startClubShop(t, demo, "checkout", nil))
	f.do("hold seats", click("#find"))
	f.do("mistype the address", append(fillBuyerForm("fest@example"), click(".billing summary"),
		typeText(`[name="company"]`, "Acme"), chromedp.Reload(), visible("#held"), visible(`[name="company"]`))...)
	const fields = `["name", "email", "company"].map((name) => document.forms.buyer.elements[name].value).join()`
	if got := eval[string](f, fields); got != "Ada,fest@example,Acme" {
		t.Errorf("after a reload the form has %q", got)
	}
	eval[any](f, `void (document.forms.buyer.company.value = '')`)
	f.do("pay", clickPay())
	f.expectText("#email-warning", "Is fest@example complete?")
	f.auditShopPage("an address without a dot")
	left, since := eval[float64](f, countdown), time.Now()
	f.do("insist", clickPay())
	for _, leave := range []string{`a[href*="payment=cancelled"]`, `button[value="decline"]`} {
		f.do("leave the bank", visible("button.pay"), click(leave), visible("#deadline"), visible("#buttons .primary"))
		if got, want := eval[float64](f, countdown), left-time.Since(since).Seconds(); got < want-60 || got > left+3 {
			t.Errorf("after %s, %.0f s are left, want about %.0f", leave, got, want)
		}
		f.checkLayout("no time of day beside the countdown", `!/\d:\d\d/.test(one('#lead').textContent)`)
		f.do("return to the bank", click("#buttons .primary"))
	}
	f.do("pay", visible("button.pay"), click(`button[value="success"]`))
	f.expectText("#lead", "to fest@example.")
	f.do("come back later", chromedp.Reload())
	f.expectText("#lead", "to f•••@example.")
	f.checkLayout("the details forgotten", `!sessionStorage.checkout`)
}

// holdAsOperator holds items with the operator's key and returns the hold's path.
func (p demoInfo) holdAsOperator(t *testing.T, event, items string) string {
	t.Helper()
	var hold struct{ ID string }
	text := p.callAsOperator(t, "POST", "/v1/events/"+event+"/holds", fmt.Sprintf(`{"items":[%s]}`, items))
	if err := json.Unmarshal([]byte(text), &hold); err != nil {
		t.Fatal(err)
	}
	return "/v1/holds/" + hold.ID
}
