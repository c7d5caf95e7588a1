package ledger_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/stockd/stock"
)

func (b *bench) setEventState(state string) {
	b.t.Helper()
	b.exec(`UPDATE ledger.events SET state = $1`, state)
}

func TestRecoveryPauseStopsNewSales(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	heldHold, heldOrder := b.checkout(seatID(1))
	paidHold, paidOrder := b.awaitPayment(seatID(2))
	b.report(paidOrder.String(), "authorized")
	b.recoverLoss()

	_, hold := b.hold(seatID(0))
	leg := b.op(stock.KindLeg, uuid.New(), available, held, seatID(3))
	leg.Leg = true
	firstPin := b.orderOp(pin, heldHold, heldOrder, held, paying, seatID(1))
	b.want(b.flush(keyed(hold), leg, firstPin, b.orderOp(sell, paidHold, paidOrder, paying, sold, seatID(2))),
		limitBusy, orderLocked, orderLocked, applied)

	b.setEventState("on_sale")
	b.setEventState("paused") // an ordinary pause
	b.want(b.flush(hold, firstPin), applied, applied)
}

func TestRepeatedRecoveryListsPausedEvents(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	for run := range 2 {
		if r := b.recoverLoss(); !slices.Equal(r.Paused, []string{"concert"}) {
			t.Errorf("run %d lists %v", run+1, r.Paused)
		}
	}
}

func TestLatePaymentWaitsForEndOfRecoveryPause(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	b := newBench(t, database(t).DSN)
	_, orderID := b.awaitPayment(seatID(0))
	b.orderTo(orderID, "deadline", 5, 1)
	b.recoverLoss()
	b.report(orderID.String(), "captured")
	if returned, err := b.db.LateReturn(ctx, orderID, 2, "no seats", time.Now()); returned || err != nil {
		t.Fatalf("the payment was returned: %v", err)
	}
	b.exec(`UPDATE ledger.late_payments SET until = now() - interval '1 hour'`)
	for want := range 2 {
		if ids, err := b.db.LateOpen(ctx, time.Now(), 10); err != nil || len(ids) != want {
			t.Errorf("the nodes find %d late payments, want %d: %v", len(ids), want, err)
		}
		b.setEventState("on_sale")
	}
	b.wantCount(1, `ledger.late_payments WHERE state = 'looking' AND until > now()`)
	if returned, err := b.db.LateReturn(ctx, orderID, 2, "no seats", time.Now()); !returned || err != nil {
		t.Errorf("the payment was not returned after the pause: %v", err)
	}
}

func TestAdoptionEndsLatePaymentOnItsSeat(t *testing.T) {
	t.Parallel()
	b := newBench(t, database(t).DSN)
	_, orderID := b.awaitPayment(seatID(0))
	b.orderTo(orderID, "deadline", 5, 1)
	b.recoverLoss()
	b.report(orderID.String(), "captured")
	b.adopted(b.adopter().Payment(t.Context(), b.lostSale(uuid.New(), seatID(0))))
	b.wantCount(1, `ledger.late_payments WHERE state = 'returned'`)
}
