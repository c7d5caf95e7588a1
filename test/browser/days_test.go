//go:build browser

package browser

import (
	"strings"
	"testing"
)

// TestTicketDays limits a ticket type to days in the New event form and the Prices tab, and then moves the event.
func TestTicketDays(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--no-edge")
	ada := signIn(newFan(t, startChromium(t), "organiser", 0), demo, demo.Admin, createKey(t, demo, "organiser"))
	expectDays := func(want string) {
		t.Helper()
		if got := demo.callAsOperator(t, "GET", "/v1/events/fest", ""); !strings.Contains(got, `"days":{"adult":`+want) {
			t.Errorf("want the days %s in %s", want, got)
		}
	}
	ada.press("New event")
	ada.upload("Spreadsheet of seats", "field.csv", "section,row,seat,category,capacity\nField,,,Standing,500\n")
	ada.expectText("#hall", "500 standing places")
	ada.fill("Name", "Festival", "Short name", "fest", "Time zone of the venue", "Europe/Berlin",
		"Start", "2033-07-22T12:00", "End", "2033-07-23T04:00", "Price, Standing, adult", "40")
	ada.until("see no days for one night", `!document.querySelector('.days').checkVisibility()`)
	ada.fill("End", "2033-07-25T02:00")
	ada.expectTexts(".days label", "Fri 22 Jul", "Sat 23 Jul", "Sun 24 Jul")
	ada.press("Sat 23 Jul")
	ada.auditScreens("days of a new event")
	ada.press("Create the draft")
	ada.expectText(".title", "Draft")
	expectDays(`["2033-07-23"]`)

	ada.press("Prices", "Sun 24 Jul")
	ada.auditScreens("days of a ticket type")
	ada.press("Review changes")
	ada.expectText("dialog", "Valid on · adult")
	ada.press("Save")
	ada.expectText("#note", "Saved")
	expectDays(`["2033-07-23","2033-07-24"]`)

	ada.press("Details", "Move to another date")
	ada.fill("New start", "2033-07-29T12:00", "Message to buyers", "The field is flooded.")
	ada.auditScreens("a message about a new date")
	ada.press("Move the event")
	ada.expectText(".title", "Jul 29, 2033")
	expectDays(`["2033-07-30","2033-07-31"]`)
}
