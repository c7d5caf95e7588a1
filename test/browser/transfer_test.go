//go:build browser

package browser

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/google/uuid"
)

// TestTickets checks issued tickets: transfers, links for another device, printing, scanning at the gate, and returns.
func TestTickets(t *testing.T) {
	demo := startDemo(t, "--nodes", "2", "--rate", "50")
	chromium := startChromium(t)
	ada := newFan(t, chromium, "Ada gives", 0)
	ada.buy(demo, 3)
	t.Run("giving one away", func(t *testing.T) { testTransfer(t, demo, chromium, ada.inSubtest(t)) })
	t.Run("another device", func(t *testing.T) { testOrderLink(t, demo, chromium, ada.inSubtest(t)) })
	t.Run("on paper", func(t *testing.T) { testPrinting(t, demo, ada.inSubtest(t)) })
	ada.do("come back", chromedp.Navigate(demo.Site+"/tickets"), visible(".ticket img"))
	t.Run("what cannot be given away", func(t *testing.T) { testTransferRules(t, demo, chromium, ada.inSubtest(t)) })
	t.Run("giving the only one away", func(t *testing.T) { testTransferOnlyTicket(t, demo, chromium) })
	t.Run("giving one back", func(t *testing.T) { testReturn(t, demo, chromium) })
	t.Run("at the gate", func(t *testing.T) { testGate(t, demo, chromium) })
}

// inSubtest makes the fan report failures to t until that subtest ends.
func (f *fan) inSubtest(t *testing.T) *fan {
	before := f.t
	f.t = t
	t.Cleanup(func() { f.t = before })
	return f
}

// callAsOperator calls the API with the demo's key and returns the response body. ifMatch holds optional ETags.
func (p demoInfo) callAsOperator(t testing.TB, method, path, body string, ifMatch ...string) string {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, p.Site+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{"Authorization": "Bearer " + p.APIKey, "Content-Type": "application/json",
		"Idempotency-Key": uuid.NewString()} {
		r.Header.Set(name, value)
	}
	for _, tag := range ifMatch {
		r.Header.Add("If-Match", tag)
	}
	resp, err := (&http.Client{Timeout: stepTimeout}).Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode/100 != 2 {
		t.Fatalf("%s %s: %d %s %v", method, path, resp.StatusCode, text, err)
	}
	return string(text)
}

// buy buys the best available seats and returns the order ID.
func (f *fan) buy(demo demoInfo, quantity int) string {
	f.t.Helper()
	f.do("open the shop", chromedp.Navigate(demo.Site+"/buy/"), visible("#best"))
	f.until("see the map", `document.querySelector('#map .section') !== null`)
	for n := 2; n != quantity; { // the default quantity is two
		step := 1
		if n > quantity {
			step = -1
		}
		f.do("change how many", click(fmt.Sprintf(`[data-step="%d"]`, step)))
		n += step
	}
	f.do("take the best", click("#find"), visible("#held"))
	f.checkTokensPrivate("a hold")
	f.do("pay", typeText(`[name="name"]`, "Ada Lovelace"), typeText(`[name="email"]`, "ada@example.org"), clickPay(),
		visible("button.pay"), click(`button[value="success"]`))
	f.until("see the tickets", fmt.Sprintf(
		`[...document.querySelectorAll('.ticket img')].filter((i) => i.naturalWidth > 0).length === %d`, quantity))
	f.checkTokensPrivate("an order")
	return eval[string](f, `new URLSearchParams(location.search).get('order')`)
}

// offerTicket creates a transfer link for the first ticket and returns it.
func (f *fan) offerTicket() string {
	f.t.Helper()
	f.do("think about giving one away", click(".give summary"), visible(".give .button"))
	f.auditShopPage("about to give a ticket away")
	f.do("make the link", click(".give .button"), visible(".give input"))
	f.until("have the focus on the link", `document.activeElement?.matches('.give input')`)
	return eval[string](f, `document.querySelector('.give input').value`)
}

func testTransfer(t *testing.T, demo demoInfo, chromium context.Context, ada *fan) {
	link := ada.offerTicket()
	address, code, ok := strings.Cut(link, "#")
	if !ok || address != demo.Site+"/t/" || len(code) != 23 {
		t.Fatalf("the link is %q", link)
	}
	ada.auditShopPage("a ticket that is offered")
	ada.do("open the page again", chromedp.Reload(), visible(".give input"))
	if again := eval[string](ada, `document.querySelector('.give input').value`); again != link {
		t.Errorf("after a reload the link is %q, was %q", again, link)
	}
	ada.do("take it back", click(".give .minor"))
	ada.until("have it back", `!document.querySelector('.give input') && document.activeElement?.matches('.give summary')`)

	ben := newFan(t, chromium, "Ben takes", 320)
	ben.do("follow a link that was taken back", chromedp.Navigate(link))
	ben.expectText("#heading", "This offer has ended")
	ben.auditShopPage("an offer that was taken back")
	link = ada.offerTicket()
	_, code, _ = strings.Cut(link, "#")
	testBlockedCookies(t, demo, chromium, link)
	place := eval[string](ada,
		`document.querySelector('.give input').closest('.ticket').querySelector('.seat').textContent`)
	given := eval[string](ada, `document.querySelector('.give input').closest('.ticket').dataset.ticket`)

	ben.do("type a wrong code", chromedp.Navigate(demo.Site+"/t/"), visible("#code"),
		typeText("#code", "AAAAA-AAAAA-AAAAA-AAAAA"), chromedp.KeyEvent(kb.Enter))
	ben.expectText("#heading", "We don’t know this code")
	ben.auditShopPage("a wrong code")
	eval[any](ben, `document.querySelector('#code').select()`)
	ben.do("type it", typeText("#code", strings.ToLower(strings.ReplaceAll(code, "-", " "))), chromedp.KeyEvent(kb.Enter))
	ben.expectText(".ticket .seat", place)
	ben.expectText(".ticket .when", "Harbour Arena")
	if eval[bool](ben,
		`location.hash !== '' || location.search !== '' || document.querySelector('img[alt^=Code]') !== null`) {
		t.Error("the code is in the address, or the ticket's own code is shown before it was taken")
	}
	ben.auditShopPage("what is given")
	ben.checkTokensPrivate("what is given")
	ben.do("load the page again", chromedp.Reload())
	ben.expectText(".ticket .seat", place)
	ben.do("take it", click("#buttons .primary"))
	ben.until("have it", `location.pathname === '/tickets' && location.search.startsWith('?ticket=tkt_') && `+
		`document.querySelector('.ticket img')?.naturalWidth > 0`)
	ben.auditShopPage("a ticket that was taken")
	ben.checkTokensPrivate("a ticket that was taken")

	ada.expectText("#note", "Your friend has accepted the ticket for ")
	ada.expectText("#note", strings.ToLower(place[:1])+place[1:])
	ada.until("see it gone", fmt.Sprintf(
		`document.querySelector('[data-ticket=%q] .void')?.textContent.includes('You sent this ticket to a friend')`, given))
	ada.auditShopPage("a ticket that is gone")
	cleo := newFan(t, chromium, "Cleo is late", 0)
	cleo.do("follow the same link", chromedp.Navigate(link))
	cleo.expectText("#heading", "This ticket has been accepted")
	cleo.auditShopPage("an offer that was taken")
	ben.findAcceptedTicket(demo)
	ben.transferAgain(chromium)
}

// findAcceptedTicket checks that /tickets finds a transferred ticket without a query.
func (f *fan) findAcceptedTicket(demo demoInfo) {
	f.t.Helper()
	f.do("look for the ticket", chromedp.Navigate(demo.Site+"/tickets"))
	f.until("find it",
		`location.search.startsWith('?ticket=tkt_') && document.querySelector('.ticket img')?.naturalWidth > 0`)
}

// transferAgain transfers an accepted ticket to a third person.
func (f *fan) transferAgain(chromium context.Context) {
	f.t.Helper()
	link := f.offerTicket()
	dora := newFan(f.t, chromium, "Dora", 0)
	dora.do("follow the link", chromedp.Navigate(link), visible(".ticket .seat"))
	dora.auditShopPage("what is given, on a large screen")
	dora.do("take it", click("#buttons .primary"))
	dora.until("have it",
		`location.search.startsWith('?ticket=tkt_') && document.querySelector('.ticket img')?.naturalWidth > 0`)
	f.expectText("#heading", "You sent this ticket to a friend")
	f.auditShopPage("a ticket that was passed on")
}

// testTransferOnlyTicket checks that an order whose only ticket was transferred offers nothing to save or print.
func testTransferOnlyTicket(t *testing.T, demo demoInfo, chromium context.Context) {
	ida := newFan(t, chromium, "Ida sends all", 0)
	ida.buy(demo, 1)
	link := ida.offerTicket()
	joe := newFan(t, chromium, "Joe", 0)
	joe.do("accept the ticket", chromedp.Navigate(link), visible(".ticket .seat"),
		click("#buttons .primary"), visible(".ticket img"))
	ida.expectText("#heading", "All tickets sent")
	if ways := texts(ida, "#buttons > *"); !slices.Equal(ways, []string{"Back to the event", "Receipt"}) {
		t.Errorf("an order without tickets has the buttons %q", ways)
	}
}

// testTransferRules checks events that forbid transfers or require names, and the offer of a refunded ticket.
func testTransferRules(t *testing.T, demo demoInfo, chromium context.Context, ada *fan) {
	demo.callAsOperator(t, "PUT", "/v1/events/arena/ticket-rules", `{"names":"none","transfers":0}`)
	ada.do("open the page again", chromedp.Reload(), visible(".ticket img"))
	ada.expectText(".more .hint", "can’t be sent to someone else")
	ada.auditShopPage("tickets that cannot be given away")

	// Names are required, and the recipient enters their own.
	demo.callAsOperator(t, "PUT", "/v1/events/arena/ticket-rules", `{"names":"required","transfers":3}`)
	ada.do("open the page again", chromedp.Reload(), visible(".holder"))
	ada.auditShopPage("tickets that want names")
	link := ada.offerTicket()
	eve := newFan(t, chromium, "Eve is named", 360)
	eve.do("follow the link", chromedp.Navigate(link))
	eve.expectText("#lead", "whose name to put on it")
	eve.do("take it", click("#buttons .primary"), visible(".holder input"))
	if eval[bool](eve, `document.querySelector('.ticket img') !== null`) {
		t.Error("a ticket without a name has a code")
	}
	eve.auditShopPage("a ticket that wants a name")
	before := eval[string](eve, `location.search`)
	eve.do("give the name", typeText(".holder input", "Eve Adams"), click(".holder .primary"))
	eve.until("have a code", `document.querySelector('.ticket img')?.naturalWidth > 0`)
	eve.expectText(".holder-name", "Eve Adams")
	if eval[string](eve, `location.search`) == before {
		t.Error("the URL still has the voided ticket")
	}
	eve.auditShopPage("a ticket with a name")
	eve.do("open the page again", chromedp.Navigate(demo.Site+"/tickets"))
	eve.expectText(".holder-name", "Eve Adams")

	// A ticket is offered, then refunded before it is accepted.
	demo.callAsOperator(t, "PUT", "/v1/events/arena/ticket-rules", `{"names":"none","transfers":3}`)
	fay := newFan(t, chromium, "Fay", 0)
	order := fay.buy(demo, 1)
	link = fay.offerTicket()
	demo.callAsOperator(t, "POST", "/v1/orders/"+order+"/refunds", `{}`)
	gil := newFan(t, chromium, "Gil", 320)
	gil.do("follow the link", chromedp.Navigate(link))
	gil.expectText("#heading", "This ticket is no longer valid")
	gil.auditShopPage("a ticket that was refunded meanwhile")
	fay.expectText(".void", "This ticket was refunded")
	fay.expectText("#heading", "Refunded")
	fay.auditShopPage("an order that was refunded")
}
