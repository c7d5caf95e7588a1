package api

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/problem"
	"ticketrush/stockd/order"
)

func wantHalted(t *testing.T, r result) {
	t.Helper()
	r.want(t, 503, "ledger-halted")
	// Edges retry within a second if the response has X-Stockd-Retry-After-Ms.
	seconds, _ := strconv.Atoi(r.header.Get("Retry-After"))
	if seconds < 30 || r.header.Get("X-Stockd-Retry-After-Ms") != "" {
		t.Errorf("the response invites a prompt retry: %v", r.header)
	}
}

func TestHaltStopsSalesButNotGates(t *testing.T) {
	t.Parallel()
	c := newBoxOfficeTest(t, newCluster(t, 2, "STOCKD_INTERNAL_KEY="+clusterKey), "halted")
	ops := bearerKey(opsKey)
	_, sold := c.order(`{"seat":"N-1-1"}`)
	c.do(0, "POST", sold+"/payments", deskPayment("cash"), c.clerk).want(t, 201, "")
	var ticket string
	c.until("the ticket is issued", func() bool {
		tickets := decoded[struct{ Tickets []struct{ ID string } }](t, c.do(0, "GET", sold+"/tickets", "", ops)).Tickets
		for _, issued := range tickets {
			ticket = issued.ID
		}
		return ticket != ""
	})
	_, pending := c.order(`{"seat":"N-1-2"}`)
	_, paying := c.order(`{"seat":"N-1-3"}`)
	payURL := c.do(0, "POST", paying+"/payments", `{"provider":"sandbox"}`, ops).want(t, 201, "").string("pay_url")
	hold := c.do(0, "POST", c.path+"/holds", `{"items":[{"seat":"S-1-1"}]}`, c.clerk).want(t, 201, "").string("id")

	c.execute(`UPDATE ledger.identity SET halted_at = now(), halt_reason = 'flush 7 is missing'`)
	for node := range c.nodes {
		for _, call := range [][3]string{
			{"POST", c.path + "/holds", `{"items":[{"seat":"S-1-2"}]}`},
			{"POST", c.path + "/holds", `{"items":[{"area":"floor"}]}`},
			{"POST", c.path + "/holds", `{"items":[{"seat":"S-1-2"},{"seat":"N-1-4"}]}`},
			{"POST", c.path + "/holds", best(1, "")},
			{"POST", c.path + "/guests", `{"guests":[{"name":"Ada L","tickets":1}]}`},
			{"POST", "/v1/holds/" + hold + "/order", ""},
			{"POST", pending + "/payments", `{"provider":"sandbox"}`},
			{"POST", pending + "/payments", deskPayment("cash")},
			{"POST", sold + "/refunds", `{}`},
			{"POST", "/v1/tickets/" + ticket + "/offers", `{}`},
			{"GET", sold + "/receipt", ""},
		} {
			wantHalted(t, c.do(node, call[0], call[1], call[2], ops))
		}
		for _, path := range []string{"/readyz", c.path, c.path + "/availability", c.path + "/gate-bundle",
			sold + "/tickets", paying} {
			c.do(node, "GET", path, "", ops).want(t, 200, "")
		}
	}
	scan := fmt.Sprintf(`{"gate":"north","scans":[{"ticket":%q,"at":%q}]}`, ticket, time.Now().Format(time.RFC3339))
	c.do(1, "POST", c.path+"/checkins", scan, ops).want(t, 200, "")
	door := &doorTest{cluster: c.cluster, t: t, path: c.path}
	phone := door.phone("North", false)
	door.upload(phone, 0, doorScan{"0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2a11", fmt.Sprint(ticket), "out", time.Now()})
	door.wantCounts(phone, "1 0 0")
	c.do(0, "POST", payURL[strings.Index(payURL, "/sandbox/"):], `{"action":"success"}`,
		without("Idempotency-Key")).want(t, 200, "")
	if state := c.do(0, "GET", paying, "", ops).string("state"); state != "paying" {
		t.Errorf("an order is %s during the halt", state)
	}

	c.execute(`UPDATE ledger.identity SET halted_at = NULL, generation = generation + 1`)
	c.until("the stored payment is applied", func() bool {
		return c.do(0, "GET", paying, "", ops).string("state") == "issued"
	})
	c.reconcile()
}

// unawareNode is a node that has not noticed yet that the ledger is halted.
type unawareNode struct{ *stubNode }

func (unawareNode) LedgerHalt() *ledger.Halt { return nil }

func (unawareNode) Halted(context.Context) (bool, error) { return true, nil }

func TestBusyProblemsOfAHaltAreReplaced(t *testing.T) {
	t.Parallel()
	s := newServer(Config{Node: unawareNode{}})
	for from, want := range map[problem.Type]problem.Type{problem.LimitBusy: problem.LedgerHalted,
		problem.KeyInFlight: problem.LedgerHalted,
		problem.NotFound:    problem.NotFound} {
		if got := s.ExplainBusy(t.Context(), problem.New(from, "")).Type; got != want {
			t.Errorf("%s became %s, want %s", from.Name, got.Name, want.Name)
		}
	}
	if got := problem.From(errors.Join(order.ErrBusy, ledger.ErrHalted)).Type; got != problem.LedgerHalted {
		t.Errorf("a joined error became %s", got.Name)
	}
}
