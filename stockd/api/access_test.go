package api

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/order"
)

// cookieTTL returns the Max-Age of the cookie that a response sets.
func cookieTTL(t *testing.T, r result) time.Duration {
	t.Helper()
	cookie, err := http.ParseSetCookie(r.header.Get("Set-Cookie"))
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(cookie.MaxAge) * time.Second
}

// linkSecret returns the fragment of the link in a response.
func linkSecret(r result) string {
	_, link, _ := strings.Cut(r.string("url"), "#")
	return link
}

// Order tokens contain no expiry time, so every endpoint must derive it from the end of the event.
func TestOrderTokenExpiresAfterEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, ticket := w.ticketed(1, "N-1-1")
	path, ev := "/v1/orders/"+o.string("id"), w.node.events[1]
	cookie := header("Cookie", rest.CookieName(o.string("id"))+"="+o.string("token"))

	over := ev.StartsAt.Add(24 * time.Hour) // the default for an event without ends_at
	if got, want := cookieTTL(t, w.do("GET", path, "", cookie).want(t, 200, "")),
		over.Add(rest.DefaultKeepAccess).Sub(w.now); got != want {
		t.Errorf("the cookie is kept for %v, want %v", got, want)
	}
	w.now = over.Add(rest.DefaultKeepAccess - time.Second)
	r := w.do("POST", path+"/links", `{}`, orderToken(o)).want(t, 201, "")
	if r.body["expires_in_s"] != 1.0 {
		t.Errorf("a buyer's link outlives the buyer's token: %s", r.text)
	}
	w.now = over.Add(rest.DefaultKeepAccess)
	w.do("GET", path, "", bearerKey(opsKey)).want(t, 200, "")
	for _, at := range []string{path, path + "/tickets", path + "/receipt.pdf", "/v1/tickets/" + ticket["id"].(string)} {
		for _, by := range []option{cookie, orderToken(o)} {
			if r := w.do("GET", at, "", by).want(t, 410, "access-ended"); !strings.Contains(r.string("detail"),
				"Ask whoever sold") {
				t.Errorf("the detail has no remedy: %s", r.text)
			}
		}
	}
	hold, _ := rest.ParseID(o.string("hold"), rest.PrefixHold)
	w.do("GET", "/v1/holds/"+o.string("hold"), "", header("X-Hold-Token", w.bearer(order.PurposeHold, hold))).want(t, 410,
		"access-ended")
	if r := w.do("GET", "/v1/orders", "", cookie).want(t, 200, ""); string(r.text) != `{"orders":[],"tickets":[]}` {
		t.Errorf("the list still has the order: %s", r.text)
	}

	moved := *ev
	moved.EndsAt = w.now.Add(time.Hour) // extending the event restores access
	w.node.events[1] = &moved
	if got, want := cookieTTL(t, w.do("GET", path, "", cookie).want(t, 200, "")),
		time.Hour+rest.DefaultKeepAccess; got != want {
		t.Errorf("the event has moved, and the cookie is kept for %v, want %v", got, want)
	}
}

// A link created with an API key grants access for its own TTL, even after the order's token has expired.
func TestOperatorLinkGrantsAccessAfterExpiry(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, _ := w.ticketed(1, "N-1-1")
	path := "/v1/orders/" + o.string("id")
	w.now = w.now.Add(3 * rest.DefaultKeepAccess)
	link := linkSecret(w.do("POST", path+"/links", `{"ttl_s":86400}`, bearerKey(opsKey)).want(t, 201, ""))
	opened := w.do("POST", "/v1/order-links", `{"link":"`+link+`"}`).want(t, 200, "")
	if got := cookieTTL(t, opened); got != 24*time.Hour {
		t.Errorf("the cookie is kept for %v, want a day", got)
	}
	cookie := header("Cookie", strings.Split(opened.header.Get("Set-Cookie"), ";")[0])
	again := w.do("GET", path, "", cookie).want(t, 200, "")
	if again.string("token") != opened.string("token") {
		t.Errorf("the order's token became %s", again.string("token"))
	}
	w.do("GET", path+"/receipt.pdf", "", orderToken(opened)).want(t, 200, "")
	if r := w.do("GET", "/v1/orders", "", cookie).want(t, 200, ""); !strings.Contains(string(r.text), o.string("id")) {
		t.Errorf("the list lacks the order: %s", r.text)
	}
	w.do("GET", "/v1/orders/"+rest.PrefixOrder+uuid.NewString(), "", orderToken(opened)).want(t, 403, "hold-not-yours")
	w.now = w.now.Add(12 * time.Hour)
	if r := w.do("POST", path+"/links", `{}`, cookie).want(t, 201, ""); r.body["expires_in_s"] != 12*3600.0 {
		t.Errorf("a link derived from a link outlives it: %s", r.text)
	}
	w.now = w.now.Add(13 * time.Hour)
	w.do("GET", path, "", cookie).want(t, 410, "access-ended")
}

// The token of a transferred ticket expires at the same time as order tokens.
func TestTicketTokenExpiresAfterEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, _ := w.ticketed(1, "N-1-1")
	id, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	ticket := &ledger.Ticket{ID: uuid.New(), OrderID: id, Event: 1, Seat: 1 << 24, Transferred: true}
	w.orders.transferred = ticket
	path := "/v1/tickets/" + rest.PrefixTicket + ticket.ID.String()
	token := header("X-Ticket-Token", w.bearer(order.PurposeTicket, ticket.ID))
	want := w.node.events[1].StartsAt.Add(24*time.Hour + rest.DefaultKeepAccess).Sub(w.now)
	if got := cookieTTL(t, w.do("GET", path, "", token).want(t, 200, "")); got != want {
		t.Errorf("the cookie is kept for %v, want %v", got, want)
	}
	w.now = w.now.Add(want)
	w.do("GET", path, "", token).want(t, 410, "access-ended")
}
