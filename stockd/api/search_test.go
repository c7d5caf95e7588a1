package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/internal/rest/boxoffice"
	"ticketrush/stockd/internal/rest/orders"
)

func (c *boxOfficeTest) search(typed, event string, as option) result {
	body, _ := json.Marshal(boxoffice.SearchBody{Text: rest.Text(typed), Event: event})
	return c.do(1, "POST", "/v1/order-searches", string(body), as)
}

// finds checks that each search returns exactly the order numbers in want, newest first.
func (c *boxOfficeTest) finds(as option, want string, texts ...string) (doc boxoffice.FoundDoc) {
	c.t.Helper()
	for _, typed := range texts {
		var got []string
		doc = decoded[boxoffice.FoundDoc](c.t, c.search(typed, "", as))
		for _, o := range doc.Orders {
			got = append(got, o.Number)
		}
		if strings.Join(got, " ") != want {
			c.t.Errorf("%q finds %v, want [%s]", typed, got, want)
		}
	}
	return doc
}

func (c *boxOfficeTest) orderFor(items, buyer string) (o result, number, path string) {
	h := c.do(0, "POST", c.path+"/holds", `{"items":[`+items+`]}`, c.clerk).want(c.t, 201, "")
	o = c.do(0, "POST", "/v1/holds/"+h.string("id")+"/order", `{"buyer":{`+buyer+`}}`, c.clerk,
		header("Accept-Language", "fr-CH")).want(c.t, 201, "")
	return o, o.string("number"), "/v1/orders/" + o.string("id")
}

func TestSupportFindsOrders(t *testing.T) {
	t.Parallel()
	c := newBoxOfficeTest(t, newCluster(t, 2, "STOCKD_INTERNAL_KEY="+clusterKey), "gala")
	hotline := c.key("hotline", "", time.Time{}, rest.ScopeSupport)
	stranger := c.key("stranger", "other", time.Time{}, rest.ScopeOps)
	o, kurt, path := c.orderFor(`{"seat":"N-1-2"},{"area":"floor"}`,
		`"name":"Kurt Gödel","email":"Kurt@example.org","language":"de-AT"`)
	ticket := c.pay(0, o).body["tickets"].([]any)[0].(map[string]any)["id"].(string)
	_, adele, desk := c.orderFor(`{"seat":"S-1-2"}`, `"name":"Adele Gödel"`)
	c.do(0, "POST", desk+"/payments", `{"provider":"desk","method":"card","reference":"Slip 77"}`, c.clerk).
		want(t, 201, "")
	c.until("it is issued", func() bool { return c.do(0, "GET", desk+"/tickets", "", c.clerk).status == 200 })
	paid := decoded[orders.OrderDoc](t, c.do(0, "GET", path, "", hotline))
	invoice := decoded[struct{ Documents []orders.DocumentDoc }](t,
		c.do(0, "GET", path+"/receipt", "", hotline)).Documents[0]
	c.execute(`INSERT INTO ledger.payment_names SELECT provider, 'ch_3Nq', id FROM ledger.payments WHERE provider <> 'desk';
		UPDATE ledger.payments SET provider_ref = 'pi_3Nq' WHERE provider <> 'desk'`)

	texts := []string{"kurt@example.org", " KURT @ example.org\u200b\n", "Gödel, K. <kurt@example.org>",
		"mailto:kurt@example.org", "kurt", "GOEDEL,  Kurt", "kurt go\u0308del", kurt, "Order no. #" + kurt,
		strings.NewReplacer("0", "O", "1", "l").Replace(strings.ToUpper(kurt[:4] + " " + kurt[4:8] + "–" + kurt[8:])),
		paid.ID, "https://example.org/tickets?order=" + paid.ID, strings.ToUpper(ticket), paid.Payments[0].ID,
		"pi_3Nq", "Payment ch_3Nq", invoice.Number, strings.ReplaceAll(invoice.Number, "0", "O"),
		"N-1-2", "n row 1 seat 2", "Seat 02, row 1, section North", "Block N Reihe 1 Platz 2", "n1/2", "Floor 1"}
	if b := c.finds(hotline, kurt, texts...).Orders[0].Buyer; fmt.Sprint(b) != "{{Kurt@example.org Kurt Gödel de} false}" {
		t.Errorf("the buyer is %v", b)
	}
	c.finds(stranger, "", texts...)
	if b := c.finds(hotline, adele, "slip 77", "S-1-2").Orders[0].Buyer; b.Language != "fr" {
		t.Errorf("the buyer is %v", b)
	}
	c.finds(hotline, adele+" "+kurt, "godel", "row 1 seat 2")
	c.finds(hotline, "", "kurt adele", "N-1-1", "N 12", "row", "%", "#", "' OR 1=1", "floor 99999999999", kurt[2:])
	c.search(" \u200b", "", hotline).want(t, 422, "invalid")
	c.search(strings.Repeat("a", 301), "", hotline).want(t, 422, "invalid")
	c.search("kurt", "gala", stranger).want(t, 422, "invalid")

	c.do(0, "PATCH", path+"/buyer", `{"email":"a@example.org, b@example.org"}`, hotline).want(t, 422, "invalid")
	for range 2 {
		c.do(0, "PATCH", path+"/buyer", `{"email":" goedel@example.org "}`, hotline).want(t, 200, "")
	}
	c.finds(hotline, kurt, "goedel@example.org", "kurt")
	c.finds(hotline, "", "kurt@example.org")
	journal := string(c.do(0, "GET", c.path+"/changes", "", bearerKey(opsKey)).text)
	if !strings.Contains(journal, kurt+" by seat") || strings.Count(journal, "order.address") != 1 {
		t.Errorf("the audit log is %s", journal)
	}
	c.onLedger(func(db *ledger.DB) error {
		var n int
		err := db.SQL().QueryRowContext(t.Context(),
			`SELECT count(*) FROM ledger.audit_log a WHERE a::text ~* 'kurt|example'`).Scan(&n)
		if n > 0 {
			t.Errorf("%d entries of the audit log name the buyer", n)
		}
		return err
	})
	c.execute("DELETE FROM ledger.contacts") // orders of earlier versions have no contact row
	c.finds(hotline, kurt, "goedel@example.org", kurt)
	c.finds(hotline, adele, "Adele Gödel")

	newBoxOfficeTest(t, c.cluster, "ball").
		invite("", "name\n"+strings.Repeat("Ada Lovelace\n", boxoffice.FoundMax+1)).want(t, 201, "")
	for event, want := range map[string]int{"": boxoffice.FoundMax, "ball": boxoffice.FoundMax, "gala": 0} {
		if doc := decoded[boxoffice.FoundDoc](t, c.search("ada", event, hotline)); len(doc.Orders) != want ||
			doc.More != (want > 0) {
			t.Errorf("event %q has %d guests, and more: %v", event, len(doc.Orders), doc.More)
		}
	}
}
