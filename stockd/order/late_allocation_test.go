package order_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/owner"
	"ticketrush/stockd/stock"
)

// allocateAllSeats moves all public seats to an allocation.
func (w *world) allocateAllSeats() {
	w.t.Helper()
	ctx, id := w.t.Context(), uuid.New()
	all := owner.MoveStep{Segment: 1, Allot: stock.Allot{To: 1, Seats: bytes.Repeat([]byte{0xff}, 64)}}
	if err := errors.Join(w.node.SetAllocation(ctx, w.event.Number, "members", "code"),
		w.node.Ledger().MoveInsert(ctx, ledger.Move{ID: id, State: ledger.MoveRunning, Request: []byte("{}"),
			DueAt: time.Now()}, owner.Move{Event: w.event.Number, Steps: []owner.MoveStep{all}}),
		w.node.RunMove(ctx, id)); err != nil {
		w.t.Fatal(err)
	}
}

// A member who pays late gets seats from the members' allocation again. Other late payers do not get seats that have
// since moved to an allocation.
func TestPaidLateInAnAllocation(t *testing.T) {
	t.Parallel()
	w := newWorldOf(t, 1)
	public, first := w.expiredOrder(1)
	w.allocateAllSeats()
	w.payLate(public, first, order.PaymentAuthorized)
	w.runUntilState(public, order.Refunded)

	w = newWorldOf(t, 1)
	w.allocateAllSeats()
	member, second := w.expiredOrder(1)
	w.payLate(member, second, order.PaymentAuthorized)
	w.runUntilState(member, order.Issued)
}
