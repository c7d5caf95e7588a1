package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/internal/rest"
)

func annotationsFollowTheOrder(t *testing.T, c *ownShopTest) {
	want := func(r result, annotations string) result {
		t.Helper()
		if got, _ := json.Marshal([]any{r.body["reference"], r.body["metadata"]}); string(got) != annotations {
			t.Errorf("got %s, want %s: %s", got, annotations, r.text)
		}
		return r
	}
	const given, stored, hidden = `,"reference":"cart 1","metadata":{"a/b":"é'\"","c":""}`,
		`["cart 1",{"a/b":"é'\"","c":""}]`, `[null,null]`
	gate := c.key("gate", "", time.Time{}, rest.ScopeGate)
	for _, items := range []string{`{"area":"floor"}`, `{"area":"floor"},{"seat":"N-1-1"}`} {
		hold := want(c.hold(items, given), stored)
		path := "/v1/holds/" + hold.string("id")
		want(c.do(1, "GET", path, "", c.shop, holdToken(hold)), stored)
		want(c.do(1, "PATCH", path, `{"extend":true}`, c.shop, holdToken(hold)), stored)
		want(c.do(1, "GET", path, "", holdToken(hold)), hidden)
		order := want(c.do(0, "POST", path+"/order", "", holdToken(hold)).want(t, 201, ""), hidden)
		path = "/v1/orders/" + order.string("id")
		want(c.do(1, "GET", path, "", c.shop, orderToken(order)), stored)
		want(c.do(1, "GET", path, "", c.clerk), stored)
		want(c.do(1, "GET", path, "", gate, orderToken(order)), hidden)
	}
	hold := c.hold(`{"area":"floor"}`, given)
	path := "/v1/holds/" + hold.string("id") + "/order"
	c.do(0, "POST", path, `{"reference":"mine"}`, holdToken(hold)).want(t, 403, "forbidden")
	want(c.do(0, "POST", path, `{"metadata":{}}`, c.shop, holdToken(hold)), `["cart 1",{}]`)
	want(c.record(c.hold(`{"area":"floor"}`, given), "1", ""), stored)
	want(c.record(c.hold(`{"area":"floor"}`, given), "2", isPaid+`,"order":{"reference":"WEB-2"}`),
		strings.Replace(stored, "cart 1", "WEB-2", 1))
	c.do(0, "POST", c.path+"/holds", `{"items":[{"area":"floor"}]`+given+`}`, c.visitor(1)).want(t, 403, "forbidden")
}

func badAnnotationsAreRejected(t *testing.T, c *ownShopTest) {
	entries := func(n, length int) string {
		var all []string
		for i := range n {
			all = append(all, fmt.Sprintf(`"%d":%q`, i, strings.Repeat("x", length)))
		}
		return `"metadata":{` + strings.Join(all, ",") + `}`
	}
	hold := c.hold(`{"area":"floor"}`, ","+entries(50, 80))
	c.unchanged(func() {
		for _, bad := range []string{
			entries(51, 1), entries(1, 501), entries(9, 500), `"metadata":{"":"x"}`, `"metadata":{"a":1}`,
			`"metadata":{"` + strings.Repeat("k", 41) + `":""}`, `"metadata":{"a":{"b":"c"}}`, `"metadata":["a"]`,
			`"metadata":{"a":"\u0000"}`, `"metadata":{"\u0000":"a"}`, `"metadata":{"a":"1","a":"2"}`, `"metadata":{"a":null}`,
			`"reference":""`, `"reference":" x"`, `"reference":"a\nb"`, `"reference":"` + strings.Repeat("é", 201) + `"`,
		} {
			field, _, _ := strings.Cut(bad[1:], `"`)
			for _, r := range []result{
				c.do(0, "POST", c.path+"/holds", `{"items":[{"area":"floor"}],`+bad+`}`, c.shop),
				c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", `{`+bad+`}`, c.shop, holdToken(hold)),
				c.record(hold, "1", `,"order":{`+bad+`}`),
			} {
				if !strings.Contains(string(r.want(t, 422, "invalid").text), "/"+field) {
					t.Errorf("the error does not name %s: %s", field, r.text)
				}
			}
		}
	})
	if held := c.query(`SELECT count(*) FROM ledger.holds h JOIN ledger.events e ON e.id = h.event WHERE e.slug = $1`,
		c.slug); held != "1" {
		t.Errorf("the event has %s holds, want 1", held)
	}
}
