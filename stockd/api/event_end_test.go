package api

import (
	"context"
	"testing"
	"time"

	"ticketrush/ledger"
	"ticketrush/stockd/internal/rest"
	"ticketrush/stockd/node"
	"ticketrush/stockd/stock"
)

func (n *stubNode) CancelEvent(_ context.Context, id stock.EventID, reason, actor string) (*node.Event, bool, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	ev := *n.events[id]
	if !ev.RecognisedAt.IsZero() {
		return nil, false, ledger.ErrEventHeld
	}
	if !ev.CancelledAt.IsZero() {
		return ev.NodeEvent(), true, nil
	}
	ev.State, ev.CancelledAt, ev.Version = rest.StateClosed, n.now(), ev.Version+1
	n.events[id] = &ev
	n.mass = ledger.MassRefund{Reason: reason, Actor: actor, BegunAt: n.now(), Open: 3, Refunds: 2, Sent: 1, Amount: 200,
		AmountSent: 100, Currency: ev.Currency}
	return ev.NodeEvent(), false, nil
}

func (n *stubNode) PostponeEvent(_ context.Context, id stock.EventID, to node.EventTimes) (*node.Event, bool, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	ev := *n.events[id]
	if !ev.CancelledAt.IsZero() {
		return nil, false, ledger.ErrEventCancelled
	}
	again := ev.StartsAt.Equal(to.StartsAt)
	ev.StartsAt, ev.RefundsUntil, ev.EndsAt, ev.SalesUntil = to.StartsAt, to.RefundsUntil, to.EndsAt, to.SalesUntil
	n.events[id] = &ev
	return ev.NodeEvent(), again, nil
}

func (n *stubNode) MassRefund(context.Context, stock.EventID) (ledger.MassRefund, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mass.BegunAt.IsZero() {
		return n.mass, ledger.ErrNotFound
	}
	return n.mass, nil
}

// Cancellation needs the ops scope and a reason, and is idempotent. A cancelled event cannot be reopened or postponed.
func TestCancelAnEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ops, path := bearerKey(opsKey), "/v1/events/demo/cancellation"
	w.do("GET", path, "", ops).want(t, 404, "not-found")
	w.do("POST", path, `{"reason":"rain"}`).want(t, 401, "unauthorized")
	w.do("POST", path, `{"reason":"rain"}`, bearerKey(sellKey)).want(t, 403, "forbidden")
	w.do("POST", path, `{"reason":""}`, ops).want(t, 422, "invalid")
	w.do("POST", path, `{}`, ops).want(t, 422, "invalid")
	w.do("POST", "/v1/events/nothing/cancellation", `{"reason":"rain"}`, ops).want(t, 404, "not-found")
	r := w.do("POST", path, `{"reason":"rain"}`, ops).want(t, 202, "")
	if r.string("reason") != "rain" || r.string("actor") != "ops" || r.body["finished_at"] != nil {
		t.Errorf("%s", r.text)
	}
	if again := w.do("POST", path, `{"reason":"snow"}`, ops).want(t, 200, ""); again.string("reason") != "rain" ||
		again.header.Get("Idempotency-Replayed") != "true" {
		t.Errorf("%s", again.text)
	}
	if got := w.do("GET", path, "", ops).want(t, 200, ""); string(got.text) != string(r.text) {
		t.Errorf("%s, want %s", got.text, r.text)
	}
	ev := w.do("GET", "/v1/events/demo", "").want(t, 200, "")
	if ev.string("state") != "closed" || ev.string("cancelled_at") == "" {
		t.Errorf("%s", ev.text)
	}
	w.do("PATCH", "/v1/events/demo", `{"state":"on_sale"}`, ops,
		header("If-Match", "*")).want(t, 409, "illegal-transition")
	w.do("POST", "/v1/events/demo/postponement", `{"starts_at":"`+rest.FormatTime(w.now.Add(time.Hour))+`"}`,
		ops).want(t, 409, "illegal-transition")
}

func TestPostponeAnEvent(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	ops, path := bearerKey(opsKey), "/v1/events/demo/postponement"
	for _, body := range []string{`{}`, `{"starts_at":"` + rest.FormatTime(w.now.Add(-time.Second)) + `"}`} {
		w.do("POST", path, body, ops).want(t, 422, "invalid")
	}
	to := rest.FormatTime(w.now.Add(1000 * time.Hour).Truncate(time.Second))
	r := w.do("POST", path, `{"starts_at":"`+to+`","refunds_until":"`+to+`"}`, ops).want(t, 200, "")
	if r.string("starts_at") != to || r.string("refunds_until") != to {
		t.Errorf("%s", r.text)
	}
	if again := w.do("POST", path, `{"starts_at":"`+to+`"}`, ops).want(t, 200,
		""); again.header.Get("Idempotency-Replayed") != "true" {
		t.Errorf("%s", again.text)
	}
}
