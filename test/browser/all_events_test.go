//go:build browser

package browser

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"image"
	"image/color"
	"image/png"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/chromedp"
)

// posterURL returns a small image with a gradient as a data URL.
func posterURL() string {
	poster := image.NewRGBA(image.Rect(0, 0, 240, 240))
	for i := range 240 * 240 {
		poster.Set(i%240, i/240, color.RGBA{20, uint8(i % 240), uint8(255 - i/480), 255})
	}
	var b bytes.Buffer
	_ = png.Encode(&b, poster) // writing to memory cannot fail
	return "data:image/png;base64," + base64.StdEncoding.EncodeToString(b.Bytes())
}

// addYardEvent creates an event with an image and two standing tickets. more holds fields, each after a comma.
func (p demoInfo) addYardEvent(t *testing.T, slug, more string) {
	t.Helper()
	chart := p.uploadChart(t, []byte(`{"format":"ticketrush-chart/1","name":"Yard","width":100,"height":100,
		"focal":{"x":50,"y":0},"categories":[{"name":"Floor","color":"#d98200"}],"sections":[],"areas":[
		{"id":"PIT","name":"Floor","category":"Floor","capacity":2,"polygon":[[10,10],[90,10],[90,90],[10,90]]}]}`))
	p.callAsOperator(t, "POST", "/v1/events", `{"slug":"`+slug+`","name":"Yard `+slug+`","venue":"The Yard","chart":"`+
		chart+`","currency":"EUR","starts_at":"2037-07-24T18:00:00Z","types":["adult"],
		"prices":[{"category":"Floor","type":"adult","face":1500}]`+more+`}`)
	p.callAsOperator(t, "PATCH", "/v1/events/"+slug, `{"picture":"`+posterURL()+`"}`, "*")
}

func TestOneShopForAllEvents(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	ada := newFan(t, chromium, "events", 390)
	open := func(path, selector, words string) {
		t.Helper()
		ada.do("open "+path, chromedp.Navigate(demo.Site+path))
		ada.expectText(selector, words)
	}
	demo.addYardEvent(t, "draft", "")
	var preview struct{ Path string }
	link := demo.callAsOperator(t, "POST", "/v1/events/draft/previews", "{}")
	if err := json.Unmarshal([]byte(link), &preview); err != nil {
		t.Fatal(err)
	}
	open(preview.Path, "#preview", "This is a preview")
	ada.until("see the image and no link", `picture.naturalWidth > 0 && !buy.href`)
	ada.auditShopPage("preview")

	demo.addYardEvent(t, "folk", `,"open":true`)
	ben := newFan(t, chromium, "no room", 390)
	ben.do("buy without a pass", chromedp.Navigate(demo.Site+"/events/folk/buy/"), visible("#choose"),
		click(`#areas [data-step="1"]`), click("#picked-hold"), visible("#buyer"))

	demo.addYardEvent(t, "jazz", `,"open":true,"room":"demo"`)
	open("/events/jazz", "#how", "Pick your tickets")
	ada.auditShopPage("event")
	ada.do("get in line", click("#buy"), visible("#choose"))
	ada.until("reach the event's checkout", `location.pathname === '/buy/demo/jazz/'`)
	more := click(`#areas [data-step="1"]`)
	ada.do("hold both tickets", more, more, click("#picked-hold"), visible("#buyer"))
	ada.until("store the hold for its event", `localStorage.hold_of_jazz !== undefined`)
	ada.submitOrder()
	ada.do("fail to load the order's event", failRequests(`/v1/events/evt_\w+(-\w+)*$`))
	ada.payAndAwaitTickets()
	ada.until("see the order's event, and release the slot", `!localStorage.hold_of_jazz &&
		document.querySelector('.mark').pathname === '/events/jazz' &&
		performance.getEntriesByName(location.origin + '/release?room=demo').length === 1`)
	ada.do("open the order without its event", injectScript(`window.repaired = true`),
		chromedp.Navigate(demo.Site+"/tickets?order="+eval[string](ada, `new URLSearchParams(location.search).get('order')`)))
	ada.expectText(".mark", "Yard jazz")

	open("/events/jazz", "#headline", "Sold out")
	ada.expectText("#buy", "Wait for returns")
	ada.auditShopPage("sold out")

	demo.addYardEvent(t, "off", `,"open":true`)
	demo.callAsOperator(t, "POST", "/v1/events/off/cancellation", `{"reason":"rain"}`)
	open("/events/off", "#headline", "Cancelled")
	ada.until("see nothing to buy", `![buy, facts, how].some((e) => e.checkVisibility())`)
	ada.auditShopPage("cancelled")

	// The list is cached for a few seconds.
	for _, path := range []string{"/events", "/"} {
		ada.until("see the event at "+path, `fetch('`+path+`').then((r) => r.text()).then((html) => {
			window.listed ||= html.includes('<mark>Sold out'); }), window.listed === true`)
		open(path, ".events", "Yard jazz")
		ada.auditShopPage("list" + path[1:])
	}
}

func TestShopWithoutEvents(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"events":[]}`)
	}))
	defer api.Close()
	site := httptest.NewServer(startSiteProxy(t, "--all-events", "--api", api.URL))
	defer site.Close()
	ada := newFan(t, startChromium(t), "no events", 390)
	ada.do("open the shop", chromedp.Navigate(site.URL))
	ada.expectText(".empty", "Nothing is on sale right now")
	ada.auditShopPage("empty list")
}
