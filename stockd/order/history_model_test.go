package order_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// trackedOrder is an order in a history, together with its model.
type trackedOrder struct {
	ledger.Order
	model
	event    *trackedEvent
	free     bool // the total is zero
	payments []ledger.Payment
}

// price returns the price of each of the order's lines.
func (c *trackedOrder) price() int64 {
	if c.free {
		return 0
	}
	return testPrice
}

// model is the expected state of an order, tracked independently of the ledger.
type model struct {
	refunded        int                   // refunded lines
	chargedBack     int                   // lines that were charged back
	lost            int64                 // total amount charged back
	lastLost        int64                 // the amount of the latest dispute, if it is lost
	disputed        bool                  // a dispute is open
	issued          bool                  // the order has been issued at some point
	transferred     map[stock.SeatID]bool // seats whose tickets were transferred
	abandoned       bool                  // the buyer has abandoned a payment
	skippedTransfer bool                  // a refund has skipped a transferred ticket
}

// left returns the number of lines that were neither refunded nor charged back.
func (c *trackedOrder) left() int { return len(c.Lines) - c.refunded - c.chargedBack }

// start begins a payment, at either provider.
func (h *history) start(c *trackedOrder) {
	provider := rapid.SampledFrom([]string{sandbox.Name, cardName}).Draw(h.rt, "provider")
	before := h.state(c.ID)
	p, _, err := h.service.StartPayment(h.t.Context(), c.ID, uuid.New(), provider, "/")
	if err != nil {
		return
	}
	if before != order.PendingPayment && before != order.Paying {
		h.rt.Fatalf("a payment was begun for an order that was %s", before)
	}
	if !c.free && !slices.ContainsFunc(c.payments, func(q ledger.Payment) bool { return q.ID == p.ID }) {
		c.payments = append(c.payments, p)
	}
}

// changeAtProvider makes a random legal state change to a payment at its provider.
func (h *history) changeAtProvider(c *trackedOrder) {
	p := rapid.SampledFrom(c.payments).Draw(h.rt, "payment")
	to := rapid.SampledFrom([]string{order.PaymentAuthorized, order.PaymentFailed}).Draw(h.rt, "to")
	if p.Provider == sandbox.Name {
		if _, err := h.ledger.SandboxMove(h.t.Context(), to, []string{p.ProviderRef},
			[]string{order.PaymentCreated}); err != nil {
			h.rt.Fatal(err)
		}
		return
	}
	if h.card.stateOf(p.ProviderRef) == order.PaymentCreated {
		h.card.setState(p.ProviderRef, to, p.Amount)
	}
}

// deliverEvent delivers a current or outdated payment event, which may be a duplicate.
func (h *history) deliverEvent(c *trackedOrder) {
	p := rapid.SampledFrom(c.payments).Draw(h.rt, "payment")
	state := h.providerState(p)
	if state != order.PaymentAuthorized && state != order.PaymentFailed {
		return
	}
	for range rapid.IntRange(1, 2).Draw(h.rt, "times") {
		if v := h.applyEvent(paymentEvent(p.ProviderRef+state, state, p)); v.Order != c.ID {
			h.rt.Fatalf("the verdict %+v is not for the payment's order", v)
		}
	}
	if rapid.Bool().Draw(h.rt, "another message") {
		h.seq++
		h.applyEvent(paymentEvent(fmt.Sprintf("%s %d", p.ProviderRef, h.seq), state, p))
	}
}

// completePayment completes a payment at the provider and delivers its event.
func (h *history) completePayment(c *trackedOrder) {
	p := c.payments[len(c.payments)-1]
	if p.Provider == sandbox.Name {
		h.submitPayPage(p, "success")
	} else if h.card.stateOf(p.ProviderRef) == order.PaymentCreated {
		h.card.setState(p.ProviderRef, order.PaymentAuthorized, p.Amount)
		h.applyEvent(paymentEvent("paid"+p.ProviderRef, order.PaymentAuthorized, p))
	}
}

func (h *history) providerState(p ledger.Payment) string {
	if p.Provider == cardName {
		return h.card.stateOf(p.ProviderRef)
	}
	return h.sandboxState(p)
}

// leave abandons the payment. It checks that a paid order stays paid and that a cancelled one can no longer be paid.
func (h *history) leave(c *trackedOrder) {
	before := h.state(c.ID)
	o, err := h.service.Leave(h.t.Context(), c.ID, request())
	if err != nil {
		return
	}
	state := o.State
	if before == order.Paying && state == order.Cancelled {
		c.abandoned = true
		for _, p := range c.payments {
			if s := h.providerState(p); p.Attempt == o.Attempt && s == order.PaymentCreated {
				h.rt.Fatalf("the order is cancelled, but its payment is still open at the provider:%s", h)
			}
		}
	}
	// Workers may finish a sale or a refund meanwhile. After a partial refund the order is issued again.
	progressed := before == order.Paid || before == order.Refunding && (state == order.Refunded || state == order.Issued)
	if slices.Contains([]order.State{order.Paid, order.Issued, order.Refunding, order.Refunded, order.Disputed}, before) &&
		state != before && !progressed {
		h.rt.Fatalf("Leave changed the order from %s to %s:%s", before, state, h)
	}
}

// refundOwn requests the buyer's own refund, which must skip transferred tickets.
func (h *history) refundOwn(c *trackedOrder) {
	o, err := h.service.Get(h.t.Context(), c.ID)
	if err != nil {
		h.rt.Fatal(err)
	}
	mine, away := 0, 0
	for _, l := range o.Lines {
		switch {
		case l.Refund != uuid.Nil:
		case c.transferred[l.Seat]:
			away++
		default:
			mine++
		}
	}
	r := refundRequest(c.Order)
	r.Own = true
	_, err = h.service.Refund(h.t.Context(), r)
	if errors.Is(err, order.ErrPassedOn) != (mine == 0 && away > 0) && !c.event.cancelled {
		h.rt.Fatalf("of %d tickets %d were transferred, and Refund returned %v:%s", mine+away, away, err, h)
	}
	if err == nil {
		c.refunded += mine
		c.skippedTransfer = c.skippedTransfer || away > 0
	}
}

// requestRefund refunds some or all of the remaining lines.
func (h *history) requestRefund(c *trackedOrder, part bool) {
	r := refundRequest(c.Order)
	if part {
		o, err := h.service.Get(h.t.Context(), c.ID)
		if err != nil {
			h.rt.Fatal(err)
		}
		for _, l := range o.Lines {
			if l.Refund == uuid.Nil && (len(r.Seats) == 0 || rapid.Bool().Draw(h.rt, "one more")) {
				r.Seats = append(r.Seats, l.Seat)
			}
		}
		if len(r.Seats) == 0 {
			return
		}
	}
	before := h.state(c.ID)
	if _, err := h.service.Refund(h.t.Context(), r); err != nil {
		return
	}
	if before != order.Paid && before != order.Issued && before != order.Refunding {
		h.rt.Fatalf("Refund accepted an order that was %s", before)
	}
	if part {
		c.refunded += len(r.Seats)
	} else {
		c.refunded = len(c.Lines) - c.chargedBack
	}
}

// dispute applies a dispute event to the payment that paid the order. Events may come in any order.
func (h *history) dispute(c *trackedOrder, kind string) {
	o, err := h.service.Get(h.t.Context(), c.ID)
	if err != nil {
		h.rt.Fatal(err)
	}
	i := slices.IndexFunc(o.Payments, func(p ledger.Payment) bool { return p.Placed && p.Captured > 0 })
	if i < 0 {
		return
	}
	live := 0 // a mass refund may have ended lines without the model's knowledge
	for _, l := range o.Lines {
		if l.Refund == uuid.Nil {
			live++
		}
	}
	if !c.event.cancelled && live != c.left() {
		h.rt.Fatalf("the order has %d active lines, which differs from the model:%s", live, h)
	}
	h.seq++
	f := paymentEvent(fmt.Sprint("dispute ", o.Payments[i].ProviderRef, h.seq), kind, o.Payments[i])
	f.At = time.Unix(1_800_000_000+int64(h.seq), 0)
	v := h.applyEvent(f)
	if v.Code == steps.FactDisputeWon && !c.disputed { // without an open dispute, it overturns a lost one
		c.lost -= c.lastLost
	}
	if v.Code != steps.FactNothing {
		c.lastLost = 0
	}
	c.disputed = v.Code == steps.FactDisputed || c.disputed && v.Code == steps.FactNothing
	if v.Code == steps.FactDisputeLost {
		c.lost, c.lastLost = c.lost+f.Amount, f.Amount
		c.chargedBack += live
	}
}

// changeTicket names or transfers one of the order's tickets. Its line must still have exactly one ticket.
func (h *history) changeTicket(c *trackedOrder, named bool) {
	ctx := h.t.Context()
	tickets, err := h.service.Tickets(ctx, c.ID)
	if err != nil {
		h.rt.Fatal(err)
	}
	i := slices.IndexFunc(tickets, func(t ledger.Ticket) bool { return t.VoidedAt.IsZero() })
	if i < 0 {
		return
	}
	h.seq++
	if named {
		_, _, err = h.service.NameTicket(ctx, nameRequest(tickets[i].ID, fmt.Sprint("Ada ", h.seq)))
	} else {
		var offer order.Offer
		if offer, _, err = h.service.OfferTicket(ctx, tickets[i].ID, uuid.New(), h.now().Add(time.Hour)); err == nil {
			if _, _, err = h.service.AcceptOffer(ctx, offer.Code, "b-2", uuid.New()); err == nil {
				if c.transferred == nil {
					c.transferred = map[stock.SeatID]bool{}
				}
				c.transferred[tickets[i].Seat] = true
			}
		}
	}
	var no *order.TicketRefused // the limit is reached, or the event is cancelled
	if err != nil && !errors.As(err, &no) {
		h.rt.Fatal(err)
	}
}

// netCharged returns the net amount that the providers have charged for the order.
func (h *history) netCharged(c *trackedOrder) (sum int64) {
	for _, p := range c.payments {
		if p.Provider == cardName {
			sum += h.card.balance(p.ProviderRef)
			continue
		}
		sum += int64(h.count(`SELECT CASE WHEN state IN ('captured', 'refunded') THEN amount - refunded ELSE 0 END
			FROM ledger.sandbox_payments WHERE ref = $1`, p.ProviderRef))
	}
	return sum
}

// checkInvariants checks every order after a step: valid tickets match its lines, an issued order never loses its
// tickets without cause, and a completed mass refund has left no order open.
func (h *history) checkInvariants() {
	for _, s := range h.events {
		if s.cancelled && !s.refundComplete {
			m, err := h.node.MassRefund(h.t.Context(), s.Number)
			if err != nil {
				h.rt.Fatal(err)
			}
			s.refundComplete = m.FinishedAt.Valid
		}
	}
	for _, c := range h.orders {
		var state order.State
		var tickets int
		if err := h.ledger.SQL().QueryRowContext(h.t.Context(),
			`SELECT o.state, (SELECT count(*) FROM ledger.tickets t WHERE t.order_id = o.id AND t.voided_at IS NULL)
				FROM ledger.orders o WHERE id = $1`, c.ID).
			Scan(&state, &tickets); err != nil {
			h.rt.Fatal(err)
		}
		c.issued = c.issued || state == order.Issued
		switch {
		case c.event.refundComplete && state != order.Expired && state != order.Cancelled && state != order.Refunded:
			h.rt.Fatalf("the mass refund is complete, but an order is %s:%s", state, h)
		case tickets > c.left(), c.issued && !c.event.cancelled && tickets != c.left():
			h.rt.Fatalf("%d tickets are valid for an order that is %s:%s", tickets, state, h)
		case c.issued && state != order.Issued && state != order.Refunding &&
			state != order.Disputed && state != order.Refunded:
			h.rt.Fatalf("an order that was issued is %s:%s", state, h)
		}
	}
}

// checkModel compares the final state with the model and counts the outcomes in seen.
func (h *history) checkModel(seen map[string]int) {
	h.checkInvariants()
	want := maps.Clone(h.startBalances)
	for _, c := range h.orders {
		state := h.state(c.ID)
		h.checkFinalState(c, state)
		live := 0
		if state == order.Issued {
			live = c.left()
		}
		sold := h.count(`SELECT count(*) FROM ledger.seats WHERE order_id = $1 AND state = 3`, c.ID)
		sales := h.count(`SELECT count(*) FROM ledger.sales WHERE order_id = $1 AND ended_seq IS NULL`, c.ID)
		if kept := h.netCharged(c); h.countValid(c.Order) != live || sold != live || sales != live ||
			kept != c.price()*int64(live+c.chargedBack) {
			h.rt.Fatalf("the providers have charged %d for an order that is %s, with %d tickets, %d sold seats and %d sales; "+
				"it has %d lines:%s", kept, state, h.countValid(c.Order), sold, sales, live, h)
		}
		// Only active lines count as revenue. A chargeback is a loss to the extent that it exceeds the lines that it ended.
		earned, reversed := int64(live), c.price()*int64(c.chargedBack)
		if c.free {
			earned = 0
		}
		want[fmt.Sprintf("2400:%d", c.event.Number)] -= earned * testFace
		want[fmt.Sprintf("2410:%d", c.event.Number)] -= earned * testFee
		want["2300"] -= earned * testTax
		want["5200"] += c.lost - reversed
		want["1100"] += int64(testPrice)*earned + reversed - c.lost
		c.count(seen, state)
	}
	if got := h.accounts(); !maps.Equal(got, nonzero(want)) {
		h.rt.Fatalf("the accounts are %v, want %v:%s", got, nonzero(want), h)
	}
	r, err := reconcile.Run(h.t.Context(), h.ledger, reconcile.Options{})
	if err != nil {
		h.rt.Fatal(err)
	}
	for _, check := range r.Checks {
		for _, b := range check.Breaks {
			h.rt.Errorf("reconcile, %s: %s: %s", check.Name, b.Row, b.Text)
		}
	}
	if h.rt.Failed() {
		h.rt.Fatalf("the ledger does not reconcile:%s", h)
	}
}

// checkFinalState fails the test if state is not a valid final state for the order.
func (h *history) checkFinalState(c *trackedOrder, state order.State) {
	right := false
	switch state {
	case order.Issued:
		right = c.left() > 0 && !c.event.cancelled
	case order.Refunded: // fully refunded, event cancelled, or paid late without seats
		right = c.left() == 0 || c.event.cancelled || !c.issued && c.refunded+c.chargedBack == 0
	case order.Expired, order.Cancelled:
		right = !c.issued && c.refunded+c.chargedBack == 0
	}
	if !right {
		h.rt.Fatalf("invalid final order state %s:%s", state, h)
	}
}

// count records the order's outcome in seen.
func (c *trackedOrder) count(seen map[string]int, state order.State) {
	seen[state.String()]++
	if c.free {
		seen["free "+state.String()]++
	}
	if c.abandoned {
		seen["payment abandoned"]++
	}
	if c.skippedTransfer {
		seen["transferred ticket not refunded"]++
	}
	if c.Wide() {
		seen["multi-segment "+state.String()]++
	}
	if state == order.Issued && c.refunded > 0 {
		seen["partly refunded"]++
	}
	if state == order.Refunded && c.event.cancelled && c.left() > 0 {
		seen["refunded after event cancellation"]++
	}
	if c.chargedBack > 0 {
		seen["charged back"]++
	}
}

// accounts returns the non-zero balances, with debits positive and the providers' clearing accounts combined.
func (w *world) accounts() map[string]int64 {
	w.t.Helper()
	rows, err := w.ledger.SQL().QueryContext(w.t.Context(),
		`SELECT CASE WHEN a LIKE '1100:%' THEN '1100' ELSE a END, sum(n) FROM (SELECT debit a, amount n
			FROM ledger.transfers UNION ALL SELECT credit, -amount FROM ledger.transfers) x GROUP BY 1`)
	if err != nil {
		w.t.Fatal(err)
	}
	defer rows.Close()
	all := map[string]int64{}
	for rows.Next() {
		var account string
		var n int64
		if err := rows.Scan(&account, &n); err != nil {
			w.t.Fatal(err)
		}
		all[account] = n
	}
	if err := rows.Err(); err != nil {
		w.t.Fatal(err)
	}
	return nonzero(all)
}

func nonzero(accounts map[string]int64) map[string]int64 {
	maps.DeleteFunc(accounts, func(_ string, n int64) bool { return n == 0 })
	return accounts
}
