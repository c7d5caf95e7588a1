package order_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"ticketrush/ledger"
	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
	"ticketrush/stockd/payment/sandbox"
	"ticketrush/stockd/stock"
)

// A batch of payment events yields the same verdicts and rows as the same events applied one at a time. The batch has
// successes, a wrong amount, a wrong currency, a success after a decline, a duplicate, two payments for one order, and
// an order without pins.
func TestBatchedPaymentEventsMatchSingleOnes(t *testing.T) {
	t.Parallel()
	together, alone := newWorld(t), newWorld(t)
	var rows, results [2]string
	for i, w := range []*world{together, alone} {
		facts := w.mixedEvents()
		var verdicts []ledger.FactVerdict
		if w == together {
			var err error
			if verdicts, err = w.ledger.PaymentTake(t.Context(), facts, w.now()); err != nil {
				t.Fatal(err)
			}
		} else {
			for _, f := range facts {
				verdicts = append(verdicts, w.applyEvent(f))
			}
		}
		for n, v := range verdicts {
			results[i] += fmt.Sprintln(facts[n].ID, v.Code, v.Again, v.Order != uuid.Nil)
		}
		rows[i] = w.dumpRows()
	}
	if results[0] != results[1] {
		t.Errorf("together:\n%s\nalone:\n%s", results[0], results[1])
	}
	if rows[0] != rows[1] {
		t.Errorf("together:\n%s\nalone:\n%s", rows[0], rows[1])
	}
	want := fmt.Sprintln("success", steps.FactPaid, false, true) +
		fmt.Sprintln("wrong amount", steps.FactMismatch, false, true) +
		fmt.Sprintln("wrong currency", steps.FactMismatch, false, true) +
		fmt.Sprintln("declined", steps.FactFailed, false, true) +
		fmt.Sprintln("declined, then not", steps.FactNotPaying, false, true) +
		fmt.Sprintln("twice", steps.FactPaid, false, true) +
		fmt.Sprintln("twice", steps.FactPaid, true, true) + fmt.Sprintln("first payment", steps.FactPaid, false, true) +
		fmt.Sprintln("second payment", steps.FactOther, false, true) +
		fmt.Sprintln("said once", steps.FactPaid, false, true) +
		fmt.Sprintln("said again in other words", steps.FactAlready, false, true) +
		fmt.Sprintln("not pinned", steps.FactNotPinned, false, true) +
		fmt.Sprintln("orphan", steps.FactOrphan, false, false) +
		fmt.Sprintln("another success", steps.FactPaid, false, true)
	if results[0] != want {
		t.Errorf("the verdicts are\n%s\nwant\n%s", results[0], want)
	}
}

// mixedEvents creates orders and returns a varied batch of payment events for them. No worker fulfils the orders.
func (w *world) mixedEvents() []ledger.PaymentFact {
	w.t.Helper()
	var facts []ledger.PaymentFact
	add := func(id, kind string, p ledger.Payment) *ledger.PaymentFact {
		facts = append(facts, paymentEvent(id, kind, p))
		return &facts[len(facts)-1]
	}
	pay := func() (ledger.Order, ledger.Payment) { return w.sandboxOrder(2, time.Minute) }
	_, a := pay()
	add("success", order.PaymentAuthorized, a)
	_, b := pay()
	add("wrong amount", order.PaymentAuthorized, b).Amount++
	_, c := pay()
	add("wrong currency", order.PaymentCaptured, c).Currency = "USD"
	_, d := pay()
	add("declined", order.PaymentFailed, d)
	add("declined, then not", order.PaymentAuthorized, d)
	_, e := pay()
	add("twice", order.PaymentCaptured, e)
	add("twice", order.PaymentCaptured, e)
	o, f := pay()
	g, _, err := w.service.StartPayment(w.t.Context(), o.ID, uuid.New(), cardName, "/")
	if err != nil {
		w.t.Fatal(err)
	}
	add("first payment", order.PaymentAuthorized, f)
	add("second payment", order.PaymentCaptured, g)
	_, h := pay()
	add("said once", order.PaymentAuthorized, h)
	add("said again in other words", order.PaymentAuthorized, h)
	unpinned, i := pay()
	if _, err := w.ledger.SQL().ExecContext(w.t.Context(),
		`UPDATE ledger.seats SET attempt = attempt + 1 WHERE order_id = $1`, unpinned.ID); err != nil {
		w.t.Fatal(err)
	}
	add("not pinned", order.PaymentAuthorized, i)
	facts = append(facts, ledger.PaymentFact{Provider: sandbox.Name, ID: "orphan", Ref: "sbx_nobody",
		Kind: order.PaymentCaptured, Amount: 1, Currency: "EUR"})
	_, j := pay()
	add("another success", order.PaymentCaptured, j)
	return facts
}

// dumpRows returns the ledger's order and accounting rows as text, without IDs and timestamps.
func (w *world) dumpRows() string {
	w.t.Helper()
	var all []string
	for _, query := range []string{
		`SELECT format('order %s: v%s attempt %s until %s', state, ver, attempt, paying_until IS NULL) FROM ledger.orders`,
		`SELECT format('event v%s %s→%s %s %s %s', ver, from_state, to_state, event, attempt, reason)
			FROM ledger.order_events`,
		`SELECT format('payment %s placed %s captured %s', state, placed, captured) FROM ledger.payments`,
		`SELECT format('fact %s %s %s: %s %s', event_id, e.kind, e.amount, outcome, detail)
			FROM ledger.payment_events e LEFT JOIN ledger.payment_event_results USING (provider, event_id)`,
		`SELECT format('posting %s %s %s %s %s %s', regexp_replace(source, '[0-9a-f-]{36}', '-'), leg, debit, credit,
			currency, amount) FROM ledger.transfers`,
		`SELECT format('account %s %s %s', account, currency, name) FROM ledger.accounts`,
		`SELECT format('call %s', topic) FROM ledger.outbox`,
	} {
		lines := w.queryStrings(query)
		slices.Sort(lines)
		all = append(all, lines...)
	}
	return strings.Join(all, "\n")
}

// queryStrings returns the results of a single-column query.
func (w *world) queryStrings(query string) (lines []string) {
	w.t.Helper()
	found, err := w.ledger.SQL().QueryContext(w.t.Context(), query)
	if err != nil {
		w.t.Fatal(err)
	}
	defer found.Close()
	for found.Next() {
		var line string
		if err := found.Scan(&line); err != nil {
			w.t.Fatal(err)
		}
		lines = append(lines, line)
	}
	if err := found.Err(); err != nil {
		w.t.Fatal(err)
	}
	return lines
}

// Each order in an Issue batch succeeds or fails independently.
func TestBatchIssueHandlesOrdersIndependently(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ready := func(sold bool) ledger.NewIssue {
		o, p := w.sandboxOrder(2, time.Minute)
		w.applyEvent(paymentEvent("ok "+p.ProviderRef, order.PaymentAuthorized, p))
		n := ledger.NewIssue{Order: o.ID, Payment: p.ID}
		for _, l := range o.Lines {
			n.Tickets = append(n.Tickets, ledger.NewTicket{ID: uuid.New(), Seat: l.Seat, Code: "c"})
		}
		if sold {
			a, err := w.node.Do(t.Context(), stock.Command{Kind: stock.KindSell, Event: o.Event,
				Segment: o.Segment, Hold: o.Hold, Order: o.ID, Attempt: 1})
			if err != nil || a.Code != stock.CodeOK {
				t.Fatalf("sell: %+v %v", a, err)
			}
		}
		return n
	}
	first, second, third := ready(true), ready(true), ready(true)
	if found, err := w.ledger.Issue(t.Context(), []ledger.NewIssue{first}, w.now()); err != nil ||
		!slices.Equal(found, []int32{ledger.IssuedNow}) {
		t.Fatalf("Issue of one order = %v, %v", found, err)
	}
	unpaid, p := w.sandboxOrder(2, time.Minute)
	others := third
	others.Payment = second.Payment
	found, err := w.ledger.Issue(t.Context(), []ledger.NewIssue{
		second, ready(false), first, {Order: unpaid.ID, Payment: p.ID},
		{Order: uuid.New(), Payment: uuid.New()}, second, others,
	}, w.now())
	want := []int32{ledger.IssuedNow, ledger.IssuedNotSold, ledger.IssuedAlready, ledger.IssuedNotPaid,
		ledger.IssuedNotPaid, ledger.IssuedAlready, ledger.IssuedNotPaid}
	if err != nil || !slices.Equal(found, want) {
		t.Fatalf("Issue of a batch = %v, want %v; error %v", found, want, err)
	}
	short := third
	short.Tickets = short.Tickets[:1]
	if found, err := w.ledger.Issue(t.Context(), []ledger.NewIssue{short}, w.now()); err == nil {
		t.Errorf("an order of two seats was issued with one ticket: %v", found)
	}
	if found, err := w.ledger.Issue(t.Context(), []ledger.NewIssue{third}, w.now()); err != nil ||
		found[0] != ledger.IssuedNow {
		t.Errorf("issue the third: %v %v", found, err)
	}
	var captured, posted, tickets int
	if err := w.ledger.SQL().QueryRowContext(t.Context(),
		`SELECT (SELECT count(*) FROM ledger.payments WHERE state = 'captured' AND captured = amount),
		(SELECT count(*) FROM ledger.transfers WHERE debit = '1100:sandbox' AND credit = '1200'), (SELECT count(*) FROM
			ledger.tickets)`).Scan(&captured, &posted, &tickets); err != nil {
		t.Fatal(err)
	}
	if captured != 3 || posted != 3 || tickets != 6 {
		t.Errorf("got %d captured payments, %d postings and %d tickets, want 3, 3 and 6", captured, posted, tickets)
	}
}
