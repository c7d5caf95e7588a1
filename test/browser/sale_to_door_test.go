//go:build browser

package browser

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// TestSaleToDoor follows a new event from its creation to the door, with nothing but the demo's pages. CI runs it.
func TestSaleToDoor(t *testing.T) {
	demo := startDemo(t, "--nodes", "1", "--max-active", "1")
	chromium := startChromium(t)
	organiser := signIn(newFan(t, chromium, "organiser", 0), demo, demo.Admin, demo.APIKey)
	link := organiser.openSalesInArena("Late show")

	ben := newFan(t, chromium, "Ben", 0)
	ben.do("take the only slot", chromedp.Navigate(demo.Site+"/buy/"), visible("#map .section"))
	ada := newFan(t, chromium, "Ada", 0)
	ada.do("open the event's link", chromedp.Navigate(link))
	ada.expectText("h1", "Late show")
	ada.do("join the queue", click("#buy"))
	ada.expectText("#heading", "You’re next")
	ada.expectText("#event", "Late show")
	organiser.press("Queue")
	organiser.expectText("#queue", "Waiting room “demo”")

	ben.leaveShop(demo)
	ada.do("buy two seats", visible("#best"), click("#find"), typeText(`[name="name"]`, "Ada Lovelace"),
		typeText(`[name="email"]`, "ada@example.org"), clickPay(), visible("button.pay"), click("button.pay"))
	before := ada.photographCodes(2)

	organiser.press("Buyers")
	organiser.expectRow("Buyers", "Ada Lovelace ada@example.org|Tickets issued|2|0|")
	organiser.press(texts(organiser.fan, ".buyers tbody a")[0], "Refund")
	organiser.expectText("#refund-summary", "Nothing is selected")
	organiser.press(texts(organiser.fan, ".refund-lines label")[0])
	organiser.fill("Reason", "Ill")
	organiser.press("Refund")
	organiser.expectText("#note", "Refunded 1 ticket.")
	ada.do("reload the tickets", chromedp.Reload())
	refunded, valid := before[0], ada.photographCodes(1)[0]
	if refunded == valid {
		refunded = before[1]
	}

	organiser.press("Events", "Late show", "Door")
	organiser.fill("Gate name", "North")
	organiser.press("Create a door link")
	organiser.expectText("#door-links", "North")
	door := openScanner(newPhoneFan(t, chromium, "door staff"),
		eval[string](organiser.fan, `document.querySelector('#door-links a').href`))
	for _, scan := range []struct{ direction, photo, verdict, inside string }{
		{"in", refunded, "Void", "0"},
		{"in", valid, "Let in", "1"},
		{"in", valid, "Already inside", "1"},
		{"out", valid, "Checked out", "0"},
		{"in", valid, "Let in", "1"},
	} {
		door.setDirection(scan.direction)
		door.clearVerdict()
		eval[any](door.fan, fmt.Sprintf(`fakeCamera.show('', %q).then(() => null)`, scan.photo))
		door.expectVerdict(scan.verdict)
		door.takeAway()
		door.expectText("#inside", scan.inside)
	}
	organiser.expectText("#door-counts", "Inside now1")
	organiser.checkPage("the Door tab")
}

// openSalesInArena creates an event that starts in three hours, in the demo's venue and room. It returns its link.
func (s *staff) openSalesInArena(name string) string {
	s.press("Events", "New event")
	s.fill("Or the hall of another event", "Northern Lights: the last night of the tour")
	s.expectText("#hall", "seats and")
	s.fill("Name", name, "Waiting room", "demo", "Time zone of the venue", "UTC",
		"Start", time.Now().UTC().Add(3*time.Hour).Format("2006-01-02T15:04"))
	s.press("Create the draft")
	s.expectText(".title", "Draft")
	s.press("Open sales", "Open sales")
	s.expectText(".title", "On sale")
	return texts(s.fan, "#shop-link")[0]
}

// photographCodes waits until the page shows the given number of ticket codes, and returns them as base64 PNG images.
func (f *fan) photographCodes(count int) []string {
	f.t.Helper()
	const images = `[...document.querySelectorAll('.ticket .qr img')].filter((image) => image.naturalWidth > 0)`
	f.until("see the tickets' codes", fmt.Sprintf(`%s.length === %d`, images, count))
	return eval[[]string](f, images+`.map((image) => {
		const canvas = Object.assign(document.createElement('canvas'), {width: 400, height: 400});
		const context = canvas.getContext('2d');
		context.fillStyle = 'white';
		context.fillRect(0, 0, 400, 400);
		context.drawImage(image, 0, 0, 400, 400);
		return canvas.toDataURL().split(',')[1]; })`)
}
