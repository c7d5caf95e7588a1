//go:build browser

package browser

import (
	"bytes"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"ticketrush/client/shop"
)

const concert = "summer-concert"

// townHall has 20 rows of 24 seats, and 3,000 standing places.
func townHall() string {
	text := "Town hall\r\n\r\nSection;Row;Seat;Category;Capacity\r\n"
	for i := range 20 * 24 {
		text += fmt.Sprintf("Stalls;%d;%d;%s;\r\n", i/24+1, i%24+1, []string{"Gold", "Silver"}[min(i/24/5, 1)])
	}
	return text + "Floor;;;Standing;3000\r\n"
}

// TestOrganisersDay: somebody who runs a hall does everything on the page. The API says what fans get of it.
func TestOrganisersDay(t *testing.T) {
	demo := startDemo(t, "--nodes", "2")
	chromium := startChromium(t)
	ada := signsIn(newFan(t, chromium, "organiser", 0), demo, demo.Admin, keyOf(t, demo, "organiser"))
	ada.has("#pages a", "Events", "Orders", "Counter", "Keys")
	ada.says("#board", "No events yet")
	ada.createsTheEvent()
	ada.holdsBack()
	ada.changesTheTerms()
	ada.plansReleases()
	ada.sellsToMembers()
	ada.invitesThePress()

	ben := signsIn(newFan(t, chromium, "counter", 0), demo, demo.API[1]+"/admin", ada.makesAKey("counter", "Ben"))
	ben.has("#pages a", "Events", "Orders", "Counter")
	ben.sellsForCash()
	ada.press("Revoke counter", "Revoke")
	ada.says("#note", "counter is revoked")
	ben.says("#sign-error", "revoked") // by the next reading of the map, at the other node
	ben.has("#board *")

	for role, tab := range map[string]string{"gate": "Guests", "support": "Guests", "finance": "Reports"} {
		ben.fills("API key", keyOf(t, demo, role))
		ben.press("Sign in", "Events", "Summer concert <live>")
		ben.has(".tabs a", tab)
		ben.has("#board > .heading button, #invite")
		ben.press("Sign out")
	}

	ada.readsTheDay()
	ada.callsItOff()
}

// keyOf makes a key of the organiser arts.
func keyOf(t *testing.T, demo place, role string) string {
	t.Helper()
	var made struct{ Key string }
	callAPI(t, demo, demo.APIKey, shop.Call{Method: http.MethodPost, Path: "/v1/keys", Into: &made,
		Body: map[string]any{"name": role, "person": "Ada", "roles": []string{role}, "organiser": "arts"}})
	return made.Key
}

func (s *staff) createsTheEvent() {
	s.press("New event")
	s.uploads("Spreadsheet of seats", "twice.csv", "section,row,seat\nStalls,1,1\nStalls,1,1\n")
	s.says("#hall", "Line 3: ")
	s.press("Download an example")
	s.uploads("Spreadsheet of seats", "example.csv", s.saved("seats.csv"))
	s.says("#hall", "40 seats and 200 standing places")
	s.uploads("Spreadsheet of seats", "hall.csv", townHall())
	s.says("#hall", "480 seats and 3,000 standing places")
	s.press("Short name and waiting room")
	s.fills("Name", "Sumer concert", "Venue", "Town hall", "Time zone of the venue", "Europe/Berlin",
		"Start", "2033-03-27T02:30", "Short name", concert,
		"Price, Gold, adult", "1,200", "Price, Silver, adult", "35", "Price, Standing, adult", "19,50")
	s.press("Create the draft")
	s.says(".faults", "Price, Gold, adult: Write an amount")
	s.fills("Price, Gold, adult", "50")
	s.press("Create the draft")
	s.says(".faults", "Start: The clocks in Europe/Berlin skip this time")
	s.fills("Start", "2033-07-24T20:00", "End", "2033-07-24T19:00")
	s.press("Create the draft")
	s.says(".faults", "End: The event must end after its start")
	s.audited("new event")
	s.fills("End", "2033-07-24T23:00")
	s.press("Create the draft")
	s.says(".title", "Draft")
	s.press("Open sales", "Open sales")
	s.says(".title", "On sale")
	if ev := s.event(); !strings.HasPrefix(ev.StartsAt, "2033-07-24T18:00:00") || ev.Prices[2].Face != 1950 {
		s.t.Errorf("%+v", ev)
	}
}

func (s *staff) holdsBack() {
	s.drags("Stalls, row 1, seat 1 ", "Stalls, row 1, seat 24 ")
	s.says("#selection", "24 seatsStalls, row 1 (24)")
	s.press("Hold back")
	s.fills("Name of the allocation", "sponsor", "Reason", "Contract of <b>May</b>")
	s.audited("hold back")
	s.press("Hold back")
	s.says("#note", "24 places moved to sponsor")

	s.do("select by keyboard", chromedp.Focus(chromedp.CSS("canvas")),
		chromedp.KeyEvent(kb.ArrowDown+kb.ArrowDown+"r"+kb.ArrowDown+"r"+kb.ArrowRight+" "))
	s.says(".says", "Stalls, row 3, seat 2 · Gold · public · free")
	s.says("#selection", "47 seats")
	s.fills("Row", "3")
	s.press("Add to the selection", "Hold back")
	s.fills("Name of the allocation", "members", "Who may buy from it", "With a code")
	s.press("Hold back")
	s.says("#note", "48 places moved to members")

	s.press("Hold back public")
	s.fills("How many", "300", "Where", "Category Silver", "Name of the allocation", "press")
	s.press("Hold back", "Hold back in Floor")
	s.fills("How many", "5000", "Name of the allocation", "noon", "Who may buy from it", "Nobody")
	s.press("Hold back")
	s.says("dialog .faults", "3000")
	s.fills("How many", "2100")
	s.press("Hold back", "Capacity of Floor")
	s.fills("Places", "3200")
	s.press("Save")
	s.row("Standing areas", "Floor|1,100 public · 2,100 noon|3,200|0")
	s.fanHolds("Stalls-1-5", "", false)
}

func (s *staff) plansReleases() {
	s.press("Seats", "Release noon")
	s.fills("How many", "2000", "When", "2020-01-01T12:00")
	s.press("Release")
	s.says("dialog .faults", "This time is over")
	s.fills("When", "2033-05-01T12:00")
	s.press("Release")
	s.says("#note", "Planned for May 1, 2033")
	var planned struct{ Moves []struct{ At time.Time } }
	callAPI(s.t, s.demo, s.key, shop.Call{Method: http.MethodGet, Path: shop.EventPath(concert) + "/moves",
		Into: &planned})
	if at := planned.Moves[0].At; !at.Equal(time.Date(2033, 5, 1, 10, 0, 0, 0, time.UTC)) {
		s.t.Errorf("noon in Berlin is planned for %v", at)
	}
	s.drags("Stalls, row 1, seat 1 ", "Stalls, row 1, seat 4 ")
	s.audited("seats")
	s.press("Release", "Release")
	s.row("Allocations", "sponsor|Box office only|20|0|0|20")
	s.fanHolds("Stalls-1-1", "", true)
	s.press("Call off", "Call it off")
	s.says("#tab-seats", "Nothing is planned")
	s.press("Access to noon")
	s.fills("Who may buy from it", "Everybody")
	s.press("Save")
	s.row("Allocations", "noon|Everybody")
}

func (s *staff) changesTheTerms() {
	var picture bytes.Buffer // over the API's limit, like a photo
	encoder := png.Encoder{CompressionLevel: png.NoCompression}
	if err := encoder.Encode(&picture, image.NewGray(image.Rect(0, 0, 1600, 900))); err != nil {
		s.t.Fatal(err)
	}
	s.press("Details")
	s.fills("Name", "Summer concert <live>", "Doors open", "2033-07-24T19:00", "Minutes to pay", "30")
	s.uploads("Picture", "poster.png", picture.String())
	callAPI(s.t, s.demo, s.demo.APIKey, shop.Call{Method: http.MethodPatch, Path: shop.EventPath(concert),
		Header: map[string]string{"If-Match": "*"}, Body: map[string]string{"venue": "Old town hall"}})
	s.press("Review changes")
	s.row("Their changes", "Town hall|Old town hall")
	s.row("Your changes", "Name|Sumer concert|Summer concert <live>")
	s.row("Your changes", "Doors|–|Jul 24, 2033, 7:00 PM")
	s.audited("review")
	s.press("Save")
	s.says("#board h1", "Summer concert <live>")
	s.until("see the picture", `document.querySelector('.picture img')?.naturalWidth === 1600`)
	s.audited("details")

	s.press("Prices", "Add a ticket type")
	s.fills("Name", "child")
	s.press("Add")
	s.fills("Price, Gold, adult", "55", "Price, Gold, child", "25", "Price, Standing, child", "10")
	s.audited("prices")
	s.press("Review changes")
	s.fills("Reason", "High demand")
	s.press("Save")
	s.says("#note", "Saved")
	if ev := s.event(); ev.Venue != "Old town hall" || ev.Prices[0].Face != 5500 || len(ev.Prices) != 5 {
		s.t.Errorf("%+v", ev)
	}
}

func (s *staff) sellsToMembers() {
	s.press("Codes", "The allocation members")
	s.fills("Name of the batch", "Members", "Discount", "10", "Valid until", "2033-05-01T12:00")
	s.press("Make the codes")
	s.says("dialog", "100 codes in members")
	codes := texts(s.fan, "dialog code")
	s.audited("new codes")
	s.fanHolds("Stalls-2-1", "", false)
	s.fanHolds("Stalls-2-1", codes[0], true)
	s.press("Close", "CSV codes-members")
	s.savedWith("codes-members.csv", codes[1])
	s.press("Revoke members")
	s.fills("Only this code", codes[1])
	s.press("Revoke")
	s.row("Batches of codes", "100 1 revoked|1")
	s.fanHolds("Stalls-2-2", codes[1], false)
	s.audited("codes")
}

func (s *staff) invitesThePress() {
	names := "Name;E-mail;Tickets\n"
	for i := range 150 {
		names += fmt.Sprintf("Guest %03d;guest%[1]d@example.org;2\n", i)
	}
	s.press("Guests")
	s.fills("Places from", "press (300 free)")
	s.uploads("Spreadsheet of names", "wrong.csv", names+"Guest;;many\n")
	s.press("Check the list")
	s.says(".faults", "Line 152")
	s.uploads("Spreadsheet of names", "press.csv", names)
	s.press("Check the list", "Issue the tickets")
	s.says("#guests", "150 guests · 300 tickets")
	s.press("Add one guest")
	s.fills("Name", "Zoë")
	s.press("Issue the tickets")
	s.says("#guests", "301 tickets")
	s.fills("Find a guest", "zoe")
	s.press("Remove Zoë", "Remove")
	s.says("#guests", "300 tickets")
	s.fills("Find a guest", "guest 14")
	s.press("Check in Guest 140", "PDF for Guest 141")
	s.says("#guests", "1 arrived")
	s.savedWith("Guest 141.pdf", "%PDF")
	s.press("CSV " + concert + "-door")
	s.savedWith(concert+"-door.csv", "Guest 149")
	s.audited("guests")
	s.press("Links to send")
	s.fills("Address of your shop", s.demo.Site)
	s.press("Download")
	s.savedWith(concert+"-guests.xlsx", "PK")
	s.press("Link for Guest 142", "Show the link")
	s.says("#copy-text", s.demo.Site)
	guest := s.secondTab("guest")
	guest.do("open the link", chromedp.Navigate(texts(s.fan, "#copy-text")[0]))
	guest.says("body", "Stalls")
	s.press("Close")
}

func (s *staff) makesAKey(name, person string) string {
	s.press("Keys", "box_office Sells, prints, finds and refunds")
	s.fills("What it is for", name, "Whose it is", person)
	s.press("Make the key")
	s.says("#copy-text", "trk_")
	key := texts(s.fan, "#copy-text")[0]
	s.audited("a new key")
	s.press("Close")
	s.row("API keys", name+"|"+person+"|box_office|arts")
	s.audited("keys")
	return key
}

func (s *staff) sellsForCash() {
	s.fills("adult", "2")
	s.press("Go to payment", "Back")
	s.fills("adult", "2", "child", "1", "Where", "Floor (standing)")
	s.press("Go to payment")
	s.fills("Cash given", "40")
	s.press("Complete the sale")
	s.says(".faults", "€9.00 is missing")
	s.fills("Cash given", "50")
	// The answers to the payment get lost, and the clerk presses again.
	ask[bool](s.fan, `(() => { const send = fetch; let lost = 4; window.fetch = async (url, o) => {
		const answer = await send(url, o);
		if (url.endsWith('/payments') && lost-- > 0) throw new TypeError('lost');
		return answer; }; return true; })()`)
	s.press("Complete the sale")
	s.says(".faults", "does not answer")
	s.press("Complete the sale")
	s.says("#sale", "Change: €1.00")
	s.row("Till", "Ben|Cash|3|0|€49.00")
	number := strings.TrimPrefix(texts(s.fan, "#sale h2")[0], "Sold: order ")
	s.press("Tickets", "Receipt")
	s.savedWith("tickets-"+number+".pdf", "%PDF")
	s.savedWith("receipt-"+number+".pdf", "%PDF")

	s.press("Next customer")
	s.fills("Allocation", "sponsor")
	s.drags("Stalls, row 1, seat 5 ", "Stalls, row 1, seat 6 ")
	s.audited("choose")
	s.press("Go to payment", "Card")
	s.audited("pay")
	s.press("Complete the sale")
	s.row("Till", "Ben|Card|2|0|€110.00")
	s.says("#till", "agrees with the ledger")
	s.press("Refund "+number, "Floor, child: €10.00", "Refund")
	s.row("Till", "Ben|Cash|3|1|€49.00|€10.00|€39.00")
	s.audited("sold")

	s.press("Next customer")
	s.fills("adult", "1")
	s.press("Go to payment", "Free")
	s.fills("Why is it free?", "An usher")
	s.press("Complete the sale")
	s.row("Till", "Ben|Free|1|0")
	s.press("Refund "+strings.TrimPrefix(texts(s.fan, "#sale h2")[0], "Sold: order "), "Take back")
	s.row("Till", "Ben|Free|1|1")
}

func (s *staff) readsTheDay() {
	s.press("Events")
	s.says(".tile", "3,680 places")
	s.audited("events")
	s.press("Summer concert <live>", "Reports")
	s.row("Report", "Gold|2|0|2|€110.00") // two fans still hold a seat; the clerk has put two back
	s.press("Allocation")
	s.row("Report", "press|300|0|0|300|€0.00")
	s.audited("report")
	s.press("CSV")
	s.savedWith(concert+"-by-allocation.csv", "110.00")
	s.press("Hour")
	s.do("see the hours", seen(".columns"))
	s.audited("hours")
	s.press("Journal")
	s.row("Journal", "|Contract of <b>May</b>")
	s.row("Journal", "|High demand")
	s.row("Journal", "Ben counter|Sold at the counter")
	s.row("Journal", "Made codes members: 100 codes, Opens members · 10 % off")
	s.row("Journal", "Planned a move")
	s.audited("journal")
}

func (s *staff) callsItOff() {
	s.press("Details", "Move to another date")
	s.fills("New start", "2033-07-31T20:00")
	s.press("Move the event")
	s.says(".title", "Jul 31, 2033")
	s.press("Cancel the event", "I know that this is final")
	s.fills("Reason", "A storm")
	s.press("Cancel and refund")
	s.says("#tab-details", "This event is cancelled")

	s.press("Events", "New event")
	s.fills("Or the hall of another event", "Summer concert <live>", "Name", "Autumn", "Start", "2033-10-01T20:00")
	s.says("#hall", "480 seats")
	s.press("Create the draft", "Prices")
	s.row("Prices of child", "€25.00")
	s.quiet("the day")
}

func (s *staff) event() (ev shop.Event) {
	s.t.Helper()
	callAPI(s.t, s.demo, s.key, shop.Call{Method: http.MethodGet, Path: shop.EventPath(concert), Into: &ev})
	return ev
}

// fanHolds has a fan ask for a seat, with a code or without.
func (s *staff) fanHolds(seat, code string, gets bool) {
	s.t.Helper()
	status, _, err := shop.New(shop.Options{URL: s.demo.API[0], Code: code}).Do(s.t.Context(), shop.Call{
		Method: http.MethodPost, Path: shop.EventPath(concert) + "/holds", Body: []byte(`{"items":[{"seat":"` + seat +
			`"}]}`)})
	if gets && err != nil || !gets && status != http.StatusConflict && status != http.StatusForbidden {
		s.t.Errorf("a fan with the code %q asks for %s: %d, %v", code, seat, status, err)
	}
}
