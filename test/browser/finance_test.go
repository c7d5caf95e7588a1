//go:build browser

package browser

import (
	"context"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// testFinancePage checks the finance page on a desktop and on a phone.
func testFinancePage(t *testing.T, chromium context.Context, admin, key string) {
	t.Helper()
	clerk := newFan(t, chromium, "finance", 0)
	clerk.do("open the finance page", chromedp.Navigate(admin+"/finance"),
		typeText("#key", key+kb.Enter), visible("#tables table"))
	clerk.expectText("#verdict", "6 checks, nothing open")
	want := []string{"Business days", "Clearing accounts", "Trial balance", "Invoices"}
	if got := texts(clerk, "#tables h2"); !slices.Equal(got, want) {
		t.Errorf("the finance page has the tables %q, want %q", got, want)
	}
	clerk.until("see the sales", `document.querySelectorAll('#charts svg').length > 0`)
	clerk.checkPage("the finance page")
	clerk.saveScreenshot("books")
	clerk.do("take a phone", chromedp.EmulateViewport(320, 800))
	clerk.until("the charts fit the phone",
		`[...document.querySelectorAll('#charts svg')].every((s) => s.getBoundingClientRect().right <= innerWidth)`)
	clerk.checkPage("the finance page at 320 pixels")
	clerk.saveScreenshot("books-phone")
	clerk.do("put the phone away", chromedp.EmulateViewport(1280, 900))
	if eval[bool](clerk, `document.querySelector('.lead') !== null`) {
		clerk.do("open a discrepancy", click(".lead"), visible("#detail-tables table"))
		clerk.checkPage("what finance sees of an order")
		clerk.saveScreenshot("order")
		clerk.do("close it", click(".detail-top .quiet"), hidden("#detail"))
	}
	clerk.checkConsole("the finance page")
}
