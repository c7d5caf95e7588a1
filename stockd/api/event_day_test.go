package api

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
	"ticketrush/stockd/internal/rest/tickets"
)

// dayEvent is a subtest's event in the shared cluster.
type dayEvent struct {
	*cluster
	t     *testing.T
	slug  string
	path  string
	staff option
}

// dayOrder is a paid order of a visitor.
type dayOrder struct {
	path    string
	token   option
	tickets []tickets.TicketDoc
}

func TestEventDay(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1)
	for slug, test := range map[string]func(*testing.T, *dayEvent){
		"check-in": checkInFreezesSeat, "late-upload": uploadAfterTransfer, "resale": resaleAfterEntry,
		"guest-count": guestStaysArrived, "shortened": postponementKeepsDeadline, "forward": deadlineEndsWithEvent,
		"promise": deadlineCoversLaterTerms, "times": postponementChecksTimes, "latecomers": boxOfficeSellsUntilEnd,
		"no-end": boxOfficeWithoutEnd, "stopped": boxOfficeObeysState,
	} {
		t.Run(slug, func(t *testing.T) {
			c.t = t
			test(t, &dayEvent{c, t, slug, "/v1/events/" + slug, bearerKey(opsKey)})
		})
	}
	c.t = t
	c.reconcile()
}

// create opens the sale of an event whose times are offsets from now.
func (v *dayEvent) create(times offsets) {
	v.t.Helper()
	chart := v.do(0, "POST", "/v1/charts?name=day", string(chartText()), v.staff)
	v.do(0, "POST", "/v1/events", fmt.Sprintf(`{"slug":%q,"name":"Day","chart":%q,"currency":"EUR","room":"e2e",
		"types":["adult","child"],"prices":[%s],"open":true,%s`, v.slug, chart.string("id"), e2ePrices,
		fromNow(times)[1:]), v.staff).want(v.t, 201, "")
}

// offsets maps JSON field names to times relative to now.
type offsets map[string]time.Duration

// fromNow returns a JSON object of times.
func fromNow(times offsets) string {
	body := ""
	for field, offset := range times {
		body += fmt.Sprintf(",%q:%q", field, rest.FormatTime(time.Now().Add(offset).Truncate(time.Second)))
	}
	return "{" + body[1:] + "}"
}

// openDoors creates an event that admits visitors, and still allows transfers, name changes and refunds.
func (v *dayEvent) openDoors() {
	v.t.Helper()
	v.create(offsets{"starts_at": 2 * time.Hour, "refunds_until": time.Hour})
	v.do(0, "PUT", v.path+"/ticket-rules", `{"names":"optional","transfers":3}`, v.staff).want(v.t, 200, "")
}

func (v *dayEvent) buy(items string) dayOrder {
	v.t.Helper()
	var hold result
	v.until("the seats are free", func() bool { // a refund frees them asynchronously
		hold = v.do(0, "POST", v.path+"/holds", `{"items":[`+items+`]}`, v.visitor(1))
		return hold.string("type") != "/problems/seat-taken"
	})
	o := v.orderOf(hold.want(v.t, 201, ""))
	return dayOrder{"/v1/orders/" + o.string("id"), orderToken(o), decoded[tickets.TicketsDoc](v.t, v.pay(0, o)).Tickets}
}

func (v *dayEvent) scan(code string) result {
	v.t.Helper()
	return v.do(0, "POST", v.path+"/checkins", fmt.Sprintf(`{"gate":"north","code":%q}`, code), v.staff)
}

func (v *dayEvent) upload(ticket string) result {
	v.t.Helper()
	return v.do(0, "POST", v.path+"/checkins", fmt.Sprintf(`{"scans":[{"gate":"south","ticket":%q,"at":%q}]}`, ticket,
		time.Now().Format(time.RFC3339Nano)), v.staff).want(v.t, 200, "")
}

// offer returns the body that accepts a new offer of a ticket.
func (v *dayEvent) offer(ticket string, as option) string {
	v.t.Helper()
	return fmt.Sprintf(`{"code":%q}`,
		v.do(0, "POST", "/v1/tickets/"+ticket+"/offers", "", as).want(v.t, 201, "").string("code"))
}

func (v *dayEvent) transfer(ticket string, as option) tickets.TicketDoc {
	v.t.Helper()
	return decoded[tickets.TicketDoc](v.t, v.do(0, "POST", "/v1/ticket-transfers", v.offer(ticket, as)))
}

func (v *dayEvent) rejectsCheckedIn(method, path, body string, options ...option) result {
	v.t.Helper()
	return v.do(0, method, path, body, options...).want(v.t, 409, "ticket-refused").shows(v.t, `"reason":"checked-in"`)
}

func checkInFreezesSeat(t *testing.T, v *dayEvent) {
	v.openDoors()
	p := v.buy(`{"seat":"N-1-1"},{"seat":"N-1-2"},{"seat":"N-1-3"}`)
	ticket, earlier := "/v1/tickets/"+p.tickets[0].ID, v.offer(p.tickets[0].ID, p.token)
	v.scan(p.tickets[0].Code).shows(t, `"green"`)

	v.rejectsCheckedIn("POST", "/v1/ticket-offers", earlier)
	v.rejectsCheckedIn("POST", "/v1/ticket-transfers", earlier)
	for _, as := range []option{p.token, v.staff} {
		v.rejectsCheckedIn("POST", ticket+"/offers", "", as)
		v.rejectsCheckedIn("PUT", ticket+"/holder", `{"name":"Ada"}`, as)
	}
	v.rejectsCheckedIn("POST", p.path+"/cancel", "", p.token)
	for _, body := range []string{"", `{"items":[{"seat":"N-1-1"},{"seat":"N-1-2"}]}`} {
		v.rejectsCheckedIn("POST", p.path+"/refunds", body, p.token).shows(t, `"conflicts":["N-1-1"]`)
	}
	v.do(0, "GET", ticket, "", p.token).
		shows(t, `"checked_in":true`, `"transfers_left":0`, `"name_changes_left":0`, `!"offer"`)

	second := `{"items":[{"seat":"N-1-2"}]}`
	v.do(0, "POST", p.path+"/refunds", second, p.token, key(p.tickets[1].ID[4:])).want(t, 201, "")
	v.upload(p.tickets[1].ID)
	v.do(0, "POST", p.path+"/refunds", second, p.token, key(p.tickets[1].ID[4:])).want(t, 200, "")
	v.rejectsCheckedIn("POST", p.path+"/refunds", "", p.token)
	v.do(0, "POST", p.path+"/cancel", "", p.token).want(t, 409, "")
	v.do(0, "POST", p.path+"/refunds", `{"items":[{"seat":"N-1-1"}]}`, v.staff).want(t, 201, "")
	v.do(0, "POST", p.path+"/refunds", "", p.token).want(t, 201, "")
}

func uploadAfterTransfer(t *testing.T, v *dayEvent) {
	v.openDoors()
	for _, items := range []string{`{"seat":"N-1-1"},{"seat":"N-1-2"}`, `{"area":"floor","quantity":2}`} {
		p := v.buy(items)
		friend := v.transfer(p.tickets[0].ID, p.token)
		v.upload(p.tickets[0].ID)
		v.rejectsCheckedIn("POST", "/v1/tickets/"+friend.ID+"/offers", "", header("X-Ticket-Token", friend.Token))
		v.scan(friend.Code).shows(t, `"amber"`, "Another ticket for this seat")
		v.upload(friend.ID).shows(t, `"amber"`)
		// The buyer's refund excludes the transferred seat, so its check-in does not block the refund.
		v.do(0, "POST", p.path+"/refunds", "", p.token).want(t, 201, "")
	}
}

func resaleAfterEntry(t *testing.T, v *dayEvent) {
	v.openDoors()
	first := v.buy(`{"seat":"N-1-1"}`)
	v.scan(first.tickets[0].Code).shows(t, `"green"`)
	v.do(0, "POST", first.path+"/refunds", "", v.staff).want(t, 201, "")
	second := v.buy(`{"seat":"N-1-1"}`)
	v.scan(v.transfer(second.tickets[0].ID, second.token).Code).shows(t, `"amber"`)
}

func guestStaysArrived(t *testing.T, v *dayEvent) {
	v.openDoors()
	waiting := decoded[boxoffice.GuestsDoc](t, v.do(0, "POST", v.path+"/guests", "name,tickets\nAda,2\n", v.staff,
		header("Content-Type", "text/csv"))).Guests[0].Waiting
	v.upload(waiting[0])
	v.rejectsCheckedIn("POST", "/v1/tickets/"+waiting[0]+"/offers", "", v.staff)
	v.transfer(waiting[1], v.staff)
	v.upload(waiting[1])
	v.do(0, "GET", v.path+"/guests", "", v.staff).shows(t, `"arrived":2`, `!"waiting"`)
}

const fullDay = 24 * time.Hour

func (v *dayEvent) postpone(times offsets) result {
	v.t.Helper()
	return v.do(0, "POST", v.path+"/postponement", fromNow(times), v.staff)
}

// wantDeadline compares the deadline that an order shows, and the status of its buyer's refund.
func (v *dayEvent) wantDeadline(p dayOrder, until string, status int) {
	v.t.Helper()
	if got := v.do(0, "GET", p.path, "", p.token).string("refunds_until"); got != until {
		v.t.Errorf("refunds_until is %q, want %q", got, until)
	}
	if r := v.do(0, "POST", p.path+"/refunds", "", p.token); r.status != status {
		v.t.Errorf("refund: %s, want %d", r.text, status)
	}
}

func postponementKeepsDeadline(t *testing.T, v *dayEvent) {
	v.create(offsets{"starts_at": 60 * fullDay, "refunds_until": 50 * fullDay})
	before, early := v.do(0, "GET", v.path, ""), v.buy(`{"seat":"N-1-1"}`)
	after := v.postpone(offsets{"starts_at": 61 * fullDay, "refunds_until": -fullDay}).want(t, 200, "").
		shows(t, "refunds_until is in the past")
	if fmt.Sprint(after.body["prices"]) != fmt.Sprint(before.body["prices"]) {
		t.Errorf("the prices have changed: %s", after.text)
	}
	v.wantDeadline(early, before.string("refunds_until"), 201)
	v.wantDeadline(v.buy(`{"seat":"N-1-2"}`), after.string("refunds_until"), 403)
}

func deadlineEndsWithEvent(t *testing.T, v *dayEvent) {
	v.create(offsets{"starts_at": 60 * fullDay, "refunds_until": 50 * fullDay})
	first, second := v.buy(`{"seat":"N-1-1"}`), v.buy(`{"seat":"N-1-2"}`)
	v.postpone(offsets{"starts_at": fullDay}).want(t, 422, "invalid").shows(t, "send it too")
	moved := v.postpone(offsets{"starts_at": fullDay, "ends_at": 2 * fullDay, "refunds_until": time.Hour})
	v.wantDeadline(first, moved.want(t, 200, "").string("ends_at"), 201)

	// An earlier version could store a deadline after the event.
	v.execute(`SELECT ledger.event_reschedule(id, now() - interval '2 days', now() + interval '9 days', NULL, NULL, '')
		FROM ledger.events WHERE slug = 'forward'`)
	v.change(v.slug, fromNow(offsets{"refunds_until": 8 * fullDay})).want(t, 422, "invalid")
	past := v.change(v.slug, `{"name":"Past"}`).want(t, 200, "")
	if past.string("refunds_until") != past.string("ends_at") {
		t.Errorf("the event shows a deadline after its end: %s", past.text)
	}
	v.wantDeadline(second, past.string("ends_at"), 403)
}

func deadlineCoversLaterTerms(t *testing.T, v *dayEvent) {
	v.create(offsets{"starts_at": 60 * fullDay})
	early := v.buy(`{"seat":"N-1-1"}`)
	v.change(v.slug, `{"prices":[{"category":"B","type":"adult","face":5100}]}`).want(t, 200, "")
	promise := v.postpone(offsets{"starts_at": 61 * fullDay, "refunds_until": 30 * fullDay}).want(t, 200, "")
	v.change(v.slug, `{"refunds_until":""}`).want(t, 200, "")
	v.wantDeadline(early, promise.string("refunds_until"), 201)
	v.wantDeadline(v.buy(`{"seat":"N-1-2"}`), "", 403)
}

func postponementChecksTimes(t *testing.T, v *dayEvent) {
	v.create(offsets{"starts_at": 60 * fullDay, "opens_at": 10 * fullDay})
	for pointer, times := range map[string]offsets{
		"/opens_at":      {"starts_at": 9 * fullDay},
		"/ends_at":       {"starts_at": 61 * fullDay, "ends_at": 60 * fullDay},
		"/sales_until":   {"starts_at": 61 * fullDay, "sales_until": 63 * fullDay},
		"/refunds_until": {"starts_at": 61 * fullDay, "refunds_until": 62 * fullDay},
	} {
		for _, query := range []string{"", "?dry_run=true"} {
			v.do(0, "POST", v.path+"/postponement"+query, fromNow(times), v.staff).want(t, 422, "invalid").
				shows(t, `"pointer":"`+pointer+`"`)
		}
	}
	v.postpone(offsets{"starts_at": 61 * fullDay, "refunds_until": 9 * fullDay}).want(t, 422, "invalid")
}

func (v *dayEvent) hold(as ...option) result {
	v.t.Helper()
	return v.do(0, "POST", v.path+"/holds", `{"items":[{"area":"floor"}]}`, as...)
}

// sellAtDesk sells for cash, and returns the paid order.
func (v *dayEvent) sellAtDesk(body string, clerk option) result {
	v.t.Helper()
	hold := v.do(0, "POST", v.path+"/holds", body, clerk).want(v.t, 201, "")
	path := "/v1/orders/" + v.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", "", clerk).string("id")
	v.do(0, "POST", path+"/payments", deskPayment("cash"), clerk).want(v.t, 201, "")
	var issued result
	v.until("tickets", func() bool {
		issued = v.do(0, "GET", path+"/tickets", "", clerk)
		return issued.status != 202
	})
	v.scan(decoded[tickets.TicketsDoc](v.t, issued).Tickets[0].Code).shows(v.t, `"green"`)
	return v.do(0, "GET", path, "", clerk)
}

func boxOfficeSellsUntilEnd(t *testing.T, v *dayEvent) {
	v.create(offsets{"starts_at": -2 * fullDay, "ends_at": fullDay, "refunds_until": time.Hour})
	clerk := v.key("clerk", "", time.Time{}, rest.ScopeBoxOffice)
	ev := v.do(0, "GET", v.path, "").shows(t, `"state":"closed"`, `"box_office_state":"on_sale"`)
	ev.shows(t, `"box_office_until":"`+ev.string("ends_at"))
	v.hold(v.visitor(1)).want(t, 409, "not-on-sale")
	visitor := &http.Request{Header: http.Header{}}
	v.visitor(1)(visitor)
	v.hold(clerk, header("X-Wr-Pass", rest.RawPass(visitor))).want(t, 409, "not-on-sale").
		shows(t, `"sales_until":"`+ev.string("sales_until"), "!box_office")
	v.hold(v.key("site", "", time.Time{}, rest.ScopeSell)).want(t, 409, "not-on-sale").shows(t, "role box_office")
	v.sellAtDesk(`{"items":[{"seat":"N-1-1"},{"seat":"S-1-1"},{"area":"floor"}]}`, clerk).shows(t, "!refunds_until")
	v.onLedger(func(db *ledger.DB) error {
		row, err := db.EventBySlug(t.Context(), v.slug)
		if err == nil {
			_, err = db.EventRecognise(t.Context(), row.ID, time.Now())
		}
		return err
	})
	v.sellAtDesk(`{"best_available":{"quantity":2}}`, v.staff)
	v.do(0, "POST", v.path+"/guests", "name\nAda\n", clerk, header("Content-Type", "text/csv")).want(t, 201, "")

	v.change(v.slug, fromNow(offsets{"ends_at": -time.Minute, "refunds_until": -time.Hour})).
		want(t, 200, "").shows(t, `"box_office_state":"closed"`)
	v.hold(clerk).want(t, 409, "not-on-sale").shows(t, "--ends-at")
	v.change(v.slug, fromNow(offsets{"ends_at": time.Hour})).want(t, 200, "")
	v.sellAtDesk(`{"items":[{"area":"floor","quantity":2}]}`, clerk)
}

func boxOfficeWithoutEnd(t *testing.T, v *dayEvent) {
	v.create(offsets{"starts_at": -23 * time.Hour})
	v.sellAtDesk(`{"items":[{"area":"floor"}]}`, v.staff)
	v.slug, v.path = "yesterday", "/v1/events/yesterday"
	v.create(offsets{"starts_at": -25 * time.Hour})
	v.hold(v.staff).want(t, 409, "not-on-sale")
	// The stock of an event that is over is not in memory; a later end loads it again.
	v.change(v.slug, fromNow(offsets{"ends_at": time.Hour})).want(t, 200, "")
	v.sellAtDesk(`{"best_available":{"quantity":2}}`, v.staff)
}

func boxOfficeObeysState(t *testing.T, v *dayEvent) {
	v.create(offsets{"starts_at": -time.Hour, "ends_at": time.Hour})
	for _, state := range []string{rest.StatePaused, rest.StateClosed} {
		v.change(v.slug, `{"state":"`+state+`"}`).shows(t, `"box_office_state":"`+state)
		v.hold(v.staff).want(t, 409, "not-on-sale").shows(t, `"state":"`+state, "stockd event open stopped")
	}
	v.change(v.slug, `{"state":"on_sale"}`).want(t, 200, "")
	v.hold(v.staff).want(t, 201, "")
	v.do(0, "POST", v.path+"/cancellation", `{"reason":"rain"}`, v.staff).want(t, 202, "")
	v.hold(v.staff).want(t, 409, "not-on-sale").shows(t, "cancelled", "!stockd event")
}
