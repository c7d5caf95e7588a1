//go:build browser

package browser

import (
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

// TestTimeZonesAndSaleEnd views an event in Berlin from New York, before and after its sale ends.
func TestTimeZonesAndSaleEnd(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	chromium := startChromium(t)
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	year := time.Now().Year() + 1
	shop := startClubShop(t, demo, "night", map[string]any{
		"starts_at": time.Date(year, 7, 2, 20, 0, 0, 0, berlin).Format(time.RFC3339), "time_zone": "Europe/Berlin",
		"ends_at":       time.Date(year, 7, 4, 23, 0, 0, 0, berlin).Format(time.RFC3339),
		"sales_until":   time.Now().UTC().Add(time.Hour).Format(time.RFC3339),
		"refunds_until": time.Date(year, 7, 1, 12, 0, 0, 0, berlin).Format(time.RFC3339),
	})
	ann := newFan(t, chromium, "Ann in New York", 390)
	ann.do("be in New York", command(emulation.SetTimezoneOverride,
		emulation.SetTimezoneOverrideParams{TimezoneID: "America/New_York"}), chromedp.Navigate(shop.Site+"/"))
	ann.expectText("#when", "at 8:00 PM CEST to ")
	ann.expectText("#when", "July 4")
	ann.expectText("#state", "Until ")
	ann.expectText("#state", " CE")
	ann.auditShopPage("a sale that ends soon")
	ann.buy(shop, 1)
	ann.expectText(".ticket .when", "at 8:00 PM CEST")
	ann.expectText(".return .hint", "12:00 PM CEST")
	ann.auditScreens("a ticket for another time zone")

	ann.do("look at the sale", chromedp.Navigate(shop.Site+"/buy/"), visible("#best"))
	ann.expectText("#notice", "Tickets are on sale until ")
	demo.callAsOperator(t, "PATCH", "/v1/events/night", `{"state":"closed"}`, `"1"`)
	ann.expectText("#notice", "This sale has ended")
	ann.until("find nothing to buy",
		`!document.querySelector('#choose').checkVisibility() && !document.querySelector('#bar').checkVisibility()`)
	ann.auditScreens("the shop after the sale")
	ann.do("open the site again", chromedp.Navigate(shop.Site+"/"))
	ann.expectText("#from", "This sale has ended")
	ann.until("find no button, and nothing left",
		`!document.querySelector('#buy').checkVisibility() && !document.querySelector('#facts').checkVisibility()`)
	ann.auditShopPage("a sale that is over")
}

func TestCounterSellsAfterOnlineSale(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	startClubShop(t, demo, "night", map[string]any{"starts_at": time.Now().UTC().Add(-time.Hour).Format(time.RFC3339)})
	ada := signIn(newFan(t, startChromium(t), "organiser", 0), demo, demo.API[0]+"/admin/counter", demo.APIKey)
	ada.expectText("#hours", "Online sales have ended. The counter sells until")
	ada.fill("adult", "2")
	ada.press("Go to payment", "Complete the sale")
	ada.expectText("#sale", "Sold: order")
	ada.press("Events")
	ada.expectText(".tile .state", "Counter only")
	ada.press("Club night", "Pause sales")
	ada.do("confirm", click("#confirm-yes"))
	ada.expectText(".state", "Paused")

	ada.press("Details", "Move to another date")
	ada.fill("New start", "2033-07-30T20:00")
	ada.press("Move the event")
	ada.expectText(".title", "Jul 30, 2033")
	ada.press("Move to another date")
	ada.fill("New start", "2033-07-31T20:00")
	ada.until("enter a past deadline", `document.querySelector('dialog [name=refunds_until]').value = '2020-01-01T20:00',
		true`)
	ada.press("Move the event")
	ada.expectText("dialog .alarm", "“Refunds until” is in the past")
	ada.press("Move the event")
	ada.expectText(".title", "Jul 31, 2033")
	ada.press("Events", "New event")
	ada.markControl("input", "Sales end")
}
