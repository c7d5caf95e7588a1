package api

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/events"
	"ticketrush/stockd/stock"
)

// pixelURL is a data URL of a 1×1 PNG image.
const pixelURL = "data:image/png;base64," +
	"iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="

// gala creates an event with ten seats in each of the sections L and R, and a floor. more holds additional JSON fields.
// It returns the request body.
func (c *cluster) gala(slug, more string) string {
	c.t.Helper()
	seats := []string{"section,row,seat,category,capacity", "floor,,,B,2000"}
	for i := range 20 {
		seats = append(seats, fmt.Sprintf("%c,1,%d,A,", "LR"[i/10], i%10+1))
	}
	plan := c.do(0, "POST", "/v1/charts?name=gala", strings.Join(seats, "\n"), bearerKey(opsKey),
		header("Content-Type", "text/csv"))
	body := fmt.Sprintf(`{"slug":%q,"name":"Gala","chart":%q,"starts_at":"2035-12-24T19:00:00Z","currency":"EUR",
		"room":"e2e","types":["insider","adult"],"open":true,"prices":[{"category":"A","type":"insider","face":7777},
		{"category":"A","type":"adult","face":10000,"fee":500},{"category":"B","type":"adult","face":4000}]%s}`,
		slug, plan.string("id"), more)
	c.do(0, "POST", "/v1/events", body, bearerKey(opsKey)).want(c.t, 201, "")
	return body
}

// change patches an event with If-Match: *.
func (c *cluster) change(event, body string, options ...option) result {
	c.t.Helper()
	return c.do(0, "PATCH", "/v1/events/"+event, body,
		append([]option{bearerKey(opsKey), header("If-Match", "*")}, options...)...)
}

// adults returns the body of a hold with an adult ticket for each seat.
func adults(seats ...string) string {
	return `{"items":[{"type":"adult","seat":"` + strings.Join(seats, `"},{"type":"adult","seat":"`) + `"}]}`
}

func (c *cluster) orderOf(hold result) result {
	c.t.Helper()
	return c.do(1, "POST", "/v1/holds/"+hold.string("id")+"/order", "", holdToken(hold)).want(c.t, 201, "")
}

// shows checks that the body contains each string. A string with the prefix "!" must be absent instead.
func (r result) shows(t *testing.T, texts ...string) result {
	t.Helper()
	for _, text := range texts {
		if part, absent := strings.CutPrefix(text, "!"); strings.Contains(string(r.text), part) == absent {
			t.Errorf("want %s in %.1500s", text, r.text)
		}
	}
	return r
}

// TestTerms checks event changes and sale codes on three real nodes.
func TestTerms(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	for _, step := range []struct {
		name string
		run  func(*testing.T, *cluster)
	}{
		{"texts", changesTexts}, {"bad changes", rejectsInvalidChanges},
		{"conflict", reportsConflicts}, {"refunds", keepsRefunds},
		{"hidden types", hidesTypes}, {"uses", countsUses},
		{"dates", expiresAndRevokesCodes}, {"bad codes", rejectsInvalidCodes},
		{"days", limitsTypesToDays}, {"allocations", opensAllocations}, {"fail-over", keepsPrices},
	} {
		t.Run(step.name, func(t *testing.T) { c.t = t; step.run(t, c) })
	}
	c.t = t
	c.reconcile()
}

// pngHeaderURL returns the data URL of a PNG file that ends after its header.
func pngHeaderURL(width, height uint32) string {
	be := binary.BigEndian
	header := append(be.AppendUint32(be.AppendUint32([]byte("IHDR"), width), height), 8, 2, 0, 0, 0)
	file := be.AppendUint32(append([]byte("\x89PNG\r\n\x1a\n\x00\x00\x00\x0d"), header...), crc32.ChecksumIEEE(header))
	return "data:image/png;base64," + base64.StdEncoding.EncodeToString(file)
}

func changesTexts(t *testing.T, c *cluster) {
	created, ops := c.gala("texts", ""), bearerKey(opsKey)
	const change = `{"name":"Fête","venue":"Hall","description":"One\nTwo","doors_at":"2035-12-24T19:00:00+01:00",
		"limits":{"tid":1},"hold_ttl_s":60,"reason":"a typo","picture":"` + pixelURL + `",
		"types":["child"],"prices":[{"category":"B","type":"child","face":"12.00"}],
		"remove_prices":[{"category":"B","type":"adult"}]}`
	c.change("texts?dry_run=true", change).want(t, 200, "").shows(t, `{"member":"name","from":"Gala","to":"Fête"}`)
	c.change("texts?dry_run=true", change).shows(t, "!without the picture")
	c.change("texts?dry_run=true", `{"picture":"`+pngHeaderURL(5000, 4000)+`"}`).want(t, 200, "").
		shows(t, "without the picture", "5000 × 4000 pixels")
	c.change("texts?dry_run=true", `{"picture":"`+pngHeaderURL(50, 40)+`"}`).want(t, 200, "").
		shows(t, "without the picture")
	c.change("texts?dry_run=yes", change).want(t, 422, "invalid")
	c.do(0, "GET", "/v1/events/texts", "").shows(t, `"version":1,`, "!Fête")
	c.change("texts", change).want(t, 200, "")
	ev := c.do(2, "GET", "/v1/events/texts", "").shows(t, "Fête", "Hall", `One\nTwo`, `"hold_ttl_s":60,`,
		`"doors_at":"2035-12-24T18:00:00Z"`, `"child","face":1200`, `!"face":4000`)
	picture := c.do(1, "GET", ev.string("picture"), "").want(t, 200, "")
	if "data:"+picture.header.Get("Content-Type")+";base64,"+base64.StdEncoding.EncodeToString(picture.text) != pixelURL {
		t.Errorf("another picture: %v", picture.header)
	}
	c.do(1, "POST", "/v1/events/texts/holds", adults("L-1-1", "L-1-2"), c.visitor(1)).want(t, 409, "limit-reached")
	c.do(0, "GET", "/v1/events/texts/changes", "", ops).shows(t, "name Fête", "a typo")
	c.do(0, "POST", "/v1/events", created, ops).want(t, 200, "").shows(t, "Fête")
	c.do(0, "POST", "/v1/events", strings.Replace(created, "Gala", "Ball", 1), ops).want(t, 409, "slug-taken")
	c.do(0, "POST", "/v1/events/texts/postponement", `{"starts_at":"2035-12-26T19:00:00Z"}`, ops).
		shows(t, `"doors_at":"2035-12-26T18:00:00Z"`)
	c.change("texts", `{"picture":"","doors_at":""}`).want(t, 200, "").shows(t, `!"picture":`, `!"doors_at":`)
	c.do(1, "GET", ev.string("picture"), "").want(t, 404, "not-found")
	c.do(0, "GET", "/v1/events", "", c.key("stranger", "other", time.Time{}, rest.ScopeOps)).shows(t, `{"events":[]}`)
}

func rejectsInvalidChanges(t *testing.T, c *cluster) {
	c.gala("bad", "")
	file := func(text string) string {
		return `"picture":"data:image/png;base64,` + base64.StdEncoding.EncodeToString([]byte(text)) + `"`
	}
	for _, tc := range [][2]string{
		{`"name":""`, "1 to 200 characters"},
		{`"description":"` + strings.Repeat("ä", 4001) + `"`, "0 to 4000 characters"},
		{`"picture":"poster.jpg"`, "as a data URL"},
		{file(`<svg onload="x()"/>`), "not a JPEG, PNG or WebP"},
		{file(strings.Repeat("x", events.PictureMax+1)), "has 1025 kB"},
		{`"doors_at":"2035-12-24T20:00:00Z"`, "before the start"},
		{`"opens_at":"tomorrow"`, "offset from UTC"},
		{`"starts_at":"2035-12-24T20:00:00Z"`, "postponement"},
		{`"refunds_until":"2036-01-01T00:00:00Z"`, "after the event"},
		{`"limits":{"document":1}`, "only in a draft"},
		{`"types":["child"]`, "has no price"},
		{`"access":[{"type":"adlut","access":"code"}]`, "no ticket type"},
		{`"access":[{"type":"adult","access":"friends"}]`, "everybody, code"},
		{`"prices":[{"category":"Z","type":"adult","face":1}]`, "no category"},
		{`"prices":[{"category":"A","type":"adult","face":"50"}]`, "two amounts"},
		{`"prices":[{"category":"B","type":"insider"}]`, "face value is required"},
		{`"remove_prices":[{"category":"B","type":"adult"}]`, "must keep a price"},
	} {
		c.change("bad", `{"venue":"Hall",`+tc[0]+`}`).want(t, 422, "invalid").shows(t, tc[1])
	}
	c.change("bad", `{"reason":"none"}`).want(t, 422, "invalid")
	c.do(0, "GET", "/v1/events/bad", "").shows(t, `"version":1,`, "!Hall")
	c.change("bad", `{"prices":[{"category":"A","type":"adult","face":110}]}`).shows(t, "falls from 100.00 to 1.10 EUR")
}

func reportsConflicts(t *testing.T, c *cluster) {
	c.gala("both", "")
	send := func(i int) result {
		return c.do(i, "PATCH", "/v1/events/both",
			fmt.Sprintf(`{"prices":[{"category":"B","type":"adult","face":5%d00}]}`, i),
			bearerKey(opsKey), header("If-Match", `"1"`), key(fmt.Sprint("change-", i)))
	}
	answers := make([]result, 6)
	var all sync.WaitGroup
	for i := range answers {
		all.Go(func() { answers[i] = send(i) })
	}
	all.Wait()
	first := slices.IndexFunc(answers, func(r result) bool { return r.status == 200 })
	for i, a := range answers {
		if i != first {
			a.want(t, 412, "stale-version").shows(t,
				fmt.Sprintf(`[{"member":"prices/B/adult","from":"40.00 EUR","to":"5%d.00 EUR","by":"Ada"}]`, first))
		}
	}
	c.change("both", `{"name":"Later"}`).want(t, 200, "")
	send(first).want(t, 200, "").shows(t, `"version":3,`)
}

func keepsRefunds(t *testing.T, c *cluster) {
	c.gala("back", `,"refunds_until":"2035-12-01T00:00:00Z"`)
	early := c.do(0, "POST", "/v1/events/back/holds", adults("L-1-1"), c.visitor(1))
	c.change("back", `{"refunds_until":""}`).want(t, 200, "")
	late := c.do(0, "POST", "/v1/events/back/holds", adults("L-1-2"), c.visitor(1))
	refund := func(order result) result {
		c.pay(0, order)
		return c.do(2, "POST", "/v1/orders/"+order.string("id")+"/refunds", "", orderToken(order))
	}
	refund(c.orderOf(early).shows(t, `"refunds_until":"2035-12-01T`)).want(t, 201, "")
	refund(c.orderOf(late).shows(t, "!refunds_until")).want(t, 403, "forbidden")
}

// keepsPrices checks that holds keep their prices across price changes and a failover. It kills two of the three nodes,
// so it must run last.
func keepsPrices(t *testing.T, c *cluster) {
	c.gala("dear", "")
	code := saleCode(c.codes("dear", "tenth", 1, `"uses":0,"discount":{"percent":10}`)[0])
	type made struct {
		hold  result
		again func() result
		price string
	}
	var holds []made
	for i, face := range []int{10000, 12000, 10800, 12600} { // the last two use the code
		with := []option{c.visitor(i)}
		if i >= 2 {
			with = append(with, code)
		}
		l, r := fmt.Sprint("L-1-", i+1), fmt.Sprint("R-1-", i+1)
		for _, body := range []string{adults(l, r), adults(fmt.Sprint("L-1-", i+5)), adults(fmt.Sprint("R-1-", i+5))} {
			options := append(slices.Clone(with), key(uuid.NewString()))
			send := func() result { return c.do(i, "POST", "/v1/events/dear/holds", body, options...) }
			price := fmt.Sprintf(`"face":%d,"fee":500`, face)
			holds = append(holds, made{send().want(t, 201, "").shows(t, price), send, price})
		}
		next := []int{12000, 12000, 14000, 20000}[i]
		c.change("dear", fmt.Sprintf(`{"prices":[{"category":"A","type":"adult","face":%d}]}`, next)).want(t, 200, "")
	}
	c.do(0, "DELETE", "/v1/events/dear/codes/tenth", "", bearerKey(opsKey)).want(t, 200, "")
	for _, r := range c.runs[1:] {
		r.killed.Store(true)
		if err := r.cmd.Process.Kill(); err != nil {
			t.Fatal(err)
		}
	}
	c.checks = c.checks[:1]
	for _, h := range holds {
		c.do(0, "PATCH", "/v1/holds/"+h.hold.string("id"), `{"extend":true}`, holdToken(h.hold)).shows(t, h.price)
	}
	for _, h := range holds { // both sections have failed over by now
		h.again().want(t, 200, "").shows(t, h.price)
		c.pay(0, c.orderOf(h.hold).shows(t, h.price))
	}
}

func TestListOfEvents(t *testing.T) {
	w := newWorld(t)
	first := *w.node.Catalog().Events()[0]
	clear(w.node.events)
	for i := range 160 {
		ev := rest.Event(first)
		ev.Number, ev.ID, ev.Slug = stock.EventID(i+1), uuid.New(), fmt.Sprint("e", i)
		ev.StartsAt, ev.OpensAt = w.server.Now().Add(time.Duration(200-i/2)*time.Hour), time.Time{}
		ev.State = []string{rest.StateOnSale, rest.StatePaused, rest.StateClosed, rest.StateDraft}[i%4]
		w.node.events[ev.Number] = &ev
	}
	for want, who := range map[int][]option{80: nil, 160: {bearerKey(opsKey)}} {
		var starts []string
		for path := "/v1/events"; path != "/v1/events?after="; {
			var page events.EventsDoc
			if err := json.Unmarshal(w.do("GET", path, "", who...).want(t, 200, "").text, &page); err != nil {
				t.Fatal(err)
			}
			for _, ev := range page.Events {
				starts = append(starts, ev.StartsAt)
			}
			path = "/v1/events?after=" + page.Next
		}
		if len(starts) != want || !slices.IsSorted(starts) {
			t.Errorf("%d events, want %d in order: %q", len(starts), want, starts)
		}
	}
	w.do("GET", "/v1/events?after=e3", "").want(t, 422, "invalid")
}
