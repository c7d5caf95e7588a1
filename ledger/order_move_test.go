package ledger_test

import (
	"testing"
	"time"

	"ticketrush/stockd/order/steps"
)

// A worker polls the provider about an overdue attempt, which fails while the buyer starts another. The worker must not
// expire the order or reset its attempt, or the new attempt's pins could never be released.
func TestOrderMoveRejectsStaleAttempt(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	holdID, h := b.hold(seatID(0))
	b.want(b.flush(h), applied)
	id := uuidOf("order")
	b.want(b.flush(b.openOrderOp(holdID, id, seatID(0))), applied)
	begin := func(want int32) {
		t.Helper()
		if n, err := b.db.PaymentBegin(t.Context(), id, 3, b.now.Add(time.Minute), b.now); err != nil || n != want {
			t.Fatalf("attempt %d began, %v; want %d", n, err, want)
		}
	}
	move := func(to steps.State, event string, attempt int32) bool {
		t.Helper()
		moved, err := b.db.OrderMove(t.Context(), id, steps.Paying, to, event, attempt, "", b.now)
		if err != nil {
			t.Fatal(err)
		}
		return moved
	}
	begin(1)
	if !move(steps.PendingPayment, "pay_fail", 1) {
		t.Fatal("the first attempt could not fail")
	}
	begin(2)
	if move(steps.Expired, "deadline", 1) {
		t.Error("an order was expired for an attempt that is over, while the next is being paid")
	}
	if moved, err := b.db.OrderStuck(t.Context(), id, 1, "", b.now, b.now); err != nil || moved {
		t.Errorf("the order was marked stuck for a superseded attempt: %v, %v", moved, err)
	}
	o, err := b.db.OrderGet(t.Context(), id)
	if err != nil || o.State != steps.Paying || o.Attempt != 2 {
		t.Errorf("the order is in state %d, attempt %d, %v", o.State, o.Attempt, err)
	}
	if !move(steps.Expired, "deadline", 2) {
		t.Error("the second attempt could not expire")
	}
}
