package command

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/pass"
	"ticketrush/stockd/order"
	"ticketrush/stockd/serve"
)

// freeTicket buys a seat of the event fest and returns the ticket's code.
func (n *testNode) freeTicket(t *testing.T, seat string) (code string) {
	t.Helper()
	hold := n.mustCall("POST", "/v1/events/fest/holds",
		`{"buyer":{"documents":["`+seat+`-1234"]},"items":[{"seat":"`+seat+`","type":"adult"}]}`)
	path := "/v1/orders/" + n.mustCall("POST", "/v1/holds/"+hold["id"].(string)+"/order", `{}`)["id"].(string)
	n.mustCall("POST", path+"/payments", `{"provider":"free"}`)
	wait(t, "the ticket is issued", func() bool {
		for _, ticket := range n.mustCall("GET", path+"/tickets", "")["tickets"].([]any) {
			code = ticket.(map[string]any)["code"].(string)
		}
		return code != ""
	})
	return code
}

// After a failover, buyers may hold codes that the ledger does not have: an earlier issue of the ledger's ticket, or a
// ticket of a lost order.
func TestCodesFromBeforeFailover(t *testing.T) {
	t.Parallel()
	n := newTestNode(t)
	n.start()
	defer n.shutdown()
	n.putOnSaleAt("0", time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	stored := n.freeTicket(t, "N-1-1")
	ring, err := pass.LoadKeyring(n.file("secrets"))
	if err != nil {
		t.Fatal(err)
	}
	keys, _ := serve.TicketKeys(ring)
	code, err := order.TicketKeys{Good: order.PublicKeys(keys)}.Parse(stored)
	if err != nil {
		t.Fatal(err)
	}
	code.ValidFrom = code.ValidFrom.Add(-5 * time.Second)
	earlier := code.Sign(keys[0])
	code.Ticket = uuid.New()
	lost := code.Sign(keys[0])

	// A bundle lists who is inside, so it is fetched before the online check-ins.
	if exit, _, errs := stockd(t, "gate", "fetch", "fest", "--url", "http://"+n.addr[0], "--api-key-file", n.file("api"),
		"--out", n.file("bundle")); exit != 0 {
		t.Fatal(errs)
	}
	for _, c := range [][2]string{{lost, "revoked"}, {earlier, "ok"}, {stored, "again"}} {
		results := n.mustCall("POST", "/v1/events/fest/checkins", `{"gate":"north","code":"`+c[0]+`"}`)["results"].([]any)
		if v := results[0].(map[string]any); v["result"] != c[1] {
			t.Errorf("online: %v, want %s", v, c[1])
		}
	}
	if exit, out, errs := stockd(t, "reconcile", "--config", n.config, "--tickets",
		write(t, "codes", earlier+"\n"+stored+"\n")); exit != 0 {
		t.Errorf("reconcile: exit code %d\n%s%s", exit, out, errs)
	}

	_, out, errs := stockd(t, n.gateCheck(lost, earlier, stored)...)
	wantGateResults(t, "offline", out+errs, "unlisted ok again")
}

// gateCheck returns the arguments with which an offline gate scans codes.
func (n *testNode) gateCheck(codes ...string) []string {
	return append([]string{"gate", "check", "--gate", "g", "--bundle", n.file("bundle"), "--log", n.file("log")},
		codes...)
}

// wantGateResults checks the result in each line of a gate's output.
func wantGateResults(t *testing.T, label, out, want string) {
	t.Helper()
	var results []string
	for line := range strings.Lines(out) {
		results = append(results, strings.Fields(line)[1])
	}
	if got := strings.Join(results, " "); got != want {
		t.Errorf("%s: %s, want %s\n%s", label, got, want, out)
	}
}
