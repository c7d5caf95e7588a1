//go:build browser

package browser

import "testing"

// TestPriceFormTakesTaxRates creates an event with an included rate, and changes its prices and rates.
func TestPriceFormTakesTaxRates(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	s := signIn(newFan(t, startChromium(t), "organiser", 0), demo, demo.Admin, createKey(t, demo, "organiser"))
	expectGold := func(face, fee, tax int64, rate string) {
		t.Helper()
		if p := s.event().Prices[0]; p.Face != face || p.Fee != fee || p.Tax != tax || string(p.TaxRate) != rate {
			t.Errorf("got %+v, want %d + %d + %d at %q", p, face, fee, tax, rate)
		}
	}
	s.press("New event")
	s.upload("Spreadsheet of seats", "hall.csv", townHall())
	s.expectText("#hall", "480 seats")
	s.fill("Name", "Concert", "Start", "2033-07-24T20:00", "Short name", concert, "Price, Gold, adult", "107",
		"Fee, Gold, adult", "2,38", "Price, Silver, adult", "35", "Price, Standing, adult", "20",
		"Tax rate of all prices", "700")
	s.press("Create the draft")
	s.expectText(".faults", "Tax rate, Gold, adult: Write a percentage")
	s.fill("Tax rate of all prices", "7", "Tax rate of all fees", "19%")
	s.expectText(".type", "117.32")
	eval[bool](s.fan, `!document.querySelector('[name=all_tax_included]').click()`)
	s.expectText(".type", "109.38")
	s.press("Create the draft")
	s.expectText(".title", "Draft")
	expectGold(10000, 200, 738, "7")

	s.press("Prices")
	s.expectText(".type", "109.38")
	s.auditScreens("prices with tax")
	s.press("Review changes")
	s.expectText("#prices", "You have not changed anything")
	s.fill("Price, Gold, adult", "215", "Tax rate, Gold, adult", "7,5")
	s.press("Review changes", "Save")
	s.expectText("#note", "Saved")
	expectGold(20000, 200, 1538, "7.5")

	s.fill("Tax rate, Gold, adult", "", "Tax, Gold, adult", "1")
	s.press("Review changes", "Save")
	s.until("see the saved price", `!document.querySelector('dialog, [data-unsaved]')`)
	expectGold(21500, 238, 100, "")
}
