package ledger_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/stockd/order/steps"
)

// owedRefund is the refund of an order of 106.00.
type owedRefund struct {
	*trade
	id, orderID uuid.UUID
	ref         string
}

func newOwedRefund(t *testing.T) *owedRefund {
	t.Helper()
	r := &owedRefund{trade: newTrade(t, database(t).DSN, 20*24*time.Hour)}
	r.orderID, r.ref = r.sale(2, 0)
	r.id = r.decideRefund(r.orderID)
	return r
}

func (r *owedRefund) reject() {
	r.t.Helper()
	if err := r.db.RefundReject(r.t.Context(), r.id, r.id, "too old", r.now); err != nil {
		r.t.Fatal(err)
	}
}

// pay records a payment, and checks that the result contains want: "recorded", "again" or the text of an error.
func (r *owedRefund) pay(reference, want string) {
	r.t.Helper()
	again, err := r.db.RecordRefundPayment(r.t.Context(),
		ledger.RefundPayment{Refund: r.id, Reference: reference, Actor: "ada"}, r.now)
	got := map[bool]string{false: "recorded", true: "again"}[again]
	if err != nil {
		got = "error: " + err.Error()
	}
	if !strings.Contains(got, want) || err != nil && (want == "recorded" || want == "again") {
		r.t.Errorf("the payment %q gives %q, want %q", reference, got, want)
	}
}

func (r *owedRefund) notify(id, kind string, want int16) {
	r.t.Helper()
	r.notifyOf(r.id, 10600, id, kind, want)
}

// notifyOf applies an event of a refund. uuid.Nil is a refund that was made at the provider.
func (r *owedRefund) notifyOf(refund uuid.UUID, amount int64, id, kind string, want int16) {
	r.t.Helper()
	f := ledger.PaymentFact{Provider: bank, ID: id + ":" + kind, Ref: r.ref, Kind: kind, Refund: refund, Amount: amount,
		Currency: "EUR", At: r.now}
	if v, err := r.db.PaymentTake(r.t.Context(), []ledger.PaymentFact{f}, r.now); err != nil || v[0].Code != want {
		r.t.Fatalf("%s gives %+v, %v; want the code %d", kind, v, err, want)
	}
}

// wantSettled checks that the order is refunded, that no retry calls the provider, and that all figures agree.
func (r *owedRefund) wantSettled(balances string) {
	r.t.Helper()
	if _, err := r.db.OutboxRetry(r.t.Context(), r.now, 0); err != nil {
		r.t.Fatal(err)
	}
	if n := r.queryInt(`SELECT count(*) FROM ledger.outbox WHERE topic = 'refund' AND done_at IS NULL`); n != 0 {
		r.t.Error("the provider is called again")
	}
	if state := r.queryInt(`SELECT state FROM ledger.orders`); state != int(steps.Refunded) {
		r.t.Errorf("the order has the state %d", state)
	}
	r.wantBalances(balances)
	r.wantSales(0)
}

func TestRejectedRefundIsPaidOnce(t *testing.T) {
	t.Parallel()
	r := newOwedRefund(t)
	r.pay("T1", "may still send it")
	r.reject()
	r.wantBreaks()
	for _, reference := range []string{" ", "a\nb", "\xff", strings.Repeat("x", 201)} {
		r.pay(reference, ledger.ErrRefundReference.Error())
	}
	r.pay("T1", "recorded")
	r.pay(" T1 ", "again")
	r.pay("T2", "another reference")
	r.notify("re_1", "refund_failed", steps.FactNothing)
	r.importLines(plain, r.lines)
	r.wantSettled("1000=-10600 1100=10600")
	if n := r.queryInt(`SELECT count(*) FROM ledger.audit_log WHERE action = 'refund.paid' AND actor = 'ada'
		AND detail ->> 'detail' LIKE '%: T1' AND event = $1`, r.event); n != 1 {
		t.Errorf("%d audit entries, want 1", n)
	}
	_, err := r.db.RecordRefundPayment(t.Context(), ledger.RefundPayment{Refund: uuid.New(), Reference: "T1"}, r.now)
	if !errors.Is(err, ledger.ErrNotFound) {
		t.Errorf("an unknown refund gives %v", err)
	}
}

func TestRejectedRefundThatTheProviderSendsIsNotPayable(t *testing.T) {
	t.Parallel()
	r := newOwedRefund(t)
	r.reject()
	r.notify("re_1", "refund_sent", steps.FactRefundSent)
	r.pay("T1", "the provider has sent it")
	r.wantSettled("")
}

func TestSecondPaymentByTheProviderStaysInSuspense(t *testing.T) {
	t.Parallel()
	for _, kinds := range [][]string{{"refund_sent"}, {"refunded"}, {"refund_sent", "refunded"}} {
		r := newOwedRefund(t)
		r.reject()
		r.pay("T1", "recorded")
		for _, kind := range kinds {
			r.notify("re_1", kind, steps.FactRefundUnknown)
		}
		r.notify("duplicate", "refund_sent", steps.FactNothing)
		r.settled("refund", r.ref, "EUR", -10600, 0)
		r.importLines(plain, r.lines)
		r.wantBalances("1000=-10600 2900=10600")
		r.wantBreaks("suspense")
	}
}

func TestFailedRefundIsPayableBetweenAttempts(t *testing.T) {
	t.Parallel()
	r := newOwedRefund(t)
	r.notify("re_1", "refund_sent", steps.FactRefundSent)
	r.notify("re_1", "refund_failed", steps.FactRefundFailed)
	r.reject() // a late response to the first attempt
	r.exec(`UPDATE ledger.outbox SET attempts = 1`)
	r.pay("T1", "may still send it")
	r.exec(`UPDATE ledger.outbox SET attempts = 0`)
	r.pay("T1", "recorded")
	r.notify("late", "refund_sent", steps.FactNothing)
	r.notify("late", "refund_failed", steps.FactNothing)
	r.wantSettled("1000=-10600 1100=10600")
}

func TestDisputeAndRejectedRefundPayTheBuyerOnce(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		amount           int64
		rejectFirst      bool
		result, balances string
	}{
		"lost after the rejection":  {10600, true, "recovered the money", ""},
		"lost before the rejection": {10600, false, "recovered the money", ""},
		"partial":                   {600, true, "recorded", "1000=-10000 1100=10000"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newOwedRefund(t)
			r.disputeEvent(r.ref, "a", "opened", c.amount, 1)
			if c.rejectFirst {
				r.reject()
				r.pay("T1", "open dispute")
			}
			r.disputeEvent(r.ref, "a", "lost", c.amount, 2)
			if !c.rejectFirst {
				r.reject()
			}
			if owed := r.queryInt(`SELECT count(*) FROM ledger.v_refunds_unpaid`) > 0; owed != (c.amount < 10600) {
				t.Errorf("the refund is owed: %v", owed)
			}
			r.pay("T1", c.result)
			r.wantSettled(c.balances)
		})
	}
}

func TestWonDisputeRetriesRejectedRefund(t *testing.T) {
	t.Parallel()
	r := newOwedRefund(t)
	r.disputeEvent(r.ref, "a", "opened", 10600, 1)
	r.reject()
	r.disputeEvent(r.ref, "a", "won", 10600, 2)
	if calls, err := r.db.OutboxCount(t.Context()); err != nil || calls.Dead != 0 {
		t.Errorf("the calls are %+v, %v", calls, err)
	}
}

func TestLostDisputeEndsTheRetriesOfAFailedRefund(t *testing.T) {
	t.Parallel()
	for _, failsFirst := range []bool{true, false} {
		r := newOwedRefund(t)
		r.notify("re_1", "refund_sent", steps.FactRefundSent)
		if failsFirst {
			r.notify("re_1", "refund_failed", steps.FactRefundFailed)
		}
		r.disputeEvent(r.ref, "a", "lost", 10600, 1)
		if !failsFirst {
			r.notify("re_1", "refund_failed", steps.FactRefundFailed)
		}
		r.wantSettled("")
	}
}

// Only a refund that includes one made at the provider has a posting that a late failure could reverse.
func TestLateFailureDoesNotReopenAPaidRefund(t *testing.T) {
	t.Parallel()
	r := &owedRefund{trade: newTrade(t, database(t).DSN, 0)}
	r.orderID, r.ref = r.sale(2, 0)
	r.notifyOf(uuid.Nil, 600, "re_0", "refund_sent", steps.FactRefundUnknown)
	r.id = r.decideRefund(r.orderID)
	r.notifyOf(r.id, 10000, "re_1", "refund_failed", steps.FactRefundFailed)
	r.pay("T1", "recorded")
	r.notifyOf(r.id, 10000, "late", "refund_failed", steps.FactNothing)
	r.wantSettled("1000=-10000 1100=10000")
}

func TestRefundAtTheProviderCountsTowardsARejectedOne(t *testing.T) {
	t.Parallel()
	for amount, c := range map[int64]struct{ result, balances string }{
		10600: {"the provider has sent it", ""},
		600:   {"recorded", "1000=-10000 1100=10000"},
	} {
		r := newOwedRefund(t)
		assign := func(unpaid uuid.UUID) error {
			_, err := finance.New(r.db).AssignRefund(t.Context(), finance.Assignment{Refund: "re_1", Unpaid: unpaid}, r.now)
			return err
		}
		r.notifyOf(uuid.Nil, amount, "re_1", "refund_sent", steps.FactRefundUnknown)
		for _, unpaid := range []uuid.UUID{r.id, uuid.New()} { // in flight, and unknown
			if err := assign(unpaid); !errors.Is(err, finance.ErrRefundAssign) {
				t.Errorf("the assignment to %s gives %v", unpaid, err)
			}
		}
		r.reject()
		r.pay("T1", "--unpaid")
		if err := assign(r.id); err != nil {
			t.Fatal(err)
		}
		if err := assign(r.id); !errors.Is(err, finance.ErrRefundAssign) {
			t.Errorf("the second assignment gives %v", err)
		}
		if n := r.queryInt(`SELECT coalesce(sum((payload ->> 'amount')::int), 0) FROM ledger.outbox
			WHERE topic = 'refund' AND done_at IS NULL`); int64(n) != 10600-amount {
			t.Errorf("after %d at the provider, a retry would send %d", amount, n)
		}
		r.pay("T1", c.result)
		r.wantSettled(c.balances)
	}
}

func TestRefundAtTheProviderMustFitTheRejectedOne(t *testing.T) {
	t.Parallel()
	r := &owedRefund{trade: newTrade(t, database(t).DSN, 0)}
	r.orderID, r.ref = r.sale(2, 0)
	r.id = r.decideRefund(r.orderID, seatID(0))
	r.reject()
	r.notifyOf(uuid.Nil, 5301, "re_1", "refund_sent", steps.FactRefundUnknown)
	_, err := finance.New(r.db).AssignRefund(t.Context(), finance.Assignment{Refund: "re_1", Unpaid: r.id}, r.now)
	if !errors.Is(err, finance.ErrRefundAssign) || !strings.Contains(err.Error(), "exceeds") {
		t.Errorf("the assignment gives %v", err)
	}
}
