package api

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
)

func saleCode(text string) option { return header(rest.SaleCodeHeader, text) }

// codes creates a batch of random sale codes and returns them.
func (c *cluster) codes(event, name string, count int, terms string) (codes []string) {
	c.t.Helper()
	body := fmt.Sprintf(`{"name":%q,"count":%d,"terms":{%s}}`, name, count, terms)
	made := c.do(0, "POST", "/v1/events/"+event+"/codes", body, bearerKey(opsKey)).want(c.t, 201, "")
	for _, one := range made.body["codes"].([]any) {
		codes = append(codes, one.(map[string]any)["code"].(string))
	}
	return codes
}

func hidesTypes(t *testing.T, c *cluster) {
	c.gala("hidden", `,"access":[{"type":"insider","access":"code"}]`)
	const path, insider = "/v1/events/hidden", `{"best_available":{"quantity":1,"types":["insider"]}}`
	right := saleCode(c.codes("hidden", "right", 1, `"uses":0,"types":["insider"]`)[0])
	other := saleCode(c.codes("hidden", "other", 1, `"uses":0,"discount":{"percent":5,"types":["insider"]}`)[0])
	for _, who := range []option{right, bearerKey(opsKey)} {
		for _, part := range []string{"", "/map"} {
			if r := c.do(1, "GET", path+part, "", who).shows(t, "insider"); r.header.Get("Cache-Control") != "no-store" {
				t.Errorf("%s: %v", part, r.header)
			}
		}
		c.do(1, "POST", path+"/holds", insider, c.visitor(1), who).want(t, 201, "").shows(t, `"face":7777`)
	}
	blind := func(who option) {
		t.Helper()
		for _, part := range []string{"", "/map", "/availability?seats=1", "/ticket-rules", "/code"} {
			c.do(1, "GET", path+part, "", who).shows(t, "!insider", "!:7777", `!"access"`, `!"type":1`)
		}
		for _, body := range []string{insider, `{"items":[{"seat":"R-1-1","type":"insider"}]}`} {
			hidden := c.do(1, "POST", path+"/holds", body, who, c.visitor(2)).want(t, 422, "invalid")
			c.do(1, "POST", path+"/holds", strings.ReplaceAll(body, "insider", "made-up"), who, c.visitor(2)).
				shows(t, strings.ReplaceAll(string(hidden.text), "insider", "made-up"))
		}
		for _, body := range []string{`{"best_available":{"quantity":1}}`, `{"items":[{"area":"floor"}]}`} {
			c.do(1, "POST", path+"/holds", body, who, c.visitor(2)).want(t, 201, "").shows(t, `"type":"adult"`)
		}
	}
	blind(without(rest.SaleCodeHeader))
	blind(other)
	blind(bearerKey("trk_wrong"))
	c.do(1, "GET", "/v1/events", "").shows(t, string(c.do(1, "GET", path, "").text))
	c.change("hidden", `{"access":[{"type":"insider","access":"key"}]}`).want(t, 200, "")
	blind(right)
	c.change("hidden", `{"access":[{"type":"insider","access":"nobody"},{"type":"adult","access":"key"}]}`).
		shows(t, "no price that is open to everybody")
	c.do(1, "POST", path+"/holds", insider, bearerKey(opsKey)).want(t, 422, "invalid")
	c.do(1, "POST", path+"/holds", `{"items":[{"area":"floor"}]}`, c.visitor(3)).want(t, 403, "code-refused")
	c.do(1, "GET", path, "").want(t, 200, "").shows(t, `"types":[]`)
}

func opensAllocations(t *testing.T, c *cluster) {
	c.gala("club", "")
	const path = "/v1/events/club"
	ops := bearerKey(opsKey)
	for name, section := range map[string]string{"members": "L", "friends": "R"} {
		c.do(0, "PUT", path+"/allocations/"+name, `{"access":"code"}`, ops)
		c.do(0, "POST", path+"/moves", fmt.Sprintf(`{"to":%q,"sections":[%q]}`, name, section), ops).want(t, 201, "")
	}
	code, none := saleCode(c.codes("club", "members", 1, `"uses":0,"allocations":["members"]`)[0]),
		without(rest.SaleCodeHeader)
	for free, who := range map[float64]option{2010: code, 2000: none} {
		c.until(fmt.Sprint(free, " are free"), func() bool {
			return c.do(1, "GET", path+"/availability", "", who).body["totals"].(map[string]any)["free"] == free
		})
	}
	if r := c.do(1, "GET", path+"/availability", "", code); strings.Contains(r.header.Get("Cache-Control"), "public") {
		t.Errorf("%v", r.header)
	}
	take := func(body string, who option) result { return c.do(2, "POST", path+"/holds", body, c.visitor(1), who) }
	take(adults("L-1-1"), none).want(t, 409, "seat-taken")
	take(adults("R-1-1"), code).want(t, 409, "seat-taken")
	take(`{"best_available":{"quantity":2}}`, code).want(t, 201, "").shows(t, `"section":"L"`)
	c.do(0, "PUT", path+"/allocations/members", `{"access":"key"}`, ops).want(t, 200, "")
	take(adults("L-1-1"), code).want(t, 409, "seat-taken")
	c.do(1, "GET", path+"/code", "", code).shows(t, "!members")
}

func countsUses(t *testing.T, c *cluster) {
	c.gala("uses", "")
	codes := c.codes("uses", "five", 3, `"uses":5,"per_buyer":2,"discount":{"amount":"40.00"}`)
	take := func(visitor int, code string) result {
		return c.do(visitor, "POST", "/v1/events/uses/holds", `{"items":[{"area":"floor","type":"adult"}]}`,
			c.visitor(visitor), saleCode(code))
	}
	answers := make([]result, 60)
	var all sync.WaitGroup
	for i := range answers {
		all.Go(func() { answers[i] = take(i, codes[0]) })
	}
	all.Wait()
	var granted []result
	for _, a := range answers {
		if a.status == 201 {
			granted = append(granted, a.shows(t, `"face":0`))
		} else {
			a.wantLimit(t, "code", 5, 5)
		}
	}
	if len(granted) != 5 {
		t.Fatalf("%d holds with a code for 5", len(granted))
	}
	c.do(0, "DELETE", "/v1/holds/"+granted[0].string("id"), "", holdToken(granted[0])).want(t, 204, "")
	c.do(1, "GET", "/v1/events/uses/code", "", saleCode(codes[0])).shows(t, `"left":1`, `"amount":4000`)
	c.do(1, "POST", "/v1/events/uses/holds", adults("L-1-1", "R-1-1"), c.visitor(99), saleCode(codes[0])).
		wantLimit(t, "code", 5, 4)
	take(100, strings.ToLower(strings.ReplaceAll(codes[0], "-", " "))).want(t, 201, "")
	take(100, codes[1]).want(t, 201, "")
	take(100, codes[2]).wantLimit(t, "code_buyer", 2, 2)
	c.do(2, "GET", "/v1/events/uses/codes", "", bearerKey(opsKey)).shows(t, `"count":3,"used":6`)
	c.do(2, "GET", "/v1/events/uses/codes/five?format=csv", "", bearerKey(opsKey)).shows(t, codes[1]+",5,1,")
}

func expiresAndRevokesCodes(t *testing.T, c *cluster) {
	c.gala("soon", `,"opens_at":"2035-01-01T00:00:00Z"`)
	c.gala("beside", "")
	take := func(code string) result {
		return c.do(1, "POST", "/v1/events/soon/holds", `{"best_available":{"quantity":1}}`, c.visitor(1), saleCode(code))
	}
	revoke := func(query string) result {
		return c.do(0, "DELETE", "/v1/events/soon/codes/fans"+query, "", bearerKey(opsKey))
	}
	fans := c.codes("soon", "fans", 3, `"presale":true,"uses":4`)
	take(c.codes("soon", "cheap", 1, `"discount":{"percent":5}`)[0]).want(t, 409, "not-on-sale")
	revoke("?dry_run=true").shows(t, `"revoked":3`)
	revoke("?code=").want(t, 404, "not-found")
	revoke("?reason=leaked&code="+fans[0]).shows(t, `"revoked":1`)
	take(fans[1]).want(t, 201, "")
	c.do(1, "POST", "/v1/events/soon/code/place", "", saleCode(fans[1])).want(t, 403, "code-refused")
	revoke("").shows(t, `"revoked":2`)
	past := c.codes("soon", "past", 1, `"presale":true,"valid_until":"2034-01-01T00:00:00Z"`)[0]
	take(past).want(t, 201, "")
	c.onLedger(func(db *ledger.DB) error {
		_, err := db.SQL().ExecContext(t.Context(),
			`UPDATE ledger.code_batches SET terms = replace(terms::text, '2034', '2020')::jsonb WHERE name = 'past'`)
		return err
	})
	for _, tc := range [][2]string{
		{fans[0], "revoked"}, {fans[1], "revoked"}, {past, "expired"}, {"x'; --\xff", "unknown"},
		{c.codes("soon", "later", 1, `"presale":true,"valid_from":"2034-01-01T00:00:00Z"`)[0], "not-yet-valid"},
		{c.codes("beside", "fans", 1, `"presale":true`)[0], "unknown"},
	} {
		take(tc[0]).want(t, 403, "code-refused").shows(t, `"reason":"`+tc[1])
	}
	c.do(0, "GET", "/v1/events/soon/changes", "", bearerKey(opsKey)).shows(t, "fans: 3 codes", "leaked", "!"+past)
}

func rejectsInvalidCodes(t *testing.T, c *cluster) {
	c.gala("own", "")
	const path, terms = "/v1/events/own/codes", `,"terms":{"presale":true}`
	ops, once := bearerKey(opsKey), key(uuid.NewString())
	const club = `{"name":"club","codes":["Fanclub 2035"]` + terms + `}`
	c.do(0, "POST", path+"?dry_run=true", club, ops).want(t, 201, "")
	c.do(0, "POST", path, club, ops, once).want(t, 201, "").shows(t, "can be guessed")
	c.do(1, "POST", path, club, ops, once).want(t, 200, "").shows(t, "Fanclub-2035")
	c.do(1, "POST", path, club, ops).want(t, 409, "name-taken")
	for _, tc := range [][2]string{
		{`"codes":["A-NEW-ONE-2035","FANC1UB2O35"]` + terms, `The batch \"club\" has the code`},
		{`"codes":["SUMMER-2035","summer2035"]` + terms, "is the same code as"},
		{`"codes":["VIP"]` + terms, "could be guessed"},
		{`"codes":["=SUM(A1:A20000)"]` + terms, "is not a valid code"},
		{`"count":50001` + terms, "1 to 50000"},
		{`"count":1,"codes":["SUMMER-2035"]` + terms, "either count"},
		{`"count":1,"terms":{}`, "at least one of"},
		{`"count":1,"terms":{"types":["adult"]}`, "Change the access"},
		{`"count":1,"terms":{"allocations":["friends"]}`, "no allocation"},
		{`"count":1,"terms":{"discount":{"percent":101}}`, "1 to 100"},
		{`"count":1,"terms":{"discount":{"percent":1,"amount":1}}`, "either percent"},
		{`"count":1,"terms":{"places":256}`, "0 to 255"},
		{`"count":1,"terms":{"places":1,"uses":-1}`, "0 is no limit"},
		{`"count":1,"terms":{"places":1,"valid_until":"2020-01-01T00:00:00Z"}`, "in the past"},
		{`"count":1,"terms":{"places":1,"valid_from":"2036-01-01T00:00:00Z"}`, "before the sale ends"},
	} {
		c.do(0, "POST", path, `{"name":"second",`+tc[0]+`}`, ops).want(t, 422, "invalid").shows(t, tc[1])
	}
	c.do(0, "GET", path, "", ops).shows(t, "!second")
	var status [2]int
	var all sync.WaitGroup
	for i := range status {
		body := fmt.Sprintf(`{"name":"race%d","codes":["ONLY-MINE-000%[1]d","BOTH-WANT-THIS"]%s}`, i, terms)
		all.Go(func() { status[i] = c.do(i, "POST", path, body, ops).status })
	}
	all.Wait()
	if list := c.do(0, "GET", path, "", ops); status[0]+status[1] != 201+422 || len(list.body["batches"].([]any)) != 2 {
		t.Errorf("%v: %s", status, list.text)
	}
}
