package order_test

import (
	"errors"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

func (w *world) cancelTestEvent() {
	w.t.Helper()
	if _, again, err := w.node.CancelEvent(w.t.Context(), w.event.Number, "the artist is ill", "ops"); err != nil ||
		again {
		w.t.Fatalf("CancelEvent: replay %v, error %v", again, err)
	}
}

func (w *world) massRefund() ledger.MassRefund {
	w.t.Helper()
	m, err := w.node.MassRefund(w.t.Context(), w.event.Number)
	if err != nil {
		w.t.Fatal(err)
	}
	return m
}

// Cancelling an event reverses the payment and releases the seats of every order, whatever its state. The mass refund
// completes only after that.
func TestEventCancellationRefundsAllOrders(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	issued, _ := w.issuedOrder(2)
	part, _ := w.issuedOrder(3)
	w.refund(refundRequest(part, part.Lines[0].Seat))
	paid, pp := w.cardOrder(1)
	w.pay(pp) // paid but not issued
	paying, py := w.cardOrder(1)
	pending := w.openOrder(1, 5*time.Second)
	_, disputed := w.issuedOrder(1)
	if v := w.applyEvent(paymentEvent("dispute", order.DisputeOpened, disputed)); v.Code != steps.FactDisputed {
		t.Fatalf("dispute opened: got %+v, want FactDisputed", v)
	}
	w.cancelTestEvent()
	if _, again, err := w.node.CancelEvent(t.Context(), w.event.Number, "other", "other"); err != nil || !again {
		t.Errorf("second CancelEvent: replay %v, error %v", again, err)
	}
	other := w.newService() // another node, which takes over
	w.tidy(other)
	if n := w.countValid(issued) + w.countValid(part) + w.countValid(paid); n != 0 {
		t.Errorf("%d tickets of a cancelled event are valid", n)
	}
	if _, _, err := w.service.StartPayment(t.Context(), pending.ID, uuid.New(), sandbox.Name, "/"); !errors.Is(err,
		order.ErrEventCancelled) {
		t.Errorf("paying for a cancelled event: got %v, want ErrEventCancelled", err)
	}
	// The provider still authorises the open payment.
	w.card.setState(py.ProviderRef, order.PaymentAuthorized, py.Amount)
	if v := w.applyEvent(paymentEvent("late", order.PaymentAuthorized, py)); v.Code != steps.FactNotPaying {
		t.Errorf("payment after the cancellation: got %+v, want FactNotPaying", v)
	}
	w.runUntilState(issued, order.Refunded)
	w.runUntilState(part, order.Refunded)
	w.runUntilState(paid, order.Refunded)
	m := w.massRefund()
	if o, err := w.ledger.OrderGet(t.Context(), pending.ID); m.Open == 2 && err == nil && o.State == order.Expired {
		m.Open++ // its hold expires in real time, and may have done so already
	}
	if m.FinishedAt.Valid || m.Open != 3 || m.Refunds != 3 || m.Amount != 5*5320 || m.Reason != "the artist is ill" {
		t.Errorf("mass refund with three orders open = %+v", m)
	}
	w.mustReconcile()
	w.setClockAndDrop(3*time.Minute, false)
	w.runUntilState(paying, order.Expired)
	w.runUntilState(pending, order.Expired)
	if v := w.applyEvent(paymentEvent("dispute won", order.DisputeWon, disputed)); v.Code != steps.FactDisputeWon {
		t.Errorf("dispute closed: unexpected verdict %+v", v)
	}
	w.until("all orders are refunded", func() bool {
		w.tidy(other)
		return w.massRefund().FinishedAt.Valid
	})
	w.until("every seat is free", func() bool {
		_ = w.service.Tidy(t.Context())
		return w.countSeats(stock.Sold)+w.countSeats(stock.Paying)+w.countSeats(stock.Held) == 0
	})
	if m := w.massRefund(); m.Open != 0 || m.Refunds != 4 || m.Sent != 4 ||
		m.AmountSent != m.Amount || m.Amount != 6*5320 {
		t.Errorf("completed mass refund = %+v", m)
	}
	if got := w.balances(); got != "" {
		t.Errorf("remaining balances: %s", got)
	}
	w.mustReconcile()
}

// An interrupted mass refund resumes where it stopped and refunds no order twice.
func TestMassRefundResumes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var sum int64
	for range 5 {
		_, p := w.issuedOrder(1)
		sum += p.Amount
	}
	w.cancelTestEvent()
	mass, after := w.massRefund().ID, uuid.Nil
	for n := int64(2); n <= 4; n += 2 {
		var err error
		if after, err = w.ledger.MassRefundStep(t.Context(), mass, after, 2, w.now()); err != nil || after == uuid.Nil ||
			w.massRefund().Refunds != n {
			t.Fatalf("step to %d: stopped at %s, %v, %+v", n, after, err, w.massRefund())
		}
	}
	w.until("all orders are refunded", func() bool {
		_ = w.newService().Tidy(t.Context())
		return w.massRefund().FinishedAt.Valid
	})
	if m := w.massRefund(); m.Refunds != 5 || m.AmountSent != sum || w.card.refunded() != sum {
		t.Errorf("refunded %d, want %d: %+v", w.card.refunded(), sum, m)
	}
	w.mustReconcile()
}

// After an event, its revenue is credited to the organiser exactly once, and payouts cannot exceed it. A later refund
// is charged to the organiser.
func TestRevenueRecognitionAndPayout(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, _ := w.issuedOrder(2)
	l, ctx := w.ledger, t.Context()
	if _, err := l.SQL().ExecContext(ctx, `UPDATE ledger.events SET organiser = 'jazz-club'`); err != nil {
		t.Fatal(err)
	}
	event := w.event.Number
	recognise := func(want error, posted bool) {
		t.Helper()
		if got, err := l.EventRecognise(ctx, event, w.now()); !errors.Is(err, want) || got != posted {
			t.Errorf("recognised %v, %v; want %v, %v", got, err, posted, want)
		}
	}
	recognise(ledger.ErrEventNotBegun, false)
	w.setClockAndDrop(25*time.Hour, false)
	recognise(ledger.ErrEventOnSale, false)
	if _, err := l.SQL().ExecContext(ctx, `UPDATE ledger.events SET state = 'closed'`); err != nil {
		t.Fatal(err)
	}
	payout := func(amount int64, ref string, want error, again bool) {
		t.Helper()
		p := ledger.Payout{Organiser: "jazz-club", Currency: "EUR", Amount: amount, Reference: ref, Actor: "fin"}
		if got, err := l.PayoutRecord(ctx, p, w.now()); !errors.Is(err, want) || got != again {
			t.Errorf("payout of %d: got %v, %v, want %v, %v", amount, got, err, again, want)
		}
	}
	payout(1, "early", ledger.ErrPayoutTooMuch, false)
	recognise(nil, true)
	recognise(nil, false)
	if got, want := w.balances(),
		"1100:card EUR 10640, 2200:jazz-club EUR -10000, 2300 EUR -40, 4100 EUR -600"; got != want {
		t.Errorf("the balances are %s, want %s", got, want)
	}
	payout(10001, "a", ledger.ErrPayoutTooMuch, false)
	payout(7000, "a", nil, false)
	payout(7000, "a", nil, true)
	payout(7001, "a", ledger.ErrPayoutReused, false)
	payout(3001, "b", ledger.ErrPayoutTooMuch, false)
	w.refund(refundRequest(o, o.Lines[0].Seat))
	w.runUntilState(o, order.Issued)
	if got, want := w.balances(), "1000 EUR -7000, 1100:card EUR 5320, 2200:jazz-club EUR 2000, 2300 EUR -20, 4100 EUR "+
		"-300"; got != want {
		t.Errorf("the balances are %s, want %s", got, want)
	}
	if all, err := l.Organisers(ctx); err != nil || len(all) != 1 ||
		all[0] != (ledger.Organiser{Organiser: "jazz-club", Currency: "EUR", Recognised: 10000, Refunded: 5000,
			PaidOut: 7000, Owed: -2000}) {
		t.Errorf("%+v, %v", all, err)
	}
	if _, _, err := w.node.CancelEvent(ctx, w.event.Number, "late", "ops"); !errors.Is(err, ledger.ErrEventHeld) {
		t.Errorf("cancelling a past event: got %v, want ErrEventHeld", err)
	}
	w.mustReconcile()
}
