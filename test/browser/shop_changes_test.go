//go:build browser

package browser

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/chromedp/chromedp"

	"ticketrush/stockd/web/site"
)

// TestShopWithoutHomeEvent uses a shop that runs without --event.
func TestShopWithoutHomeEvent(t *testing.T) {
	demo, chromium := startDemo(t, "--nodes", "1"), startChromium(t)
	demo.callAsOperator(t, "PUT", "/v1/sellers/house", `{"name":"Yard Ltd"}`, `"1"`)
	demo.addYardEvent(t, "jazz", `,"open":true`)
	node, err := url.Parse(demo.API[0])
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	mux.Handle("/", site.Handler(site.Config{AllEvents: true, API: demo.API[0]}))
	for _, path := range []string{"/v1/", "/sandbox/"} {
		mux.Handle(path, httputil.NewSingleHostReverseProxy(node))
	}
	server := httptest.NewServer(mux)
	t.Cleanup(func() { _ = server.Config.Close() }) // server.Close would wait for the stream of an open tab
	demo.Site = server.URL

	t.Run("first terms", func(t *testing.T) { newFan(t, chromium, "Ada", 390).buyWhileTermsAppear(demo) })
	t.Run("lost tickets", func(t *testing.T) { newFan(t, chromium, "Ben", 390).requestLostTickets(demo) })
	t.Run("room choice", func(t *testing.T) {
		organiser := signIn(newFan(t, chromium, "organiser", 0), demo, demo.Admin, demo.APIKey)
		organiser.press("Events", "New event")
		organiser.fill("Waiting room", "demo")
		organiser.auditScreens("the choice of a room")
	})
}

func (f *fan) buyWhileTermsAppear(demo demoInfo) {
	f.t.Helper()
	f.do("open the list", chromedp.Navigate(demo.Site+"/events/jazz/buy/"), visible("#choose"), visible("#areas"))
	f.do("choose a ticket", click(`#areas [data-step="1"]`))
	f.expectText("#bar-total", "15.00")
	f.do("hold it", click("#picked-hold"), visible("#buyer"), typeText(`[name="name"]`, "Ada"),
		typeText(`[name="email"]`, "ada@example.org"))
	f.until("see no checkbox", `document.querySelector('[name=consent]').disabled`)
	demo.callAsOperator(f.t, "PUT", "/v1/sellers/house", `{"name":"Yard Ltd","terms":{"text":"First terms"}}`, `"2"`)
	f.do("pay", click("#pay"))
	f.expectText("#notice", "Please accept")
	f.until("be offered the terms", `document.querySelector('#consent [data-legal=terms]').search.endsWith('version=3')`)
	f.checkWithAxe("terms that appeared during the checkout")
	f.do("pay again", clickPay(), visible("button.pay"))
}

func (f *fan) requestLostTickets(demo demoInfo) {
	f.t.Helper()
	f.do("look for the tickets", chromedp.Navigate(demo.Site+"/tickets"), visible("#lost-event"),
		typeText("#lost-email", "ada@example.org"))
	f.auditShopPage("lost tickets of any event")
	id := eval[string](f, `((select) => select.value =
		[...select.options].find((o) => o.text.includes('Yard jazz')).value)(document.getElementById('lost-event'))`)
	f.do("send", click("#lost-send"))
	f.expectText("#lost-says", "If ada@example.org has tickets")
	f.until("have named the chosen event",
		`performance.getEntriesByType('resource').some((r) => r.name.endsWith('/`+id+`/lost-tickets'))`)
}
