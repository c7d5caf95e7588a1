package command

import (
	"net/http"
	"os"
	"testing"
	"time"

	"ticketrush/client/shop"
)

// call sends an authenticated request to the node's API.
func (n *testNode) call(method, path, body string) (map[string]any, error) {
	c := apiFlags{URL: "http://" + n.addr[0], APIKeyFile: n.file("api")}
	if n.ca != "" {
		c.URL, c.CAFile = "https://"+n.addr[0], n.ca
	}
	api, err := c.client()
	if err != nil {
		return nil, err
	}
	var doc map[string]any
	_, _, err = api.Do(n.t.Context(), shop.Call{Method: method, Path: path, Body: []byte(body), Into: &doc})
	return doc, err
}

func (n *testNode) mustCall(method, path, body string) map[string]any {
	n.t.Helper()
	doc, err := n.call(method, path, body)
	if err != nil {
		n.t.Fatal(err)
	}
	return doc
}

// putOnSale puts the event fest on sale: two seats, N-1-1 and N-1-2.
func (n *testNode) putOnSale(face string) {
	n.t.Helper()
	n.putOnSaleAt(face, "2090-01-01T20:00:00Z")
}

// putOnSaleAt is like putOnSale for an event with the given start time.
func (n *testNode) putOnSaleAt(face, start string) {
	n.t.Helper()
	chart := n.mustCall("POST", "/v1/charts",
		`{"format":"ticketrush-chart/1","name":"Hall","width":9,"height":9,"focal":{"x":0,"y":0},
		"categories":[{"name":"A","color":"#112233"}],"sections":[{"id":"N","name":"North","rows":[{"name":"1","category":"A",
		"seats":[{"name":"1","x":1,"y":1},{"name":"2","x":2,"y":1}]}]}]}`)
	n.mustCall("POST", "/v1/events",
		`{"slug":"fest","name":"Fest","chart":"`+chart["id"].(string)+`","currency":"EUR","open":true,
		"starts_at":"`+start+`","types":["adult"],"prices":[{"category":"A","type":"adult","face":`+face+`}],`+
			`"limits":{"document":1}}`)
}

// changeSecrets stops the node, runs a keys command on its secrets file and restarts it.
func (n *testNode) changeSecrets(command ...string) {
	n.t.Helper()
	n.shutdown()
	args := append([]string{"keys", command[0], n.file("secrets")}, command[1:]...)
	if code, _, errs := stockd(n.t, append(args, "--out", n.file("new"), "--force")...); code != 0 {
		n.t.Fatal(errs)
	}
	if err := os.Rename(n.file("new"), n.file("secrets")); err != nil {
		n.t.Fatal(err)
	}
	n.start()
}

// TestKeyChange checks existing orders and tickets through a full key rotation and the withdrawal of a leaked key.
func TestKeyChange(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	n.putOnSale("0")
	hold := func(seat string) (map[string]any, error) {
		return n.call("POST", "/v1/events/fest/holds",
			`{"buyer":{"documents":["X-1234"]},"items":[{"seat":"`+seat+`","type":"adult"}]}`)
	}
	held, err := hold("N-1-1")
	if err != nil {
		t.Fatal(err)
	}
	order := n.mustCall("POST", "/v1/holds/"+held["id"].(string)+"/order", `{}`)
	path := "/v1/orders/" + order["id"].(string)
	n.mustCall("POST", path+"/payments", `{"provider":"free"}`)
	var code string
	for tick := time.Tick(100 * time.Millisecond); code == ""; <-tick {
		for _, ticket := range n.mustCall("GET", path+"/tickets", "")["tickets"].([]any) {
			code = ticket.(map[string]any)["code"].(string)
		}
	}

	tokenStatus := func() int {
		status, _, _ := shop.New(shop.Options{URL: "http://" + n.addr[0]}).Do(t.Context(), shop.Call{
			Method: "GET", Path: path, Header: map[string]string{"X-Order-Token": order["token"].(string)}})
		return status
	}
	check := func(when string, order int) {
		t.Helper()
		if got := tokenStatus(); got != order {
			t.Errorf("%s: status with the order's token = %d, want %d", when, got, order)
		}
		scan := n.mustCall("POST", "/v1/events/fest/checkins",
			`{"gate":"north","code":"`+code+`"}`)["results"].([]any)[0].(map[string]any)
		if scan["result"] != "early" {
			t.Errorf("%s: check-in = %v, want early", when, scan)
		}
		if _, err := hold("N-1-2"); !shop.Is(err, "limit-reached") {
			t.Errorf("%s: second ticket for the document: got %v, want limit-reached", when, err)
		}
	}
	check("before", http.StatusOK)
	n.changeSecrets("rotate")
	check("after staging the next key", http.StatusOK)
	n.changeSecrets("rotate")
	check("after activating the next key", http.StatusOK)
	n.changeSecrets("withdraw", "1")
	check("after withdrawing the old key", http.StatusForbidden)
	n.shutdown()
}
