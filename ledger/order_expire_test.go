package ledger_test

import (
	"testing"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order/steps"
)

// An order's expiry and the job that voids its payment must commit together. Otherwise a crash between them leaves the
// payment authorised.
func TestOrderExpiresWithTheVoidOfItsPayment(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	_, id := b.pinnedHold(seatID(0))
	b.orderTo(id, "pay_fail", 1, 1)
	b.orderTo(id, "pay_start", 2, 2)
	payments := map[int32]uuid.UUID{}
	for attempt := int32(1); attempt <= 2; attempt++ {
		p := ledger.Payment{ID: uuid.New(), OrderID: id, Attempt: attempt, Provider: "sandbox", ProviderRef: uuid.NewString(),
			PayUrl: "/", Amount: 5300, Currency: "EUR"}
		if err := b.db.PaymentInsert(t.Context(), p); err != nil {
			t.Fatal(err)
		}
		payments[attempt] = p.ID
	}
	expire := func(attempt int32, want bool) {
		t.Helper()
		if moved, err := b.db.OrderExpire(t.Context(), id, steps.Paying, attempt, "not paid in time",
			b.now); err != nil || moved != want {
			t.Errorf("OrderExpire of attempt %d: %v, %v; want %v", attempt, moved, err, want)
		}
	}
	expire(1, false) // a later attempt is in progress
	expire(2, true)
	expire(2, false)
	for attempt, want := range map[int32]int{1: 0, 2: 1} {
		if got := b.queryInt("SELECT count(*) FROM ledger.outbox WHERE topic = 'void' AND dedup = 'void:' || $1",
			payments[attempt].String()); got != want {
			t.Errorf("%d calls void the payment of attempt %d, want %d", got, attempt, want)
		}
	}
}
