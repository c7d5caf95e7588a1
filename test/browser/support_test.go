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

// TestSupportHelpsABuyer: the counter has mistyped a buyer's address, and the buyer calls.
func TestSupportHelpsABuyer(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	var hotline struct{ Key string }
	callAPI(t, demo, demo.APIKey, shop.Call{Method: http.MethodPost, Path: "/v1/keys", Into: &hotline,
		Body: map[string]any{"name": "hotline", "person": "Grace", "roles": []string{"support"}}})
	s := signsIn(newFan(t, chromium, "support", 0), demo, demo.Admin+"/counter", demo.APIKey)
	s.fills("adult", "2")
	s.press("Go to payment", "Buyer (optional)")
	s.fills("Name", "Kurt <b>Gödel</b>", "E-mail address", "krut@example.org")
	s.press("Complete the sale", "Next customer", "Sign out")

	s.fills("API key", hotline.Key)
	s.press("Sign in")
	s.searches("kurt@example.org", "No order found")
	s.audited("nothing found")
	s.searches("goedel, kurt", "1 order found by name")
	s.row("Orders", "Kurt <b>Gödel</b> krut@example.org")
	s.audited("orders found")
	number := texts(s.fan, "tbody a")[0]
	s.press(number)
	s.row("Payments", "Payment desk|Paid")
	seat := ask[string](s.fan, `document.querySelector('#order tbody th').firstChild.data`)
	s.says(".facts", "Tickets by mailSent")
	s.audited("an order")

	s.press("Correct the address")
	s.fills("E-mail address", "kurt.example.org")
	s.press("Save")
	s.says(".faults", "Write one e-mail address")
	s.audited("a wrong address")
	s.fills("E-mail address", "kurt@example.org")
	s.press("Save")
	s.says(".facts", "kurt@example.org")
	kurt := newFan(t, chromium, "Kurt", 0)
	gets := func(mails int) {
		t.Helper()
		kurt.do("open the mailbox", chromedp.Navigate(demo.Mailbox+"mails.json?to=kurt@example.org"))
		kurt.until("get the tickets", fmt.Sprintf(`document.readyState === 'complete' &&
			(JSON.parse(document.querySelector('pre').textContent)?.length === %d || Boolean(location.reload()))`, mails))
		s.says(".facts", "Tickets by mailSent")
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
	s.fills("Address of your shop", demo.Site)
	s.press("Show the link")
	s.says("#copy-text", "/o/#")
	link := texts(s.fan, "#copy-text")[0]
	s.press("Close", "Back to the search")
	s.row("Orders", "kurt@example.org")
	s.searches(seat, "1 order found by seat")
	s.searches(strings.ToUpper(number), "1 order found by number")
	if ask[bool](s.fan, `/kurt/i.test(JSON.stringify([performance.getEntries(), localStorage, sessionStorage,
		navigation.entries().map((e) => e.url)]))`) {
		t.Error("a URL or the browser's storage names the buyer")
	}

	s.press("Sign out")
	s.fills("API key", demo.APIKey)
	s.press("Sign in")
	s.until("see nothing of the last search", `document.querySelector('#search input')?.value === ''`)
	s.do("open the link", chromedp.Navigate(link), seen(".ticket img"))
}

func (s *staff) searches(text, want string) {
	s.t.Helper()
	s.fills("Find an order", text)
	s.press("Find")
	s.says("#found", want)
}
