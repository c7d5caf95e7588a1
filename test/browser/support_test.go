//go:build browser

package browser

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"ticketrush/client/shop"
)

// TestSupportHelpsABuyer has support find an order with a mistyped email address, correct it, and resend the tickets.
func TestSupportHelpsABuyer(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	var hotline struct{ Key string }
	callAPI(t, demo, demo.APIKey, shop.Call{Method: http.MethodPost, Path: "/v1/keys", Into: &hotline,
		Body: map[string]any{"name": "hotline", "person": "Grace", "roles": []string{"support"}}})
	s := signIn(newFan(t, chromium, "support", 0), demo, demo.Admin+"/counter", demo.APIKey)
	s.fill("adult", "2")
	s.press("Go to payment", "Buyer (optional)")
	s.fill("Name", "Kurt <b>Gödel</b>", "E-mail address", "krut@example.org")
	s.press("Complete the sale", "Next customer", "Sign out")

	s.fill("API key", hotline.Key)
	s.press("Sign in")
	s.search("kurt@example.org", "No order found")
	s.auditScreens("nothing found")
	s.search("goedel, kurt", "1 order found by name")
	s.expectRow("Orders", "Kurt <b>Gödel</b> krut@example.org")
	s.auditScreens("orders found")
	number := texts(s.fan, "tbody a")[0]
	s.press(number)
	s.expectRow("Payments", "Payment desk|Paid")
	seat := eval[string](s.fan, `document.querySelector('#order tbody th').firstChild.data`)
	s.expectText(".facts", "Tickets by mailSent")
	s.auditScreens("an order")

	s.press("Correct the address")
	s.fill("E-mail address", "kurt.example.org")
	s.press("Save")
	s.expectText(".faults", "Write one e-mail address")
	s.auditScreens("a wrong address")
	s.fill("E-mail address", "kurt@example.org")
	s.press("Save")
	s.expectText(".facts", "kurt@example.org")
	kurt := newFan(t, chromium, "Kurt", 0)
	gets := func(mails int) {
		t.Helper()
		kurt.do("open the mailbox", chromedp.Navigate(demo.Mailbox+"mails.json?to=kurt@example.org"))
		kurt.until("get the tickets", fmt.Sprintf(`document.readyState === 'complete' &&
			(JSON.parse(document.querySelector('pre').textContent)?.length === %d || Boolean(location.reload()))`, mails))
		s.expectText(".facts", "Tickets by mailSent")
	}
	gets(1)
	s.press("Send the tickets again")
	gets(2)
	again := exec.CommandContext(t.Context(), "../../bin/stockd", "order", "mail", number, "--url", demo.Site)
	again.Env = []string{"STOCKD_API_KEY=" + hotline.Key}
	if out, err := again.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	gets(3)

	s.press("Make a link")
	s.fill("Address of your shop", demo.Site)
	s.press("Show the link")
	s.expectText("#copy-text", "/o/#")
	link := texts(s.fan, "#copy-text")[0]
	s.press("Close", "Back to the search")
	s.expectRow("Orders", "kurt@example.org")
	s.search(seat, "1 order found by seat")
	s.search(strings.ToUpper(number), "1 order found by number")
	if eval[bool](s.fan, `/kurt/i.test(JSON.stringify([performance.getEntries(), localStorage, sessionStorage,
		navigation.entries().map((e) => e.url)]))`) {
		t.Error("a URL or the browser's storage names the buyer")
	}

	s.press("Sign out")
	s.fill("API key", demo.APIKey)
	s.press("Sign in")
	s.until("see nothing of the last search", `document.querySelector('#search input')?.value === ''`)
	s.do("open the link", chromedp.Navigate(link), visible(".ticket img"))
}

func (s *staff) search(text, want string) {
	s.t.Helper()
	s.fill("Find an order", text)
	s.press("Find")
	s.expectText("#found", want)
}
