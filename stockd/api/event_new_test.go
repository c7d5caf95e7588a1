package api

import (
	"context"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

func (n *stubNode) CreateEvent(_ context.Context, want node.NewEvent) (*node.Event, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, ev := range n.events {
		if ev.Slug == want.Slug || ev.ID == want.ID {
			return nil, ledger.ErrExists
		}
	}
	made := n.put(stock.EventID(len(n.events)+1), n.charts[want.ChartID].Chart, want)
	if !want.OnSale {
		made.State = rest.StateDraft
	}
	return made.NodeEvent(), nil
}

func (n *stubNode) UpdateEvent(_ context.Context, next *node.Event, _ ledger.EventChange) (*node.Event, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.events[next.Number].Version != next.Version {
		return nil, ledger.ErrStale
	}
	ev := rest.Event(*next)
	ev.Version++
	n.events[ev.Number] = &ev
	return ev.NodeEvent(), nil
}

func (n *stubNode) CurrentEvent(_ context.Context, id stock.EventID) (*node.Event, error) {
	e, _ := n.Catalog().ByNumber(id)
	return e, nil
}

func (n *stubNode) EventChanges(context.Context, stock.EventID, int32) ([]ledger.EventChange, error) {
	return nil, nil
}

func (n *stubNode) RoomKnown(_ context.Context, room string) (bool, error) {
	return room == "demo", nil
}

// alter replaces an event in the catalog with a modified copy.
func (n *stubNode) alter(id stock.EventID, change func(*rest.Event)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	ev := *n.events[id]
	ev.Tiers, ev.Segments = slices.Clone(ev.Tiers), slices.Clone(ev.Segments)
	change(&ev)
	n.events[id] = &ev
}

// gala imports a chart and returns the body of a valid new event that uses it.
func (w *world) gala(t *testing.T) string {
	t.Helper()
	c := w.do("POST", "/v1/charts", string(chartText()), bearerKey(opsKey)).want(t, 201, "")
	return `{"slug":"gala","name":"Gala","chart":"` + c.string("id") +
		`","starts_at":"2026-12-24T19:00:00Z","currency":"EUR",
		"prices":[{"category":"A","type":"adult","face":5000,"fee":350},{"category":"B","type":"adult","face":0}]}`
}

func TestAmountsOfAnEvent(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		currency, face string
		want           float64
		says           string
	}{
		{"EUR", `5000`, 5000, ""},
		{"EUR", `"50.00"`, 5000, ""},
		{"EUR", `"0.50"`, 50, ""},
		{"EUR", `"0"`, 0, ""},
		{"EUR", `0.0`, 0, ""},
		{"JPY", `"5000"`, 5000, ""},
		{"KWD", `"5.000"`, 5000, ""},
		{"EUR", `50.00`, 0, `For 50.00 EUR write 5000, or \"50.00\" in quotes`},
		{"EUR", `49.9`, 0, `For 49.90 EUR write 4990`},
		{"EUR", `"50"`, 0, `Write \"50.00\" for 50.00 EUR, or 50 without quotes for 0.50 EUR`},
		{"EUR", `"5000"`, 0, `or 5000 without quotes for 50.00 EUR`},
		{"EUR", `"50,00"`, 0, `Write \"50.00\" for 50.00 EUR`},
		{"EUR", `"1.000,00"`, 0, "This is not an amount"},
		{"EUR", `5e3`, 0, "This is not an amount"},
		{"EUR", `50.001`, 0, "This is not an amount"},
		{"EUR", `"-5.00"`, 0, "This is not an amount"},
		{"EUR", `-5`, 0, "0 to 1000000000000"},
		{"EUR", `1000000000001`, 0, "0 to 1000000000000"},
		{"EUR", `99999999999999999999`, 0, "This is not an amount"},
		{"JPY", `50.00`, 0, `5000 and \"5000\" are both 5000 JPY`},
		{"EUR", `true`, 0, "boolean is not allowed"},
		{"EUR", `[5000]`, 0, "array is not allowed"},
		{"EUR", `null`, 0, "null is not allowed"},
	} {
		w := newWorld(t)
		body := strings.NewReplacer("5000", c.face, `"EUR"`, `"`+c.currency+`"`).Replace(w.gala(t))
		r := w.do("POST", "/v1/events", body, bearerKey(opsKey))
		if c.says != "" {
			if r.status != 422 || !strings.Contains(string(r.text), c.says) ||
				!strings.Contains(string(r.text), `"/prices/0/face"`) {
				t.Errorf("%s %s: %d %s, want %q", c.face, c.currency, r.status, r.text, c.says)
			}
			continue
		}
		if r.status != 201 || r.body["prices"].([]any)[0].(map[string]any)["face"] != c.want {
			t.Errorf("%s %s: %d %s, want %v", c.face, c.currency, r.status, r.text, c.want)
		}
	}
}

// Each error points to its field. If an earlier version has already accepted the same event, the request is a replay
// instead.
func TestNewEventRejectsInconsistentFields(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ from, to, pointer string }{
		"ends before it starts": {`"currency"`, `"ends_at":"2026-12-24T19:00:00Z","currency"`, "/ends_at"},
		"opens after it starts": {`"currency"`, `"opens_at":"2026-12-25T19:00:00Z","currency"`, "/opens_at"},
		"opens after the end of sale": {`"currency"`,
			`"opens_at":"2026-12-20T00:00:00Z","sales_until":"2026-12-19T00:00:00Z","currency"`, "/opens_at"},
		"sold after its end": {`"currency"`,
			`"ends_at":"2026-12-24T23:00:00Z","sales_until":"2026-12-25T00:00:00Z","currency"`, "/sales_until"},
		"sold when tickets are void": {`"currency"`, `"sales_until":"2026-12-26T00:00:00Z","currency"`,
			"/sales_until"},
		"refunds a year later": {`"currency"`, `"refunds_until":"2027-12-24T19:00:00Z","currency"`,
			"/refunds_until"},
		"refunds before sales": {`"currency"`,
			`"opens_at":"2026-12-10T00:00:00Z","refunds_until":"2026-12-09T00:00:00Z","currency"`, "/refunds_until"},
		"unknown currency":                {`"EUR"`, `"EUX"`, "/currency"},
		"limit without a room":            {`"currency"`, `"limits":{"tid":1},"currency"`, "/limits/tid"},
		"less than the provider takes":    {`5000,"fee":350`, `40,"fee":9`, "/prices"},
		"name with an unpaired surrogate": {`"Gala"`, `"Gala \ud83c"`, "/name"},
		"name in Latin-1":                 {`"Gala"`, "\"Fr\xfchling\"", "/name"},
	} {
		w := newWorld(t)
		w.orders.minPayment = 50
		good := w.gala(t)
		body := strings.Replace(good, c.from, c.to, 1)
		r := w.do("POST", "/v1/events", body, bearerKey(opsKey))
		if r.status != 422 || !strings.Contains(string(r.text), `"pointer":"`+c.pointer+`"`) {
			t.Errorf("%s: %d %s", name, r.status, r.text)
			continue
		}
		w.do("POST", "/v1/events", good, bearerKey(opsKey)).want(t, 201, "")
		w.node.alter(2, func(ev *rest.Event) { // as an earlier version stored it
			switch {
			case strings.HasPrefix(c.pointer, "/opens"):
				ev.OpensAt = time.Date(2026, 12, 25, 19, 0, 0, 0, time.UTC)
				if strings.Contains(c.to, "sales_until") {
					ev.OpensAt = time.Date(2026, 12, 20, 0, 0, 0, 0, time.UTC)
				}
			case name == "refunds before sales":
				ev.OpensAt = time.Date(2026, 12, 10, 0, 0, 0, 0, time.UTC)
			case c.pointer == "/currency":
				ev.Currency = "EUX"
			case c.pointer == "/limits/tid":
				ev.Limits[stock.DimensionTid] = 1
			case c.pointer == "/prices":
				ev.Tiers[0].Face, ev.Tiers[0].Fee = 40, 9
			case strings.Contains(c.to, "ud83c"):
				ev.Name = "Gala \ufffd"
			case c.pointer == "/name":
				ev.Name = "Fr\ufffdhling"
			}
		})
		if r := w.do("POST", "/v1/events", body, bearerKey(opsKey)); r.status != 200 ||
			r.header.Get("Idempotency-Replayed") != "true" {
			t.Errorf("%s, sent again: %d %s", name, r.status, r.text)
		}
	}
}

// A price without a face value is an error, not a free ticket.
func TestPriceWithoutAnAmount(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	r := w.do("POST", "/v1/events", strings.Replace(w.gala(t), `"face":0`, `"fee":0`, 1), bearerKey(opsKey))
	if r.want(t, 422, "invalid"); !strings.Contains(string(r.text), `"pointer":"/prices/1/face"`) {
		t.Errorf("%s", r.text)
	}
}

func TestWarningsOfANewEvent(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ from, to, says string }{
		{`"Gala"`, `"Gala"`, ""},
		{`2026-12-24`, `2026-11-24`, "in the past: it began at 2026-11-24 19:00 UTC"},
		{`"starts_at":"2026-12-24`, `"time_zone":"Europe/Berlin","starts_at":"2025-12-24`, "2025-12-24 20:00 CET"},
		{`2026-12-24`, `2062-12-24`, "more than 10 years ahead"},
		{`"currency"`, `"room":"spring-tuor","currency"`, `The waiting room \"spring-tuor\" does not exist yet`},
		{`"currency"`, `"room":"demo","currency"`, ""},
		{`"currency"`, `"limits":{"account":1},"currency"`, "account_keys_file"},
		{`"currency"`, `"max_hold_ttl_s":60,"currency"`, "holds last 600 seconds"},
		{`"currency"`, `"sales_until":"2026-11-24T00:00:00Z","currency"`, "since 2026-11-24 00:00 UTC, only the box"},
		{`"currency"`, `"refunds_until":"2026-11-24T00:00:00Z","currency"`, "return tickets until 2026-11-24 00:00 UTC"},
		{`19:00:00Z"`, `20:00:00+01:00"`, "its tickets say 2026-12-24 19:00 UTC"},
		{`19:00:00Z"`, `20:00:00+01:00","time_zone":"Europe/Berlin"`, ""},
		{`19:00:00Z"`, `20:00:00+02:00","time_zone":"Europe/Berlin"`, "that is 2026-12-24 19:00 CET at the venue"},
		{`5000`, `50`, `No ticket costs more than 0.50 EUR. If you mean 50.00 EUR, write 5000, or \"50.00\" in quotes.`},
		{`5000`, `"0.50"`, ""},
		{`,{"category":"B","type":"adult","face":0}`, ``, `Category \"B\" has no price, so it is not for sale.`},
	} {
		w := newWorld(t)
		r := w.do("POST", "/v1/events", strings.Replace(w.gala(t), c.from, c.to, 1), bearerKey(opsKey)).want(t, 201, "")
		warnings, _ := r.body["warnings"].([]any)
		if c.says == "" && len(warnings) > 0 || c.says != "" && (len(warnings) != 1 ||
			!strings.Contains(string(r.text), c.says)) {
			t.Errorf("%s: %v, want %q", c.to, warnings, c.says)
		}
	}
}

// Replaying an event's creation does not undo later changes, and the response warns about them.
func TestEventReplayKeepsLaterChanges(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	body := strings.Replace(w.gala(t), `"currency"`,
		`"ends_at":"2026-12-24T22:00:00Z","time_zone":"Europe/Berlin","currency"`, 1)
	made := w.do("POST", "/v1/events", body, bearerKey(opsKey)).want(t, 201, "")
	w.do("PATCH", "/v1/events/gala", `{"ends_at":"2026-12-24T23:00:00Z","time_zone":"Europe/Vienna"}`,
		bearerKey(opsKey), header("If-Match", made.header.Get("ETag"))).
		want(t, 200, "")
	r := w.do("POST", "/v1/events", body, bearerKey(opsKey)).want(t, 200, "")
	if warnings := r.body["warnings"].([]any); len(warnings) != 2 || r.string("time_zone") != "Europe/Vienna" ||
		!strings.Contains(string(r.text), "stays at 2026-12-25 00:00 CET") {
		t.Errorf("%s", r.text)
	}
}

func TestChangeTimesOfAnEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t) // its event has no ends_at, sales_until or time_zone
	ops, anyVersion := bearerKey(opsKey), header("If-Match", "*")
	for body, pointer := range map[string]string{
		`{}`:                                     "",
		`{"time_zone":"Berlin"}`:                 "/time_zone",
		`{"time_zone":"localtime"}`:              "/time_zone",
		`{"time_zone":"Local"}`:                  "/time_zone",
		`{"time_zone":"../etc/localtime"}`:       "/time_zone",
		`{"time_zone":""}`:                       "/time_zone",
		`{"state":"draft"}`:                      "/state",
		`{"ends_at":"2026-12-11T08:59:59Z"}`:     "/ends_at",
		`{"sales_until":"2026-12-12T09:00:01Z"}`: "/sales_until",
	} {
		r := w.do("PATCH", "/v1/events/demo", body, ops, anyVersion).want(t, 422, "invalid")
		if !strings.Contains(string(r.text), `"pointer":"`+pointer+`"`) {
			t.Errorf("%s: %s", body, r.text)
		}
	}
	ends := `{"ends_at":"2026-12-12T22:00:00Z","sales_until":"2026-12-12T20:00:00Z","time_zone":"Europe/Berlin"}`
	r := w.do("PATCH", "/v1/events/demo", ends, ops, header("If-Match", `"1"`)).want(t, 200, "")
	if r.string("state") != "on_sale" || r.string("ends_at") != "2026-12-12T22:00:00Z" ||
		r.string("sales_until") != "2026-12-12T20:00:00Z" || r.string("time_zone") != "Europe/Berlin" {
		t.Fatalf("%s", r.text)
	}
	again := w.do("PATCH", "/v1/events/demo", ends, ops, header("If-Match", `"1"`)).want(t, 200, "")
	if again.header.Get("Idempotency-Replayed") != "true" {
		t.Error("the same change again is not marked as replayed")
	}
	if zone := w.node.events[1].Location().String(); zone != "Europe/Berlin" {
		t.Errorf("the event is in %s", zone)
	}
}

// From sales_until, new holds are rejected and the state reads closed, but existing holds can still be ordered.
func TestEndOfSale(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node.alter(1, func(ev *rest.Event) { ev.SalesUntil, ev.TimeZone = w.now.Add(5*time.Minute), "Europe/Berlin" })
	const k = "0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2aff"
	h := w.do("POST", "/v1/events/demo/holds", `{"items":[{"seat":"N-1-1"}]}`, w.admitted(1), key(k)).want(t, 201, "")
	tag := w.do("GET", "/v1/events/demo", "").want(t, 200, "").header.Get("ETag")
	w.now = w.now.Add(5*time.Minute - time.Nanosecond)
	w.do("GET", "/v1/events/demo", "", header("If-None-Match", tag)).want(t, 304, "")
	w.now = w.now.Add(time.Nanosecond)

	r := w.do("POST", "/v1/events/demo/holds", `{"items":[{"seat":"N-1-2"}]}`, w.admitted(2)).want(t, 409,
		"not-on-sale")
	if r.string("state") != "closed" || r.string("sales_until") != "2026-12-01T09:05:00Z" ||
		!strings.Contains(r.string("detail"), "2026-12-01 10:05 CET") {
		t.Errorf("%s", r.text)
	}
	for _, path := range []string{"/v1/events/demo", "/v1/events/demo/availability"} {
		if r := w.do("GET", path, "", header("If-None-Match", tag)).want(t, 200, ""); r.string("state") != "closed" {
			t.Errorf("%s: %s", path, r.text)
		}
	}
	w.do("POST", "/v1/events/demo/holds", `{"items":[{"seat":"N-1-1"}]}`, w.admitted(1), key(k)).want(t, 200, "")
	w.do("POST", "/v1/holds/"+h.string("id")+"/order", ``, holdToken(h)).want(t, 201, "")
}

// The seats of a category without a price appear sold, are excluded from all counts, and cannot be held.
func TestCategoryWithoutAPrice(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.node.alter(1, func(ev *rest.Event) {
		ev.Tiers = ev.Tiers[:2]
		ev.Segments[1].Unsold, ev.Segments[2].Unsold = 10, 50
	})
	if r := w.do("GET", "/v1/events/demo", "").want(t, 200, ""); r.body["capacity"] != 20.0 {
		t.Errorf("%s", r.text)
	}
	r := w.do("GET", "/v1/events/demo/availability?seats=1", "").want(t, 200, "")
	if totals := r.body["totals"].(map[string]any); totals["capacity"] != 20.0 || totals["free"] != 20.0 {
		t.Errorf("%v", totals)
	}
	// All ten seats of the second segment appear sold.
	if seats := r.body["seats"].(map[string]any); seats["1"] != "AAAAAAA=" || seats["2"] != "//8P" {
		t.Errorf("%v", seats)
	}
	for _, body := range []string{`{"items":[{"seat":"S-1-1"}]}`, `{"items":[{"area":"floor","quantity":1}]}`,
		`{"best_available":{"quantity":1,"categories":["B"]}}`} {
		w.do("POST", "/v1/events/demo/holds", body, w.admitted(1)).want(t, 422, "invalid")
	}
}

// The example event in docs/operate/install.md must be valid.
func TestManualEventExample(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/operate/install.md")
	if err != nil {
		t.Fatal(err)
	}
	_, file, _ := strings.Cut(string(text), "```json\n{\"slug\"")
	file, _, _ = strings.Cut(file, "```")
	w := newWorld(t)
	c := w.do("POST", "/v1/charts", string(chartText()), bearerKey(opsKey)).want(t, 201, "")
	r := w.do("POST", "/v1/events", `{"chart":"`+c.string("id")+`","slug"`+file, bearerKey(opsKey)).want(t, 201, "")
	if price := r.body["prices"].([]any)[0].(map[string]any); price["face"] != 5000.0 || price["fee"] != 350.0 {
		t.Errorf("%s", r.text)
	}
}

// The example chart and event in docs/storefront/halls.md must be valid.
func TestManualHallExample(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../docs/storefront/halls.md")
	if err != nil {
		t.Fatal(err)
	}
	_, list, _ := strings.Cut(string(text), "\n| section |")
	list, _, _ = strings.Cut("| section |"+list, "\n\n")
	_, event, _ := strings.Cut(string(text), "```json\n{")
	event, _, _ = strings.Cut(event, "```")
	w := newWorld(t)
	c := w.do("POST", "/v1/charts", strings.Replace(list, "|---|---|---|---|---|\n", "", 1), bearerKey(opsKey),
		header("Content-Type", "text/csv")).want(t, 201, "")
	r := w.do("POST", "/v1/events", `{"chart":"`+c.string("id")+`",`+event, bearerKey(opsKey)).want(t, 201, "")
	if r.body["capacity"] != 204.0 || r.body["warnings"] != nil || len(r.body["prices"].([]any)) != 3 {
		t.Errorf("%s", r.text)
	}
}

func TestExcessiveHoldTTLIsCappedWithWarning(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i, c := range []struct {
		ttl      string
		warnings int
	}{{"600", 0}, {"86400", 1}} {
		r := w.do("POST", "/v1/events/demo/holds", `{"best_available":{"quantity":1},"ttl_s":`+c.ttl+`}`,
			w.admitted(byte(i))).want(t, 201, "")
		if warnings, _ := r.body["warnings"].([]any); r.body["expires_in_s"] != 600.0 || len(warnings) != c.warnings {
			t.Errorf("%s: %s", c.ttl, r.text)
		}
	}
}

// An event with a room gets a default limit per visitor. A replay matches the stored event, even if that has a
// different default.
func TestLimitsOfANewEvent(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		sent                   string
		tid, account, document float64
	}{
		{`"room":"demo",`, 8, 0, 0},
		{`"room":"demo","limits":{},`, 8, 0, 0},
		{`"room":"demo","limits":{"account":0},`, 8, 0, 0},
		{`"room":"demo","limits":{"tid":0},`, 0, 0, 0},
		{`"room":"demo","limits":{"tid":20},`, 20, 0, 0},
		{`"room":"demo","limits":{"account":4},`, 0, 4, 0},
		{`"room":"demo","limits":{"document":1},`, 8, 0, 1},
		{`"room":"demo","limits":{"tid":0,"document":1},`, 0, 0, 1},
		{`"room":"demo","limits":{"account":4,"document":1},`, 8, 4, 1},
		{`"room":"demo","limits":{"tid":0,"account":4,"document":1},`, 0, 4, 1},
		{`"room":"demo","limits":{"account":20,"document":1},`, 8, 20, 1},
		{`"limits":{"document":1},`, 0, 0, 1},
		{`"limits":{"account":4},`, 0, 4, 0},
		{``, 0, 0, 0},
	} {
		w := newWorld(t)
		body := strings.Replace(w.gala(t), `"currency"`, c.sent+`"currency"`, 1)
		has := func(r result, tid, perAccount, document float64) {
			t.Helper()
			l, _ := r.body["limits"].(map[string]any)
			if l["tid"] != tid || l["account"] != perAccount || l["document"] != document {
				t.Errorf("%s: %v, want %v, %v, %v", c.sent, l, tid, perAccount, document)
			}
		}
		has(w.do("POST", "/v1/events", body, bearerKey(opsKey)).want(t, 201, ""), c.tid, c.account, c.document)
		has(w.do("POST", "/v1/events", body, bearerKey(opsKey)).want(t, 200, ""), c.tid, c.account, c.document)
		if strings.Contains(c.sent, "tid") {
			other := strings.Replace(body, `"tid":`, `"tid":1`, 1)
			w.do("POST", "/v1/events", other, bearerKey(opsKey)).want(t, 409, "slug-taken")
			continue
		}
		w.node.alter(2, func(ev *rest.Event) { ev.Limits[stock.DimensionTid] = 0 }) // as an earlier version stored it
		has(w.do("POST", "/v1/events", body, bearerKey(opsKey)).want(t, 200, ""), 0, c.account, c.document)
	}
}
