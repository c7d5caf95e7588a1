package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"ticketrush/stockd/internal/rest"
)

// TestKeysByAPI creates, uses and revokes API keys. A revocation must take effect immediately on both nodes.
func TestKeysByAPI(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 2)
	never := time.Time{}
	ops, arts := c.key("ops", "", never, rest.ScopeOps), c.key("arts", "arts", never, rest.ScopeOrganiser)
	soon := time.Now().Add(time.Hour).UTC().Truncate(time.Second)
	passing := c.key("passing", "", soon, rest.ScopeOrganiser)
	create := func(as option, name, roles, more string) result {
		return c.do(0, "POST", "/v1/keys", fmt.Sprintf(`{"name":%q,"person":"Bob","roles":[%s]%s}`, name, roles, more), as)
	}

	c.do(0, "POST", "/v1/keys?dry_run=true", `{"name":"counter / 1","person":"Bob","roles":["gate"]}`, arts).
		want(t, 422, "invalid") // does not use up the name
	made := create(arts, "counter / 1", `"box_office"`, "").want(t, 201, "")
	if made.string("organiser") != "arts" || !strings.HasPrefix(made.string("key"), "trk_") {
		t.Errorf("%s", made.text)
	}
	counter := bearerKey(made.string("key"))
	if me := c.do(1, "GET", "/v1/me", "", counter).want(t, 200, ""); me.string("person") != "Bob" ||
		fmt.Sprint(me.body["roles"]) != "[box_office support sell]" {
		t.Errorf("%s", me.text)
	}
	if list := c.do(1, "GET", "/v1/keys", "", arts).want(t, 200, ""); strings.Contains(string(list.text), "trk_") ||
		strings.Contains(string(list.text), `"ops"`) || !strings.Contains(string(list.text), "counter / 1") {
		t.Errorf("%s", list.text)
	}
	create(arts, "counter / 1", `"box_office"`, "").want(t, 409, "name-taken")

	// A key cannot create a key with more privileges or a later expiry.
	create(arts, "a", `"ops"`, "").want(t, 403, "forbidden")
	create(arts, "a", `"finance"`, "").want(t, 403, "forbidden")
	create(arts, "a", `"gate"`, `,"organiser":"other"`).want(t, 403, "forbidden")
	create(counter, "a", `"box_office"`, "").want(t, 403, "forbidden")
	create(passing, "a", `"gate"`, `,"ends_at":"2099-01-01T00:00:00Z"`).want(t, 403, "forbidden")
	if a := create(passing, "a", `"gate"`, "").want(t, 201, ""); a.string("ends_at") != rest.FormatTime(soon) {
		t.Errorf("%s", a.text)
	}
	for _, bad := range []string{`"boss"`, `"gate","gate"`, ""} {
		create(ops, "b", bad, "").want(t, 422, "invalid")
	}
	create(ops, "b", `"gate"`, `,"organiser":"The Arts"`).want(t, 422, "invalid")
	create(ops, "b", `"gate"`, `,"ends_at":"2020-01-01T00:00:00Z"`).want(t, 422, "invalid")
	create(ops, "", `"gate"`, "").want(t, 422, "invalid")

	// A key cannot revoke a key that it could not have created.
	chief := create(ops, "chief", `"ops"`, `,"organiser":"arts"`).want(t, 201, "")
	c.do(0, "DELETE", "/v1/keys/chief", "", arts).want(t, 403, "forbidden")
	c.do(0, "DELETE", "/v1/keys/ops", "", arts).want(t, 404, "not-found")
	for node := range c.nodes {
		c.do(node, "GET", "/v1/keys", "", bearerKey(chief.string("key"))).want(t, 200, "")
		c.do(node, "GET", "/v1/keys", "", counter).want(t, 403, "forbidden")
	}
	c.do(0, "DELETE", "/v1/keys/chief", "", ops).want(t, 204, "")
	c.do(0, "DELETE", "/v1/keys/counter%20%2F%201", "", arts).want(t, 204, "")
	c.do(0, "DELETE", "/v1/keys/counter%20%2F%201", "", arts).want(t, 204, "")
	for node := range c.nodes {
		c.do(node, "GET", "/v1/keys", "", bearerKey(chief.string("key"))).want(t, 401, "unauthorized")
		c.do(node, "GET", "/v1/keys", "", counter).want(t, 401, "unauthorized")
	}
}
