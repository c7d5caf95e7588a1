package command

import (
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/command/failure"
)

func TestUnpaidRefundIsListedAndRecordedAsPaid(t *testing.T) {
	t.Parallel()
	dsn := useEmptyLedger(t)
	db, err := ledger.Open(t.Context(), dsn, ledger.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	// A duplicate payment for an order, whose refund was abandoned.
	const id = "0198f7f5-7f3c-7c52-9c1d-1b6d5f0c2aff"
	if _, err := db.SQL().ExecContext(t.Context(), `
		INSERT INTO ledger.charts(uid, name, body, digest) VALUES ('`+id+`', 'hall', '{}', sha256(''));
		INSERT INTO ledger.events(uid, slug, name, chart, state, starts_at, currency, hold_ttl_s, max_hold_ttl_s,
			limit_tid, limit_account, limit_document)
			SELECT uid, 'gala', 'Gala', id, 'on_sale', now(), 'EUR', 600, 1200, 0, 0, 0 FROM ledger.charts;
		INSERT INTO ledger.order_events(order_id, ver, from_state, to_state, event, at)
			SELECT uid, 1, 0, 1, 'open', now() FROM ledger.events;
		INSERT INTO ledger.orders(id, event, hold, state, ver, buyer_ref, total, currency, hold_until)
			SELECT uid, id, uid, 1, 1, '', 5300, 'EUR', now() FROM ledger.events;
		INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref, pay_url, key, amount, currency, state)
			SELECT id, id, 1, 'sandbox', 'sbx_1', '', id, total, currency, 'created' FROM ledger.orders;
		SELECT ledger.give_back(id, true, amount, currency, 'test', 'second', ledger.open_day(), now())
			FROM ledger.payments;
		UPDATE ledger.outbox SET dead_at = now(), last_error = 'too old'`); err != nil {
		t.Fatal(err)
	}
	unpaid, err := db.RefundsUnpaid(t.Context())
	if err != nil || len(unpaid) != 1 {
		t.Fatalf("the unpaid refunds are %v, %v", unpaid, err)
	}
	refund := "ref_" + unpaid[0].ID.String()
	paid := func(refund, reference string) []string {
		return []string{"refund", "paid", refund, "--reference", reference}
	}
	expectOutput(t, failure.Done, []string{"refund", "unpaid"}, refund, "53.00 EUR", "given_up", "gala", "too old")
	expectOutput(t, failure.Done, []string{"refund", "unpaid", "--json"}, `"due_minor"`, "5300")
	expectOutput(t, failure.Misused, paid("re_1", "T1"), "no refund", "stockd refund unpaid")
	expectOutput(t, failure.Misused, paid("ref_"+id, "T1"), "no refund")
	expectOutput(t, failure.Misused, paid(refund, " "), "1 to 200")
	if _, err := db.PaymentTake(t.Context(), []ledger.PaymentFact{{Provider: "sandbox", ID: "re_1:refund_sent",
		Ref: "sbx_1", Kind: "refund_sent", Amount: 300, Currency: "EUR", At: time.Now()}}, time.Now()); err != nil {
		t.Fatal(err)
	}
	assign := []string{"refund", "assign", "re_1", "--unpaid"}
	expectOutput(t, failure.Misused, append(assign, "x"), "takes an id")
	expectOutput(t, failure.Misused, append(assign, refund, "--seat", "A-1"), "excludes --seat")
	expectOutput(t, failure.Done, append(assign, refund), "3.00 EUR", "counts towards "+refund)
	expectOutput(t, failure.Done, paid(refund, "T1"), "recorded: 50.00 EUR")
	expectOutput(t, failure.Done, paid(refund, "T1"), "recorded before")
	expectOutput(t, failure.Failed, paid(refund, "T2"), "another reference")
	expectOutput(t, failure.Done, []string{"refund", "unpaid"}, "none")
}
