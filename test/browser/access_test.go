//go:build browser

package browser

import (
	"net/http"
	"testing"

	"github.com/chromedp/chromedp"

	"ticketrush/client/shop"
)

// TestAccessPages checks the ticket page of a guest at a draft event, the audit log of staff access, and the room
// controls that an organiser gets.
func TestAccessPages(t *testing.T) {
	demo := startDemo(t, "--nodes", "1")
	chromium := startChromium(t)
	call := func(method, path string, body, into any) {
		t.Helper()
		callAPI(t, demo, demo.APIKey, shop.Call{Method: method, Path: path, Body: body, Into: into})
	}
	var arena struct {
		Chart, Room string
		Categories  []string
	}
	call(http.MethodGet, "/v1/events/arena", nil, &arena)
	call(http.MethodPost, "/v1/events", map[string]any{"slug": "gala", "name": "Winter gala", "chart": arena.Chart,
		"starts_at": "2035-12-24T19:00:00Z", "currency": "EUR",
		"prices": []any{map[string]any{"category": arena.Categories[0], "type": "adult", "face": 5000}}}, nil)
	var list struct {
		Guests []struct{ Link, Order string }
	}
	call(http.MethodPost, "/v1/events/gala/guests", map[string]any{"guests": []any{map[string]any{"name": "Zoe"}}}, &list)

	guest := newFan(t, chromium, "guest", 0)
	guest.do("open the link", chromedp.Navigate(demo.Site+list.Guests[0].Link))
	guest.expectText(".ticket .when", "2035")
	guest.expectText("[data-event-name]", "Winter gala")
	guest.do("lose the event", injectScript(`{ const send = fetch; window.fetch = (url, o) =>
		(String(url).includes('/v1/events/') ? Promise.resolve(Response.json({}, {status: 500})) : send(url, o)); }`),
		chromedp.Reload())
	guest.expectText("[data-event-name]", "Your orders and tickets")
	guest.until("see the error beside the ticket",
		`Boolean(document.querySelector('#note.bad')?.textContent && document.querySelector('.ticket'))`)

	// A link from support shows the guest's open offer without its code.
	order := "/v1/orders/" + list.Guests[0].Order
	var issued struct{ Tickets []struct{ ID string } }
	var support struct{ Key string }
	var link struct{ URL string }
	call(http.MethodGet, order+"/tickets", nil, &issued)
	call(http.MethodPost, "/v1/tickets/"+issued.Tickets[0].ID+"/offers", map[string]any{}, nil)
	call(http.MethodPost, "/v1/keys", map[string]any{"name": "help", "person": "Ada", "roles": []string{"support"}},
		&support)
	callAPI(t, demo, support.Key, shop.Call{Method: http.MethodPost, Path: order + "/links", Body: map[string]any{},
		Into: &link})
	helped := newFan(t, chromium, "helped", 0)
	helped.do("open the link", chromedp.Navigate(demo.Site+link.URL))
	helped.do("cancel the offer", click(".give button"))
	helped.expectText(".give", "Send to a friend")

	ops := signIn(newFan(t, chromium, "ops", 0), demo, demo.Admin+"/events?event=gala", demo.APIKey)
	ops.press("Journal")
	ops.expectText("#journal", "Read tickets")

	call(http.MethodPatch, "/v1/rooms/"+arena.Room, map[string]any{"organiser": "arts"}, nil)
	owner := signIn(newFan(t, chromium, "owner", 0), demo, demo.Admin, createKey(t, demo, "ops"))
	owner.press("Pause the line")
	owner.fill("Reason", "The bank is down")
	owner.press("Pause the line")
	owner.expectText(".room .state", "Paused")
}
