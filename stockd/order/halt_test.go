package order_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/lib/pq"

	"ticketrush/internal/testkit/ledgertest"
	"ticketrush/ledger"
	"ticketrush/ledger/reconcile"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/stock"
)

const (
	beginHalt = `UPDATE ledger.identity SET halted_at = now(), halt_reason = 'flush 7 is missing'`
	endHalt   = `UPDATE ledger.identity SET halted_at = NULL, generation = generation + 1`
)

func (w *world) execSQL(statement string, args ...any) {
	w.t.Helper()
	if _, err := w.ledger.SQL().ExecContext(w.t.Context(), statement, args...); err != nil {
		w.t.Fatal(err)
	}
}

// deferEvent passes a webhook event to the ledger, which must defer it with a verdict that older nodes ignore.
func (w *world) deferEvent(f ledger.PaymentFact) {
	w.t.Helper()
	f.Body = []byte(f.ID)
	if v := w.applyEvent(f); v.Code != steps.FactNothing || v.Again {
		w.t.Fatalf("event %s was not deferred: %+v", f.ID, v)
	}
}

// tidyUntil runs the workers until the order reaches want. It ignores their errors, which continue until the node
// notices the end of a halt.
func (w *world) tidyUntil(id uuid.UUID, want order.State) {
	w.t.Helper()
	w.until("the order is "+want.String(), func() bool {
		_ = w.service.Tidy(w.t.Context())
		return w.state(id) == want
	})
}

func (w *world) countDeferred() int {
	return w.count(`SELECT count(*) FROM ledger.deferred_payment_events`)
}

func TestHaltDefersWebhookEvents(t *testing.T) {
	t.Parallel()
	d := ledgertest.Database(t)
	w := newWorldAt(t, 1, createUser(t, d, "ledger_stockd", "ledger_checkout"))
	o, p := w.sandboxOrder(2, time.Minute)
	w.execSQL(beginHalt)
	w.submitPayPage(p, "double")
	if !slices.Equal(w.webhookResults, []string{"<nil>", "<nil>"}) {
		t.Errorf("webhook results: %v", w.webhookResults)
	}
	w.advanceClock(2 * time.Minute) // the attempt is overdue
	w.tidy(w.service)
	if state := w.state(o.ID); state != order.Paying || w.countDeferred() != 1 {
		t.Fatalf("the order is %s, with %d deferred events", state, w.countDeferred())
	}

	w.setClockAndDrop(0, true) // the order is not overdue, so only the stored event can pay it
	owner, err := ledger.Open(t.Context(), d.DSN, ledger.Options{AllowNoFsync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer owner.Close()
	if _, err := owner.SQL().ExecContext(t.Context(), endHalt); err != nil {
		t.Fatal(err)
	}
	w.tidyUntil(o.ID, order.Paid)
	w.advanceClock(3 * time.Second)
	w.tidyUntil(o.ID, order.Issued)
	if w.countDeferred() != 0 || w.sandboxState(p) != order.PaymentCaptured {
		t.Errorf("%d deferred events remain, and the payment is %s", w.countDeferred(), w.sandboxState(p))
	}
	w.mustReconcile()
}

func TestDeferredEventsKeepTheirOrder(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, p := w.cardOrder(1)
	w.execSQL(beginHalt)
	// The IDs sort in the reverse order of arrival.
	w.deferEvent(paymentEvent("c", order.PaymentAuthorized, p))
	w.deferEvent(paymentEvent("b", order.DisputeOpened, p))
	w.execSQL(endHalt)
	w.deferEvent(paymentEvent("a", order.DisputeWon, p))
	if _, err := w.ledger.PaymentTake(t.Context(), []ledger.PaymentFact{paymentEvent("asked", order.PaymentFailed, p)},
		w.now()); !errors.Is(err, ledger.ErrHalted) {
		t.Errorf("a polled status overtook the deferred events: %v", err)
	}

	var nodes [3]*order.Service
	for i := range nodes {
		nodes[i] = w.newService()
	}
	if err := order.EachGuest(t.Context(), len(nodes), func(i int) error {
		_ = nodes[i].Tidy(t.Context()) // selling the pins may fail until the node has noticed the end of the halt
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	for id, want := range map[string]string{"c": "applied: the order is paid", "b": "applied: a dispute was opened",
		"a": "applied: a dispute was won"} {
		if got := w.outcome(cardName, id); got != want {
			t.Errorf("event %s: %q, want %q", id, got, want)
		}
	}
	if state := w.state(o.ID); state != order.Paid || w.countDeferred() != 0 {
		t.Errorf("the order is %s, with %d deferred events", state, w.countDeferred())
	}
}

func TestFailingDeferredEventBlocksOnlyItsPayment(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	_, blocked := w.cardOrder(1)
	_, other := w.cardOrder(1)
	w.execSQL(`ALTER TABLE ledger.payment_event_results ADD CHECK (event_id <> 'broken')`)
	w.execSQL(beginHalt)
	w.deferEvent(paymentEvent("broken", order.PaymentAuthorized, blocked))
	w.deferEvent(paymentEvent("behind", order.PaymentFailed, blocked))
	w.deferEvent(paymentEvent("other", order.PaymentAuthorized, other))
	w.execSQL(endHalt)
	if err := w.service.Tidy(t.Context()); err == nil || !strings.Contains(err.Error(), "event broken of card") {
		t.Errorf("Tidy: %v", err)
	}
	if got := w.outcome(cardName, "other"); got != "applied: the order is paid" || w.countDeferred() != 2 {
		t.Errorf("the other payment's event: %q; %d events are deferred", got, w.countDeferred())
	}
}

func TestHaltMovesNoMoney(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.service.Stop() // only Tidy does the work
	refunded, _ := w.issuedOrder(1)
	w.refund(refundRequest(refunded))
	w.card.setState("orphan", order.PaymentCaptured, 700)
	w.applyEvent(paymentEvent("orphan", order.PaymentCaptured, ledger.Payment{Provider: cardName,
		ProviderRef: "orphan", Amount: 700,
		Currency: "EUR"}))
	paid, uncaptured := w.cardOrder(1)
	w.pay(uncaptured)
	w.do(stock.Command{Kind: stock.KindSell, Event: paid.Event, Segment: paid.Segment, Hold: paid.Hold, Order: paid.ID,
		Attempt: 1})
	overdue, open := w.cardOrder(1)

	w.execSQL(beginHalt)
	w.advanceClock(2 * time.Minute)
	w.tidy(w.service)
	if err := w.service.Follow(t.Context(), paid.ID); err != nil {
		t.Error(err)
	}
	if w.card.refunded() != 0 || w.card.stateOf(uncaptured.ProviderRef) != order.PaymentAuthorized ||
		w.card.stateOf(open.ProviderRef) != order.PaymentCreated || w.state(overdue.ID) != order.Paying {
		t.Errorf("refunded %d; the payments are %s and %s; the overdue order is %s", w.card.refunded(),
			w.card.stateOf(uncaptured.ProviderRef), w.card.stateOf(open.ProviderRef), w.state(overdue.ID))
	}
	// Older nodes lease outbox jobs without checking for a halt.
	if n := w.count(`WITH leased AS (UPDATE ledger.outbox SET attempts = attempts + 1
		WHERE topic IN ('refund', 'orphan') RETURNING 1) SELECT count(*) FROM leased`); n != 0 {
		t.Errorf("an older node leased %d jobs, want 0", n)
	}

	w.execSQL(endHalt)
	w.tidyUntil(refunded.ID, order.Refunded)
	w.until("the paid order is issued", func() bool {
		return w.service.Follow(t.Context(), paid.ID) == nil && w.state(paid.ID) == order.Issued
	})
	w.tidyUntil(overdue.ID, order.Expired)
	if got := w.card.refunded(); got != testPrice+700 {
		t.Errorf("refunded %d after the halt", got)
	}
}

func TestHaltRejectsSalesAndTicketChanges(t *testing.T) {
	t.Parallel()
	w, ctx := newWorldOf(t, 2), t.Context()
	offered, _, offer := w.orderWithOffer()
	w.setRules(ledger.TicketRules{Names: "optional", NameChanges: 3, Transfers: 3})
	invoiced, _ := w.issuedOrder(1)
	if _, err := w.service.Invoices(ctx, invoiced.ID); err != nil {
		t.Fatal(err)
	}
	issued, tickets := w.orderWithTickets(2)
	transfer, _, err := w.service.OfferTicket(ctx, tickets[1].ID, uuid.New(), w.now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	pending, freeOrder := w.openOrder(1, time.Minute), w.pricedOrder(w.newHold(1, 1, time.Minute), stock.OrderLine{})
	paying, payment := w.cardOrder(1)
	paid, placed := w.cardOrder(1)
	w.pay(placed)
	wide := w.multiSegmentHold(2, 1, time.Minute)
	w.execSQL(beginHalt)

	s, l, key, now := w.service, w.ledger, uuid.New(), w.now()
	second := func(_ any, err error) error { return err }
	third := func(_, _ any, err error) error { return err }
	for what, err := range map[string]error{
		"payment":      third(s.StartPayment(ctx, pending.ID, key, cardName, "/")),
		"free order":   third(s.StartPayment(ctx, freeOrder.ID, key, "", "/")),
		"open payment": third(s.StartPayment(ctx, paying.ID, key, cardName, "/")),
		"leave":        second(s.Leave(ctx, paying.ID, request())),
		"expiry":       second(l.OrderExpire(ctx, paying.ID, order.Paying, 1, "late", now)),
		"polled status": second(l.PaymentTake(ctx, []ledger.PaymentFact{paymentEvent("asked", "authorized", payment)},
			now)),
		"box office":      third(s.PayAtDesk(ctx, &pending, key, ledger.Taking{Person: "Grace", Method: "cash"}, false)),
		"guest list":      l.PaymentsWithhold(ctx, []ledger.Payment{{ID: key, OrderID: pending.ID}}, now, now),
		"issue":           second(l.Issue(ctx, []ledger.NewIssue{{Order: paid.ID, Payment: placed.ID}}, now)),
		"failed capture":  second(l.CaptureFail(ctx, paid.ID, placed.ID, "declined", now)),
		"accepted seats":  second(s.AnswerOffer(ctx, offered.ID, true)),
		"declined seats":  second(s.AnswerOffer(ctx, offered.ID, false)),
		"late decision":   second(l.LateDecide(ctx, offered.ID, offer.Attempt, offer.Payment, now)),
		"refund":          second(s.Refund(ctx, refundRequest(invoiced))),
		"name":            third(s.NameTicket(ctx, nameRequest(tickets[0].ID, "Ada"))),
		"transfer":        third(s.OfferTicket(ctx, tickets[0].ID, key, now.Add(time.Hour))),
		"accepted ticket": third(s.AcceptOffer(ctx, transfer.Code, "", key)),
		"invoice":         second(s.Invoices(ctx, issued)),
		"due invoices":    second(s.MakeInvoices(ctx)),
		"mail":            second(l.MailAgain(ctx, ledger.MailRequest{ID: key, OrderID: issued})),
		"multi-segment order": third(s.Open(ctx, order.OpenRequest{ID: key, Request: request(), Hold: wide, Currency: "EUR",
			Lines: []stock.OrderLine{{Seat: wide.Seats[0].Seat}, {Seat: wide.Seats[1].Seat}}})),
	} {
		if !errors.Is(err, ledger.ErrHalted) {
			t.Errorf("%s: %v, want ErrHalted", what, err)
		}
	}
	if invoices, err := s.Invoices(ctx, invoiced.ID); err != nil || len(invoices) != 1 {
		t.Errorf("an existing invoice: %v, %v", invoices, err)
	}
	// Older nodes treat class 55 as a temporary failure.
	var raised *pq.Error
	if _, err := l.SQL().ExecContext(ctx, `SELECT ledger.reject_if_halted()`); !errors.As(err, &raised) ||
		raised.Code.Class() != "55" {
		t.Errorf("the guard raised %v", err)
	}
}

func TestWorkersSkipOrdersWithContestedSeats(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	paid, placed := w.cardOrder(1)
	w.pay(placed)
	paying, open := w.cardOrder(1)
	w.execSQL(beginHalt)
	w.deferEvent(paymentEvent("stored", order.PaymentAuthorized, open))
	for _, o := range []ledger.Order{paid, paying} {
		w.execSQL("UPDATE ledger.identity SET recovered_at = now()")
		w.execSQL(`INSERT INTO ledger.quarantine(event, seat, order_id, attempt, state, hold, segment)
			VALUES ($1, $2, $3, 1, 3, $3, 1)`, o.Event, o.Lines[0].Seat, uuid.New())
	}
	w.execSQL(endHalt)
	_ = w.newService().Tidy(t.Context()) // commands to the stock may fail while the node reloads
	if state := w.state(paying.ID); state == order.Paid || w.countDeferred() != 0 {
		t.Errorf("the order is %s, with %d deferred events", state, w.countDeferred())
	}
	due := func() []uuid.UUID {
		ids, err := w.ledger.OrdersToFollow(t.Context(), w.now(), 10)
		if err != nil {
			t.Fatal(err)
		}
		return ids
	}
	if ids := due(); len(ids) != 0 {
		t.Errorf("the workers retry %v", ids)
	}
	w.execSQL(`UPDATE ledger.quarantine SET resolution = 'released', resolved_at = now()`)
	if ids := due(); !slices.Equal(ids, []uuid.UUID{paid.ID}) {
		t.Errorf("after the release the workers follow %v", ids)
	}
}

func TestReconcileReportsOnlyTheHalt(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	paid, placed := w.cardOrder(1)
	w.pay(placed)
	_, open := w.cardOrder(1)
	// The halt has kept the paid order's seat pinned for an hour.
	w.execSQL(beginHalt)
	w.execSQL(`UPDATE ledger.identity SET halted_at = now() - interval '1 hour'`)
	w.execSQL(`UPDATE ledger.orders SET updated_at = now() - interval '1 hour' WHERE id = $1`, paid.ID)
	w.deferEvent(paymentEvent("stored", order.PaymentCaptured, open))
	report, err := reconcile.Run(t.Context(), w.ledger, reconcile.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	if err := report.WriteText(&text); err != nil {
		t.Fatal(err)
	}
	if report.OK || report.Breaks() != 1 ||
		!strings.Contains(text.String(), "flush 7 is missing. Payment events stored for later: 1. "+ledger.HaltRemedy) {
		t.Errorf("report:\n%s", &text)
	}
}
