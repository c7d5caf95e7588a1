package order_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/ledger/finance"
	"ticketrush/ledger/money"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment/stripe"
	"ticketrush/stockd/stock"
)

// applyExternalRefund applies the event for a refund that was made directly at the card provider under the given
// reference.
func (w *world) applyExternalRefund(name, kind string, p ledger.Payment, amount int64) ledger.FactVerdict {
	w.t.Helper()
	f := paymentEvent(name+":"+kind, kind, p)
	f.Amount = amount
	return w.applyEvent(f)
}

// unassignedRefunds returns the external refunds that no operator has assigned yet.
func (w *world) unassignedRefunds(accounts *finance.Service) []finance.RefundElsewhere {
	w.t.Helper()
	list, err := accounts.RefundsElsewhere(w.t.Context())
	if err != nil {
		w.t.Fatal(err)
	}
	return list
}

// An external refund of one of two tickets stays in suspense until it is assigned. The accounts then match those of a
// normal refund.
func TestExternalRefundAssignedToTicket(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	accounts := finance.New(w.ledger)
	o, p := w.issuedOrder(2)
	if v := w.applyExternalRefund("re_1", order.RefundSent, p, p.Amount/2); v.Code != steps.FactRefundUnknown {
		t.Fatalf("got %+v, want FactRefundUnknown", v)
	}
	if !w.hasDiscrepancy("suspense") {
		t.Error("the unassigned refund is not reported")
	}
	list := w.unassignedRefunds(accounts)
	if len(list) != 1 || list[0].Refund != "re_1" || list[0].Order != "ord_"+o.ID.String() || len(list[0].Seats) != 2 {
		t.Fatalf("%+v", list)
	}
	seat := list[0].Seats[1].Seat
	for name, a := range map[string]finance.Assignment{
		"no such refund": {Refund: "re_2", Reason: "x"}, "no such seat": {Refund: "re_1", Seats: []string{"Z-1-1"}},
		"a seat twice":    {Refund: "re_1", Seats: []string{seat, seat}},
		"amount mismatch": {Refund: "re_1", Seats: []string{seat, list[0].Seats[0].Seat}},
	} {
		if _, err := accounts.AssignRefund(t.Context(), a, w.now()); !errors.Is(err, finance.ErrRefundAssign) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := accounts.AssignRefund(t.Context(), finance.Assignment{Refund: "re_1", Seats: []string{seat},
		Reason: "ill",
		By:     "finance"}, w.now()); err != nil {
		t.Fatal(err)
	}
	if n := w.countValid(o); n != 1 {
		t.Errorf("%d tickets are valid, want 1", n)
	}
	w.runUntilState(o, order.Issued)
	w.until("the seat is free", func() bool { return w.countSeats(stock.Sold) == 1 })
	w.tidy(w.service)
	w.mustReconcile()
	if w.card.refunded() != 0 {
		t.Errorf("refunded %d a second time, want 0", w.card.refunded())
	}
	if len(w.unassignedRefunds(accounts)) != 0 {
		t.Error("the refund is still unassigned")
	}
	if v := w.applyExternalRefund("re_1", order.RefundFailed, p, p.Amount/2); v.Code != steps.FactRefundFailed {
		t.Errorf("later failure of the refund: got %+v, want FactRefundFailed", v)
	}
	w.advanceClock(time.Hour)
	w.until("the refund is resent", func() bool { w.tidy(w.service); return w.card.refunded() == p.Amount/2 })
	w.mustReconcile()
}

// A goodwill refund voids no ticket and is charged to the operator. If it later fails, its postings are reversed.
func TestExternalRefundAssignedAsGoodwill(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	accounts := finance.New(w.ledger)
	o, p := w.issuedOrder(1)
	before := w.balances()
	w.applyExternalRefund("re_1", order.RefundSent, p, 1000)
	if _, err := accounts.AssignRefund(t.Context(), finance.Assignment{Refund: "re_1", Reason: "goodwill", By: "finance"},
		w.now()); err != nil {
		t.Fatal(err)
	}
	w.mustReconcile()
	if n := w.count("SELECT sum(amount) FROM ledger.transfers WHERE debit = '5300' AND credit = '2900'"); n != 1000 ||
		w.countValid(o) != 1 {
		t.Errorf("%d is charged to the operator, %d tickets are valid", n, w.countValid(o))
	}
	if _, err := accounts.AssignRefund(t.Context(), finance.Assignment{Refund: "re_1", Reason: "again", By: "finance"},
		w.now()); !errors.Is(err, finance.ErrRefundAssign) {
		t.Errorf("assigned twice: %v", err)
	}
	w.applyExternalRefund("re_1", order.RefundFailed, p, 1000)
	w.mustReconcile()
	if after := w.balances(); after != before {
		t.Errorf("balances = %s, want %s", after, before)
	}
}

// An external refund that appears only in the provider's settlement can be assigned. A later webhook for it changes
// nothing.
func TestExternalRefundKnownOnlyFromSettlement(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	accounts := finance.New(w.ledger)
	o, p := w.issuedOrder(2)
	file := fmt.Sprintf("balance_transaction_id,created_utc,currency,gross,fee,net,reporting_category,source_id,"+
		"payment_intent_id\n"+
		"t1,2026-06-01 10:00:00,eur,%[1]s,0,%[1]s,charge,ch_1,%[3]s\nt2,2026-06-02 "+
		"10:00:00,eur,-%[2]s,0,-%[2]s,refund,re_1,%[3]s\n",
		money.Format(p.Amount, "EUR"), money.Format(p.Amount/2, "EUR"), p.ProviderRef)
	if _, err := accounts.ImportSettlement(t.Context(), finance.SettlementFile{Name: "june.csv",
		Source: strings.NewReader(file), Provider: p.Provider,
		SettlementOptions: finance.SettlementOptions{Now: time.Now(),
			Formats: new(stripe.Settings).Settlement()}}); err != nil {
		t.Fatal(err)
	}
	if !w.hasDiscrepancy("settlement") {
		t.Error("the missing refund is not reported")
	}
	list := w.unassignedRefunds(accounts)
	if len(list) != 1 || list[0].Refund != "re_1" || list[0].Amount != p.Amount/2 {
		t.Fatalf("%+v", list)
	}
	if _, err := accounts.AssignRefund(t.Context(), finance.Assignment{Refund: "re_1",
		Seats:  []string{list[0].Seats[0].Seat},
		Reason: "ill", By: "finance"}, w.now()); err != nil {
		t.Fatal(err)
	}
	w.runUntilState(o, order.Issued)
	w.until("the seat is free", func() bool { return w.countSeats(stock.Sold) == 1 })
	w.tidy(w.service)
	w.mustReconcile()
	if v := w.applyExternalRefund("re_1", order.RefundSent, p, p.Amount/2); !v.Again || w.countValid(o) != 1 ||
		len(w.unassignedRefunds(accounts)) != 0 {
		t.Errorf("late webhook: got %+v, want a replay without effect", v)
	}
	w.mustReconcile()
}

// The provider reports two partial external refunds and that the payment is fully refunded. In any order, these events
// result in one refund of the whole order.
func TestExternalRefundsOfWholeOrder(t *testing.T) {
	t.Parallel()
	for name, kinds := range map[string][]string{
		"partial refunds first":  {"re_1", "re_2", "all"},
		"full refund in between": {"re_1", "all", "re_2"},
		"full refund first":      {"all", "re_1", "re_2"},
		"goodwill before":        {"re_1", "goodwill", "re_2", "all"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			o, p := w.issuedOrder(2)
			for _, k := range kinds {
				switch k {
				case "all":
					w.applyEvent(paymentEvent("ch_1:refunded", order.PaymentRefunded, p))
				case "goodwill":
					if _, err := finance.New(w.ledger).AssignRefund(t.Context(),
						finance.Assignment{Refund: "re_1", Reason: k, By: "finance"}, w.now()); err != nil {
						t.Fatal(err)
					}
				case "re_1":
					w.applyExternalRefund(k, order.RefundSent, p, 1000)
				default:
					w.applyExternalRefund(k, order.RefundSent, p, p.Amount-1000)
				}
			}
			w.runUntilState(o, order.Refunded)
			w.until("the seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
			w.tidy(w.service)
			w.mustReconcile()
			if left := w.balances(); left != "" || w.card.refunded() != 0 {
				t.Errorf("remaining balances %q and %d refunded, want none", left, w.card.refunded())
			}
		})
	}
}

// If an order is refunded after a partial external refund, only the remainder is sent and the accounts show one refund.
func TestRefundAfterExternalPartialRefund(t *testing.T) {
	t.Parallel()
	for name, reason := range map[string]string{"unassigned": "",
		"assigned as goodwill": "goodwill"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			o, p := w.issuedOrder(2)
			w.applyExternalRefund("re_1", order.RefundSent, p, 1000)
			if reason != "" {
				if _, err := finance.New(w.ledger).AssignRefund(t.Context(),
					finance.Assignment{Refund: "re_1", Reason: reason, By: "finance"}, w.now()); err != nil {
					t.Fatal(err)
				}
			}
			w.refund(refundRequest(o, o.Lines[0].Seat))
			w.runUntilState(o, order.Issued)
			if w.card.refunded() != p.Amount/2 {
				t.Errorf("%d was sent for the first ticket, want %d", w.card.refunded(), p.Amount/2)
			}
			w.refund(refundRequest(o))
			w.runUntilState(o, order.Refunded)
			w.until("the seats are free", func() bool { return w.countSeats(stock.Sold) == 0 })
			w.tidy(w.service)
			w.mustReconcile()
			if left := w.balances(); left != "" || w.card.refunded() != p.Amount-1000 {
				t.Errorf("remaining balances %q; refunded %d of %d", left, w.card.refunded(), p.Amount)
			}
		})
	}
}
