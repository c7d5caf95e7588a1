package order_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
)

// The provider does not record seats, so any unmatched payment could belong to the adopted ticket.
func TestUnmatchedPaymentWithoutSeatsWaitsForOperator(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	w := newWorld(t)
	w.service.Stop() // only Tidy does the work
	o := w.openOrder(1, time.Minute)
	event, err := w.ledger.EventForTickets(ctx, o.Event)
	if err != nil {
		t.Fatal(err)
	}
	w.execSQL(`INSERT INTO ledger.loss_reports(generation, node)
		SELECT DISTINCT i.generation, s.node FROM ledger.identity i, ledger.sess s`)
	if _, err := w.ledger.RestoredLost(ctx, "ops", "a test", 0); err != nil {
		t.Fatal(err)
	}
	adopter := &ledger.Adopter{DB: w.ledger, Who: "ops"}
	if _, err := adopter.Ticket(ctx, ledger.LostTicket{Event: event.Uid,
		NewTicket: ledger.NewTicket{ID: uuid.New(), Seat: o.Lines[0].Seat, Code: "presented"}}); err != nil {
		t.Fatal(err)
	}
	if err := adopter.Finish(ctx); err != nil {
		t.Fatal(err)
	}
	for ref, p := range map[string]struct {
		amount int64
		at     time.Time
	}{"lost": {700, w.now()}, "unrelated": {50, w.now().AddDate(0, 0, 4)}} {
		w.card.setState(ref, order.PaymentCaptured, p.amount)
		w.applyEvent(ledger.PaymentFact{Provider: cardName, ID: ref, Ref: ref, Kind: order.PaymentCaptured, Amount: p.amount,
			Currency: "EUR", At: p.at})
	}
	if _, err := w.ledger.ResumeRefunds(ctx, "ops"); err != nil {
		t.Fatal(err)
	}
	w.advanceClock(time.Minute)
	_ = w.service.Tidy(ctx) // it returns the reason for the postponement
	if got := w.card.refunded(); got != 50 {
		t.Fatalf("refunded %d, want only the unrelated payment of 50", got)
	}
	waiting, err := w.ledger.OrphansWaiting(ctx)
	if err != nil || len(waiting) != 1 || !strings.Contains(waiting[0].Reason, "stockd recovery refund lost") {
		t.Fatalf("waiting: %+v, %v", waiting, err)
	}
	if err := w.ledger.ApproveRefunds(ctx, "ops", []string{"lost"}); err != nil {
		t.Fatal(err)
	}
	_ = w.service.Tidy(ctx) // the node may still be reloading its stock
	if got := w.card.refunded(); got != 750 {
		t.Errorf("refunded %d after the approval, want 750", got)
	}
}
