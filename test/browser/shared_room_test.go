//go:build browser

package browser

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"ticketrush/client/shop"
)

// TestSharedRoom creates two shows in the demo's room, and follows them on the organiser's and the waiting page.
func TestSharedRoom(t *testing.T) {
	const early, late = "club-2033-07-24", "club-2033-07-24-2130"
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	ada := signIn(newFan(t, chromium, "operator", 0), demo, demo.Admin, demo.APIKey)
	for _, start := range []string{"2033-07-24T18:00", "2033-07-24T21:30"} {
		ada.press("Events", "New event")
		ada.upload("Spreadsheet of seats", "club.csv", "section,row,seat,category,capacity\nFloor,,,Standing,166\n")
		ada.expectText("#hall", "166 standing places")
		ada.fill("Waiting room", "A new room…")
		ada.expectText("#new-event .alarm", "does not exist yet")
		ada.auditScreens("a new room")
		ada.fill("Waiting room", "demo", "Name", "Club", "Start", start, "Price, Standing, adult", "20")
		ada.press("Create the draft")
		ada.expectText("#share", "once you open sales")
		ada.press("Open sales", "Open sales")
		ada.expectText(".title", "On sale")
	}
	ada.expectText("#shop-link", "/events/"+late)
	ada.press("Queue")
	ada.expectText("#queue", "Other events share this room")
	ada.auditScreens("the link and the queue")

	e := &edge{t: t, url: demo.Site}
	callAPI(t, demo, demo.APIKey, shop.Call{Method: http.MethodPost, Path: "/v1/rooms/demo/changes",
		Body: map[string]any{"action": "pause", "reason": "a test"}})
	e.until("the edge knows the second show", func() bool {
		return strings.Contains(fetchHeader(t, demo.Site+"/.wr/v1/demo/frontier?event="+late).Get("Wr-Event"), "166")
	})
	ben, cleo := newFan(t, chromium, "Ben", 390), newFan(t, chromium, "Cleo", 390)
	for slug, f := range map[string]*fan{early: ben, late: cleo} {
		f.do("wait", chromedp.Navigate(demo.Site+"/buy/demo/"+slug+"/"), visible("#reference"))
		f.expectText("#event", "Club")
		f.expectText("#stock", "166")
	}
	cleo.expectText("#event", "21:30")
	cleo.auditRoomPage("one event of a shared room")

	demo.callAsOperator(t, "POST", "/v1/events/"+early+"/cancellation", `{"reason":"illness"}`)
	ben.expectText("#heading", "This event is cancelled")
	ben.auditRoomPage("a cancelled event")
	callAPI(t, demo, demo.APIKey, shop.Call{Method: http.MethodPost, Path: "/v1/rooms/demo/changes",
		Body: map[string]any{"action": "resume", "reason": "a test"}})
	cleo.until("be in her event's shop",
		`!document.getElementById('wr-room') && location.pathname === '/buy/demo/`+late+`/'`)
	ben.do("reload in Arabic", acceptLanguage("ar"), chromedp.Reload())
	ben.expectText("#heading", "أُلغيت")
	ben.auditRoomPage("a cancelled event in Arabic")
}
