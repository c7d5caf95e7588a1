//go:build browser

package browser

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"ticketrush/client/shop"
)

const concert = "summer-concert"

// townHall returns a CSV chart with 20 rows of 24 seats and a standing area for 3,000.
func townHall() string {
	text := "Town hall\r\n\r\nSection;Row;Seat;Category;Capacity\r\n"
	for i := range 20 * 24 {
		text += fmt.Sprintf("Stalls;%d;%d;%s;\r\n", i/24+1, i%24+1, []string{"Gold", "Silver"}[min(i/24/5, 1)])
	}
	return text + "Floor;;;Standing;3000\r\n"
}

// TestOrganiserWorkflow runs an event from creation to cancellation on the organiser's pages, and verifies the effects
// through the API.
func TestOrganiserWorkflow(t *testing.T) {
	demo := startDemo(t, "--nodes", "2")
	chromium := startChromium(t)
	ada := signIn(newFan(t, chromium, "organiser", 0), demo, demo.Admin, createKey(t, demo, "organiser"))
	ada.expectTexts("#pages a", "Events", "Orders", "Counter", "Seller", "Keys")
	ada.expectText("#board", "No events yet")
	ada.createEvent()
	ada.allocateSeats()
	ada.editDetailsAndPrices()
	ada.scheduleReleases()
	ada.issueMemberCodes()
	ada.importGuestList()

	ben := signIn(newFan(t, chromium, "counter", 0), demo, demo.API[1]+"/admin", ada.createKeyOnPage("counter", "Ben"))
	ben.expectTexts("#pages a", "Events", "Orders", "Counter")
	ben.sellAtBoxOffice()
	ada.press("Revoke counter", "Revoke")
	ada.expectText("#note", "counter is revoked")
	ben.expectText("#sign-error", "revoked") // on the next map refresh, at the other node
	ben.expectTexts("#board *")

	for role, tab := range map[string]string{"gate": "Guests,Door", "support": "Guests,Buyers", "finance": "Reports"} {
		ben.fill("API key", createKey(t, demo, role))
		ben.press("Sign in", "Events", "Summer concert <live>")
		ben.expectTexts(".tabs a", tab)
		ben.expectTexts("#board > .heading button, #invite")
		ben.press("Sign out")
	}

	ada.checkReports()
	ada.cancelEvent()
}

// createKey creates an API key with a role for the organiser "arts".
func createKey(t *testing.T, demo demoInfo, role string) string {
	t.Helper()
	var made struct{ Key string }
	callAPI(t, demo, demo.APIKey, shop.Call{Method: http.MethodPost, Path: "/v1/keys", Into: &made,
		Body: map[string]any{"name": role, "person": "Ada", "roles": []string{role}, "organiser": "arts"}})
	return made.Key
}

func (s *staff) createEvent() {
	s.press("New event")
	s.upload("Spreadsheet of seats", "twice.csv", "section,row,seat\nStalls,1,1\nStalls,1,1\n")
	s.expectText("#hall", "Line 3: ")
	s.press("Download an example")
	s.upload("Spreadsheet of seats", "example.csv", s.awaitDownload("seats.csv"))
	s.expectText("#hall", "40 seats and 200 standing places")
	s.upload("Spreadsheet of seats", "hall.csv", townHall())
	s.expectText("#hall", "480 seats and 3,000 standing places")
	s.fill("Name", "Sumer concert", "Venue", "Town hall", "Time zone of the venue", "Europe/Berlin",
		"Start", "2033-03-27T02:30", "Short name", concert,
		"Price, Gold, adult", "1,200", "Price, Silver, adult", "35", "Price, Standing, adult", "19,50")
	s.press("Create the draft")
	s.expectText(".faults", "Price, Gold, adult: Write an amount")
	s.fill("Price, Gold, adult", "50")
	s.press("Create the draft")
	s.expectText(".faults", "Start: The clocks in Europe/Berlin skip this time")
	s.fill("Start", "2033-07-24T20:00", "End", "2033-07-24T19:00")
	s.press("Create the draft")
	s.expectText(".faults", "End: The event must end after its start")
	s.auditScreens("new event")
	s.fill("End", "2033-07-24T23:00")
	s.press("Create the draft")
	s.expectText(".title", "Draft")
	s.press("Open sales", "Open sales")
	s.expectText(".title", "On sale")
	if ev := s.event(); !strings.HasPrefix(ev.StartsAt, "2033-07-24T18:00:00") || ev.Prices[2].Face != 1950 {
		s.t.Errorf("%+v", ev)
	}
}

func (s *staff) allocateSeats() {
	s.dragSeats("Stalls, row 1, seat 1 ", "Stalls, row 1, seat 24 ")
	s.expectText("#selection", "24 seatsStalls, row 1 (24)")
	s.press("Hold back")
	s.fill("Name of the allocation", "sponsor", "Reason", "Contract of <b>May</b>")
	s.auditScreens("hold back")
	s.press("Hold back")
	s.expectText("#note", "24 places moved to sponsor")

	s.do("select by keyboard", chromedp.Focus(chromedp.CSS("canvas")),
		chromedp.KeyEvent(kb.ArrowDown+kb.ArrowDown+"r"+kb.ArrowDown+"r"+kb.ArrowRight+" "))
	s.expectText(".says", "Stalls, row 3, seat 2 · Gold · public · free")
	s.expectText("#selection", "47 seats")
	s.fill("Row", "3")
	s.press("Add to the selection", "Hold back")
	s.fill("Name of the allocation", "members", "Who may buy from it", "With a code")
	s.press("Hold back")
	s.expectText("#note", "48 places moved to members")

	s.press("Hold back public")
	s.fill("How many", "300", "Where", "Category Silver", "Name of the allocation", "press")
	s.press("Hold back", "Hold back in Floor")
	s.fill("How many", "5000", "Name of the allocation", "noon", "Who may buy from it", "Nobody")
	s.press("Hold back")
	s.expectText("dialog .faults", "3000")
	s.fill("How many", "2100")
	s.press("Hold back", "Capacity of Floor")
	s.fill("Places", "3200")
	s.press("Save")
	s.expectRow("Standing areas", "Floor|1,100 public · 2,100 noon|3,200|0")
	s.expectHoldResult("Stalls-1-5", "", false)
}

func (s *staff) scheduleReleases() {
	s.press("Seats", "Release noon")
	s.fill("How many", "2000", "When", "2020-01-01T12:00")
	s.press("Release")
	s.expectText("dialog .faults", "This time is over")
	s.fill("When", "2033-05-01T12:00")
	s.press("Release")
	s.expectText("#note", "Planned for May 1, 2033")
	var planned struct{ Moves []struct{ At time.Time } }
	callAPI(s.t, s.demo, s.key, shop.Call{Method: http.MethodGet, Path: shop.EventPath(concert) + "/moves",
		Into: &planned})
	if at := planned.Moves[0].At; !at.Equal(time.Date(2033, 5, 1, 10, 0, 0, 0, time.UTC)) {
		s.t.Errorf("noon in Berlin is planned for %v", at)
	}
	s.dragSeats("Stalls, row 1, seat 1 ", "Stalls, row 1, seat 4 ")
	s.auditScreens("seats")
	s.press("Release", "Release")
	s.expectRow("Allocations", "sponsor|Box office only|20|0|0|20")
	s.expectHoldResult("Stalls-1-1", "", true)
	s.press("Call off", "Call it off")
	s.expectText("#tab-seats", "Nothing is planned")
	s.press("Access to noon")
	s.fill("Who may buy from it", "Everybody")
	s.press("Save")
	s.expectRow("Allocations", "noon|Everybody")
}

func (s *staff) editDetailsAndPrices() {
	var picture bytes.Buffer // larger than the API's limit, like a photo
	encoder := png.Encoder{CompressionLevel: png.NoCompression}
	if err := encoder.Encode(&picture, image.NewGray(image.Rect(0, 0, 1600, 900))); err != nil {
		s.t.Fatal(err)
	}
	s.press("Details")
	s.fill("Name", "Summer concert <live>", "Doors open", "2033-07-24T19:00", "Minutes to pay", "30")
	s.upload("Picture", "poster.png", picture.String())
	callAPI(s.t, s.demo, s.demo.APIKey, shop.Call{Method: http.MethodPatch, Path: shop.EventPath(concert),
		Header: map[string]string{"If-Match": "*"}, Body: map[string]string{"venue": "Old town hall"}})
	s.press("Review changes")
	s.expectRow("Their changes", "Town hall|Old town hall")
	s.expectRow("Your changes", "Name|Sumer concert|Summer concert <live>")
	s.expectRow("Your changes", "Doors|–|Jul 24, 2033, 7:00 PM")
	s.auditScreens("review")
	s.press("Save")
	s.expectText("#board h1", "Summer concert <live>")
	s.until("see the picture", `document.querySelector('.picture img')?.naturalWidth === 1600`)
	s.auditScreens("details")

	s.press("Prices", "Add a ticket type")
	s.fill("Name", "child")
	s.press("Add")
	s.fill("Price, Gold, adult", "55", "Price, Gold, child", "25", "Price, Standing, child", "10")
	s.auditScreens("prices")
	s.press("Review changes")
	s.fill("Reason", "High demand")
	s.press("Save")
	s.expectText("#note", "Saved")
	if ev := s.event(); ev.Venue != "Old town hall" || ev.Prices[0].Face != 5500 || len(ev.Prices) != 5 {
		s.t.Errorf("%+v", ev)
	}
}

func (s *staff) issueMemberCodes() {
	s.press("Codes", "The allocation members")
	s.fill("Name of the batch", "Members", "Discount", "10", "Valid until", "2033-05-01T12:00")
	s.press("Make the codes")
	s.expectText("dialog", "100 codes in members")
	codes := texts(s.fan, "dialog code")
	s.auditScreens("new codes")
	s.expectHoldResult("Stalls-2-1", "", false)
	s.expectHoldResult("Stalls-2-1", codes[0], true)
	s.press("Close", "CSV codes-members")
	s.expectDownload("codes-members.csv", codes[1])
	s.press("Revoke members")
	s.fill("Only this code", codes[1])
	s.press("Revoke")
	s.expectRow("Batches of codes", "100 1 revoked|1")
	s.expectHoldResult("Stalls-2-2", codes[1], false)
	s.auditScreens("codes")
}

func (s *staff) importGuestList() {
	names := "Name;E-mail;Tickets\n"
	for i := range 150 {
		names += fmt.Sprintf("Guest %03d;guest%[1]d@example.org;2\n", i)
	}
	s.press("Guests")
	s.fill("Places from", "press (300 free)")
	s.upload("Spreadsheet of names", "wrong.csv", names+"Guest;;many\n")
	s.press("Check the list")
	s.expectText(".faults", "Line 152")
	s.upload("Spreadsheet of names", "press.csv", names)
	s.press("Check the list", "Issue the tickets")
	s.expectText("#guests", "150 guests · 300 tickets")
	s.press("Add one guest")
	s.fill("Name", "Zoë")
	s.press("Issue the tickets")
	s.expectText("#guests", "301 tickets")
	s.fill("Find a guest", "zoe")
	s.press("Remove Zoë", "Remove")
	s.expectText("#guests", "300 tickets")
	s.fill("Find a guest", "guest 14")
	s.press("Check in Guest 140")
	s.expectText("#note", "Too early")
	s.press("PDF for Guest 141")
	s.expectDownload("Guest 141.pdf", "%PDF")
	s.press("CSV " + concert + "-door")
	s.expectDownload(concert+"-door.csv", "Guest 149")
	s.auditScreens("guests")
	s.press("Links to send")
	s.fill("Address of your shop", s.demo.Site)
	s.press("Download")
	s.expectDownload(concert+"-guests.xlsx", "PK")
	s.press("Link for Guest 142", "Show the link")
	s.expectText("#copy-text", s.demo.Site)
	guest := s.secondTab("guest")
	guest.do("open the link", chromedp.Navigate(texts(s.fan, "#copy-text")[0]))
	guest.expectText("body", "Stalls")
	s.press("Close")
}

func (s *staff) createKeyOnPage(name, person string) string {
	s.press("Keys", "box_office Sells, prints, finds and refunds")
	s.fill("What it is for", name, "Whose it is", person)
	s.press("Make the key")
	s.expectText("#copy-text", "trk_")
	key := texts(s.fan, "#copy-text")[0]
	s.auditScreens("a new key")
	s.press("Close")
	s.expectRow("API keys", name+"|"+person+"|box_office|arts")
	s.auditScreens("keys")
	return key
}

func (s *staff) sellAtBoxOffice() {
	s.press("Go to payment")
	s.expectTexts(".faults li", "Enter the number of tickets.")
	s.fill("adult", "2")
	s.press("Go to payment", "Back")
	s.fill("adult", "2", "child", "1", "Where", "Floor (standing)")
	s.press("Go to payment")
	s.fill("Cash given", "40")
	s.press("Complete the sale")
	s.expectText(".faults", "€9.00 is missing")
	s.fill("Cash given", "50")
	// Drop the payment's responses, so that the clerk has to retry.
	eval[bool](s.fan, `(() => { const send = fetch; let lost = 4; window.fetch = async (url, o) => {
		const answer = await send(url, o);
		if (url.endsWith('/payments') && lost-- > 0) throw new TypeError('lost');
		return answer; }; return true; })()`)
	s.press("Complete the sale")
	s.expectText(".faults", "does not answer")
	s.press("Complete the sale")
	s.expectText("#sale", "Change: €1.00")
	s.expectRow("Till", "Ben|Cash|3|0|€49.00")
	number := strings.TrimPrefix(texts(s.fan, "#sale h2")[0], "Sold: order ")
	s.press("Tickets", "Receipt")
	s.expectDownload("tickets-"+number+".pdf", "%PDF")
	s.expectDownload("receipt-"+number+".pdf", "%PDF")

	s.press("Next customer")
	s.fill("Allocation", "sponsor")
	s.dragSeats("Stalls, row 1, seat 5 ", "Stalls, row 1, seat 6 ")
	s.auditScreens("choose")
	s.press("Go to payment", "Card")
	s.auditScreens("pay")
	s.press("Complete the sale")
	s.expectRow("Till", "Ben|Card|2|0|€110.00")
	s.expectText("#till", "agrees with the ledger")
	s.press("Refund " + number)
	s.expectText(".refund-lines", "Floor, no. ")
	lines := texts(s.fan, ".refund-lines label")
	s.press(lines[slices.IndexFunc(lines, func(line string) bool { return strings.Contains(line, "child") })], "Refund")
	s.expectRow("Till", "Ben|Cash|3|1|€49.00|€10.00|€39.00")
	s.auditScreens("sold")

	s.press("Next customer")
	s.fill("adult", "1")
	s.press("Go to payment", "Free")
	s.fill("Why is it free?", "An usher")
	s.press("Complete the sale")
	s.expectRow("Till", "Ben|Free|1|0")
	s.press("Refund "+strings.TrimPrefix(texts(s.fan, "#sale h2")[0], "Sold: order "), "Refund")
	s.expectRow("Till", "Ben|Free|1|1")
}

func (s *staff) checkReports() {
	s.press("Events")
	s.expectText(".tile", "3,680 places")
	s.auditScreens("events")
	s.press("Summer concert <live>", "Reports")
	s.expectRow("Report", "Gold|2|0|2|0|€110.00") // two seats are still held, and two were sold at the box office
	s.press("Allocation")
	s.expectRow("Report", "press|300|0|0|300|300|€0.00")
	s.auditScreens("report")
	s.press("CSV")
	s.expectDownload(concert+"-by-allocation.csv", "110.00")
	s.press("Hour")
	s.do("see the hours", visible(".columns"))
	s.auditScreens("hours")
	s.press("Journal")
	s.expectRow("Journal", "|Contract of <b>May</b>")
	s.expectRow("Journal", "|High demand")
	s.expectRow("Journal", "Ben counter|Sold at the counter")
	s.expectRow("Journal", "Made codes members: 100 codes, Opens members · 10 % off")
	s.expectRow("Journal", "Planned a move")
	s.expectRow("Journal", "|Opened sales|")
	if names := eval[[]string](s.fan,
		`document.querySelector('#journal').innerText.match(/\b[a-z]+_[a-z_]+\b/g) ?? []`); len(names) > 0 {
		s.t.Errorf("the journal shows the field names %q", names)
	}
	s.auditScreens("journal")
}

func (s *staff) cancelEvent() {
	s.press("Details", "Move to another date")
	s.fill("New start", "2033-07-31T20:00")
	s.press("Move the event")
	s.expectText(".title", "Jul 31, 2033")
	s.press("Cancel the event", "I know that this is final")
	s.fill("Reason", "A storm")
	s.expectText("#confirm", "This refunds ")
	s.auditScreens("cancel")
	summary := strings.TrimSuffix(strings.TrimPrefix(texts(s.fan, "#confirm b")[0], "This refunds "), ".")
	s.press("Cancel and refund")
	s.expectText("#refunding", summary)
	s.auditScreens("cancelled")
	s.expectText("#tab-details", "This event is cancelled")

	s.press("Events", "New event")
	s.fill("Or the hall of another event", "Summer concert <live>", "Name", "Autumn", "Start", "2033-10-01T20:00")
	s.expectText("#hall", "480 seats")
	s.press("Create the draft", "Prices")
	s.expectRow("Prices of child", "€25.00")
	s.checkConsole("the day")
}

func (s *staff) event() (ev shop.Event) {
	s.t.Helper()
	callAPI(s.t, s.demo, s.key, shop.Call{Method: http.MethodGet, Path: shop.EventPath(concert), Into: &ev})
	return ev
}

// expectHoldResult requests a seat as a fan, with an optional sale code, and checks whether the hold succeeds.
func (s *staff) expectHoldResult(seat, code string, wantOK bool) {
	s.t.Helper()
	status, _, err := shop.New(shop.Options{URL: s.demo.API[0], Code: code}).Do(s.t.Context(), shop.Call{
		Method: http.MethodPost, Path: shop.EventPath(concert) + "/holds", Body: []byte(`{"items":[{"seat":"` + seat +
			`"}]}`)})
	if wantOK && err != nil || !wantOK && status != http.StatusConflict && status != http.StatusForbidden {
		s.t.Errorf("hold with the code %q for %s: %d, %v", code, seat, status, err)
	}
}
