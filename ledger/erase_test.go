package ledger_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
)

// refundWithCopiedReason stores a refund as earlier versions did, with its reason in the history and the audit log.
func (c *closer) refundWithCopiedReason(reason string) uuid.UUID {
	c.t.Helper()
	order, _ := c.sale(1, 130)
	refund := uuid.New()
	c.exec("SELECT ledger.refund_decide($1, $2, NULL, '{}', $3, 'refunded', 'shop', NULL, $4)", order, refund, reason,
		c.now)
	c.exec("UPDATE ledger.refunds SET fingerprint = id WHERE id = $1", refund)
	c.exec(`INSERT INTO ledger.audit_log(actor, action, subject, detail)
		VALUES ('Ada', 'order.refund', $1, jsonb_build_object('key', 'shop', 'detail', $2::text))`,
		"ord_"+order.String(), "ref_"+refund.String()+"; reason: "+reason)
	return order
}

func TestStoredRefundReasonsAreErasable(t *testing.T) {
	t.Parallel()
	d := database(t)
	c := newCloserAt(t, d.DSN)
	first := c.refundWithCopiedReason("Zelda is ill; reason: flu")
	c.refundWithCopiedReason("Yorick is away")
	if _, report, err := c.close("the refunds are not sent yet"); err != nil {
		t.Fatalf("%v: %+v", err, report)
	}
	c.publish()
	wantCopies := func(when string, zelda, yorick int) {
		t.Helper()
		var all string
		err := c.db.SQL().QueryRowContext(t.Context(), `SELECT string_agg(x, ' ') FROM (
			SELECT t::text FROM ledger.refunds t UNION ALL SELECT t::text FROM ledger.order_events t
			UNION ALL SELECT t::text FROM ledger.audit_log t) rows(x)`).Scan(&all)
		if err != nil || strings.Count(all, "Zelda") != zelda || strings.Count(all, "Yorick") != yorick {
			t.Errorf("%s: want %d and %d copies: %v: %s", when, zelda, yorick, err, all)
		}
	}
	wantCopies("at first", 3, 3)

	for _, statement := range []string{
		"UPDATE ledger.order_events SET reason = 'other' WHERE event = 'cancel'",
		"UPDATE ledger.order_events SET reason = 'refund requested'",
		"UPDATE ledger.order_events SET reason = 'refund requested', at = now() WHERE event = 'cancel'",
		"UPDATE ledger.audit_log SET detail = NULL", "UPDATE ledger.audit_log SET actor = 'x'",
		"DELETE FROM ledger.audit_log", "DELETE FROM ledger.order_events",
	} {
		if _, err := c.db.SQL().ExecContext(t.Context(), statement); err == nil ||
			!strings.Contains(err.Error(), "append-only") {
			t.Errorf("%s: %v", statement, err)
		}
	}
	wantDenied(t, loginAs(t, d, "ledger_finance"), "finance", "SELECT ledger.refund_reasons_erase('{}')")

	node := loginAs(t, d, "ledger_checkout")
	if erased, err := node.Erase(t.Context(), first, "ops", true, c.now); err != nil || erased["refund_reasons"] != 1 {
		t.Errorf("erased %v, %v", erased, err)
	}
	wantCopies("after the erasure", 0, 3)
	const century = 100 * 365 * 24 * time.Hour
	if _, err := c.db.Retain(t.Context(), ledger.Retention{Names: century}, 10, c.now); err != nil {
		t.Error(err)
	}
	wantCopies("within keep_names", 0, 3)
	if _, err := c.db.Retain(t.Context(), ledger.Retention{}, 10, c.now.Add(century)); err != nil {
		t.Error(err)
	}
	wantCopies("after keep_names", 0, 0)

	if report, err := reconcile.Run(t.Context(), c.db, reconcile.Options{}); err != nil || !report.OK {
		t.Errorf("reconcile: %+v, %v", report, err)
	}
	if n, err := c.desk.CheckPublished(t.Context(), c.published(), c.public); err != nil || n != 1 {
		t.Errorf("%d signed days match: %v", n, err)
	}
}
