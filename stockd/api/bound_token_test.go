package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
	"ticketrush/stockd/internal/rest/events"
	"ticketrush/stockd/internal/rest/tickets"
)

// paidOrder is a paid order with one ticket.
type paidOrder struct {
	order        result
	path, ticket string
}

// sell buys a seat with a visitor's pass or an API key.
func (c *cluster) sell(t *testing.T, event, seat string, by option) paidOrder {
	t.Helper()
	hold := c.do(0, "POST", "/v1/events/"+event+"/holds", `{"items":[{"seat":"`+seat+`"}]}`, by).want(t, 201, "")
	order := c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", "", holdToken(hold), by).want(t, 201, "")
	tickets := decoded[tickets.TicketsDoc](t, c.pay(0, order)).Tickets
	return paidOrder{order, "/v1/orders/" + order.string("id"), "/v1/tickets/" + tickets[0].ID}
}

func (c *cluster) auditLog(t *testing.T, event string) []events.ChangeDoc {
	return decoded[events.ChangesDoc](t, c.do(0, "GET", "/v1/events/"+event+"/changes", "", bearerKey(opsKey))).Changes
}

func (c *cluster) revoke(t *testing.T, name string) {
	c.do(0, "DELETE", "/v1/keys/"+name, "", bearerKey(opsKey)).want(t, 204, "")
}

func (c *cluster) openLink(link string, options ...option) result {
	_, secret, _ := strings.Cut(link, "#")
	return c.do(1, "POST", "/v1/order-links", `{"link":"`+secret+`"}`, options...)
}

func cookieOf(r result) option {
	cookie, _, _ := strings.Cut(r.header.Get("Set-Cookie"), ";")
	return header("Cookie", cookie)
}

func ticketToken(r result) option { return header("X-Ticket-Token", r.string("token")) }

func revokesBoundTokens(t *testing.T, c *cluster) {
	c.attach("bound", "e2e", "", bearerKey(opsKey)).want(t, 201, "")
	for i, end := range []string{"revoked_at", "ends_at"} {
		p := c.sell(t, "bound", fmt.Sprint("N-1-", 1+2*i), c.visitor(100))
		name := "support-" + end
		support := c.key(name, "", time.Now().Add(time.Hour), rest.ScopeSupport)
		read := c.do(0, "GET", p.path, "", support).want(t, 200, "")
		link := func(by option) string { return c.do(0, "POST", p.path+"/links", "", by).want(t, 201, "").string("url") }
		links := []string{link(support), link(orderToken(read)), "#" + read.string("token")}
		bound := []option{orderToken(read), orderToken(c.do(1, "GET", p.path, "", orderToken(read)))}
		for _, url := range links {
			opened := c.openLink(url).want(t, 200, "")
			bound = append(bound, orderToken(opened), cookieOf(opened), cookieOf(c.do(0, "GET", p.path, "", cookieOf(opened))))
		}
		for _, by := range bound {
			c.do(1, "GET", p.path+"/tickets", "", by).want(t, 200, "")
		}
		buyersLink := link(orderToken(p.order))
		buyersCookie := cookieOf(c.openLink(links[0], cookieOf(c.openLink(buyersLink))))

		c.onLedger(func(db *ledger.DB) error {
			_, err := db.SQL().ExecContext(t.Context(), "UPDATE ledger.api_keys SET "+end+
				" = now() - interval '1 minute' WHERE name = $1", name)
			return err
		})
		for node, by := range bound {
			for _, path := range []string{p.path, p.path + "/tickets.pdf", p.ticket} {
				c.do(node, "GET", path, "", by).want(t, 403, "hold-not-yours")
			}
			c.do(node, "POST", p.ticket+"/offers", "", by).want(t, 403, "hold-not-yours")
			c.do(node, "GET", "/v1/orders", "", by).shows(t, `"orders":[]`)
		}
		for _, url := range links {
			c.openLink(url).want(t, 410, "hold-expired")
		}
		for _, by := range []option{orderToken(p.order), buyersCookie, orderToken(c.openLink(buyersLink))} {
			c.do(1, "GET", p.path+"/tickets", "", by).want(t, 200, "")
		}
	}
}

func keepsTokenOfOpener(t *testing.T, c *cluster) {
	c.attach("opener", "e2e", "", bearerKey(opsKey)).want(t, 201, "")
	shop, clerk := c.key("shop", "", time.Time{}, rest.ScopeBoxOffice),
		c.key("clerk", "", time.Time{}, rest.ScopeBoxOffice)
	p := c.sell(t, "opener", "N-1-1", shop)
	if got := c.do(1, "GET", p.path, "", shop).string("token"); got != p.order.string("token") {
		t.Errorf("the key that opened the order receives %s", got)
	}
	link := c.do(1, "POST", p.path+"/links", "", shop).string("url")

	// The clerk replays the request of a buyer, with the key and with the hold token that the key receives.
	hold := c.do(0, "POST", "/v1/events/opener/holds", `{"items":[{"seat":"N-1-3"}]}`, c.visitor(101)).want(t, 201, "")
	holdPath, same := "/v1/holds/"+hold.string("id"), key(uuid.NewString())
	order := c.do(0, "POST", holdPath+"/order", "", holdToken(hold), same).want(t, 201, "")
	path, clerksHold := "/v1/orders/"+order.string("id"), holdToken(c.do(0, "GET", holdPath, "", clerk))
	responses := []result{
		c.do(0, "POST", holdPath+"/order", "", clerk, same).want(t, 200, ""),
		c.do(0, "POST", holdPath+"/order", "", clerksHold, same).want(t, 200, ""),
		c.do(0, "POST", path+"/cancel", "", clerk).want(t, 200, ""),
	}
	refund := c.do(0, "POST", p.path+"/refunds", "", clerk).want(t, 201, "")
	c.revoke(t, "shop")
	c.revoke(t, "clerk")
	for _, r := range append(responses, refund) {
		c.do(1, "GET", "/v1/orders/"+r.string("id"), "", orderToken(r)).want(t, 403, "hold-not-yours")
	}
	c.do(1, "GET", holdPath, "", clerksHold).want(t, 403, "hold-not-yours")
	c.do(1, "GET", p.path, "", orderToken(p.order)).want(t, 200, "")
	c.openLink(link).want(t, 200, "")
}

func bindsOffers(t *testing.T, c *cluster) {
	c.attach("offers", "e2e", "", bearerKey(opsKey)).want(t, 201, "")
	staff := c.key("offers", "", time.Time{}, rest.ScopeBoxOffice)
	offer := func(ticket string, by ...option) string {
		return c.do(0, "POST", ticket+"/offers", "", by...).want(t, 201, "").string("code")
	}
	accept := func(code string) result { return c.do(1, "POST", "/v1/ticket-transfers", `{"code":"`+code+`"}`) }
	given, taken, pending := c.sell(t, "offers", "N-1-1", c.visitor(102)), c.sell(t, "offers", "N-1-3", c.visitor(102)),
		c.sell(t, "offers", "N-1-5", c.visitor(102))

	same := key(uuid.NewString())
	code := offer(given.ticket, orderToken(given.order), same)
	for _, by := range []option{staff, orderToken(c.do(0, "GET", given.path, "", staff))} {
		c.do(0, "GET", given.path+"/tickets", "", by).shows(t, `"offer"`, "!"+code)
		c.do(0, "GET", given.ticket, "", by).shows(t, `"offer"`, "!"+code)
		c.do(0, "POST", given.ticket+"/offers", "", by, same).shows(t, "!"+code)
	}
	c.do(0, "GET", given.ticket, "", orderToken(given.order)).shows(t, code)
	friend := accept(code).want(t, 201, "")
	seen := c.do(0, "GET", "/v1/tickets/"+friend.string("id"), "", staff)
	// A buyer opens a link from support, and gives the ticket to a friend.
	helped := c.openLink(c.do(0, "POST", taken.path+"/links", "", staff).string("url"))
	transfer, retry := `{"code":"`+offer(taken.ticket, orderToken(helped))+`"}`, key(uuid.NewString())
	received := c.do(1, "POST", "/v1/ticket-transfers", transfer, retry).want(t, 201, "")
	code = offer(pending.ticket, staff)
	c.do(0, "GET", pending.ticket, "", staff).shows(t, code)
	bound := []result{seen}
	for _, r := range bound {
		bound = append(bound, c.do(1, "GET", "/v1/tickets/"+r.string("id"), "", ticketToken(r)).want(t, 200, ""))
	}

	c.revoke(t, "offers")
	for _, r := range bound {
		for _, by := range []option{ticketToken(r), cookieOf(r)} {
			c.do(1, "GET", "/v1/tickets/"+r.string("id"), "", by).want(t, 403, "hold-not-yours")
		}
	}
	accept(code).shows(t, "offer-over")
	c.do(1, "POST", "/v1/ticket-offers", `{"code":"`+code+`"}`).shows(t, "offer-over")
	retried := c.do(1, "POST", "/v1/ticket-transfers", transfer, retry).want(t, 200, "")
	for _, r := range []result{friend, received, retried} {
		c.do(1, "GET", "/v1/tickets/"+r.string("id"), "", ticketToken(r)).want(t, 200, "")
	}
}

// keepsBuyersOfShop checks that a shop's buyers keep their access when the shop replaces its keys.
func keepsBuyersOfShop(t *testing.T, c *cluster) {
	c.attach("rotation", "e2e", "", bearerKey(opsKey)).want(t, 201, "")
	seller, backend := c.key("seller", "", time.Time{}, rest.ScopeSell),
		c.key("backend", "", time.Time{}, rest.ScopeBoxOffice)
	sold := c.sell(t, "rotation", "N-1-1", seller)

	// The backend did not open the order, but sends the buyer's token with its key.
	buyer := orderToken(sold.order)
	link := c.do(0, "POST", sold.path+"/links", "", backend, buyer).want(t, 201, "").string("url")
	code := c.do(0, "POST", sold.ticket+"/offers", "", buyer).want(t, 201, "").string("code")
	c.do(0, "GET", sold.ticket, "", backend, buyer).shows(t, code)
	friend := c.do(0, "POST", "/v1/ticket-transfers", `{"code":"`+code+`"}`).want(t, 201, "")
	ticket := "/v1/tickets/" + friend.string("id")
	read := c.do(0, "GET", ticket, "", backend, ticketToken(friend)).want(t, 200, "")

	// The backend reads its hold, and the buyer opens the order with the token from that response.
	hold := c.do(0, "POST", "/v1/events/rotation/holds", `{"items":[{"seat":"N-1-3"}]}`, backend).want(t, 201, "")
	holdPath := "/v1/holds/" + hold.string("id")
	order := c.do(0, "POST", holdPath+"/order", "", holdToken(c.do(0, "GET", holdPath, "", backend))).want(t, 201, "")

	c.revoke(t, "seller")
	c.revoke(t, "backend")
	for _, r := range []result{sold.order, order, c.openLink(link).want(t, 200, "")} {
		c.do(1, "GET", "/v1/orders/"+r.string("id"), "", orderToken(r)).want(t, 200, "")
	}
	c.do(1, "GET", ticket, "", ticketToken(read)).want(t, 200, "")
}

func keepsCookieOfSupportLink(t *testing.T, c *cluster) {
	c.attach("helped", "e2e", "", bearerKey(opsKey)).want(t, 201, "")
	p := c.sell(t, "helped", "N-1-1", c.visitor(104))
	link := c.do(0, "POST", p.path+"/links", "", c.key("helpdesk", "", time.Time{}, rest.ScopeSupport)).want(t, 201, "")
	cookie, err := http.ParseSetCookie(c.openLink(link.string("url")).want(t, 200, "").header.Get("Set-Cookie"))
	if err != nil {
		t.Fatal(err)
	}
	if ttl := time.Duration(cookie.MaxAge) * time.Second; ttl < 30*24*time.Hour {
		t.Errorf("the cookie expires with the link, after %v", ttl)
	}
}

func auditsTicketAccess(t *testing.T, c *cluster) {
	ops := bearerKey(opsKey)
	c.attach("audit", "e2e", `,"refunds_until":"2037-12-01T00:00:00Z"`, ops).want(t, 201, "")
	c.do(0, "PUT", "/v1/events/audit/ticket-rules", `{"names":"optional"}`, ops).want(t, 200, "")
	staff := c.key("audited", "", time.Time{}, rest.ScopeBoxOffice)
	all := []string{"ticket.read", "ticket.print", "ticket.print", "ticket.read", "ticket.print", "ticket.offer",
		"ticket.offer.cancel", "ticket.name", "order.link", "order.refund"}
	for i, caller := range []string{"buyer", "key", "token"} {
		p := c.sell(t, "audit", fmt.Sprint("N-1-", 1+2*i), c.visitor(103))
		by := []option{orderToken(p.order), staff, orderToken(c.do(0, "GET", p.path, "", staff))}[i]
		before := len(c.auditLog(t, "audit"))
		for _, path := range []string{p.path + "/tickets", p.path + "/tickets.html", p.path + "/tickets.pdf", p.ticket,
			p.ticket + ".svg"} {
			c.do(1, "GET", path, "", by).want(t, 200, "")
		}
		offer := c.do(1, "POST", p.ticket+"/offers", "", by).want(t, 201, "")
		c.do(1, "DELETE", p.ticket+"/offers/"+offer.string("id"), "", by).want(t, 204, "")
		c.do(1, "PUT", p.ticket+"/holder", `{"name":"Eve"}`, by).want(t, 200, "")
		c.do(1, "POST", p.path+"/links", "", by).want(t, 201, "")
		c.do(1, "POST", p.path+"/refunds", "", by).want(t, 201, "")
		var actions []string
		for _, e := range c.auditLog(t, "audit")[before:] {
			actions = append(actions, e.Action)
			if e.Actor != "Ada" || e.Key != "audited" || strings.Contains(e.Detail, "with a token") != (caller == "token") {
				t.Errorf("%s: %+v", caller, e)
			}
		}
		if want := all[:len(all)*min(i, 1)]; !slices.Equal(actions, want) {
			t.Errorf("%s: the audit log has %q, want %q", caller, actions, want)
		}
	}
}

func (c *cluster) inviteGuest(t *testing.T, event string, by option) boxoffice.GuestDoc {
	return decoded[boxoffice.GuestsDoc](t, c.do(0, "POST", "/v1/events/"+event+"/guests", "name\nZoe", by,
		header("Content-Type", "text/csv"))).Guests[0]
}

func bindsGuestLinks(t *testing.T, c *cluster) {
	c.attach("guests", "", "", bearerKey(opsKey)).want(t, 201, "")
	host, reader := c.key("host", "", time.Time{}, rest.ScopeBoxOffice),
		c.key("reader", "", time.Time{}, rest.ScopeSupport)
	invited := c.inviteGuest(t, "guests", host)
	link := func(query string, by option) string {
		return decoded[boxoffice.GuestsDoc](t, c.do(1, "GET", "/v1/events/guests/guests"+query, "", by)).Guests[0].Link
	}
	reads := func() int {
		return len(slices.DeleteFunc(c.auditLog(t, "guests"), func(e events.ChangeDoc) bool {
			return e.Action != "guests.read" || e.Key != "reader"
		}))
	}
	link("?view=door", reader)
	hosts, readers := link("", host), link("", reader)
	colleagues := link("", c.key("colleague", "", time.Time{}, rest.ScopeBoxOffice))
	if n := reads(); n != 1 {
		t.Errorf("%d audit log entries for one read with links", n)
	}
	for range 30 {
		link("", reader)
	}
	if n := reads(); n >= 30 {
		t.Errorf("%d audit log entries for a page that polls", n)
	}
	hostsToken := orderToken(c.do(0, "GET", "/v1/orders/"+invited.Order, "", host))
	readersToken := orderToken(c.openLink(readers).want(t, 200, ""))
	c.revoke(t, "host")
	c.revoke(t, "reader")
	c.revoke(t, "colleague")
	c.openLink(colleagues).want(t, 200, "")
	c.openLink(invited.Link).want(t, 200, "")
	c.openLink(hosts).want(t, 200, "")
	c.do(0, "GET", invited.PDF, "", hostsToken).want(t, 200, "")
	c.openLink(readers).want(t, 410, "hold-expired")
	c.do(0, "GET", invited.PDF, "", readersToken).want(t, 403, "hold-not-yours")
}

func opensDraftForHolders(t *testing.T, c *cluster) {
	ops := bearerKey(opsKey)
	for _, slug := range []string{"draft", "other-draft"} {
		c.do(0, "POST", "/v1/events", strings.Replace(c.eventBody(slug, "", ""), `,"open":true`, "", 1), ops).
			want(t, 201, "")
	}
	c.change("draft", `{"picture":"`+pixelURL+`"}`).want(t, 200, "")
	wantOpen := func(by option, open bool) {
		t.Helper()
		status := map[bool]int{true: http.StatusOK, false: http.StatusNotFound}[open]
		for _, path := range []string{"", "/ticket-rules", "/picture"} {
			r := c.do(1, "GET", "/v1/events/draft"+path, "", by).want(t, status, "")
			if got := r.header.Get("Cache-Control"); got != "no-store" {
				t.Errorf("%s: Cache-Control is %q", path, got)
			}
		}
		lost := c.do(1, "POST", "/v1/events/draft/lost-tickets", `{"email":"zoe@example.org"}`, by)
		if (lost.status != http.StatusNotFound) != open {
			t.Errorf("lost-tickets: %s", lost.text)
		}
		for _, path := range []string{"other-draft", "draft/map", "draft/availability"} {
			c.do(1, "GET", "/v1/events/"+path, "", by).want(t, 404, "not-found")
		}
		c.do(1, "POST", "/v1/events/draft/holds", `{"items":[{"area":"floor"}]}`, by).want(t, 404, "not-found")
	}
	guest := c.inviteGuest(t, "draft", ops)
	opened := c.openLink(guest.Link).want(t, 200, "")
	c.do(1, "GET", "/v1/orders/"+guest.Order+"/calendar.ics", "", cookieOf(opened)).shows(t, "SUMMARY:Night")
	wantOpen(header("X-Order-Token", "sh1.1.wrong.token"), false)
	wantOpen(orderToken(opened), true)
	wantOpen(cookieOf(opened), true)

	offer := c.do(0, "POST", "/v1/tickets/"+guest.Waiting[0]+"/offers", "", orderToken(opened)).want(t, 201, "")
	code := `{"code":"` + offer.string("code") + `"}`
	offered := cookieOf(c.do(0, "POST", "/v1/ticket-offers", code))
	wantOpen(offered, true)
	ticket := c.do(0, "POST", "/v1/ticket-transfers", code).want(t, 201, "")
	wantOpen(offered, false)
	wantOpen(ticketToken(ticket), true)
	wantOpen(cookieOf(ticket), true)

	bound := orderToken(c.do(0, "GET", "/v1/orders/"+guest.Order, "", c.key("drafts", "", time.Time{}, rest.ScopeSupport)))
	wantOpen(bound, true)
	c.revoke(t, "drafts")
	wantOpen(bound, false)
}
