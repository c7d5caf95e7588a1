package api

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"image"
	"image/png"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/orders"
)

func logoURL(t testing.TB) string {
	t.Helper()
	var file bytes.Buffer
	if err := png.Encode(&file, image.NewGray(image.Rect(0, 0, 30, 10))); err != nil {
		t.Fatal(err)
	}
	return "data:image/png;base64," + base64.StdEncoding.EncodeToString(file.Bytes())
}

func (c *cluster) putSeller(version int, body string) result {
	return c.do(0, "PUT", "/v1/sellers/house", body, bearerKey(opsKey), header("If-Match", fmt.Sprintf(`"%d"`, version)))
}

func TestSeller(t *testing.T) {
	t.Parallel()
	c := newOwnShopTest(t, newOwnShopCluster(t, 1), "night")
	sellerHasVersions(t, c)
	ordersRecordConsent(t, c)
	c.reconcile()
}

func sellerHasVersions(t *testing.T, c *ownShopTest) {
	ops, public := bearerKey(opsKey), c.path+"/seller"
	first := `{"name":"Club <b>","sender_name":"Club","colour":"#FC0","logo":"` + logoURL(t) + `",
		"terms":{"text":"Old\r\nterms"},"privacy":{"url":"https://example.org/privacy"}}`
	c.do(0, "PUT", "/v1/sellers/house", first, ops).want(t, 428, "precondition-required")
	c.do(0, "PUT", "/v1/sellers/house?dry_run=true", first, ops).want(t, 200, "").shows(t, `"fill":"#ffcc00"`)
	bad := c.putSeller(0, `{"name":"Club","colour":"red","logo":"https://example.org/a.png","terms":{"url":"data:,"}}`)
	for _, pointer := range []string{`"/colour"`, `"/logo"`, `"/terms/url"`} {
		bad.want(t, 422, "invalid").shows(t, pointer)
	}
	c.do(0, "GET", public, "").want(t, 200, "").shows(t, `{"version":0,`)

	saved := c.putSeller(0, first).want(t, 200, "")
	c.putSeller(0, first).want(t, 200, "").shows(t, `"version":1`)              // a retry
	c.putSeller(1, string(saved.text)).want(t, 200, "").shows(t, `"version":1`) // a response, sent back
	c.putSeller(0, `{"name":"Lost update"}`).want(t, 412, "stale-version")
	seller := c.do(0, "GET", public, "").want(t, 200, "")
	seller.shows(t, `"privacy":{"url":"https://example.org/privacy"}`)
	c.putSeller(1, `{"name":"Club","terms":{"text":"New terms"},"consent_required":true}`).want(t, 200, "")

	c.do(0, "GET", seller.string("logo"), "").want(t, 200, "").shows(t, "PNG")
	c.do(0, "GET", public+"/logo", "").want(t, 404, "not-found")
	c.do(0, "GET", public+"/pages/terms?version=1", "").want(t, 200, "").shows(t, "Old\nterms")
	c.do(0, "GET", public+"/pages/terms", "").want(t, 200, "").shows(t, "New terms")
	c.do(0, "GET", public+"?version=3", "").want(t, 404, "not-found")
	c.do(0, "GET", public+"?version=x", "").want(t, 422, "invalid")

	// An organiser of an older ledger may be named like the operator's profile.
	namesake := c.key("namesake", "house", time.Time{}, rest.ScopeOrganiser)
	c.do(0, "GET", "/v1/sellers/house", "", namesake).want(t, 200, "").shows(t, `"version":0`)
	c.onLedger(func(db *ledger.DB) error {
		var entries string
		err := db.SQL().QueryRowContext(t.Context(), `SELECT string_agg(subject || ' ' || (detail ->> 'detail'), ', '
			ORDER BY id) FROM ledger.audit_log WHERE action = 'seller.change'`).Scan(&entries)
		if entries != "house version 1, house version 2" {
			t.Errorf("the audit log has %q", entries)
		}
		return err
	})
}

// ordersRecordConsent begins with version 2 of the seller, which requires consent.
func ordersRecordConsent(t *testing.T, c *ownShopTest) {
	open := func(hold result, body string, options ...option) result {
		return c.do(0, "POST", "/v1/holds/"+hold.string("id")+"/order", body, append(options, holdToken(hold))...)
	}
	hold, once := c.do(0, "POST", c.path+"/holds", `{"items":[{"seat":"N-1-1"}]}`, c.visitor(1)).want(t, 201, ""),
		key(uuid.NewString())
	open(hold, `{}`).want(t, 409, "consent-required").shows(t, `"reason":"missing"`)
	open(hold, `{"consent":{"version":1}}`, once).want(t, 409, "consent-required").shows(t, `"version":2`)
	open(hold, `{"consent":{"version":9}}`).want(t, 422, "invalid")

	const accepted = `{"buyer":{"name":"Ada"},"consent":{"version":2}}`
	// A new colour does not outdate a consent.
	c.putSeller(2, `{"name":"Club","colour":"#123","terms":{"text":"New terms"},"consent_required":true}`).want(t, 200, "")
	o := open(hold, accepted, once).want(t, 201, "")
	given := decoded[orders.OrderDoc](t, o).Consent
	if given == nil || given.Version != 2 {
		t.Fatalf("the new order has the consent %+v", given)
	}
	c.putSeller(3, `{"name":"Club","terms":{"text":"Newer terms"},"consent_required":true}`).want(t, 200, "")
	open(hold, accepted, once).want(t, 200, "") // a retry gets its order
	c.pay(0, o)
	path := "/v1/orders/" + o.string("id")
	c.do(0, "GET", path+"/receipt.html", "", c.clerk).want(t, 200, "").shows(t, "Club")

	id, _ := rest.ParseID(o.string("id"), rest.PrefixOrder)
	c.onLedger(func(db *ledger.DB) error {
		_, err := db.Erase(t.Context(), id, "test", true, time.Now())
		return err
	})
	if stored := decoded[orders.OrderDoc](t, c.do(0, "GET", path, "", c.clerk)).Consent; stored == nil ||
		*stored != *given {
		t.Errorf("after an erasure, the consent is %+v, want %+v", stored, given)
	}

	if staff := open(c.hold(`{"seat":"N-1-3"}`, ""), `{}`, c.shop).want(t, 201, ""); strings.Contains(string(staff.text),
		"consent") {
		t.Errorf("an API key's order has a consent: %s", staff.text)
	}
	paid := c.record(c.hold(`{"seat":"N-1-5"}`, ""), "a", isPaid+`,"order":{"consent":{"version":4}}`).want(t, 201, "")
	paid.shows(t, `"consent":{"version":4,`)
	if stored := c.await(paid, "issued").Consent; stored == nil || stored.Version != 4 {
		t.Errorf("an own shop's order has the consent %+v", stored)
	}
}
