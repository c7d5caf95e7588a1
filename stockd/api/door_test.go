package api

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"net/http"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/qrcode"

	"ticketrush/internal/admission"
	"ticketrush/ledger/db"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
	"ticketrush/stockd/ticket/gate"
)

// doorTest is an event that begins in an hour and lasts three days. The type child is valid only on its last day.
type doorTest struct {
	*cluster
	t    *testing.T
	path string
	seat int // the number of seats sold by buy
}

func TestDoor(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	for _, test := range []struct {
		name string
		run  func(*doorTest)
	}{
		{"links", (*doorTest).links}, {"scans", (*doorTest).scans}, {"undo", (*doorTest).undo},
		{"offline", (*doorTest).offline}, {"feed", (*doorTest).feed}, {"lookups", (*doorTest).lookups},
		{"rehearsal", (*doorTest).rehearsal}, {"frames", (*doorTest).frames}, {"crowd", (*doorTest).crowd},
		{"guests", (*doorTest).guests}, {"resale", (*doorTest).resale},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(newDoorTest(t, c, test.name)) })
	}
}

// A phone whose scans are rejected decides by itself, so polls must not use up the allowance for scans.
func TestDoorPollsAndScansAreLimitedSeparately(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.server.writes = rest.NewRateLimiter(1)
	closed := sql.OpenDB(nil)
	if err := closed.Close(); err != nil {
		t.Fatal(err)
	}
	w.server.door.Door = &admission.Door{Queries: db.New(closed)} // a request that passes the limit gets 500
	newPhone := func() option { return header("Cookie", "door="+w.bearer("door", uuid.New())) }
	north, south := newPhone(), newPhone()
	for _, request := range [][3]string{{"GET", "/v1/door/status", ""}, {"POST", "/v1/door/scans", "{}"}} {
		var got []int
		for _, phone := range []option{north, north, north, south} {
			got = append(got, w.do(request[0], request[1], request[2], phone).status)
		}
		if want := []int{500, 500, 429, 500}; !slices.Equal(got, want) {
			t.Errorf("%s: statuses %v, want %v", request[1], got, want)
		}
	}
}

func newDoorTest(t *testing.T, c *cluster, slug string) *doorTest {
	ops, start := bearerKey(opsKey), time.Now().UTC().Add(time.Hour)
	chart := c.do(0, "POST", "/v1/charts?name="+slug, string(chartText()), ops)
	c.do(0, "POST", "/v1/events", fmt.Sprintf(`{"slug":%q,"name":"Fair","chart":%q,"starts_at":%q,"ends_at":%q,
		"sales_until":%[4]q,"currency":"EUR","room":"e2e","types":["adult","child"],"prices":[%s],"days":{"child":[%q]},
		"open":true}`, slug, chart.string("id"), rest.FormatTime(start), rest.FormatTime(start.AddDate(0, 0, 3)), e2ePrices,
		start.AddDate(0, 0, 2).Format(time.DateOnly)), ops).want(t, 201, "")
	d := &doorTest{cluster: c, t: t, path: "/v1/events/" + slug}
	c.until("the event is known", func() bool { return c.raw(1, d.path) == http.StatusOK })
	return d
}

// backdate moves the event and its days into the past. The nodes notice that a moment later.
func (d *doorTest) backdate(interval string) {
	d.execute(fmt.Sprintf(`UPDATE ledger.events SET starts_at = starts_at - d, ends_at = ends_at - d,
		sales_until = sales_until - d, ver = ver + 1 FROM (SELECT interval '%s' AS d) shift WHERE slug = '%s';
		UPDATE ledger.catalog_version SET ver = ver + 1`, interval, path.Base(d.path)))
}

type doorTicket struct {
	id, code, short string
	order           result
}

func (d *doorTest) buy(typ, buyer string) doorTicket {
	d.seat++
	h := d.do(0, "POST", d.path+"/holds", fmt.Sprintf(`{"items":[{"seat":"N-1-%d","type":%q}]}`, d.seat, typ),
		d.visitor(d.seat)).want(d.t, 201, "")
	o := d.do(0, "POST", "/v1/holds/"+h.string("id")+"/order",
		fmt.Sprintf(`{"buyer":{"name":%q,"email":"fan@example.org"}}`, buyer), holdToken(h)).want(d.t, 201, "")
	ticket := result{body: d.pay(0, o).body["tickets"].([]any)[0].(map[string]any)}
	return doorTicket{ticket.string("id"), ticket.string("code"), o.string("id")[len(o.string("id"))-12:], o}
}

func (d *doorTest) refund(t doorTicket) {
	d.do(0, "POST", "/v1/orders/"+t.order.string("id")+"/refunds", `{"reason":"test"}`, bearerKey(opsKey))
	d.until("the ticket is void", func() bool {
		return d.query(`SELECT (voided_at IS NOT NULL)::text FROM ledger.tickets WHERE id = $1`, t.id[4:]) == "true"
	})
}

func (d *doorTest) exchange(link result) result {
	_, secret, _ := strings.Cut(link.string("path"), "/v1/door/#")
	return d.do(1, "POST", "/v1/door/session", fmt.Sprintf(`{"secret":%q}`, secret))
}

// phone opens a new door link and returns its cookie.
func (d *doorTest) phone(name string, rehearsal bool) option {
	link := d.do(0, "POST", d.path+"/door-links", fmt.Sprintf(`{"name":%q,"rehearsal":%v}`, name, rehearsal),
		bearerKey(opsKey)).want(d.t, 201, "")
	return doorCookie(d.exchange(link).want(d.t, 200, ""))
}

func doorCookie(session result) option {
	pair, _, _ := strings.Cut(session.header.Get("Set-Cookie"), ";")
	return header("Cookie", pair)
}

func (d *doorTest) scan(phone option, code, direction, want string) result {
	d.t.Helper()
	r := d.do(0, "POST", "/v1/door/scans", fmt.Sprintf(`{"id":%q,"code":%q,"direction":%q}`, uuid.New(), code, direction),
		phone).want(d.t, 200, "")
	if r.string("result") != want {
		d.t.Errorf("got %s, want %s", r.text, want)
	}
	return r
}

// wantCounts checks the numbers of admitted seats, seats inside and double entries.
func (d *doorTest) wantCounts(phone option, want string) result {
	d.t.Helper()
	r := d.do(1, "GET", "/v1/door/status", "", phone).want(d.t, 200, "")
	if got := fmt.Sprint(r.body["admitted"], r.body["inside"], r.body["double_entries"]); got != want {
		d.t.Errorf("counts are %s, want %s", got, want)
	}
	return r
}

func (d *doorTest) wantText(r result, parts ...string) {
	d.t.Helper()
	for _, part := range parts {
		if !strings.Contains(string(r.text), part) {
			d.t.Errorf("no %s in %s", part, r.text)
		}
	}
}

func (d *doorTest) links() {
	t, ops, links := d.t, bearerKey(opsKey), d.path+"/door-links"
	for _, name := range []string{"", " ", `a\nb`, strings.Repeat("x", 65)} {
		d.do(0, "POST", links, `{"name":"`+name+`"}`, ops).want(t, 422, "invalid")
	}
	same := key(uuid.NewString())
	link := d.do(0, "POST", links, `{"name":"North"}`, ops, same).want(t, 201, "")
	d.wantText(d.do(1, "POST", links, `{"name":"North"}`, ops, same).want(t, 200, ""), link.string("path"))
	d.wantText(d.do(1, "GET", links, "", ops), link.string("path"))
	qr := links + "/" + link.string("id") + "/qr?origin="
	d.wantText(d.do(0, "GET", qr+"https://shop.example", "", ops).want(t, 200, ""), "<svg")
	d.do(0, "GET", qr+"javascript:alert(1)", "", ops).want(t, 422, "invalid")
	session := d.exchange(link).want(t, 200, "")
	if cookie := session.header.Get("Set-Cookie"); !strings.Contains(cookie, "HttpOnly; SameSite=Strict") {
		t.Errorf("the cookie is %s", cookie)
	}
	phone := doorCookie(session)
	d.wantText(d.do(0, "GET", "/v1/door/session", "", phone), `"gate":"North"`, `"slug":"links"`)
	d.do(0, "GET", "/v1/door/session", "", phone, header("Sec-Fetch-Site", "same-site")).want(t, 403, "forbidden")
	wantInvalid := func(r result, reason string) {
		t.Helper()
		d.wantText(r.want(t, 401, "door-link-invalid"), `"reason":"`+reason+`"`)
	}
	wantInvalid(d.do(0, "GET", "/v1/door/session", ""), "missing")
	wantInvalid(d.do(0, "POST", "/v1/door/session", `{"secret":"sh1.1.x.y"}`), "unknown")
	newDoorTest(t, d.cluster, "links-other")
	d.do(0, "DELETE", "/v1/events/links-other/door-links/"+link.string("id"), "", ops).want(t, 404, "not-found")
	d.do(0, "DELETE", links+"/"+link.string("id"), "", ops).want(t, 204, "")
	wantInvalid(d.do(1, "GET", "/v1/door/tickets", "", phone), "revoked")

	link = d.do(0, "POST", links, `{"name":"South"}`, d.key("temp", "", time.Time{}, rest.ScopeOrganiser))
	d.revoke(t, "temp")
	wantInvalid(d.exchange(link), "revoked")
	d.wantText(d.do(1, "GET", links, "", ops), `{"links":[]}`)

	link = d.do(0, "POST", links, `{"name":"West"}`, ops)
	d.backdate("5 days")
	d.until("the link expires", func() bool { return d.exchange(link).status != http.StatusOK })
	wantInvalid(d.exchange(link), "expired")
}

func (d *doorTest) scans() {
	t, phone := d.t, d.phone("North", false)
	ada, child, refunded := d.buy("adult", "Ada"), d.buy("child", "Bob"), d.buy("adult", "Cy")
	d.scan(phone, ada.code, "out", "not-inside")
	first := d.scan(phone, ada.code, "in", "ok")
	d.wantText(d.do(1, "POST", "/v1/door/scans", fmt.Sprintf(`{"id":%q,"ticket":%q}`, first.string("id"), ada.id), phone),
		`"result":"ok"`, `"label":"N-1-1"`, ada.short)
	d.wantText(d.scan(phone, ada.code, "in", "again"), `"previous":{"id":"`+first.string("id"))
	d.scan(phone, ada.code, "out", "ok")
	d.wantCounts(phone, "1 0 0")
	d.wantText(d.scan(phone, ada.code, "in", "ok"), `"reentry":true`)
	for _, step := range [][2]string{{"in", "again"}, {"out", "ok"}, {"out", "not-inside"}, {"in", "ok"}} {
		d.wantText(d.do(1, "POST", d.path+"/checkins", fmt.Sprintf(`{"gate":"old","code":%q,"direction":%q}`, ada.code,
			step[0]), bearerKey(opsKey)), `"result":"`+step[1]+`"`)
	}
	d.wantText(d.scan(phone, child.code, "in", "wrong-day"), `"valid_from"`)
	d.wantText(d.do(0, "POST", d.path+"/checkins", fmt.Sprintf(`{"gate":"old","code":%q}`, child.code),
		bearerKey(opsKey)), `"wrong-day"`)
	d.scan(phone, refunded.code, "in", "ok")
	d.refund(refunded)
	d.scan(phone, refunded.code, "out", "ok")
	d.wantText(d.scan(phone, refunded.code, "in", "revoked"), `"reason":"refunded"`)
	d.scan(phone, strings.ToUpper(ada.short), "in", "short-code")
	d.scan(phone, ada.code[:100], "in", "unreadable")
	d.scan(phone, ada.code[:120]+child.code[120:], "in", "forged")
	elsewhere := newDoorTest(t, d.cluster, "scans-other").phone("West", false)
	d.scan(elsewhere, ada.code, "in", "wrong-event")
	d.wantText(d.do(0, "POST", "/v1/door/scans", fmt.Sprintf(`{"id":%q,"ticket":%q}`, uuid.New(), ada.id), elsewhere),
		`"unlisted"`)
	d.do(0, "POST", "/v1/door/scans/"+first.string("id")+"/undo", "", elsewhere).want(t, 404, "not-found")
	d.wantCounts(phone, "2 1 0")
	bundle := decoded[gate.Bundle](t, d.do(0, "GET", d.path+"/gate-bundle", "", bearerKey(opsKey)))
	if len(bundle.Days["child"]) != 1 || len(bundle.LastScans) != 2 || bundle.LastScans[1<<24].Gate != "old" {
		t.Errorf("the bundle has the days %v and the scans %v", bundle.Days, bundle.LastScans)
	}
	id := `"id":"` + uuid.NewString() + `"`
	for _, body := range []string{`"code":"x"`, id, id + `,"ticket":"x"`, id + `,"code":"x","direction":"up"`,
		`"scans":[]`, `"scans":[{` + id + `,"ticket":"` + ada.id + `","at":"2027-01-01T00:00:00Z"}]`} {
		d.do(0, "POST", "/v1/door/scans", "{"+body+"}", phone).want(t, 422, "invalid")
	}
	d.do(0, "PUT", d.path+"/ticket-rules", `{"names":"required"}`, bearerKey(opsKey)).want(t, 200, "")
	d.scan(phone, ada.code, "in", "no-name")
}

func (d *doorTest) undo() {
	t, phone, ada := d.t, d.phone("North", false), d.buy("adult", "Ada")
	id := d.scan(phone, ada.code, "in", "ok").string("id")
	d.scan(phone, ada.code, "in", "again")
	offers, tickets := "/v1/tickets/"+ada.id+"/offers", "/v1/orders/"+ada.order.string("id")+"/tickets"
	d.do(0, "POST", offers, "", orderToken(ada.order)).want(t, 409, "ticket-refused")
	for node := range 2 {
		d.wantText(d.do(node, "POST", "/v1/door/scans/"+id+"/undo", "", phone), `"inside":false`)
	}
	if n := d.query(`SELECT count(*)::text FROM ledger.audit_log WHERE action = 'door.undo' AND subject = $1
		AND detail::text LIKE '%North%'`, ada.id); n != "1" {
		t.Errorf("%s audit entries, want 1", n)
	}
	d.upload(phone, 0, doorScan{ID: id, Ticket: ada.id, At: time.Now()})
	d.wantCounts(phone, "0 0 0")
	if r := d.do(0, "GET", tickets, "", orderToken(ada.order)); strings.Contains(string(r.text), `"checked_in":true`) {
		t.Errorf("still checked in: %s", r.text)
	}
	d.do(0, "POST", offers, "", orderToken(ada.order)).want(t, 201, "")
	d.scan(phone, ada.code, "in", "ok")
}

type doorScan struct {
	ID        string    `json:"id"`
	Ticket    string    `json:"ticket"`
	Direction string    `json:"direction,omitempty"`
	At        time.Time `json:"at"`
}

type doorConflicts struct {
	Conflicts []struct {
		Kind           string
		Scan, Previous doorScan
	}
}

func (c doorConflicts) kinds() (kinds string) {
	for _, conflict := range c.Conflicts {
		kinds += conflict.Kind + " "
	}
	return strings.TrimSpace(kinds)
}

// upload sends scans from a phone whose clock is ahead by skew.
func (d *doorTest) upload(phone option, skew time.Duration, scans ...doorScan) doorConflicts {
	d.t.Helper()
	var skewed []doorScan
	for _, s := range scans {
		s.At = s.At.Add(skew)
		skewed = append(skewed, s)
	}
	body, err := json.Marshal(map[string]any{"sent_at": time.Now().Add(skew), "scans": skewed})
	if err != nil {
		d.t.Fatal(err)
	}
	return decoded[doorConflicts](d.t, d.do(1, "POST", "/v1/door/scans", string(body), phone).want(d.t, 200, ""))
}

func (d *doorTest) offline() {
	phone := d.phone("Cellar", false)
	ada, child, refunded := d.buy("adult", "Ada"), d.buy("child", "Bob"), d.buy("adult", "Cy")
	d.refund(refunded)
	ago := func(ticket, direction string, hours time.Duration) doorScan {
		return doorScan{uuid.NewString(), ticket, direction, time.Now().Add(-hours * time.Hour)}
	}
	want := func(got doorConflicts, kinds string) {
		if d.t.Helper(); got.kinds() != kinds {
			d.t.Errorf("conflicts are %q, want %q", got.kinds(), kinds)
		}
	}
	online := d.scan(phone, ada.code, "in", "ok").string("id")
	want(d.upload(phone, 0, doorScan{online, ada.id, "in", time.Now()}), "") // its response was lost
	entry := ago(ada.id, "in", 2)
	want(d.upload(phone, 9*time.Hour, entry), "double-entry")
	want(d.upload(phone, 0, entry), "double-entry")
	d.wantCounts(phone, "1 1 1")
	want(d.upload(phone, -90*time.Hour, ago(ada.id, "out", 1)), "")
	want(d.upload(phone, 0, ago(child.id, "in", 1), ago(refunded.id, "in", 2), ago(uuid.NewString(), "in", 1)),
		"wrong-day revoked unlisted")
	want(decoded[doorConflicts](d.t, d.wantCounts(phone, "3 2 0")), "wrong-day revoked")
}

type doorPage struct {
	Reset, More    bool
	Next           string
	Tickets, Seats [][]any
}

func (d *doorTest) poll(phone option, since string) doorPage {
	return decoded[doorPage](d.t, d.do(1, "GET", "/v1/door/tickets?since="+since, "", phone).want(d.t, 200, ""))
}

func (d *doorTest) feed() {
	t, phone, ada, bob := d.t, d.phone("North", false), d.buy("adult", "Ada"), d.buy("adult", "Bob")
	d.do(0, "GET", "/v1/door/tickets?since=abc", "", phone).want(t, 422, "invalid")
	if r := d.do(0, "GET", "/v1/door/tickets", "", phone); strings.Contains(string(r.text), ada.code) {
		t.Errorf("the feed reveals a code: %s", r.text)
	}
	page := d.poll(phone, "")
	if !page.Reset || len(page.Tickets) != 2 || page.Tickets[0][1] != ada.short {
		t.Errorf("first page: %+v", page)
	}
	d.refund(bob)
	id := d.scan(phone, ada.code, "in", "ok").string("id")
	page = d.poll(phone, page.Next)
	if page.Reset || len(page.Tickets) != 1 || page.Tickets[0][5] != "refunded" || len(page.Seats) != 1 ||
		page.Seats[0][1] != 1.0 {
		t.Errorf("after a refund and an entry: %+v", page)
	}
	d.do(0, "POST", "/v1/door/scans/"+id+"/undo", "", phone).want(t, 200, "")
	if page = d.poll(phone, page.Next); len(page.Tickets) != 0 || len(page.Seats) != 1 ||
		fmt.Sprint(page.Seats[0][1:]) != "[0 0 ]" {
		t.Errorf("after an undo: %+v", page)
	}
}

func (d *doorTest) lookups() {
	t, phone := d.t, d.phone("North", false)
	ada, sold := d.buy("adult", "Ada Lovelace"), d.buy("adult", "Max Müller")
	d.do(0, "POST", d.path+"/guests", `{"guests":[{"name":"Zoë Quinn","email":"zoe@example.org"}]}`,
		bearerKey(opsKey)).want(t, 201, "")
	offer := d.do(0, "POST", "/v1/tickets/"+sold.id+"/offers", "", orderToken(sold.order)).want(t, 201, "")
	d.do(0, "POST", "/v1/ticket-transfers", fmt.Sprintf(`{"code":%q}`, offer.string("code"))).want(t, 201, "")
	d.do(0, "PUT", d.path+"/ticket-rules", `{"names":"optional"}`, bearerKey(opsKey)).want(t, 200, "")
	d.do(0, "PUT", "/v1/tickets/"+ada.id+"/holder", `{"name":"Grace Hopper"}`, orderToken(ada.order)).want(t, 200, "")
	lookUp := func(query string, by option) result {
		return d.do(0, "POST", "/v1/door/lookups", fmt.Sprintf(`{"query":%q}`, query), by)
	}
	for query, want := range map[string]string{"lovelace": "[{Grace Hopper false}]", "hopp gr": "[{Grace Hopper false}]",
		"ZOE qui": "[{Zoë Quinn false}]", "mueller": "[]", sold.short[:6] + " " + sold.short[6:]: "[{ true}]"} {
		r := lookUp(query, phone).want(t, 200, "")
		found := decoded[struct {
			Tickets []struct {
				Name        string
				Transferred bool
			}
		}](t, r)
		if fmt.Sprint(found.Tickets) != want || bytes.Contains(r.text, []byte("@")) {
			t.Errorf("%s finds %s, want %s", query, r.text, want)
		}
	}
	d.wantText(lookUp(ada.short, newDoorTest(t, d.cluster, "lookups-other").phone("West", false)), `"tickets":[]`)
	log := d.query(`SELECT string_agg(detail::text, '') FROM ledger.audit_log WHERE action = 'door.lookup'`)
	if !strings.Contains(log, ada.short) || strings.Contains(log, "lovelace") {
		t.Errorf("the audit log has %s", log)
	}
	lookUp("a b", phone).want(t, 422, "invalid")
	lookUp(strings.Repeat("a", 101), phone).want(t, 422, "invalid")
	for i := 0; lookUp(ada.short, phone).status != http.StatusTooManyRequests; i++ {
		if i == 500 {
			t.Fatal("lookups are not limited")
		}
	}
}

// resale checks that a void ticket is inside only through its own entry, not that of the seat's next holder.
func (d *doorTest) resale() {
	phone, ada := d.phone("North", false), d.buy("adult", "Ada")
	wantAda := func(inside string) {
		d.t.Helper()
		d.wantText(d.do(0, "POST", "/v1/door/lookups", `{"query":"`+ada.short+`"}`, phone), `"void":"refunded"`,
			`"inside":`+inside)
	}
	d.scan(phone, ada.code, "in", "ok")
	d.refund(ada)
	wantAda("true")
	d.scan(phone, ada.code, "out", "ok")
	var invited result
	d.until("the seat is free again", func() bool {
		invited = d.do(0, "POST", d.path+"/guests", "name,seats\nBob,N-1-1\n", bearerKey(opsKey),
			header("Content-Type", "text/csv"))
		return invited.status == http.StatusCreated
	})
	d.scanDirectly(0, phone, uuid.NewString(), d.firstGuest().Waiting[0], "in")
	d.wantCounts(phone, "1 1 0")
	wantAda("false")
	d.scan(phone, ada.code, "out", "revoked")
}

func (d *doorTest) firstGuest() boxoffice.GuestDoc {
	return decoded[boxoffice.GuestsDoc](d.t, d.do(0, "GET", d.path+"/guests", "", bearerKey(opsKey))).Guests[0]
}

// guests checks that the guest list expects a guest with a pass on each of its days.
func (d *doorTest) guests() {
	t, ops, phone := d.t, bearerKey(opsKey), d.phone("North", false)
	event := d.do(0, "GET", d.path, "", ops)
	start, err := time.Parse(time.RFC3339, event.string("starts_at"))
	if err != nil {
		t.Fatal(err)
	}
	date := func(day int) string { return start.AddDate(0, 0, day).Format(time.DateOnly) }
	d.do(0, "PATCH", d.path, fmt.Sprintf(`{"days":{"child":[%q,%q,%q]}}`, date(0), date(1), date(2)), ops,
		header("If-Match", event.header.Get("ETag"))).want(t, 200, "")
	d.do(0, "POST", d.path+"/guests?type=child", `{"guests":[{"name":"Ada","tickets":2}]}`, ops).want(t, 201, "")
	tickets := d.firstGuest().Waiting
	backdate := func(interval string) {
		before := d.do(0, "GET", d.path, "").string("starts_at")
		d.backdate(interval)
		d.until("the event has moved", func() bool { return d.do(0, "GET", d.path, "").string("starts_at") != before })
	}
	want := func(arrived int32, waiting ...string) {
		t.Helper()
		if g := d.firstGuest(); g.Arrived != arrived || !slices.Equal(g.Waiting, waiting) {
			t.Errorf("%d arrived and %q wait, want %d and %q", g.Arrived, g.Waiting, arrived, waiting)
		}
	}
	backdate("48 hours")
	firstDay := start.Add(-48 * time.Hour)
	d.upload(phone, 0, doorScan{uuid.NewString(), tickets[0], "in", firstDay},
		doorScan{uuid.NewString(), tickets[1], "in", firstDay})
	want(0, tickets...)
	d.wantText(d.do(0, "POST", d.path+"/door/scans", fmt.Sprintf(`{"id":%q,"gate":"guest-list","ticket":%q}`, uuid.New(),
		tickets[0]), ops), `"result":"ok"`)
	want(1, tickets[1])
	backdate("48 hours") // after the event, an entry on any day counts
	want(2)
}

func (d *doorTest) rehearsal() {
	trial, phone, child := d.phone("Trial", true), d.phone("North", false), d.buy("child", "Bob")
	d.wantText(d.scan(trial, child.code, "in", "ok"), `"rehearsal":true`)
	d.scan(trial, child.code, "in", "again")
	d.wantCounts(trial, "1 1 0")
	d.wantCounts(phone, "0 0 0")
	d.wantText(d.do(0, "GET", d.path+"/door/status?rehearsal=true", "", bearerKey(opsKey)), `"inside":1`)
	d.do(0, "POST", "/v1/tickets/"+child.id+"/offers", "", orderToken(child.order)).want(d.t, 201, "")
	for _, guard := range []string{`"rehearsal":true`, `"event":"evt_` + uuid.NewString() + `"`} {
		d.do(0, "POST", "/v1/door/scans", fmt.Sprintf(`{"id":%q,"code":"x",%s}`, uuid.New(), guard), phone).
			want(d.t, 409, "door-mismatch")
	}
}

func (d *doorTest) frames() {
	t, phone := d.t, d.phone("North", false)
	send := func(frame string) result {
		return d.do(0, "POST", "/v1/door/frames", frame, phone, header("Content-Type", "image/png"))
	}
	encode := func(img image.Image) string {
		var b strings.Builder
		if err := png.Encode(&b, img); err != nil {
			t.Fatal(err)
		}
		return b.String()
	}
	code, err := qrcode.NewQRCodeWriter().Encode("a ticket", gozxing.BarcodeFormat_QR_CODE, 300, 300, nil)
	if err != nil {
		t.Fatal(err)
	}
	d.wantText(send(encode(code)), `{"code":"a ticket"}`)
	d.wantText(send(encode(image.NewGray(image.Rect(0, 0, 640, 480)))), `{"code":""}`)
	send(encode(image.NewGray(image.Rect(0, 0, 1025, 8)))).want(t, 422, "invalid")
	send(encode(code)[:100]).want(t, 422, "invalid")
	send(strings.Repeat("x", 256<<10+1)).want(t, 413, "too-large")
}
