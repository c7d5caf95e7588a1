package order_test

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"ticketrush/stockd/order"
	"ticketrush/stockd/order/steps"
)

var events = []string{steps.EventOpen, steps.EventPayStart, steps.EventPayOK, steps.EventPayFail, steps.EventDeadline,
	steps.EventCancel, steps.EventIssue,
	steps.EventCaptureFail, steps.EventRefundOK, steps.EventNoSeats, steps.EventDispute,
	steps.EventDisputeWon, steps.EventDisputeLost}

// The transition table in package steps matches the one in the ledger.
func TestTransitionTableMatchesLedger(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for from := steps.None; from <= order.Stuck; from++ {
		for to := steps.None; to <= order.Stuck; to++ {
			for _, event := range events {
				var data bool
				if err := w.ledger.SQL().QueryRowContext(t.Context(), `SELECT EXISTS (SELECT 1 FROM ledger.order_transitions
					WHERE from_state = $1 AND event = $2 AND to_state = $3)`, from, event, to).Scan(&data); err != nil {
					t.Fatal(err)
				}
				if code := steps.May(from, event, to); code != data {
					t.Errorf("%s --%s--> %s: code %v, ledger %v", from, event, to, code, data)
				}
			}
		}
	}
}

// For any sequence of events, the ledger allows exactly the transitions in the table and keeps a gapless history.
func TestAnyOrderOfEvents(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	rapid.Check(t, func(rt *rapid.T) {
		hold := w.openOrder(1, fuzzTTL)
		id, state, ver := hold.ID, order.PendingPayment, int32(1)
		for range rapid.IntRange(1, 30).Draw(rt, "steps") {
			event := rapid.SampledFrom(events).Draw(rt, "event")
			to := order.State(rapid.IntRange(1, 10).Draw(rt, "to"))
			moved, err := w.ledger.OrderMove(t.Context(), id, state, to, event, 1, "", w.now())
			if want := steps.May(state, event, to); want != (err == nil && moved) {
				rt.Fatalf("%s --%s--> %s: moved %v, %v, want %v", state, event, to, moved, err, want)
			}
			if err == nil && moved {
				state = to
				ver++
			}
		}
		o, err := w.service.Get(t.Context(), id)
		if err != nil || o.State != state || o.Ver != ver {
			rt.Fatalf("the order is %s at version %d, %v; want %s at %d", o.State, o.Ver, err, state, ver)
		}
		// Release the seat for the next run.
		w.exec(`UPDATE ledger.orders SET hold = gen_random_uuid() WHERE id = $1`, id)
		w.exec(`UPDATE ledger.holds SET order_id = NULL WHERE id = $1`, hold.Hold)
		w.release(hold)
	})
}

// Database constraints reject illegal transitions, forks and gaps in the history, an order that differs from its
// history, and changes to past events.
func TestIllegalHistoriesCannotBeWritten(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	o, _ := w.issuedOrder(1) // open 1, paying 2, paid 3, issued 4
	const event = `INSERT INTO ledger.order_events(order_id, ver, prev_ver, from_state, to_state, event, attempt, at)
		VALUES ($1, %s, 1, now())`
	for name, sql := range map[string]string{
		"a transition that is not in the table":   fmt.Sprintf(event, `5, 4, 4, 1, 'pay_fail'`),
		"a legal transition with the wrong event": fmt.Sprintf(event, `5, 4, 4, 7, 'refund_ok'`),
		"a transition from the wrong state":       fmt.Sprintf(event, `5, 4, 7, 8, 'refund_ok'`),
		"a fork":                                  fmt.Sprintf(event, `4, 3, 3, 7, 'cancel'`),
		"a gap":                                   fmt.Sprintf(event, `6, 5, 4, 7, 'cancel'`),
		"a skipped version":                       fmt.Sprintf(event, `6, 4, 4, 7, 'cancel'`),
		"a second open event":                     fmt.Sprintf(event, `1, NULL, 0, 1, 'open'`),
		"an open event in the middle":             fmt.Sprintf(event, `5, NULL, 0, 1, 'open'`),
		"an order without its event":              `UPDATE ledger.orders SET state = 7, ver = 5 WHERE id = $1`,
		"an order back at an earlier state":       `UPDATE ledger.orders SET state = 3 WHERE id = $1`,
		"a changed event": `UPDATE ledger.order_events SET to_state = 9 WHERE order_id = $1
			AND ver = 4`,
		"a deleted event":   `DELETE FROM ledger.order_events WHERE order_id = $1 AND ver = 4`,
		"a changed posting": `UPDATE ledger.transfers SET amount = 1 WHERE order_id = $1`,
		"a deleted posting": `DELETE FROM ledger.transfers WHERE order_id = $1`,
		"a second placed payment": `INSERT INTO ledger.payments(id, order_id, attempt, provider, provider_ref,
			pay_url, key, amount, currency, state, placed)
			VALUES (gen_random_uuid(), $1, 2, 'card', 'another', '', gen_random_uuid(), 1, 'EUR', 'captured', true)`,
		"more refunded than captured": `UPDATE ledger.payments SET refunded = captured + 1 WHERE order_id = $1`,
		"a second live ticket of a seat": `INSERT INTO ledger.tickets(id, order_id, event, seat, sold_ver, type, code)
			SELECT gen_random_uuid(), order_id, event, seat, sold_ver, type, code FROM ledger.tickets WHERE order_id = $1`,
	} {
		if _, err := w.ledger.SQL().ExecContext(t.Context(), sql, o.ID); err == nil {
			t.Errorf("%s was written", name)
		}
	}
	w.mustReconcile()
}
