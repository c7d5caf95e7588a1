package api

import (
	"bytes"
	"strings"
	"testing"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
	"ticketrush/stockd/stock"
)

// ticketed creates an issued order for one seat, and returns it with its ticket.
func (w *world) ticketed(visitor byte, seat string) (order result, ticket map[string]any) {
	w.t.Helper()
	h := w.hold(visitor, seat)
	o := w.do("POST", "/v1/holds/"+h.string("id")+"/order", "", holdToken(h)).want(w.t, 201, "")
	id, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	w.orders.issue(id)
	r := w.do("GET", "/v1/orders/"+o.string("id")+"/tickets", "", orderToken(o)).want(w.t, 200, "")
	return o, r.body["tickets"].([]any)[0].(map[string]any)
}

// offerOf returns o as an open offer with the code ABCDE.
func offerOf(o ledger.TicketOffer) order.Offer {
	o.ID, o.State = uuid.New(), "open"
	return order.Offer{TicketOffer: o, Code: "ABCDE"}
}

func TestTicketRules(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const path = "/v1/events/demo/ticket-rules"
	if r := w.do("GET", path, "").want(t, 200, ""); r.string("names") != "none" ||
		r.string("changes_until") != "2026-12-11T09:00:00Z" {
		t.Errorf("%s", r.text)
	}
	w.do("PUT", path, `{"names":"required"}`).want(t, 401, "unauthorized")
	w.do("PUT", path, `{"names":"required"}`, bearerKey(sellKey)).want(t, 403, "forbidden")
	for _, body := range []string{`{}`, `{"names":"maybe"}`, `{"names":"none","transfers":-1}`,
		`{"names":"none","name_changes":101}`, `{"names":"none","changes_end_s":-1}`} {
		w.do("PUT", path, body, bearerKey(opsKey)).want(t, 422, "invalid")
	}
	r := w.do("PUT", path, `{"names":"required","transfers":0,"changes_end_s":86400}`, bearerKey(opsKey)).want(t, 200, "")
	if r.body["name_changes"] != 3.0 || r.body["transfers"] != 0.0 || r.string("changes_until") != "2026-12-10T09:00:00Z" {
		t.Errorf("omitted fields have changed: %s", r.text)
	}
}

func TestHolder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, ticket := w.ticketed(1, "N-1-1")
	other, _ := w.ticketed(2, "N-1-5")
	w.orders.rules.Names = rest.NamesRequired
	id := ticket["id"].(string)
	uid, _ := rest.ParseID(id, rest.PrefixTicket)
	list := w.do("GET", "/v1/orders/"+o.string("id")+"/tickets", "", orderToken(o)).want(t, 200, "")
	if one := list.body["tickets"].([]any)[0].(map[string]any); one["needs_name"] != true || one["code"] != "" ||
		one["name_changes_left"] != 3.0 {
		t.Errorf("%s", list.text)
	}
	w.do("GET", ticket["svg"].(string), "", orderToken(o)).want(t, 409, "name-missing")
	if page := w.do("GET", ticket["page"].(string), "", orderToken(o)).want(t, 200,
		""); strings.Contains(string(page.text), "<svg") || !strings.Contains(string(page.text), "Add the holder’s name") {
		t.Errorf("%s", page.text)
	}
	path := "/v1/orders/" + o.string("id") + "/tickets/" + id + "/holder"
	w.do("PUT", path, `{"name":"Ada"}`).want(t, 403, "hold-not-yours")
	w.do("PUT", path, `{"name":"Ada"}`, orderToken(other)).want(t, 403, "hold-not-yours")
	w.do("PUT", "/v1/orders/"+other.string("id")+"/tickets/"+id+"/holder", `{"name":"Ada"}`,
		orderToken(o)).want(t, 404, "not-found")
	w.do("PUT", path, `{"name":"Ada"}`, orderToken(o), without("Idempotency-Key")).want(t, 400, "key-missing")
	for _, body := range []string{`{}`, `{"name":""}`, `{"name":"  "}`, `{"name":"123"}`, `{"name":"a\u0007b"}`,
		`{"name":"` + strings.Repeat("ä", 201) + `"}`, `{"name":"Ada","document":"?"}`} {
		w.do("PUT", path, body, orderToken(o)).want(t, 422, "invalid")
	}
	w.orders.ticket = ledger.Ticket{ID: uuid.New(), OrderID: uid, Event: 1, Code: "new", Named: true,
		Holder: "Zoë Ada"}
	r := w.do("PUT", path, `{"name":" Zoe\u0308  Ada ","document":"c01-x00 t47"}`, orderToken(o)).want(t, 200, "")
	wish := w.orders.lastName
	if wish.Name != "Zoë Ada" || wish.Ticket != uid || len(wish.Document) != 16 || wish.Force ||
		r.string("code") != "new" || r.string("holder") != "Zoë Ada" {
		t.Errorf("%+v %s", wish, r.text)
	}
	w.do("PUT", path, `{"name":"Zoë Ada","document":"C01X00T47"}`, bearerKey(opsKey)).want(t, 200, "")
	if again := w.orders.lastName; !bytes.Equal(again.Document, wish.Document) || !again.Force ||
		again.Fingerprint != wish.Fingerprint {
		t.Errorf("the same document in another spelling: %+v %+v", again, wish)
	}
	for why, says := range problem.TicketRejections {
		w.orders.err = &order.TicketRefused{Why: why}
		if r := w.do("PUT", path, `{"name":"Ada"}`, orderToken(o)).want(t, 409,
			"ticket-refused"); r.string("reason") != says.Reason || r.string("detail") == "" {
			t.Errorf("%s", r.text)
		}
	}
	w.orders.err = &order.TicketRefused{Why: ledger.ChangeIDReused}
	w.do("PUT", path, `{"name":"Ada"}`, orderToken(o)).want(t, 422, "key-reused")
	// An event with a limit per document requires a document.
	w.node.events[1].Limits[stock.DimensionDocument] = 1
	w.do("PUT", path, `{"name":"Ada"}`, orderToken(o)).want(t, 422, "invalid")
}

func TestTransfer(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, ticket := w.ticketed(1, "N-1-1")
	path := "/v1/tickets/" + ticket["id"].(string)
	w.orders.offer = offerOf(ledger.TicketOffer{})
	w.do("POST", path+"/offers", `{}`).want(t, 403, "hold-not-yours")
	w.do("POST", path+"/offers", `{"ttl_s":5}`, orderToken(o)).want(t, 422, "invalid")
	offer := w.do("POST", path+"/offers", ``, orderToken(o)).want(t, 201, "")
	if offer.string("code") != "ABCDE" || offer.body["expires_in_s"] != 259200.0 {
		t.Errorf("%s", offer.text)
	}
	at := path + "/offers/" + offer.string("id")
	w.do("DELETE", path+"/offers/off_1", "", orderToken(o)).want(t, 404, "not-found")
	w.do("DELETE", at, "", orderToken(o)).want(t, 204, "")
	w.orders.replayed = true
	if r := w.do("DELETE", at, "", orderToken(o)).want(t, 204, ""); r.header.Get("Idempotency-Replayed") != "true" {
		t.Error("not marked as replayed")
	}
	w.orders.replayed = false
	w.do("POST", "/v1/ticket-transfers", `{}`).want(t, 422, "invalid")
	w.do("POST", "/v1/ticket-transfers", `{"code":"`+strings.Repeat("A", 65)+`"}`).want(t, 422, "invalid")
	of, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	theirs := ledger.Ticket{ID: uuid.New(), OrderID: of, Event: 1, Code: "new", Transferred: true}
	w.orders.ticket = theirs
	r := w.do("POST", "/v1/ticket-transfers", `{"code":"ABCDE"}`).want(t, 201, "")
	if r.string("token") != w.bearer(order.PurposeTicket, theirs.ID) ||
		!strings.HasPrefix(r.header.Get("Set-Cookie"), "tkt_"+theirs.ID.String()+"=") ||
		r.header.Get("Location") != "/v1/tickets/"+r.string("id") {
		t.Errorf("%s %v", r.text, r.header)
	}
	// Previewing an offer needs no token or account, and the response omits the code.
	id, _ := rest.ParseID(ticket["id"].(string), rest.PrefixTicket)
	mine, _ := w.orders.Ticket(t.Context(), id)
	w.orders.offer.Event, w.orders.offer.Seat = 1, mine.Seat
	w.do("POST", "/v1/ticket-offers", `{}`).want(t, 422, "invalid")
	shown := w.do("POST", "/v1/ticket-offers", `{"code":"abcde"}`, without("Idempotency-Key")).want(t, 200, "")
	if shown.string("seat") != "N-1-1" || shown.string("section") != "N" || shown.string("names") != "none" ||
		shown.body["needs_account"] != false || w.orders.code != "abcde" || strings.Contains(string(shown.text), `"code"`) {
		t.Errorf("%s %q", shown.text, w.orders.code)
	}
	// After a reload, the page has the code only in a cookie. The response includes it, so that the page accepts the same
	// offer that it shows.
	cookie := header("Cookie", strings.Split(shown.header.Get("Set-Cookie"), ";")[0])
	again := w.do("POST", "/v1/ticket-offers", `{}`, cookie).want(t, 200, "")
	if again.body["offer"].(map[string]any)["code"] != "abcde" ||
		!strings.Contains(shown.header.Get("Set-Cookie"), "HttpOnly") {
		t.Errorf("%s %v", again.text, shown.header)
	}
	taken := w.do("POST", "/v1/ticket-transfers", `{}`, cookie).want(t, 201, "")
	if !strings.HasPrefix(taken.header.Get("Set-Cookie"), "offer=;") {
		t.Errorf("the offer's cookie is not deleted: %v", taken.header)
	}
	w.orders.err = &order.TicketRefused{Why: ledger.ChangeOfferAccepted}
	w.do("POST", "/v1/ticket-offers", `{"code":"ABCDE"}`).want(t, 409, "ticket-refused")
	w.orders.err = order.ErrNotFound
	w.do("POST", "/v1/ticket-offers", `{"code":"ABCDF"}`).want(t, 404, "not-found")
	w.do("POST", "/v1/ticket-transfers", `{"code":"ABCDF"}`).want(t, 404, "not-found")
	w.orders.err = nil
	// Only the recipient can access the transferred ticket, not the holder of the order's token.
	w.orders.transferred = &theirs
	path = "/v1/tickets/" + r.string("id")
	for _, form := range []string{"", ".svg", ".html"} {
		w.do("GET", path+form, "", orderToken(o)).want(t, 403, "hold-not-yours")
		w.do("GET", path+form, "", header("X-Ticket-Token", "st1.x")).want(t, 403, "hold-not-yours")
		w.do("GET", path+form, "", header("X-Ticket-Token", r.string("token"))).want(t, 200, "")
		w.do("GET", path+form, "", header("Cookie", "tkt_"+theirs.ID.String()+"="+r.string("token"))).want(t, 200, "")
	}
	w.do("PUT", path+"/holder", `{"name":"Ada"}`, orderToken(o)).want(t, 403, "hold-not-yours")
	list := w.do("GET", "/v1/orders/"+o.string("id")+"/tickets", "", orderToken(o)).want(t, 200, "")
	if strings.Contains(string(list.text), theirs.ID.String()) || len(list.body["tickets"].([]any)) != 1 {
		t.Errorf("%s", list.text)
	}
	theirs.VoidedAt = w.now
	w.do("GET", path+".png", "", header("X-Ticket-Token", r.string("token"))).want(t, 409, "ticket-refused")
}

// If the site has accounts, accepting a ticket requires one, and the offer's preview reports that.
func TestTransferToAnAccount(t *testing.T) {
	t.Parallel()
	w := newLimitedWorld(t, 0, 0, 0)
	o, ticket := w.ticketed(1, "N-1-1")
	id, _ := rest.ParseID(ticket["id"].(string), rest.PrefixTicket)
	mine, _ := w.orders.Ticket(t.Context(), id)
	w.orders.offer = offerOf(ledger.TicketOffer{Event: 1, Seat: mine.Seat})
	if r := w.do("POST", "/v1/ticket-offers", `{"code":"ABCDE"}`).want(t, 200, ""); r.body["needs_account"] != true {
		t.Errorf("%s", r.text)
	}
	of, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	w.orders.ticket = ledger.Ticket{ID: uuid.New(), OrderID: of, Event: 1, Transferred: true}
	if r := w.do("POST", "/v1/ticket-transfers", `{"code":"ABCDE"}`).want(t, 401,
		"account-token"); r.string("reason") != "missing" || w.orders.account != "" {
		t.Errorf("%s", r.text)
	}
	w.do("POST", "/v1/ticket-transfers", `{"code":"ABCDE"}`, header(rest.AccountHeader, "x")).want(t, 401, "account-token")
	w.do("POST", "/v1/ticket-transfers", `{"code":"ABCDE"}`, w.loggedIn("grace")).want(t, 201, "")
	if w.orders.account != "grace" {
		t.Errorf("the ticket went to %q", w.orders.account)
	}
	// Idempotency keys are scoped per account, so another account cannot replay the transfer to get the ticket.
	k := key(uuid.NewString())
	w.do("POST", "/v1/ticket-transfers", `{"code":"ABCDE"}`, w.loggedIn("grace"), k).want(t, 201, "")
	graces := w.orders.accepted
	w.do("POST", "/v1/ticket-transfers", `{"code":"ABCDE"}`, w.loggedIn("heidi"), k).want(t, 201, "")
	if w.orders.accepted == graces {
		t.Error("another account got the same request ID")
	}
}
