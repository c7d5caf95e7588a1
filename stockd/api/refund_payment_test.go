package api

import (
	"strings"
	"testing"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest/events"
	"ticketrush/stockd/internal/rest/orders"
)

func TestCancellationCompletesAfterRejectedRefundIsPaid(t *testing.T) {
	t.Parallel()
	c := newBoxOfficeTest(t, newCluster(t, 2, "STOCKD_INTERNAL_KEY="+clusterKey), "rejected")
	ops := bearerKey(opsKey)
	o, path := c.order(`{"seat":"N-1-1"}`)
	c.pay(0, o)
	c.execute(`UPDATE ledger.sandbox_payments SET refunds = 'refuse'`)
	c.do(0, "POST", c.path+"/cancellation", `{"reason":"ill"}`, ops).want(t, 202, "")
	progress := func() events.CancellationDoc {
		return decoded[events.CancellationDoc](t, c.do(0, "GET", c.path+"/cancellation", "", ops))
	}
	c.until("the refund is rejected", func() bool { return progress().Rejected == 1 })
	refund := decoded[orders.OrderDoc](t, c.do(0, "GET", path, "", ops)).Refunds[0]
	if !refund.Rejected || refund.State != "failed" || progress().FinishedAt != "" {
		t.Errorf("the refund is %+v, the cancellation %+v", refund, progress())
	}
	if notes := strings.Join(c.reconcile().Notes, "\n"); !strings.Contains(notes, "stockd refund unpaid") {
		t.Errorf("the notes of reconcile are %q", notes)
	}
	if page := c.do(0, "GET", "/admin/finance/overview", "", ops); !strings.Contains(string(page.text), refund.ID) {
		t.Errorf("the finance page lacks the refund: %s", page.text)
	}

	payment, body := path+"/refunds/"+refund.ID+"/payment", `{"reference":"SEPA 1"}`
	c.do(0, "POST", path+"/refunds/ref_1/payment", body, ops).want(t, 404, "not-found")
	c.do(0, "POST", payment, `{"reference":" "}`, ops).want(t, 422, "invalid")
	paid := decoded[orders.OrderDoc](t, c.do(0, "POST", payment, body, ops).want(t, 201, ""))
	if got := paid.Refunds[0]; paid.State != "refunded" || got.State != "sent" || got.Rejected ||
		got.PaidDirectly != got.Amount || got.PaidReference != "SEPA 1" {
		t.Errorf("the order is %s with the refund %+v", paid.State, got)
	}
	c.do(1, "POST", payment, body, ops).want(t, 200, "")
	c.do(1, "POST", payment, `{"reference":"SEPA 2"}`, ops).want(t, 409, "illegal-transition")
	c.until("the cancellation has finished", func() bool { return progress().FinishedAt != "" })
	if changes := c.do(0, "GET", c.path+"/changes", "", ops); !strings.Contains(string(changes.text), "SEPA 1") {
		t.Errorf("the audit log lacks the reference: %s", changes.text)
	}
	c.onLedger(func(db *ledger.DB) error {
		calls, err := db.OutboxCount(t.Context())
		if calls.Dead != 0 {
			t.Errorf("%d calls are still an alarm", calls.Dead)
		}
		return err
	})
	c.reconcile()
}
